<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Settings;

/** Marks the products whose link may have to change. */
final class ProductChanges
{
    public static function register(): void
    {
        $actions = [
            'woocommerce_product_object_updated_props' => self::onSave(...),
            'transition_post_status' => self::onStatus(...),
            'before_delete_post' => static fn ($id, $post = null) => self::mark($post),
            'woocommerce_product_duplicate_before_save' => self::onDuplicate(...),
        ];
        foreach ($actions as $name => $hook) {
            add_action($name, Request::guarded($hook), 10, 3);
        }
    }

    private static function onSave(\WC_Product $product, array $changed): void
    {
        if (array_intersect($changed, ['sku', 'manage_stock']) !== []) {
            self::mark(get_post($product->get_id()));
        }
    }

    private static function onStatus(mixed $new, mixed $old, mixed $post): void
    {
        if ($new !== $old) {
            self::mark($post);
        }
    }

    /** WooCommerce would give a copy of D-7 the SKU D-8, which may be another item in Pygmy. */
    private static function onDuplicate(\WC_Product $duplicate): void
    {
        if (Settings::load()->isConnected && $duplicate->get_manage_stock('edit')) {
            $duplicate->set_sku('');
        }
    }

    private static function mark(mixed $post): void
    {
        $isProduct = in_array($post->post_type ?? '', ['product', 'product_variation'], true);
        if ($isProduct && Settings::load()->mode() !== 'off') {
            Request::markProduct($post->ID);
        }
    }
}
