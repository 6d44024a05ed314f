<?php

/**
 * Plugin Name: Scenes: records
 * Description: Creates the products, orders and refunds of a scene, and adds an order status.
 */

const SCENE_ADDRESS = array(
    'first_name' => 'Ada',
    'last_name' => 'Buyer',
    'address_1' => '1 Main Street',
    'city' => 'San Francisco',
    'state' => 'CA',
    'postcode' => '94103',
    'country' => 'US',
    'email' => 'ada@example.org',
    'phone' => '5550100',
);

function scene_save(WC_Product $product, array $properties): int
{
    $error = $product->set_props($properties);
    if (is_wp_error($error)) {
        throw new Exception($error->get_error_message());
    }
    return $product->save();
}

/** Returns the ids of a variable product and its variations, which have a size each. */
function scene_variable_product(array $properties, array $variations): array
{
    $sizes = new WC_Product_Attribute();
    $sizes->set_name('size');
    $sizes->set_options(array_map('strval', range(1, count($variations))));
    $sizes->set_variation(true);
    $properties['attributes'] = array($sizes);

    $ids = array(scene_save(new WC_Product_Variable(), $properties));
    foreach ($variations as $index => $variation) {
        $variation['parent_id'] = $ids[0];
        $variation['attributes'] = array('size' => (string) ($index + 1));
        $ids[] = scene_save(new WC_Product_Variation(), $variation);
    }
    return $ids;
}

/** A clerk's order. Each line is a product's id and a quantity. */
function scene_order(array $lines, string $status): int
{
    $order = wc_create_order(array('created_via' => 'admin'));
    foreach ($lines as list($id, $quantity)) {
        $order->add_product(wc_get_product($id), $quantity);
    }
    $order->set_address(SCENE_ADDRESS);
    $order->calculate_totals();
    $order->update_status($status);
    return $order->get_id();
}

/** Refunds units of an order's first line, and returns the id of the refund. */
function scene_refund(int $order_id, int $quantity, bool $restock): int
{
    $order = wc_get_order($order_id);
    $line = current($order->get_items());
    $amount = $order->get_item_total($line) * $quantity;
    $units = array(
        'qty' => $quantity,
        'refund_total' => $amount,
    );
    $refund = wc_create_refund(
        array(
            'order_id' => $order_id,
            'amount' => $amount,
            'line_items' => array($line->get_id() => $units),
            'restock_items' => $restock,
        ),
    );
    return $refund->get_id();
}

// A status that another plugin has added.
add_action('init', fn () => register_post_status('wc-packing'));
add_filter('wc_order_statuses', fn (array $all) => $all + array('wc-packing' => 'Packing'));
