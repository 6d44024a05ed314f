<?php

/**
 * Plugin Name: Scenes: gateways
 * Description: Cards that pay or are declined, a redirect to a bank, and express buttons.
 */

/** Takes the customer's money. */
function scene_charge(WC_Order $order): void
{
    scene_log('payments', (string) $order->get_id());
    $order->payment_complete();
}

function scene_gateway(string $id, string $title): WC_Payment_Gateway
{
    return new class($id, $title) extends WC_Payment_Gateway {
        public function __construct(string $id, string $title)
        {
            $this->id = $id;
            $this->title = $title;
            $this->method_title = $title;
            $this->enabled = 'yes';
        }

        public function process_payment($order_id): array
        {
            $order = wc_get_order($order_id);
            if ('declined' === $this->id) {
                $order->update_status('failed');
                throw new Exception('The card was declined.');
            }
            if ('card' === $this->id) {
                scene_charge($order);
                WC()->cart->empty_cart();
            }
            $bank = home_url("/?wc-api=scene_bank&order=$order_id");
            return array(
                'result' => 'success',
                'redirect' => 'bank' === $this->id ? $bank : $this->get_return_url($order),
            );
        }
    };
}

add_filter(
    'woocommerce_payment_gateways',
    fn (array $gateways): array => array(
        scene_gateway('card', 'Card'),
        scene_gateway('declined', 'Declined card'),
        scene_gateway('bank', 'Redirect to a bank'),
        ...$gateways,
    ),
);

// The customer returns from the bank, and has paid there.
add_action(
    'woocommerce_api_scene_bank',
    function (): void {
        $order = wc_get_order((int) $_GET['order']);
        scene_charge($order);
        wp_safe_redirect($order->get_checkout_order_received_url());
        exit();
    },
);

// Like PayPal's express buttons, this makes an order of the cart without the hooks of a checkout.
add_action(
    'wc_ajax_scene_express',
    function (): void {
        $order = wc_create_order();
        foreach (WC()->cart->get_cart() as $line) {
            $order->add_product($line['data'], $line['quantity']);
        }
        $order->calculate_totals();
        $gateway = WC()->payment_gateways()->payment_gateways()[$_POST['payment_method']];
        try {
            $hook = 'woocommerce_paypal_payments_woocommerce_order_created_from_cart';
            do_action($hook, $order, WC()->cart);
            $reply = $gateway->process_payment($order->get_id());
        } catch (Exception $error) {
            $reply = array('messages' => $error->getMessage());
        }
        wp_send_json($reply + array('order_id' => $order->get_id()));
    },
);
