<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;

/** Stops the sale of products without a link whose units others may sell through Pygmy. */
final class UnlinkedProducts
{
    /** @var array<int, string>|null read once in a request */
    private static ?array $states = null;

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
        foreach (self::states() === [] ? [] : $order->get_items() as $item) {
            $product = $item->get_product();
            $state = $product ? self::state($product) : null;
            if ($state === 'pending') {
                // It is linked after this request, so the customer's next attempt needs no WP-Cron.
                Request::markProduct($product->get_stock_managed_by_id());
            }
            if ($state === 'blocked' || $state === 'pending' && !Settings::load()->isSellingOn) {
                return $product;
            }
        }
        return null;
    }

    private static function isInStock(mixed $isInStock, mixed $product): mixed
    {
        $isBlocked = $product instanceof \WC_Product && self::state($product) === 'blocked';
        return $isBlocked ? false : $isInStock;
    }

    private static function state(\WC_Product $product): ?string
    {
        $states = self::states();
        return $states === [] ? null : $states[$product->get_stock_managed_by_id()] ?? null;
    }

    /** @return array<int, string> */
    private static function states(): array
    {
        return self::$states ??= Settings::load()->isConnected
            ? Products::states(['blocked', 'pending'])
            : [];
    }
}
