<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;
use Pygmy\Woo\Sync\Store;

/** How the connection is doing, from the shop's own tables and without a call. */
final class Status
{
    /** A shorter fault, such as an election, needs no person. */
    private const LASTING_S = 300;
    private const CRON_LATE_S = 900;
    private const EXPIRY_WARNING_S = 14 * 86400;

    /** The fault of the last call, with its remedy. */
    public static function fault(): ?string
    {
        $fault = Progress::Fault->get();
        return $fault === null
            ? null
            : Store::explain(
                new Fault(Cause::from($fault['cause']), $fault['detail'], $fault['address']),
            );
    }

    public static function waitingReports(): int
    {
        return (int) Db::value('SELECT COUNT(*) FROM {pygmy_orders} WHERE is_unsent = 1');
    }

    public static function waitingEdits(): int
    {
        return (int) Db::value('SELECT COUNT(*) FROM {pygmy_edits} WHERE due_at IS NOT NULL');
    }

    /** @return list<\stdClass> with `order_id` and `error` */
    public static function unsentOrders(int $limit, bool $isRefused): array
    {
        return Db::rows(
            'SELECT order_id, error FROM {pygmy_orders}
            WHERE is_unsent = 1 AND (error IS NOT NULL OR NOT ?) LIMIT ?',
            $isRefused,
            $limit,
        );
    }

    /** @return list<int> the paid orders that wait for a clerk or for Pygmy */
    public static function latePayments(): array
    {
        return ShopOrders::onHold(Db::ids(
            'SELECT order_id FROM {pygmy_orders} WHERE pause IN (?)',
            Orders::LATE,
        ));
    }

    /**
     * The products that are not shared as their SKU says, and why.
     *
     * @return list<\stdClass> with `product_id`, `sku`, `state` and `reason`
     */
    public static function unsharedProducts(int $limit): array
    {
        $gone = __(
            'Pygmy no longer has this item, so the product is sold out. Create the item there, or change the SKU.',
            'pygmy-for-woocommerce',
        );
        $uncounted = __(
            'Pygmy does not count this item. Switch on its track_stock there.',
            'pygmy-for-woocommerce',
        );
        return Db::rows(
            "SELECT product_id, sku, state, COALESCE(reason, IF(item = 0, ?, ?)) AS reason
            FROM {pygmy_products} WHERE reason IS NOT NULL
                OR (state = 'shared' AND stale = 0 AND (item = 0 OR number IS NULL))
            ORDER BY state <> 'blocked' LIMIT ?",
            $gone,
            $uncounted,
            $limit,
        );
    }

    /** @return list<string> what needs a person */
    public static function problems(): array
    {
        $settings = Settings::load();
        if ($settings->isCopy()) {
            return [Store::explain(new Fault(Cause::Copy, ''))];
        }
        if (!$settings->isConnected) {
            return [];
        }
        $fault = Progress::Fault->get();
        $isLasting =
            $fault !== null
            && (
                $fault['since'] < (time() - self::LASTING_S)
                || !Cause::from($fault['cause'])->mayPass()
            );
        $problems = $isLasting ? [self::fault()] : [];
        if ($error = Progress::Error->get()) {
            $problems[] = sprintf(
                /* translators: %s: error */
                __('The background work stops with an error: %s', 'pygmy-for-woocommerce'),
                $error,
            );
        }
        if (Progress::TickedAt->get() < (time() - self::CRON_LATE_S)) {
            $problems[] = __(
                'WP-Cron has not run for 15 minutes, so the shop shows old numbers. Let your host call wp-cron.php each minute.',
                'pygmy-for-woocommerce',
            );
        }
        if (
            $settings->tokenExpiresAt > 0
            && $settings->tokenExpiresAt < (time() + self::EXPIRY_WARNING_S)
        ) {
            $problems[] = sprintf(
                /* translators: %s: date */
                __('The token expires on %s. Enter a new one.', 'pygmy-for-woocommerce'),
                wp_date(get_option('date_format'), $settings->tokenExpiresAt),
            );
        }
        if (get_option('woocommerce_manage_stock') !== 'yes') {
            $problems[] = __(
                'Stock management is off, so the shop cannot show Pygmy’s numbers. Switch it on under WooCommerce → Settings → Products → Inventory.',
                'pygmy-for-woocommerce',
            );
        }
        return [...$problems, ...self::orderProblems()];
    }

    /** @return list<string> */
    private static function orderProblems(): array
    {
        $stuck = Db::value(
            'SELECT COUNT(*) FROM {pygmy_orders}
            WHERE is_unsent = 1 AND (error IS NOT NULL OR due_at < ?)',
            time() - self::LASTING_S,
        );
        $blocked = count(Products::blocked());
        $counts = [
            /* translators: %d: number of orders */
            __('Orders that Pygmy has not booked: %d.', 'pygmy-for-woocommerce') => (int) $stuck,
            /* translators: %d: number of orders */
            __('Orders that are paid and have no units: %d.', 'pygmy-for-woocommerce') => count(
                self::latePayments(),
            ),
            /* translators: %d: number of orders */
            __(
                'Orders that Pygmy knows better than the shop, as after a restore: %d.',
                'pygmy-for-woocommerce',
            ) =>
                Findings::LostOrder->count() + Findings::LaterState->count(),
            /* translators: %d: number of products */
            __('Products that are not sold until you correct them: %d.', 'pygmy-for-woocommerce') =>
                $blocked,
            /* translators: %d: number of products */
            __(
                'Products whose SKU or item needs a correction: %d.',
                'pygmy-for-woocommerce',
            ) =>
                count(self::unsharedProducts(PHP_INT_MAX)) - $blocked,
        ];
        $counts = array_filter($counts);
        return array_map(sprintf(...), array_keys($counts), $counts);
    }
}
