<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\ShopOrders;
use Pygmy\Woo\Sync\Numbers;

/**
 * Sorts the calls of `wc_update_product_stock`. An order moves the stock, and then saves the units
 * in its line. A movement that no line claims in this way is an edit, such as a bulk edit.
 */
final class Movements
{
    private const LOCK_WAIT_S = 2;

    /** The product whose lock this request has. It has only one, so there is no deadlock. */
    private static ?int $locked = null;
    private static mixed $loadedStock = null;
    /** @var array<int, list<float>> the unclaimed movements of each product */
    private static array $unclaimed = [];

    public static function register(): void
    {
        $hooks = [
            'woocommerce_product_before_set_stock' => self::onStart(...),
            'woocommerce_variation_before_set_stock' => self::onStart(...),
            'woocommerce_update_product_stock_query' => self::onQuery(...),
            'woocommerce_before_order_item_object_save' => self::onLineSave(...),
            'woocommerce_after_order_item_object_save' => self::unlock(...),
        ];
        foreach ($hooks as $name => $hook) {
            add_filter($name, Request::guarded($hook), 10, 4);
        }
    }

    /** Keeps Pygmy's number and the link of a product from coming between two steps of a change. */
    public static function lock(int $id): void
    {
        if (self::$locked !== $id) {
            self::unlock();
            Request::noteMovement($id);
            self::$locked = Db::lock(Products::lockName($id), self::LOCK_WAIT_S) ? $id : null;
        }
    }

    public static function unlock(): void
    {
        if (self::$locked !== null) {
            Db::unlock(Products::lockName(self::$locked));
            self::$locked = null;
        }
    }

    /** Runs before the reply ends, so that the next page shows a refusal. */
    public static function finish(): void
    {
        self::unlock();
        // An order that has crashed between its two steps is reported, so it made no edit.
        $hasCrashed = (error_get_last()['type'] ?? 0) === E_ERROR;
        foreach ($hasCrashed ? [] : array_filter(self::$unclaimed) as $id => $movements) {
            StockEdits::book($id, array_sum($movements), 'correction');
        }
        self::$unclaimed = [];
    }

    private static function onStart(\WC_Product $product): void
    {
        if (!Numbers::$isWriting && $product->get_manage_stock('edit')) {
            self::lock($product->get_id());
            self::$loadedStock = StockEdits::loadedStock($product);
        }
    }

    private static function onQuery(mixed $sql, mixed $id, mixed $new, mixed $operation): mixed
    {
        if (Numbers::$isWriting || Products::linked((int) $id) === null) {
            return $sql;
        }
        // A bulk edit of prices sets the stock that it has read, perhaps before a sale.
        if ($operation !== 'set' || (float) $new !== (float) self::$loadedStock) {
            self::$unclaimed[(int) $id][] = (float) $new - Products::stock((int) $id);
        }
        return $sql;
    }

    private static function onLineSave(mixed $item): void
    {
        if (!array_filter(self::$unclaimed) || !$item instanceof \WC_Order_Item_Product) {
            return;
        }
        $product = $item->get_product();
        $id = $product ? $product->get_stock_managed_by_id() : 0;
        $before = (float) Db::value(
            "SELECT meta_value FROM {woocommerce_order_itemmeta}
            WHERE order_item_id = ? AND meta_key = '_reduced_stock'",
            $item->get_id(),
        );
        $after = (float) $item->get_meta('_reduced_stock');
        if (empty(self::$unclaimed[$id]) || $after === $before) {
            return;
        }
        array_pop(self::$unclaimed[$id]);
        $link = Products::linked($id);
        $isNoted = ShopOrders::isNoted($item->get_id());
        if ($link === null || $isNoted) {
            Request::markOrder($item->get_order_id());
        } elseif ($before > 0 && $item->get_id() <= $link->last_old_line) {
            // These units had left the shelf before the product was linked.
            StockEdits::book($id, $before - $after, $before > $after ? 'returned' : 'correction');
        } else {
            ShopOrders::note(
                (object) [
                    'line_id' => $item->get_id(),
                    'order_id' => $item->get_order_id(),
                    'sold_id' => $product->get_id(),
                    'product_id' => $id,
                ],
                $link->sku,
            );
            Request::markOrder($item->get_order_id());
        }
    }
}
