<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Line;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/** Holds the units of an order in Pygmy while its customer pays. */
final class Holds
{
    /** WooCommerce's default, for a shop that has switched its own holds off. */
    private const DEFAULT_MINUTES = 60;
    private const MAX_MINUTES = 24 * 60;
    /** A hold that ends sooner might end before the report arrives. */
    private const MARGIN_S = 30;

    /** @return list<Line> the lines that need a hold */
    public static function lines(\WC_Order $order): array
    {
        $id = $order->get_id();
        $lines = ShopOrders::lines($id, ShopOrders::state($id), isPaidNow: true);
        $isNeeded = static fn (Line $line): bool => $line->ordered > 0;
        return array_values(array_filter($lines, $isNeeded));
    }

    /** @param list<Line> $lines */
    public static function isLive(\WC_Order $order, array $lines): bool
    {
        $row = Orders::find($order->get_id());
        return (
            $row?->hold === 'granted'
            && $row->held === wp_json_encode(self::wanted($lines))
            && (int) $row->held_until > (time() + self::MARGIN_S)
        );
    }

    /**
     * Returns false if the hold is worthless, because the store has lost sales in a restore.
     *
     * @param list<Line> $lines
     * @throws Fault|Refused
     */
    public static function take(\WC_Order $order, array $lines): bool
    {
        $id = $order->get_id();
        $wasLive = self::isLive($order, $lines);
        Orders::mark([$id => time()], Settings::load()->shop);
        try {
            try {
                return self::ask($order, $lines, $wasLive);
            } catch (Refused $refusal) {
                if ($refusal->reason !== 'revision_conflict' || !Conflicts::resolve($id)) {
                    throw $refusal;
                }
                return self::ask($order, $lines, $wasLive);
            }
        } catch (Refused $refusal) {
            Products::markStale(array_column($lines, 'productId'));
            throw $refusal;
        } catch (Fault $fault) {
            if (!$wasLive) {
                // Pygmy may still grant it, and it would block its units.
                self::release($id);
                throw $fault;
            }
            return true;
        }
    }

    /** The order's next report ends the hold, and keeps out one that is still in flight. */
    public static function release(int $id): void
    {
        Db::run(
            "UPDATE {pygmy_orders} SET hold = 'void', held_until = 0, due_at = ?
            WHERE order_id = ? AND hold <> 'none'",
            time(),
            $id,
        );
    }

    /** @param list<Line> $lines */
    private static function ask(\WC_Order $order, array $lines, bool $wasLive): bool
    {
        $id = $order->get_id();
        $wanted = self::wanted($lines);
        $before = Orders::find($id);
        // The hold is noted first, so that it is released even if this process dies.
        Db::run(
            'UPDATE {pygmy_orders} SET revision = LAST_INSERT_ID(revision + 1), hold = ?, held = ?
            WHERE order_id = ?',
            $wasLive ? 'granted' : 'asked',
            wp_json_encode($wanted),
            $id,
        );
        $revision = (int) Db::value('SELECT LAST_INSERT_ID()');
        $ttlS = self::minutes($order) * MINUTE_IN_SECONDS;
        $until = time() + $ttlS;
        $body = array_filter([
            'revision' => $revision,
            'created_at' => Store::time((int) $before->created_at),
            'ttl_seconds' => $ttlS,
            'customer' => strtolower($order->get_billing_email()),
            'lines' => $wanted,
        ]);
        $settle = 'UPDATE {pygmy_orders} SET hold = ?, held_until = ?
            WHERE order_id = ? AND revision = ?';
        try {
            $path = Orders::path($before->reference) . '/hold';
            $reply = Store::call('PUT', $path, $body, isAwaited: true);
        } catch (Refused $refusal) {
            Db::run($settle, $before->hold === 'none' ? 'none' : 'void', 0, $id, $revision);
            throw $refusal;
        }
        if (Store::noticeRestore($reply['stock'] ?? null)) {
            self::release($id);
            return false;
        }
        Db::run($settle, 'granted', $until, $id, $revision);
        if (in_array($before->pause, Orders::LATE, true)) {
            Orders::pause($id, '');
        }
        return true;
    }

    /** @param list<Line> $lines */
    private static function wanted(array $lines): array
    {
        $wanted = [];
        foreach ($lines as $line) {
            $product = wc_get_product($line->productId);
            $wanted[$line->sku] = [
                'sku' => $line->sku,
                'quantity' => ($wanted[$line->sku]['quantity'] ?? 0) + $line->ordered,
                'backorder' => $product && $product->backorders_allowed(),
            ];
        }
        ksort($wanted, SORT_STRING);
        return array_values($wanted);
    }

    private static function minutes(\WC_Order $order): int
    {
        $minutes = (int) get_option('woocommerce_hold_stock_minutes', self::DEFAULT_MINUTES);
        // phpcs:ignore WordPress.NamingConventions.PrefixAllGlobals -- WooCommerce's filter.
        $minutes = (int) apply_filters('woocommerce_order_hold_stock_minutes', $minutes, $order);
        return $minutes > 0 ? min($minutes, self::MAX_MINUTES) : self::DEFAULT_MINUTES;
    }
}
