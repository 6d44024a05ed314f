<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;

/** Stops the sale of products without a link whose units others may sell through Pygmy. */
final class BlockedProducts
{
    /** @var array<int, int>|null read once in a request */
    private static ?array $ids = null;

    public static function register(): void
    {
        add_filter(
            'woocommerce_product_is_in_stock',
            Request::guarded(self::isInStock(...)),
            10,
            2,
        );
    }

    /** The first product of an order that must not be sold. Not each way to pay checks a cart. */
    public static function find(\WC_Order $order): ?\WC_Product
    {
        foreach (self::ids() === [] ? [] : $order->get_items() as $item) {
            if (self::isBlocked($item->get_product())) {
                return $item->get_product();
            }
        }
        return null;
    }

    /** This request has decided on products, and may have blocked one. */
    public static function forget(): void
    {
        self::$ids = null;
    }

    private static function isInStock(mixed $isInStock, mixed $product): mixed
    {
        return self::isBlocked($product) ? false : $isInStock;
    }

    private static function isBlocked(mixed $product): bool
    {
        return (
            self::ids() !== []
            && $product instanceof \WC_Product
            && isset(self::ids()[$product->get_stock_managed_by_id()])
        );
    }

    /** @return array<int, int> */
    private static function ids(): array
    {
        return self::$ids ??= Settings::load()->isConnected ? array_flip(Products::blocked()) : [];
    }
}
