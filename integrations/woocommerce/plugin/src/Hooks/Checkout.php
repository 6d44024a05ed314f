<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Automattic\WooCommerce\StoreApi\Exceptions\RouteException;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Line;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Backlog;
use Pygmy\Woo\Sync\Holds;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- `refusal` escapes them.

/** Asks for the hold before each way to pay. */
final class Checkout
{
    /** WooCommerce checks its own stock at priority 10. */
    private const PRIORITY = 20;

    public static function register(): void
    {
        $paypal = 'woocommerce_paypal_payments_woocommerce_order_created_from_cart';
        add_action('woocommerce_checkout_order_created', self::holdOrThrow(...), self::PRIORITY);
        add_action($paypal, self::holdOrThrow(...), self::PRIORITY);
        $storeApi = 'woocommerce_store_api_checkout_order_processed';
        add_action($storeApi, self::holdInStoreApi(...), self::PRIORITY);
        add_action('woocommerce_before_pay_action', self::holdOnPayPage(...), self::PRIORITY);
    }

    private static function holdOrThrow(\WC_Order $order): void
    {
        if ($message = self::refusal($order)) {
            throw new \Exception($message);
        }
    }

    private static function holdInStoreApi(\WC_Order $order): void
    {
        if ($message = self::refusal($order)) {
            throw new RouteException('pygmy_hold_refused', $message, 409);
        }
    }

    /** Nothing catches an exception there, but an error notice stops the payment. */
    private static function holdOnPayPage(\WC_Order $order): void
    {
        if ($message = self::refusal($order)) {
            wc_add_notice($message, 'error');
        }
    }

    /** Takes the hold, or returns the message for the customer as HTML. */
    private static function refusal(\WC_Order $order): ?string
    {
        if (!Settings::load()->isConnected) {
            return null;
        }
        $unavailable = esc_html__(
            'We cannot check our stock right now, and you have not been charged. Please try again in a few minutes.',
            'pygmy-for-woocommerce',
        );
        $lines = [];
        try {
            // A blocked product is refused also during an outage, and a link can block another one.
            if (!BlockedProducts::find($order) && Backlog::clear($order)) {
                BlockedProducts::forget();
            }
            if ($product = BlockedProducts::find($order)) {
                /* translators: %s: name of a product */
                $text = __(
                    'Sorry, “%s” cannot be ordered right now, and you have not been charged. Please try again later.',
                    'pygmy-for-woocommerce',
                );
                return esc_html(sprintf($text, wp_strip_all_tags($product->get_name())));
            }
            $lines = Holds::lines($order);
            if ($lines === []) {
                return null;
            }
            // The report of a failed order ends its hold, so a new attempt makes it pending.
            if ($order->has_status('failed')) {
                $order->update_status('pending');
            }
            Request::noteHold($order->get_id());
            Backlog::hold($order, $lines);
            Payments::noteGranted($order->get_id());
            return null;
        } catch (Fault) {
            return Settings::load()->isSellingOn ? null : $unavailable;
        } catch (\RuntimeException $error) {
            $isNamed = static fn (Line $line): bool => (
                $error instanceof Refused
                && $line->sku === $error->sku
            );
            $line = current(array_filter($lines, $isNamed));
            if (!$line) {
                wc_get_logger()->error(
                    "order {$order->get_id()} has no hold: {$error->getMessage()}",
                    ['source' => 'pygmy'],
                );
                return $unavailable;
            }
            Request::noteMovement($line->productId);
            $text = $error->reason === 'customer_limit_exceeded'
                /* translators: %s: name of a product */
                ? __(
                    '“%s” has a limit for each customer, and this order is above it. You have not been charged.',
                    'pygmy-for-woocommerce',
                )
                /* translators: %s: name of a product */
                : __(
                    'Sorry, we do not have enough of “%s” in stock for this order. You have not been charged.',
                    'pygmy-for-woocommerce',
                );
            return esc_html(sprintf(
                $text,
                wp_strip_all_tags(get_post($line->productId)->post_title ?? $line->sku),
            ));
        }
    }
}
