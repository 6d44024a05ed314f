<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Schema;
use Pygmy\Woo\Data\ShopOrders;

/**
 * Keeps the tables of an ended connection, also when the plugin is deleted. A shop that returns to
 * its store goes on with them. A second adoption would book its open orders again.
 */
final class Reconnection
{
    private const OPTION = 'pygmy_kept';
    private const KEPT_PROGRESS = [
        Progress::StockSince,
        Progress::Cluster,
        Progress::ComparedAt,
        Progress::TickedAt,
    ];
    /** The orders of the meantime among which one looks for a sale. */
    private const SAMPLE = 500;

    public static function keep(string $shop): void
    {
        $kept = [
            'shop' => $shop,
            'cluster_id' => Db::value('SELECT MAX(cluster_id) FROM {pygmy_products}'),
            'first_reference' => Db::value(
                'SELECT reference FROM {pygmy_orders} WHERE booked IS NOT NULL ORDER BY order_id LIMIT 1',
            ),
        ];
        foreach (self::KEPT_PROGRESS as $progress) {
            $kept[$progress->value] = $progress->get();
        }
        Schema::setAside();
        update_option(self::OPTION, $kept, false);
    }

    /**
     * Whether a client has the store and the name of the kept connection. A restored store has
     * another cluster, but still has the shop's first order.
     *
     * @throws Fault
     */
    public static function isPossible(
        Client $client,
        string $shop,
        string $clusterId,
        float $limitS,
    ): bool {
        $kept = get_option(self::OPTION);
        if (!$kept || $kept['shop'] !== $shop || !Schema::hasKept()) {
            return false;
        }
        if ($kept['cluster_id'] === $clusterId || $kept['first_reference'] === null) {
            return $kept['cluster_id'] === $clusterId;
        }
        try {
            $client->call('GET', Orders::path($kept['first_reference']), null, $limitS);
            return true;
        } catch (Refused) {
            return false;
        }
    }

    public static function formerName(): ?string
    {
        return get_option(self::OPTION)['shop'] ?? null;
    }

    /** Whether a store would book an order twice, or never, if the shop joined it as a new one. */
    public static function isNeeded(string $clusterId): bool
    {
        $kept = get_option(self::OPTION);
        if (!$kept || $kept['cluster_id'] !== $clusterId || !Schema::hasKept()) {
            return false;
        }
        $open = Db::ids(
            'SELECT order_id FROM {pygmy_kept_orders} WHERE planned LIKE ?',
            Orders::UNSHIPPED,
        );
        $changed = ShopOrders::changedSince(
            (int) $kept[Progress::TickedAt->value],
            0,
            self::SAMPLE,
        );
        return ShopOrders::hasAnyPhase(
            [...$open, ...array_keys($changed)],
            Phase::Open,
            Phase::Shipped,
        );
    }

    /** The comparison then finds what has happened in between, as after a deactivation. */
    public static function resume(): void
    {
        $kept = get_option(self::OPTION);
        Schema::bringBack();
        foreach (self::KEPT_PROGRESS as $progress) {
            $progress->set($kept[$progress->value]);
        }
        // The comparison finds no change of a deleted order, so all open ones are reported again.
        // They wait for it, because it gives them the times of their changes.
        Db::run(
            'UPDATE {pygmy_orders} SET revision = revision + 1, planned_revision = revision,
                is_unsent = 1, due_at = NULL WHERE planned LIKE ? AND pause <> ?',
            Orders::UNSHIPPED,
            Orders::LATER_STATE,
        );
        Comparison::catchUp();
    }

    public static function discard(): void
    {
        delete_option(self::OPTION);
        Schema::dropKept();
    }
}
