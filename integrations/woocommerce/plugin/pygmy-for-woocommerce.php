<?php

/**
 * Plugin Name: Pygmy for WooCommerce
 * Description: Sells one stock together with your other shops and tills, and never a unit twice.
 * Version: 0.8.0
 * Requires at least: 6.7
 * Requires PHP: 8.1
 * Requires Plugins: woocommerce
 * WC requires at least: 9.4
 * WC tested up to: 11.4
 * Author: The Pygmy developers
 * License: MIT
 * Text Domain: pygmy-for-woocommerce
 */

declare(strict_types=1);

defined('ABSPATH') || exit();

require_once __DIR__ . '/src/autoload.php';

Pygmy\Woo\Plugin::load(__FILE__);
