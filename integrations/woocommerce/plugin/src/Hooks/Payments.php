<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\LatePayments;

/** Puts an order on hold if its payment arrives without a hold, however its gateway tells of it. */
final class Payments
{
    private const PAID = ['on-hold', 'processing', 'completed'];

    /** @var array<int, bool> whether an order may go on, until its next status is saved */
    private static array $verdicts = [];

    /** @var array<int, true> the orders that have just got their hold, and kept their status */
    private static array $held = [];

    public static function register(): void
    {
        add_action('woocommerce_pre_payment_complete', Request::guarded(self::onPayment(...)));
        add_filter('woocommerce_payment_complete_order_status', self::status(...), PHP_INT_MAX, 2);
        add_action('woocommerce_order_edit_status', self::onClerksChange(...));
        add_action('woocommerce_before_order_object_save', Request::guarded(self::onSave(...)), 4);
    }

    public static function noteGranted(int $id): void
    {
        self::$held[$id] = true;
    }

    private static function onPayment(mixed $id): void
    {
        if (isset(self::$held[(int) $id])) {
            self::$verdicts[(int) $id] = true;
            return;
        }
        $order = wc_get_order($id);
        if ($order instanceof \WC_Order && Settings::load()->isConnected) {
            self::$verdicts[$order->get_id()] = LatePayments::check($order);
        }
    }

    private static function status(mixed $status, mixed $id): mixed
    {
        $mayGoOn = self::$verdicts[(int) $id] ?? true;
        return $mayGoOn ? $status : 'on-hold';
    }

    private static function onClerksChange(mixed $id): void
    {
        self::$verdicts[(int) $id] = true;
    }

    /** A gateway sets the status itself for an authorization, a debit, or cash on delivery. */
    private static function onSave(mixed $order): void
    {
        if (!$order instanceof \WC_Order || !isset($order->get_changes()['status'])) {
            return;
        }
        $id = $order->get_id();
        $isDecided =
            isset(self::$verdicts[$id])
            || isset(self::$held[$id])
            || wp_is_serving_rest_request() && current_user_can('edit_shop_orders');
        unset(self::$verdicts[$id], self::$held[$id]);
        $isPaid = $id > 0 && $order->has_status(self::PAID) && Settings::load()->isConnected;
        if ($isPaid && !$isDecided && !LatePayments::check($order)) {
            $order->set_status('on-hold');
        }
    }
}
