<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Messages;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Sync\Edits;
use Pygmy\Woo\Sync\Numbers;

/** Books the stock with which a product is saved: by its form, Quick Edit, REST or a program. */
final class StockEdits
{
    public const SHOWN_FIELD = 'pygmy_shown_stock';

    public static function register(): void
    {
        $import = 'woocommerce_product_import_pre_insert_product_object';
        add_filter($import, Request::guarded(self::onImport(...)), PHP_INT_MAX);
        $save = 'woocommerce_before_product_object_save';
        add_action($save, Request::guarded(self::onSave(...)), PHP_INT_MAX);
    }

    /** Returns the reason if the edit is refused. */
    public static function book(int $id, float $delta, string $reason): ?string
    {
        $link = Products::linked($id);
        $refusal = $link === null ? null : Edits::book($link, (int) round($delta), $reason);
        if ($refusal !== null) {
            Messages::add($refusal);
        }
        return $refusal;
    }

    /** Keeps the shop's number unless the save means to change it, and Pygmy agrees. */
    private static function onSave(\WC_Product $product): void
    {
        $id = $product->get_id();
        $entered = $product->get_changes()['stock_quantity'] ?? null;
        if (Numbers::$isWriting || $id === 0 || $entered === null) {
            return;
        }
        Movements::lock($id);
        if (Products::linked($id) === null) {
            return;
        }
        $present = Products::stock($id);
        $isMeant = self::isMeant($product, (float) $entered, $present);
        $refusal = null;
        if ($isMeant && isset($product->get_changes()['sku'])) {
            // The new SKU may mean another item, and the difference would go to the old one.
            $refusal = __(
                'The stock was not changed together with the SKU. Save the SKU first, and then enter the stock.',
                'pygmy-for-woocommerce',
            );
            Messages::add($refusal);
        } elseif ($isMeant) {
            $refusal = self::book($id, $entered - $present, 'correction');
        }
        if ($isMeant && $refusal === null) {
            return;
        }
        $product->set_stock_quantity($present);
        $product->validate_props();
        if ($refusal !== null && wp_is_serving_rest_request()) {
            Movements::unlock();
            throw new \WC_REST_Exception('pygmy_stock_refused', esc_html($refusal), 400);
        }
    }

    /** An old export that is imported for its prices would bring sold units back. */
    private static function onImport(mixed $product): mixed
    {
        $isChanged =
            $product instanceof \WC_Product
            && array_key_exists('stock_quantity', $product->get_changes());
        if ($isChanged && Products::linked($product->get_id()) !== null) {
            $product->set_stock_quantity(self::loadedStock($product));
            $product->set_manage_stock(true);
            Messages::add(__(
                'The import has not changed the stock of the products that are shared through Pygmy. Book deliveries and counts in Pygmy.',
                'pygmy-for-woocommerce',
            ));
        }
        return $product;
    }

    /** The stock of the product before its unsaved changes. */
    public static function loadedStock(\WC_Product $product): mixed
    {
        return $product->get_data()['stock_quantity'];
    }

    private static function isMeant(\WC_Product $product, float $entered, float $present): bool
    {
        // phpcs:disable WordPress.Security.NonceVerification -- WooCommerce has checked its nonce.
        $isQuickEdit =
            isset($_REQUEST['woocommerce_quick_edit'])
            && absint($_REQUEST['post_ID'] ?? 0) === $product->get_id();
        if (!$isQuickEdit) {
            return $entered !== (float) self::loadedStock($product);
        }
        // Quick Edit sends the stock that the list has shown, also if only the price was changed.
        $shown = sanitize_text_field(wp_unslash($_REQUEST[self::SHOWN_FIELD] ?? ''));
        // phpcs:enable WordPress.Security.NonceVerification
        if (is_numeric($shown) && (float) $shown === $present) {
            return true;
        }
        if (!is_numeric($shown) || (float) $shown !== $entered) {
            /* translators: 1: name of a product, 2: number of units */
            $text = __(
                'The stock of “%1$s” was not changed, because it has become %2$d since the list was loaded. Enter it again.',
                'pygmy-for-woocommerce',
            );
            Messages::add(sprintf($text, $product->get_name(), $present));
        }
        return false;
    }
}
