<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Conflicts;

/** Says on the page of an order what Pygmy has booked. */
final class OrderBox
{
    public static function register(): void
    {
        if (Settings::load()->isConnected) {
            add_meta_box(
                'pygmy-order',
                'Pygmy',
                self::show(...),
                wc_get_page_screen_id('shop-order'),
                'side',
                'high',
            );
        }
    }

    private static function show(\WP_Post|\WC_Order $order): void
    {
        $row = Orders::find($order instanceof \WP_Post ? $order->ID : $order->get_id());
        $booked = json_decode($row->booked ?? '[]', true);
        Html::paragraph(
            Conflicts::describe($booked) ?: __(
                'Pygmy has booked no units for this order.',
                'pygmy-for-woocommerce',
            ),
        );
        if ($row === null) {
            return;
        }
        foreach (array_filter(array_column($booked, 'waiting', 'sku')) as $sku => $units) {
            Html::paragraph(sprintf(
                /* translators: 1: number of units, 2: SKU */
                __('At its last report, it was waiting for %1$d × %2$s.', 'pygmy-for-woocommerce'),
                $units,
                $sku,
            ));
        }
        $state = match (true) {
            $row->pause === Orders::LATER_STATE => __(
                'Pygmy has a later state of this order, so it is not reported. See WooCommerce → Pygmy.',
                'pygmy-for-woocommerce',
            ),
            $row->pause !== '' => __(
                'Its payment came without a hold, so it is not reported. See its notes.',
                'pygmy-for-woocommerce',
            ),
            $row->error !== null => sprintf(
                /* translators: %s: reason */
                __('Pygmy refuses its report: %s', 'pygmy-for-woocommerce'),
                $row->error,
            ),
            (bool) $row->is_unsent => __(
                'Its newest change is still to be reported.',
                'pygmy-for-woocommerce',
            ),
            $row->hold === 'granted' && $row->held_until > time() => sprintf(
                /* translators: %s: time */
                __('Its units are held until %s.', 'pygmy-for-woocommerce'),
                wp_date(get_option('time_format'), (int) $row->held_until),
            ),
            default => null,
        };
        $state === null || Html::paragraph($state);
        if ($row->revision > 0) {
            printf('<p><code>%s</code></p>', esc_html($row->reference));
        }
    }
}
