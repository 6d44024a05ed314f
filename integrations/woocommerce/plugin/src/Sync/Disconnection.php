<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Schema;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/** Ends the connection. That needs nothing of WooCommerce, which may have been removed first. */
final class Disconnection
{
    /** Outlasts the plugin, because only a token of the same name can see the shop's orders. */
    private const FORMER_SHOP = 'pygmy_former_shop';

    /**
     * Books the open orders as shipped, because Pygmy will not hear of their parcels, and then
     * forgets the connection. Returns false if the time was up before.
     *
     * @throws Fault|Refused
     */
    public static function run(int $limitS): bool
    {
        $deadline = microtime(true) + $limitS;
        $isLate = static fn (): bool => microtime(true) > $deadline;
        self::rememberName();
        foreach (Orders::unfinished() as $id) {
            if ($isLate()) {
                return false;
            }
            self::close(Orders::find($id));
        }
        while (Edits::sendDue()) {
            if ($isLate()) {
                return false;
            }
        }
        self::forget();
        return true;
    }

    /** Makes no call, and leaves a shop that sells its own stock. */
    public static function forget(): void
    {
        Worker::whileIdle(static function (): void {
            self::rememberName();
            delete_option(Settings::OPTION);
            array_map(static fn (Progress $progress) => $progress->clear(), Progress::cases());
            WordPressTransport::removeFiles();
            Schema::clear();
        });
    }

    /** The name under which a store may have orders that are still open in the shop. */
    public static function formerName(string $clusterId): ?string
    {
        $former = get_option(self::FORMER_SHOP);
        $hasOrders =
            $former
            && $former['cluster_id'] === $clusterId
            && ShopOrders::isAnyOpen($former['orders']);
        return $hasOrders ? $former['shop'] : null;
    }

    private static function rememberName(): void
    {
        $settings = Settings::load();
        $orders = Orders::unfinished();
        if ($orders === [] || $settings->isCopy()) {
            return;
        }
        // A disconnection in several steps has closed a part of them already.
        $before = get_option(self::FORMER_SHOP)['orders'] ?? [];
        $former = [
            'shop' => $settings->shop,
            'cluster_id' => Db::value('SELECT MAX(cluster_id) FROM {pygmy_products}'),
            'orders' => array_values(array_unique([...$before, ...$orders])),
        ];
        update_option(self::FORMER_SHOP, $former, false);
    }

    private static function close(\stdClass $row): void
    {
        $revision = $row->revision + 1;
        $now = ['happened_at' => Store::time(time())];
        $ship = static fn (array $line): array => Report::allShipped($line) + $now;
        $planned = ['lines' => array_map($ship, Orders::plannedLines($row)), 'end_hold' => true];
        $created = Store::time((int) $row->created_at);
        // If the shop stays connected after all, the mark reports the order's true state again.
        Db::run(
            "UPDATE {pygmy_orders} SET revision = ?, planned_revision = revision, planned = ?,
                hold = 'none', is_unsent = 1, due_at = ? WHERE order_id = ?",
            $revision,
            wp_json_encode($planned),
            time() + (10 * MINUTE_IN_SECONDS),
            $row->order_id,
        );
        Store::call(
            'PUT',
            Orders::path($row->reference),
            $planned + ['revision' => $revision, 'created_at' => $created],
        );
        Db::run(
            'UPDATE {pygmy_orders} SET is_unsent = 0 WHERE order_id = ? AND planned_revision = ?',
            $row->order_id,
            $revision,
        );
    }
}
