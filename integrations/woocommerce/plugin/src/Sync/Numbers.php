<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Stock;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Products;

/** Writes Pygmy's numbers into the shop's products. */
final class Numbers
{
    private const BATCH = 100;
    private const LOCK_WAIT_S = 2;
    private const READABLE = [Products::STALE, Products::COMPARED];

    /** Tells the hooks that a change of the stock is no edit. */
    public static bool $isWriting = false;

    /** Takes the `stock` of any reply. A product that has a newer number keeps it. */
    public static function accept(?array $stock): void
    {
        $lines = array_column($stock['items'] ?? [], null, 'sku');
        $rows = Db::rows(
            "SELECT product_id, sku FROM {pygmy_products}
            WHERE sku IN (?) AND state = 'shared' AND is_absent = 0",
            array_column($lines, 'sku'),
        );
        if ($rows === []) {
            return;
        }
        $numbers = [];
        $items = [];
        foreach ($rows as $row) {
            array_push($numbers, (int) $row->product_id, Stock::number($lines[$row->sku]));
            array_push($items, (int) $row->product_id, $lines[$row->sku]['item'] ?? 0);
        }
        $cases = 'CASE product_id' . str_repeat(' WHEN ? THEN ?', count($rows)) . ' END';
        $ids = array_map(intval(...), array_column($rows, 'product_id'));
        $version = [$stock['cluster_id'], $stock['index']];
        // An item that is gone within one cluster was deleted, so no restore creates it again.
        Db::run(
            "UPDATE {pygmy_products}
            SET is_creator = is_creator AND NOT (cluster_id = ? AND item > 0 AND {$cases} = 0),
                number = {$cases}, item = {$cases}, cluster_id = ?, log_index = ?
            WHERE product_id IN (?) AND (cluster_id <> ? OR log_index <= ?)",
            $stock['cluster_id'],
            ...[...$items, ...$numbers, ...$items, ...$version, $ids, ...$version],
        );
        if (!Store::noticeRestore($stock)) {
            array_map(self::show(...), self::differing($ids));
        }
    }

    /**
     * Reads a batch of the stale numbers, and returns whether there were any.
     *
     * @param list<int>|null $ids only of these products
     */
    public static function refresh(?array $ids = null): bool
    {
        $rows = Db::rows(
            "SELECT product_id, sku FROM {pygmy_products}
            WHERE stale IN (?) AND state = 'shared' AND is_absent = 0 AND (? OR product_id IN (?))
            LIMIT ?",
            self::READABLE,
            $ids === null,
            $ids,
            self::BATCH,
        );
        foreach (Client::skuQueries(array_column($rows, 'sku')) as $skus) {
            self::accept(Store::read('/v1/stock', "skus={$skus}"));
        }
        $done = array_column($rows, 'product_id');
        $statement = 'UPDATE {pygmy_products} SET stale = 0 WHERE product_id IN (?) AND stale IN (?)';
        Db::run($statement, $done, self::READABLE);
        return $rows !== [];
    }

    /**
     * The products that do not show the last number that Pygmy has sent.
     *
     * @param list<int> $ids
     * @return list<int>
     */
    public static function differing(array $ids): array
    {
        return Db::ids(
            "SELECT product_id FROM {pygmy_products}
            LEFT JOIN {postmeta} ON post_id = product_id AND meta_key = '_stock'
            WHERE product_id IN (?) AND state = 'shared' AND number IS NOT NULL
                AND NOT number <=> meta_value + 0",
            $ids,
        );
    }

    private static function show(int $id): void
    {
        if (!Db::lock(Products::lockName($id), self::LOCK_WAIT_S)) {
            // The request that has the lock moves this stock, and reads the number afterwards.
            return;
        }
        try {
            $row = Products::linked($id);
            $shown = Products::stock($id);
            if ($row?->number === null || (int) $row->stale === Products::BEHIND) {
                return;
            }
            if ((int) $row->stale === Products::COMPARED) {
                /* translators: 1: number in the shop, 2: number in Pygmy */
                $text = __('The shop had %1$s, and Pygmy %2$s.', 'pygmy-for-woocommerce');
                Findings::Number->note($id, sprintf($text, $shown, $row->number));
            }
            self::$isWriting = true;
            // This request may have read the product before another one changed it.
            clean_post_cache($id);
            wc_update_product_stock($id, (int) $row->number);
        } finally {
            self::$isWriting = false;
            Db::unlock(Products::lockName($id));
        }
    }
}
