<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\ShopOrders;

/**
 * The orders that Pygmy has from an earlier connection of this shop. Their references identify
 * them, so the shop needs none of that connection's data.
 *
 * An order that is still open is adopted under a new reference, because its products are linked one
 * by one. Each earlier line is taken back only after that, so that no unit is free in between.
 */
final class Reconnection
{
    private const BATCH = 20;
    private const LOOK_AGAIN_S = 50;

    /**
     * Notes the orders of earlier connections that are still to be settled.
     *
     * @param array<string, array<string, mixed>> $theirs orders with unknown references
     * @return array<string, array<string, mixed>> the other ones
     */
    public static function notice(array $theirs): array
    {
        Db::run('DELETE FROM {pygmy_earlier} WHERE reference IN (?)', array_keys($theirs));
        $recognized = Orders::recognize(array_column($theirs, 'reference'));
        $adopted = Db::ids(
            'SELECT order_id FROM {pygmy_lines} WHERE order_id IN (?) AND adopted_item > 0',
            array_column($recognized, 'id'),
        );
        foreach ($recognized as $reference => $order) {
            $isAdopted = in_array((int) $order->id, $adopted, true);
            $isUnshipped = Report::isUnshipped($theirs[$reference]['lines']);
            if ($order->is_closed && !$isAdopted && !$isUnshipped) {
                continue;
            }
            $phase = ShopOrders::state((int) $order->id)->phase;
            // A restored shop may have lost the payment, so only a person frees the units.
            if ($isAdopted || $phase === Phase::Open || $isUnshipped && $phase === Phase::Shipped) {
                self::note($theirs[$reference], (int) $order->id, $phase === Phase::Open);
                unset($theirs[$reference]);
            }
        }
        return $theirs;
    }

    /** @param list<int> $productIds products whose open orders have just been booked */
    public static function wake(array $productIds): void
    {
        Db::run(
            'UPDATE {pygmy_earlier} JOIN {pygmy_products} USING (item) SET due_at = 0
            WHERE product_id IN (?)',
            $productIds,
        );
    }

    /** Returns whether any order was due. */
    public static function step(): bool
    {
        $statement = 'SELECT DISTINCT reference FROM {pygmy_earlier} WHERE due_at <= ? LIMIT ?';
        $due = array_column(Db::rows($statement, time(), self::BATCH), 'reference');
        array_map(self::settle(...), $due);
        return $due !== [];
    }

    private static function note(array $earlier, int $id, bool $isOpen): void
    {
        $row = static fn (array $line): array => [
            $earlier['reference'],
            $line['item'],
            $id,
            $earlier['revision'],
            $isOpen,
            $line['sku'],
            $line['quantity'],
            $line['shipped'],
            $line['restocked'],
        ];
        $hasUnits = static fn (array $line): bool => $line['quantity'] > 0;
        $rows = array_map($row, array_values(array_filter($earlier['lines'], $hasUnits)));
        if ($rows !== []) {
            Db::run(
                'REPLACE INTO {pygmy_earlier}
                    (reference, item, order_id, revision, is_open, sku, quantity, shipped, restocked)
                VALUES ' . implode(',', array_fill(0, count($rows), '(?)')),
                ...$rows,
            );
        }
    }

    private static function settle(string $reference): void
    {
        $rows = Db::rows('SELECT * FROM {pygmy_earlier} WHERE reference = ?', $reference);
        $id = (int) $rows[0]->order_id;
        $phase = ShopOrders::state($id)->phase;
        $adopted = self::adoptedItems($id);
        $isLeft = static fn (\stdClass $row): bool => !in_array($row->item, $adopted ?? [], true);
        $left = array_values(array_filter($rows, $isLeft));
        $lines = array_map(self::line(...), $left);
        $isDone = $adopted !== null && $phase !== Phase::Open;
        $hasLeftShelf = $isDone && $phase === Phase::Shipped && Report::isUnshipped($lines);
        if ($hasLeftShelf) {
            $completedAt = wc_get_order($id)->get_date_completed()?->getTimestamp() ?? time();
            $lines = Report::lines(Phase::Removed, [], $lines, Store::time($completedAt));
        }
        $revision = (int) $rows[0]->revision;
        if ($hasLeftShelf || $left !== $rows) {
            try {
                self::report($reference, ++$revision, $lines, array_column($rows, 'item'));
            } catch (Refused) {
                // It has changed in Pygmy, or the next comparison finds it again.
                $isDone = true;
                $lines = array_map(self::line(...), $rows);
            }
        }
        if ($isDone && Report::isUnshipped($lines)) {
            Findings::LostOrder->note($reference, Conflicts::describe($lines));
        }
        Db::atomically(static function () use ($reference, $isDone, $adopted, $revision): void {
            $remove = 'DELETE FROM {pygmy_earlier} WHERE reference = ? AND (? OR item IN (?))';
            Db::run($remove, $reference, $isDone, $adopted);
            $keep = 'UPDATE {pygmy_earlier} SET revision = ?, due_at = ? WHERE reference = ?';
            Db::run($keep, $revision, time() + self::LOOK_AGAIN_S, $reference);
        });
    }

    /** @return list<string>|null null until Pygmy has booked them under the new reference */
    private static function adoptedItems(int $id): ?array
    {
        $lines = Db::rows(
            "SELECT adopted_item, is_unsent OR state <=> 'booking' AS is_pending
            FROM {pygmy_lines} JOIN {pygmy_orders} USING (order_id)
            LEFT JOIN {pygmy_products} USING (product_id) WHERE order_id = ? AND adopted_item > 0",
            $id,
        );
        $isPending = array_filter(array_column($lines, 'is_pending')) !== [];
        return $isPending ? null : array_column($lines, 'adopted_item');
    }

    private static function line(\stdClass $row): array
    {
        return [
            'sku' => $row->sku,
            'quantity' => (int) $row->quantity,
            'shipped' => (int) $row->shipped,
            'restocked' => (int) $row->restocked,
        ];
    }

    /** The numbers are read after the last of these reports, so that none is shown too low. */
    private static function report(
        string $reference,
        int $revision,
        array $lines,
        array $items,
    ): void {
        Products::markStale(Db::ids(
            'SELECT product_id FROM {pygmy_products} WHERE item IN (?)',
            $items,
        ));
        $body = ['revision' => $revision, 'end_hold' => true, 'lines' => $lines];
        Store::call('PUT', Orders::path($reference), $body);
    }
}
