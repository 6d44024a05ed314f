<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/**
 * Payments that arrive without a live hold. The report of such an order would take the units that
 * a customer of another shop holds, so it needs a new hold or the decision of a clerk.
 */
final class LatePayments
{
    private const BATCH = 20;

    /** Holds the units again, or pauses the order. Returns whether the order may go on. */
    public static function check(\WC_Order $order): bool
    {
        $id = $order->get_id();
        $row = Orders::find($id);
        $isPaused = in_array($row?->pause, Orders::LATE, true);
        $hasUnits = !in_array(ShopOrders::state($id)->phase, [Phase::Unpaid, Phase::Dropped], true);
        // WooCommerce checks no stock for the order of a clerk or a program.
        $isOfCheckout =
            $row?->held !== null
            || in_array($order->get_created_via(), ['checkout', 'store-api'], true)
            || ShopOrders::isReserved($id);
        if (!$isPaused && ($hasUnits || !$isOfCheckout)) {
            return true;
        }
        try {
            Backlog::clear($order);
            $lines = Holds::lines($order);
            if ($lines !== [] && !Holds::isLive($order, $lines)) {
                Backlog::hold($order, $lines);
            }
        } catch (Refused $refusal) {
            /* translators: %s: reason */
            $text = __(
                'Pygmy: this payment came after the hold had ended, and the units cannot be held again (%s). Refund the order, or set it to Processing to serve it all the same.',
                'pygmy-for-woocommerce',
            );
            self::pause($order, Orders::NO_UNITS, sprintf($text, $refusal->getMessage()));
            return false;
        } catch (Fault) {
            if (!Settings::load()->isSellingOn) {
                $text = __(
                    'Pygmy: this payment came after the hold had ended, and Pygmy does not answer. The order goes on by itself if its units are still free.',
                    'pygmy-for-woocommerce',
                );
                self::pause($order, Orders::NO_ANSWER, $text);
                return false;
            }
        }
        if ($isPaused) {
            Orders::pause($id, '');
        }
        return true;
    }

    /** Asks again for the payments that came during an outage. */
    public static function retry(): void
    {
        $statement = 'SELECT order_id FROM {pygmy_orders} WHERE pause = ? LIMIT ?';
        foreach (Db::ids($statement, Orders::NO_ANSWER, self::BATCH) as $id) {
            $order = wc_get_order($id);
            if (!$order || !$order->has_status('on-hold')) {
                Orders::pause($id, Orders::NO_UNITS);
            } elseif (self::check($order)) {
                $note = __('Pygmy has the units.', 'pygmy-for-woocommerce');
                $order->update_status(
                    $order->needs_processing() ? 'processing' : 'completed',
                    $note,
                );
            }
        }
    }

    private static function pause(\WC_Order $order, string $pause, string $note): void
    {
        Orders::mark([$order->get_id() => time()], Settings::load()->shop);
        $before = Orders::find($order->get_id())->pause;
        if ($before !== $pause && $before !== Orders::LATER_STATE) {
            Orders::pause($order->get_id(), $pause);
            $order->add_order_note(esc_html($note));
        }
    }
}
