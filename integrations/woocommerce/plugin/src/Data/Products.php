<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/**
 * The table of the products and variations that manage their own stock.
 *
 * A product is `unseen` at first, and then becomes `no_sku`, `new` or `known`. With a `reason`
 * against its link, it is `blocked` if others may sell its goods, and otherwise `refused`. The
 * `candidates` of a blocked product are the SKUs of the items that may be its goods, in JSON. In a
 * connected shop, `new` and `known` become `booking` while their open orders are reported, and then
 * `shared`.
 *
 * `sku` is `own_sku` in Pygmy's capitals, and `first_sku` is that of the link. An existing item
 * lacks the product's orders that were completed from `sold_since` on, when it was first seen or
 * should have been linked. `own_stock` and `open_units` are the shop's numbers at the link, and
 * `last_old_line` is the newest line of any order. `is_absent` says that the item must be created,
 * at first or after a restore. `number` is Pygmy's, as of `log_index` in `cluster_id`.
 */
final class Products
{
    public const PREVIEWED = ['new', 'known'];
    public const LINKED = ['booking', 'shared'];
    public const SKU_CHARACTERS = 191;
    /** Values of `due`: the product has changed, or is being examined. */
    public const CHANGED = 1;
    public const EXAMINED = 2;
    /**
     * Values of `stale`: its number must be read; also listed if the shop's differs; or not shown
     * yet, because Pygmy may lack sales of this shop.
     */
    public const STALE = 1;
    public const COMPARED = 2;
    public const BEHIND = 3;

    public static function linked(int $id): ?\stdClass
    {
        $statement = 'SELECT * FROM {pygmy_products} WHERE product_id = ? AND state IN (?)';
        return Db::row($statement, $id, self::LINKED);
    }

    /** Marks a product with its variations, and returns those that manage stock or once did. */
    public static function mark(int $id): array
    {
        $variations = "SELECT ID FROM {posts} WHERE post_parent = ?
            AND post_type = 'product_variation'";
        $family = [$id, ...Db::ids($variations, $id)];
        $ids = Db::ids(
            "SELECT post_id FROM {postmeta}
            WHERE post_id IN (?) AND meta_key = '_manage_stock' AND meta_value = 'yes'
            UNION SELECT product_id FROM {pygmy_products} WHERE product_id IN (?)",
            $family,
            $family,
        );
        self::markEach($ids, time());
        return $ids;
    }

    public static function markAll(): void
    {
        Db::run('UPDATE {pygmy_products} SET due = ?', self::CHANGED);
        // INSERT … SELECT would lock the rows that checkouts write.
        $unseen = Db::ids(
            "SELECT post_id FROM {postmeta} LEFT JOIN {pygmy_products} ON product_id = post_id
            WHERE meta_key = '_manage_stock' AND meta_value = 'yes' AND product_id IS NULL",
        );
        // No hook has told of them, so they may be as old as the last comparison.
        foreach (array_chunk($unseen, 1000) as $ids) {
            self::markEach($ids, Progress::ComparedAt->get() ?? time());
        }
    }

    /** @return list<int> */
    public static function blocked(): array
    {
        return Db::ids("SELECT product_id FROM {pygmy_products} WHERE state = 'blocked'");
    }

    /**
     * @param list<int|null> $ids
     * @return list<int> those that manage their stock and have a SKU
     */
    public static function withSku(array $ids): array
    {
        if ($ids === []) {
            return [];
        }
        return Db::ids(
            "SELECT post_id FROM {postmeta} sku JOIN {postmeta} managed USING (post_id)
            WHERE post_id IN (?) AND sku.meta_key = '_sku' AND TRIM(sku.meta_value) <> ''
                AND managed.meta_key = '_manage_stock' AND managed.meta_value = 'yes'",
            $ids,
        );
    }

    /**
     * @param list<int|null> $ids
     * @return list<int> those that have a SKU, and whose link is not made or not finished
     */
    public static function unfinished(array $ids): array
    {
        return self::withSku(Db::ids(
            'SELECT product_id FROM {pygmy_products} WHERE product_id IN (?) AND state IN (?)',
            $ids,
            ['unseen', 'no_sku', ...self::PREVIEWED, 'booking'],
        ));
    }

    public static function markBlocked(int $limit): void
    {
        $ids = self::blocked();
        shuffle($ids);
        self::markChanged(array_slice($ids, 0, $limit));
    }

    /** @param list<int> $ids */
    public static function markChanged(array $ids): void
    {
        Db::run('UPDATE {pygmy_products} SET due = ? WHERE product_id IN (?)', self::CHANGED, $ids);
    }

    /** @param list<int> $ids */
    public static function markStale(array $ids): void
    {
        Db::run(
            'UPDATE {pygmy_products} SET stale = GREATEST(stale, ?) WHERE product_id IN (?)',
            self::STALE,
            $ids,
        );
    }

    /** @param self::COMPARED|self::BEHIND $stale */
    public static function markAllStale(int $stale): void
    {
        $statement = "UPDATE {pygmy_products} SET stale = GREATEST(stale, ?) WHERE state = 'shared'";
        Db::run($statement, $stale);
    }

    /** The shop's present number. */
    public static function stock(int $id): float
    {
        $statement = "SELECT meta_value FROM {postmeta} WHERE post_id = ? AND meta_key = '_stock'";
        return (float) Db::value($statement, $id);
    }

    /** The name of the lock under which a product's stock is read and written. */
    public static function lockName(int $id): string
    {
        return "product:{$id}";
    }

    /** @return array<string, int> the number of products in each state */
    public static function counts(): array
    {
        $rows = Db::rows('SELECT state, COUNT(*) AS n FROM {pygmy_products} GROUP BY state');
        return array_map(intval(...), array_column($rows, 'n', 'state'));
    }

    /** The products on which the background work has still to decide. */
    public static function waiting(): int
    {
        return (int) Db::value(
            "SELECT COUNT(*) FROM {pygmy_products}
            WHERE due > 0 OR state = 'booking' OR (state = 'shared' AND stale >= ?)",
            self::COMPARED,
        );
    }

    /** @param list<int> $ids */
    private static function markEach(array $ids, int $since): void
    {
        if ($ids !== []) {
            $values = implode(',', array_fill(0, count($ids), '(?)'));
            Db::run(
                "INSERT INTO {pygmy_products} (product_id, due, sold_since) VALUES {$values}
                ON DUPLICATE KEY UPDATE due = VALUES(due),
                    sold_since = IF(state IN ('no_sku', 'refused'), VALUES(sold_since), sold_since),
                    state = IF(state IN ('no_sku', 'refused'), 'unseen', state)",
                ...array_map(static fn (int $id): array => [
                    $id,
                    self::CHANGED,
                    $since,
                ], $ids),
            );
        }
    }
}
