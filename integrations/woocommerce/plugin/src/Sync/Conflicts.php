<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\ShopOrders;

/** Orders of which Pygmy knows more than the shop, because the shop's database was restored. */
final class Conflicts
{
    /**
     * Lets the shop's state win if that undoes nothing in Pygmy, and returns whether it has.
     * Otherwise the order is paused, and listed for a person.
     */
    public static function resolve(int $id): bool
    {
        $row = Orders::find($id);
        $theirs = self::stored($row->reference);
        $booked = Report::effect($theirs['lines'] ?? []);
        $state = ShopOrders::state($id);
        $lines = ShopOrders::lines($id, $state);
        $ours = Report::effect(Report::lines(
            $state->phase,
            $lines,
            Orders::plannedLines($row),
            '',
        ));
        $isOwnReport =
            $row->pause !== Orders::LATER_STATE
            && ($theirs['revision'] ?? 0) < (int) $row->planned_revision;
        if ($isOwnReport || in_array($booked, [[], $ours], true) || self::isSame($row, $theirs)) {
            self::overrule($id);
            return true;
        }
        Orders::pause($id, Orders::LATER_STATE);
        Findings::LaterState->note($id, self::describe($theirs['lines']));
        return false;
    }

    /** The shop's state of the order is reported next, whatever Pygmy has. */
    public static function overrule(int $id): void
    {
        Orders::overtake($id);
        if (Orders::find($id)?->pause === Orders::LATER_STATE) {
            Orders::pause($id, '');
        }
        Findings::LaterState->remove($id);
    }

    /** Closes an order that only Pygmy has: its open units have left, or are free again. */
    public static function settle(string $reference, bool $isShipped): void
    {
        if (Db::row('SELECT 1 FROM {pygmy_orders} WHERE reference = ?', $reference) !== null) {
            $text = __('The shop has this order, so change it here.', 'pygmy-for-woocommerce');
            throw new \DomainException(esc_html($text));
        }
        $theirs = self::stored($reference);
        if ($theirs !== null) {
            $lines = [];
            foreach (Report::totals($theirs['lines']) as $sku => $units) {
                $gone = $isShipped ? $units['quantity'] : $units['shipped'];
                $closed = ['sku' => (string) $sku, 'quantity' => $gone, 'shipped' => $gone];
                $lines[] = [...$units, ...$closed];
            }
            $body = ['revision' => $theirs['revision'] + 1, 'end_hold' => true, 'lines' => $lines];
            Numbers::accept(Store::call('PUT', Orders::path($reference), $body)['stock'] ?? null);
        }
        Findings::LostOrder->remove($reference);
    }

    /** The lines of an order in Pygmy, for a person. */
    public static function describe(array $lines): string
    {
        $parts = [];
        /* translators: 1: SKU, 2, 3 and 4: numbers of units */
        $text = __('%1$s: %2$d sold, %3$d shipped, %4$d returned', 'pygmy-for-woocommerce');
        foreach (Report::totals($lines) as $sku => $units) {
            $parts[] = sprintf($text, $sku, ...array_values($units));
        }
        return implode('; ', $parts);
    }

    /** Whether Pygmy has exactly the report that the shop has planned last. */
    private static function isSame(\stdClass $row, array $theirs): bool
    {
        return Report::totals($theirs['lines']) === Report::totals(Orders::plannedLines($row));
    }

    private static function stored(string $reference): ?array
    {
        try {
            return Store::read(Orders::path($reference));
        } catch (Refused $refusal) {
            return $refusal->reason === 'not_found' ? null : throw $refusal;
        }
    }
}
