<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Outbox;

/** Marks each order that changes, before the write as well, because PHP can be killed after it. */
final class OrderChanges
{
    private const UNPAID = ['', 'pending', 'checkout-draft', 'auto-draft', 'draft'];

    public static function register(): void
    {
        $hooks = [
            'woocommerce_before_order_object_save' => self::onSave(...),
            'woocommerce_after_order_object_save' => self::onSave(...),
            'woocommerce_new_order' => static fn ($id, $order = null) => self::onSave($order),
            'woocommerce_before_order_item_object_save' => self::onLineSave(...),
            'woocommerce_new_order_item' => static fn ($id, $item) => self::onLineSave($item),
            'woocommerce_before_delete_order_item' => self::onLineDelete(...),
            'woocommerce_saved_order_items' => self::mark(...),
            'woocommerce_order_refunded' => self::mark(...),
            'woocommerce_refund_deleted' => static fn ($refund, $id) => self::mark($id),
            'woocommerce_untrash_order' => self::mark(...),
            'untrash_post' => static fn ($id) => self::isPost($id) && self::mark($id),
            'woocommerce_before_trash_order' => self::onRemove(...),
            'woocommerce_before_delete_order' => self::onRemove(...),
            'wp_trash_post' => static fn ($id) => self::isPost($id) && self::onRemove($id),
            'before_delete_post' => static fn ($id) => self::isPost($id) && self::onRemove($id),
        ];
        foreach ($hooks as $name => $hook) {
            // WooCommerce removes the lines of a deleted post at priority 10.
            add_action($name, Request::guarded($hook), 5, 2);
        }
    }

    private static function mark(mixed $id): void
    {
        if ((int) $id > 0 && Settings::load()->isConnected) {
            Request::markOrder((int) $id);
        }
    }

    /** A cart that is on its way to the payment has nothing to report. */
    private static function onSave(mixed $order): void
    {
        if (!$order instanceof \WC_Order || $order->get_type() !== 'shop_order') {
            return;
        }
        if (isset($order->get_changes()['status']) || !$order->has_status(self::UNPAID)) {
            self::mark($order->get_id());
        }
    }

    private static function onLineSave(mixed $item): void
    {
        if ($item instanceof \WC_Order_Item_Product && $item->get_order_id()) {
            self::onSave($item->get_order());
        }
    }

    private static function onLineDelete(mixed $lineId): void
    {
        self::onSave(wc_get_order(wc_get_order_id_by_order_item_id($lineId)));
    }

    /** A removed order keeps its last report, so that report must have its last state. */
    private static function onRemove(mixed $id): void
    {
        if (Orders::find((int) $id) !== null) {
            Outbox::plan((int) $id);
            Db::run('UPDATE {pygmy_orders} SET is_removed = 1 WHERE order_id = ?', (int) $id);
            self::mark($id);
        }
    }

    private static function isPost(mixed $id): bool
    {
        return get_post_type($id) === 'shop_order';
    }
}
