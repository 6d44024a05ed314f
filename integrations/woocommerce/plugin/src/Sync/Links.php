<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Stock;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/** Links products to items while customers buy. Each step can be interrupted and repeated. */
final class Links
{
    private const BATCH = 250;
    private const REPORTS_PER_STEP = 20;
    private const LOCK = 'links';
    private const LOCK_WAIT_S = 5;

    /**
     * Takes the next step, and returns whether it has got further.
     *
     * @param list<int>|null $ids only for these products
     */
    public static function step(?array $ids = null): bool
    {
        if (!Db::lock(self::LOCK, self::LOCK_WAIT_S)) {
            return false;
        }
        try {
            return NewItems::create($ids) || self::bookOpenOrders($ids) || self::examine($ids);
        } finally {
            Db::unlock(self::LOCK);
        }
    }

    /**
     * A product shows Pygmy's number only when that number lacks the product's open orders.
     *
     * @param list<int>|null $only
     */
    private static function bookOpenOrders(?array $only): bool
    {
        $ids = Db::ids(
            "SELECT product_id FROM {pygmy_products}
            WHERE state = 'booking' AND (? OR product_id IN (?))",
            $only === null,
            $only,
        );
        if ($ids === []) {
            return false;
        }
        $orders = Db::ids(
            'SELECT DISTINCT order_id FROM {pygmy_lines} JOIN {pygmy_orders} USING (order_id)
            WHERE product_id IN (?) AND due_at <= ? LIMIT ?',
            $ids,
            time(),
            self::REPORTS_PER_STEP,
        );
        Outbox::sendEach($orders);
        if (count($orders) < self::REPORTS_PER_STEP) {
            $statement = "UPDATE {pygmy_products} SET state = 'shared', stale = ?
                WHERE product_id IN (?)";
            Db::run($statement, Products::COMPARED, $ids);
        }
        return true;
    }

    /** @param list<int>|null $only */
    private static function examine(?array $only): bool
    {
        $ids = Db::ids(
            'SELECT product_id FROM {pygmy_products}
            WHERE due > 0 AND (? OR product_id IN (?)) ORDER BY due, product_id LIMIT ?',
            $only === null,
            $only,
            self::BATCH,
        );
        if ($ids === []) {
            return false;
        }
        $setDue = 'UPDATE {pygmy_products} SET due = ? WHERE product_id IN (?) AND due = ?';
        Db::run($setDue, Products::EXAMINED, $ids, Products::CHANGED);
        $gone = [];
        $undecided = [];
        foreach (self::describe($ids) as $product) {
            $isLinked = in_array($product->state, Products::LINKED, true);
            $isWatched = $isLinked || $product->state === 'blocked' || $product->is_published;
            if (!$product->is_counted || !$isWatched) {
                $gone[(int) $product->product_id] = $product;
            } elseif (!$isLinked || !in_array($product->shop_sku, ['', $product->own_sku], true)) {
                $undecided[(int) $product->product_id] = $product;
            }
        }
        self::remove($gone);
        $busy = $undecided === [] ? [] : self::decide($undecided);
        $done = array_values(array_diff($ids, $busy));
        Db::run($setDue, 0, $done, Products::EXAMINED);
        return $done !== [];
    }

    /**
     * No correction will come for a blocked product that is gone, so its orders stay with the item
     * that it probably was.
     *
     * @param array<int, \stdClass> $products
     */
    private static function remove(array $products): void
    {
        foreach ($products as $id => $product) {
            if ($product->candidates !== null) {
                $product->has_waited = true;
                $orders = new EarlierOrders([$id => $product]);
                $orders->book($id, json_decode($product->candidates)[0]);
            }
        }
        $statement = 'DELETE FROM {pygmy_products} WHERE product_id IN (?) AND due = ?';
        Db::run($statement, array_keys($products), Products::EXAMINED);
    }

    /**
     * @param list<int> $ids
     * @return list<\stdClass>
     */
    private static function describe(array $ids): array
    {
        $meta = 'SELECT MAX(meta_value) FROM {postmeta} WHERE post_id = product_id AND meta_key';
        return Db::rows(
            "SELECT link.*, COALESCE(TRIM(({$meta} = '_sku')), '') AS shop_sku,
                post.post_type IN ('product', 'product_variation') AND post.post_status <> 'trash'
                    AND ({$meta} = '_manage_stock') = 'yes' AS is_counted,
                post.post_status IN ('publish', 'private') AND (post.post_type = 'product'
                    OR parent.post_status IN ('publish', 'private')) AS is_published
            FROM {pygmy_products} link LEFT JOIN {posts} post ON post.ID = product_id
            LEFT JOIN {posts} parent ON parent.ID = post.post_parent WHERE product_id IN (?)",
            $ids,
        );
    }

    /**
     * @param array<int, \stdClass> $products
     * @return list<int> the products whose stock another request is moving
     */
    private static function decide(array $products): array
    {
        $skus = array_values(array_diff(array_column($products, 'shop_sku'), ['']));
        $matches = new Matches($skus);
        foreach ($products as $id => $product) {
            $sku = $matches->spelling($product->shop_sku);
            $product->new_sku = $sku;
            $product->line = $matches->line($sku);
            $product->item_title = $matches->title($sku);
            $product->item_created_at = $matches->createdAt($sku);
            $product->objection = $sku === '' ? null : $matches->objection($id, $sku);
            $product->is_contested = $matches->isContested($id, $sku);
            $product->new_candidates = $matches->candidates($sku);
            $product->has_waited =
                Settings::load()->isConnected
                && ($product->new_candidates !== [] || $product->candidates !== null);
            if (in_array($product->state, Products::LINKED, true) && self::rename($product)) {
                unset($products[$id]);
            }
        }
        // Under these locks, no order is between its change of the stock and that of its line.
        $isFree = static fn (int $id): bool => Db::lock(Products::lockName($id), 0);
        $locked = array_values(array_filter(array_keys($products), $isFree));
        $first = array_key_first($products);
        if ($locked === [] && $first !== null) {
            $locked = Db::lock(Products::lockName($first), self::LOCK_WAIT_S) ? [$first] : [];
        }
        try {
            $ready = array_intersect_key($products, array_flip($locked));
            $orders = new EarlierOrders($ready);
            Db::atomically(static function () use ($ready, $orders): void {
                $lastLine = ShopOrders::lastLine();
                foreach ($ready as $product) {
                    self::record($product, $orders, $lastLine);
                }
            });
        } finally {
            foreach ($locked as $id) {
                Db::unlock(Products::lockName($id));
            }
        }
        return array_values(array_diff(array_keys($products), $locked));
    }

    /**
     * A linked product has another SKU, which becomes a code of its item. If that fails, the
     * product keeps its item, because a stock of its own would be sold twice. Returns false if the
     * SKU means another item, to which the product is then linked.
     */
    private static function rename(\stdClass $product): bool
    {
        $reason = $product->objection;
        $meant = $product->line['item'] ?? null;
        if ($meant === (int) $product->item) {
            $reason = null;
        } elseif ($reason === null && ($meant !== null || !$product->item)) {
            return false;
        } elseif ($meant === null && $product->item) {
            try {
                $codes = ['codes' => [$product->new_sku]];
                Store::call('POST', "/v1/items/{$product->item}/codes", $codes);
                $reason = null;
            } catch (Refused $refusal) {
                $reason = $refusal->getMessage();
            }
        }
        Db::run(
            'UPDATE {pygmy_products} SET sku = ?, own_sku = ?, reason = ? WHERE product_id = ?',
            $reason === null ? $product->new_sku : $product->sku,
            $reason === null ? $product->shop_sku : $product->own_sku,
            $reason,
            $product->product_id,
        );
        return true;
    }

    private static function record(\stdClass $product, EarlierOrders $orders, int $lastLine): void
    {
        $settings = Settings::load();
        $id = (int) $product->product_id;
        $stock = Products::stock($id);
        if ($stock !== floor($stock)) {
            $product->objection ??= __('Pygmy counts only whole units.', 'pygmy-for-woocommerce');
        }
        $state = match (true) {
            $product->shop_sku === '' => 'no_sku',
            $product->objection !== null => $product->is_contested ? 'blocked' : 'refused',
            $settings->isConnected => 'booking',
            default => $product->line === null ? 'new' : 'known',
        };
        $isInDoubt = $state === 'blocked' && $settings->isConnected && $product->new_candidates;
        $candidates = $isInDoubt ? wp_json_encode($product->new_candidates) : null;
        // An empty or unusable SKU does not say that the goods are others.
        if ($product->candidates !== null && in_array($state, ['no_sku', 'refused'], true)) {
            [$state, $candidates] = ['blocked', $product->candidates];
            /* translators: %s: list of SKUs */
            $text = __(
                'This product may be %s in Pygmy. Enter that SKU if it is, and otherwise a new one.',
                'pygmy-for-woocommerce',
            );
            $product->objection ??= sprintf($text, implode(', ', json_decode($candidates)));
        }
        $isCreated = $state === 'booking' && $product->line === null;
        // A new item may be a typo, so the item of a later SKU still gets the unbooked parcels.
        $hasUnbooked = !$settings->isConnected || $state === 'blocked' || $isCreated;
        Db::run(
            'UPDATE {pygmy_products} SET state = ?, sku = ?, first_sku = sku, own_sku = ?,
                reason = ?, item = ?, item_title = ?, number = ?, own_stock = ?, open_units = ?,
                last_old_line = ?, is_creator = ?, is_absent = ?, sold_since = ?, candidates = ?
            WHERE product_id = ?',
            $state,
            mb_substr($product->new_sku, 0, Products::SKU_CHARACTERS),
            mb_substr($product->shop_sku, 0, Products::SKU_CHARACTERS),
            $product->objection,
            $product->line['item'] ?? 0,
            $product->item_title,
            $product->line === null ? null : Stock::number($product->line),
            (int) $stock,
            $orders->openUnits($id),
            $lastLine,
            $isCreated,
            $isCreated,
            $hasUnbooked ? $product->sold_since : time(),
            $candidates,
            $id,
        );
        if ($state === 'booking') {
            $orders->book($id, $product->new_sku, $product->item_created_at);
        } elseif ($candidates !== $product->candidates) {
            $orders->reportAgain($id);
        }
    }
}
