<?php

declare(strict_types=1);

namespace Pygmy\Woo;

use Automattic\WooCommerce\Utilities\FeaturesUtil;
use Pygmy\Woo\Hooks\Request;

/** Connects the plugin's parts to the hooks of WordPress. */
final class Plugin
{
    public const VERSION = '0.8.0';
    private const SCHEDULE = 'pygmy_each_minute';

    private static string $file;

    public static function load(string $file): void
    {
        self::$file = $file;
        add_action('before_woocommerce_init', self::declareFeatures(...));
        add_action('woocommerce_init', self::start(...));
        add_filter('cron_schedules', static fn (array $schedules): array => [
            ...$schedules,
            self::SCHEDULE => ['interval' => MINUTE_IN_SECONDS, 'display' => 'Pygmy'],
        ]);
        register_activation_hook($file, self::activate(...));
        register_deactivation_hook($file, static fn () => wp_unschedule_hook(Sync\Worker::HOOK));
    }

    public static function asset(string $name): string
    {
        return plugins_url("assets/{$name}", self::$file);
    }

    /** If Pygmy cannot be told, the units of the open orders stay sold there. */
    public static function uninstall(): void
    {
        Data\Schema::ensure();
        try {
            Sync\Disconnection::run(PHP_SAPI === 'cli' ? HOUR_IN_SECONDS : 15);
        } catch (Core\Fault|Core\Refused) {
            Sync\Store::wake();
        }
        Sync\Disconnection::forget();
        Data\Schema::drop();
        if (defined('WC_REMOVE_ALL_DATA') && WC_REMOVE_ALL_DATA === true) {
            Sync\Reconnection::discard();
        }
    }

    /** Orders may have changed while the plugin was not active. */
    private static function activate(): void
    {
        if (Data\Settings::load()->isConnected) {
            Sync\Comparison::catchUp();
        }
    }

    private static function declareFeatures(): void
    {
        FeaturesUtil::declare_compatibility('custom_order_tables', self::$file);
        FeaturesUtil::declare_compatibility('cart_checkout_blocks', self::$file);
    }

    private static function start(): void
    {
        Data\Schema::ensure();
        if (!wp_next_scheduled(Sync\Worker::HOOK)) {
            wp_schedule_event(time(), self::SCHEDULE, Sync\Worker::HOOK);
        }
        add_action(Sync\Worker::HOOK, [Sync\Worker::class, 'tick']);
        Hooks\Checkout::register();
        Hooks\BlockedProducts::register();
        Hooks\Payments::register();
        Hooks\OrderChanges::register();
        Hooks\ProductChanges::register();
        Hooks\Movements::register();
        Hooks\StockEdits::register();
        add_action('rest_api_init', [Hooks\Relay::class, 'register']);
        add_action('shutdown', Request::guarded(Hooks\Movements::finish(...)), 0);
        // WooCommerce saves the customer's session before.
        add_action('shutdown', Request::guarded(Request::finish(...)), PHP_INT_MAX);

        add_action('admin_menu', [Admin\Page::class, 'register'], 60);
        add_action('admin_post_pygmy', [Admin\Actions::class, 'handle']);
        add_action('admin_notices', [Admin\Notices::class, 'show']);
        add_filter('site_status_tests', [Admin\Notices::class, 'addHealthTest']);
        add_action('add_meta_boxes', [Admin\OrderBox::class, 'register']);
        add_action('woocommerce_product_quick_edit_end', [Admin\QuickEdit::class, 'addField']);
        add_filter('plugin_action_links_' . plugin_basename(self::$file), self::addLink(...));
        if (defined('WP_CLI') && WP_CLI) {
            \WP_CLI::add_command('pygmy', Admin\Command::class);
        }
    }

    private static function addLink(array $links): array
    {
        $link = Admin\Html::link(Admin\Page::url(), __('Settings', 'pygmy-for-woocommerce'));
        return [$link, ...$links];
    }
}
