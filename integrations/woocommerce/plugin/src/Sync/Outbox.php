<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\ShopOrders;

/**
 * Reports the orders that are due. A report is planned first, also during an outage, so that its
 * parcels have their true times and a deleted order keeps its lines.
 */
final class Outbox
{
    /**
     * WooCommerce saves an order without a transaction, after the mark. So an order is read once
     * more when the request that has marked it is surely over.
     */
    private const SETTLE_S = 70;
    private const RETRY_REFUSED_S = 300;

    /** Returns whether any order was due. */
    public static function sendDue(int $limit): bool
    {
        $ids = Orders::due($limit);
        self::sendEach($ids);
        return $ids !== [];
    }

    /** @param list<int> $ids */
    public static function sendEach(array $ids): void
    {
        array_map(self::plan(...), $ids);
        array_map(self::send(...), $ids);
    }

    /** Gives the order's present state a revision, if it differs from the last report. */
    public static function plan(int $id): void
    {
        // The row is read before the order, so a higher revision never has an older state.
        while ($row = Orders::find($id)) {
            $state = ShopOrders::state($id);
            $isLate = in_array($row->pause, Orders::LATE, true);
            if ($isLate && self::isAccepted($state)) {
                Orders::pause($id, '');
                continue;
            }
            $sold = ShopOrders::lines($id, $state);
            $previous = Orders::plannedLines($row);
            $phase = match (true) {
                $isLate => Phase::Unpaid,
                // It was sold and trashed while no hook was listening.
                $state->phase === Phase::Removed && $state->isReduced && $row->planned === null
                    => Phase::Shipped,
                // WooCommerce deletes the lines before the order.
                $row->is_removed && $sold === [] => Phase::Removed,
                default => $state->phase,
            };
            $at = self::changedAt($row, $state, $previous);
            $lines = Report::lines($phase, $sold, $previous, Store::time($at));
            $keepsHold =
                $phase === Phase::Unpaid && in_array($row->hold, ['asked', 'granted'], true);
            $isSame = Report::totals($lines) === Report::totals($previous);
            if ($row->pause === Orders::LATER_STATE) {
                return;
            }
            if ($isSame && ($keepsHold || $row->hold === 'none')) {
                return;
            }
            $isPlanned = Db::run(
                "UPDATE {pygmy_orders} SET revision = revision + 1, planned_revision = revision,
                    planned = ?, is_unsent = 1, hold = IF(?, hold, 'none')
                WHERE order_id = ? AND revision = ?",
                wp_json_encode(['lines' => $lines, 'end_hold' => !$keepsHold]),
                $keepsHold,
                $id,
                (int) $row->revision,
            );
            if ($isPlanned > 0) {
                return;
            }
        }
    }

    /** Sends the planned report, if Pygmy lacks it. */
    public static function send(int $id): void
    {
        $row = Orders::find($id);
        if ($row === null) {
            return;
        }
        $retryAt = null;
        if ($row->pause === Orders::LATER_STATE) {
            if (Conflicts::resolve($id)) {
                return;
            }
        } elseif ($row->is_unsent) {
            try {
                if (!self::report($row) && Conflicts::resolve($id)) {
                    return;
                }
            } catch (Refused $refusal) {
                $statement = 'UPDATE {pygmy_orders} SET error = ? WHERE order_id = ?';
                Db::run($statement, $refusal->getMessage(), $id);
                $retryAt = time() + self::RETRY_REFUSED_S;
            }
        }
        $products = Db::ids('SELECT product_id FROM {pygmy_lines} WHERE order_id = ?', $id);
        Products::markStale(Numbers::differing($products));
        $settledAt = $row->marked_at + self::SETTLE_S;
        // An order that was marked or planned meanwhile stays due.
        Db::run(
            'UPDATE {pygmy_orders} SET due_at = ?
            WHERE order_id = ? AND marked_at = ? AND revision = ? AND hold = ?',
            $retryAt ?? (time() < $settledAt ? $settledAt : null),
            $id,
            (int) $row->marked_at,
            (int) $row->revision,
            $row->hold,
        );
    }

    /** The time of what has moved since the last report. After a kill, the mark is the best guess. */
    private static function changedAt(\stdClass $row, \stdClass $state, array $previous): int
    {
        $times = array_map(strtotime(...), array_column($previous, 'happened_at'));
        if ($state->completedAt !== null && $times === []) {
            return min($state->completedAt, time());
        }
        $refundedAt = $state->phase === Phase::Shipped
            ? ShopOrders::refundedAt((int) $row->order_id)
            : 0;
        if ($refundedAt > max([0, $state->completedAt, ...$times])) {
            return min($refundedAt, time());
        }
        return time() > ($row->marked_at + self::SETTLE_S) ? (int) $row->marked_at : time();
    }

    /** Whether a clerk has decided to serve a late payment. */
    private static function isAccepted(\stdClass $state): bool
    {
        return (
            in_array($state->phase, [Phase::Open, Phase::Shipped], true)
            && !in_array($state->status, ['on-hold', 'refunded'], true)
        );
    }

    /** Returns false if Pygmy has another state with this revision or a higher one. */
    private static function report(\stdClass $row): bool
    {
        $body = json_decode($row->planned, true)
        + [
            'revision' => (int) $row->planned_revision,
            'created_at' => Store::time((int) $row->created_at),
        ];
        try {
            $reply = self::put($row->reference, $body);
        } catch (Refused $refusal) {
            return $refusal->reason === 'revision_conflict' ? false : throw $refusal;
        }
        if ($reply['status'] === 'superseded') {
            // Another request of this shop may have been faster with a newer report.
            return $reply['revision'] <= Orders::find((int) $row->order_id)->planned_revision;
        }
        $isFirst = Db::run(
            'UPDATE {pygmy_orders} SET is_unsent = 0, booked = ?, error = NULL, seen_at = ?
            WHERE order_id = ? AND planned_revision = ? AND is_unsent = 1',
            wp_json_encode($reply['lines']),
            time(),
            (int) $row->order_id,
            (int) $row->planned_revision,
        );
        Numbers::accept($reply['stock'] ?? null);
        if ($isFirst > 0) {
            self::noteMissingUnits($row, $reply);
        }
        return true;
    }

    /** If the shop's clock is ahead, Pygmy refuses the times, and gets the units without them. */
    private static function put(string $reference, array $body): array
    {
        try {
            return Store::call('PUT', Orders::path($reference), $body);
        } catch (Refused $refusal) {
            if ($refusal->reason !== 'invalid') {
                throw $refusal;
            }
            $undate = static fn (array $line): array => array_diff_key($line, ['happened_at' => 0]);
            $body['lines'] = array_map($undate, $body['lines']);
            return Store::call('PUT', Orders::path($reference), $body);
        }
    }

    private static function noteMissingUnits(\stdClass $row, array $reply): void
    {
        $waitedFor = array_column(json_decode($row->booked ?? '[]', true), 'waiting', 'sku');
        foreach ($reply['lines'] as $line) {
            if ($line['waiting'] > ($waitedFor[$line['sku']] ?? 0)) {
                /* translators: 1: number of units, 2: SKU */
                $text = __(
                    'Pygmy: this order is waiting for %1$d × %2$s.',
                    'pygmy-for-woocommerce',
                );
                $note = sprintf($text, $line['waiting'], $line['sku']);
                $order = wc_get_order((int) $row->order_id);
                $order && $order->add_order_note(esc_html($note));
            }
        }
    }
}
