<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;

/** Follows the changes of the stock, and notices a restored store. */
final class Feed
{
    private const PAGE = 200;

    /** Reads one page, and returns whether more follow. */
    public static function follow(): bool
    {
        $since = Progress::StockSince->get();
        $query = http_build_query(['limit' => self::PAGE, 'since' => $since], '', '&');
        $page = Store::read('/v1/stock', $query);
        $isRestored = $page['restored'] ?? false;
        if ($isRestored) {
            // Its numbers lack the lost sales. The comparison reads them when these are booked.
            self::bookAgain();
        }
        if ($page['cluster_id'] !== Progress::Cluster->get()) {
            Progress::Cluster->set($page['cluster_id']);
        }
        if (!$isRestored) {
            Numbers::accept($page);
            // The feed has only the usual forms of a barcode.
            Products::markStale(Db::ids(
                'SELECT product_id FROM {pygmy_products} WHERE item IN (?) AND sku NOT IN (?)',
                array_column($page['items'], 'item'),
                array_column($page['items'], 'sku'),
            ));
        }
        if ($page['next_since'] !== $since) {
            Progress::StockSince->set($page['next_since']);
        }
        return ($page['has_more'] ?? false) && !$isRestored;
    }

    /** Pygmy books none of these twice, so all are sent that it may have lost. */
    private static function bookAgain(): void
    {
        // A later SKU may be a lost code. It is added again when the product is examined.
        Db::run(
            "UPDATE {pygmy_products} SET sku = first_sku, own_sku = ''
            WHERE state IN (?) AND sku <> first_sku",
            Products::LINKED,
        );
        Db::run('UPDATE {pygmy_products} SET is_absent = 1 WHERE is_creator = 1');
        Db::run('UPDATE {pygmy_edits} SET due_at = made_at, attempts = 0');
        Db::run('UPDATE {pygmy_orders} SET held_until = 0 WHERE held_until > ?', time());
        Comparison::catchUp();
    }
}
