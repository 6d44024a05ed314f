<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Comparison;
use Pygmy\Woo\Sync\Conflicts;
use Pygmy\Woo\Sync\Connection;
use Pygmy\Woo\Sync\Disconnection;
use Pygmy\Woo\Sync\Store;
use Pygmy\Woo\Sync\Worker;

/** Shares the shop's stock through Pygmy. */
final class Command
{
    private const STEP_S = 5;

    /**
     * Test and save the connection.
     *
     * ## OPTIONS
     *
     * --address=<urls>
     * : Facades or nodes of one store, separated by commas.
     *
     * [--token-file=<file>]
     * : A file with a token of the scope shop. Without it, the saved token is kept.
     *
     * [--ca-file=<file>]
     * : The store's ca.pem, if its certificates are not public ones.
     *
     * [--sell-on]
     * : Let checkouts go on while Pygmy does not answer.
     */
    public function connect(array $arguments, array $options): void
    {
        $read = static fn (string $name): string => match (true) {
            !isset($options[$name]) => '',
            is_readable($options[$name]) => file_get_contents($options[$name]),
            default => \WP_CLI::error("Cannot read the file of --{$name}."),
        };
        $values = [$options['address'], $read('token-file'), $read('ca-file')];
        $isSellingOn = !empty($options['sell-on']);
        self::attempt(static fn () => Connection::save(...$values, isSellingOn: $isSellingOn));
        \WP_CLI::success('The connection of the shop ' . Settings::load()->shop . ' is saved.');
    }

    /**
     * Show what `adopt` would do with each product.
     *
     * ## OPTIONS
     *
     * [--format=<format>]
     * : table, csv or json.
     */
    public function preview(array $arguments, array $options): void
    {
        self::expect('preview');
        if (Settings::load()->isReturning) {
            \WP_CLI::warning(PreviewView::returning());
            return;
        }
        Products::markAll();
        self::work();
        $rows = [];
        foreach (['blocked', 'refused', 'known', 'new', 'no_sku'] as $state) {
            $rows = [...$rows, ...PreviewView::products($state, PHP_INT_MAX)];
        }
        $fields = 'product_id,sku,state,shop_stock,open_units,item_title,pygmy_stock,new_stock,reason';
        \WP_CLI\Utils\format_items($options['format'] ?? 'table', $rows, $fields);
    }

    /** Share the products and book the open orders, while customers buy. It can be repeated. */
    public function adopt(): void
    {
        self::attempt(Connection::adopt(...));
        self::work();
        \WP_CLI::success('Shared products: ' . (Products::counts()['shared'] ?? 0) . '.');
    }

    /** Do the background work once, as WP-Cron does each minute. */
    public function run(): void
    {
        Worker::tick();
        $fault = Status::fault();
        $fault === null || \WP_CLI::warning($fault);
    }

    /** Compare all orders and products with Pygmy, and repair them. */
    public function compare(): void
    {
        self::expect('connected');
        Comparison::start();
        self::work();
        $this->status([], []);
    }

    /**
     * Show the connection, and what waits or differs.
     *
     * ## OPTIONS
     *
     * [--format=<format>]
     * : yaml or json.
     */
    public function status(array $arguments, array $options): void
    {
        $settings = Settings::load();
        $all = static fn (Findings $kind): array => $kind->newest(PHP_INT_MAX);
        $status = [
            'mode' => $settings->mode(),
            'shop' => $settings->shop,
            'addresses' => $settings->addresses,
            'is_copy' => $settings->isCopy(),
            'fault' => Status::fault(),
            'waiting_reports' => Status::waitingReports(),
            'waiting_edits' => Status::waitingEdits(),
            'products' => Products::counts(),
            'problems' => Status::problems(),
            'late_payments' => Status::latePayments(),
            'unshared_products' => Status::unsharedProducts(PHP_INT_MAX),
            'findings' => array_merge(...array_map($all, Findings::cases())),
        ];
        $plain = json_decode(wp_json_encode($status), true);
        \WP_CLI::print_value($plain, ['format' => $options['format'] ?? 'yaml']);
    }

    /**
     * Close an order that only Pygmy has.
     *
     * ## OPTIONS
     *
     * <reference>
     * : As `status` lists it.
     *
     * --as=<state>
     * : What has happened to its open units.
     * ---
     * options:
     *   - shipped
     *   - cancelled
     * ---
     */
    public function settle(array $arguments, array $options): void
    {
        self::attempt(static fn () => Conflicts::settle(
            $arguments[0],
            $options['as'] === 'shipped',
        ));
        \WP_CLI::success("{$arguments[0]} is {$options['as']}.");
    }

    /**
     * Report the shop's state of an order, although Pygmy has a later one.
     *
     * ## OPTIONS
     *
     * <order>
     * : The ID of the order.
     */
    public function overrule(array $arguments): void
    {
        self::expect('connected');
        Conflicts::overrule((int) $arguments[0]);
        self::work();
    }

    /** Say that this site is the live shop, at a new address or in a new database. */
    public function moved(): void
    {
        Connection::confirmMove();
        self::work();
    }

    /** Forget the connection without a call, in a copy of the shop or if Pygmy is gone. */
    public function forget(): void
    {
        self::attempt(Disconnection::forget(...));
        \WP_CLI::success('This shop sells its own stock now.');
    }

    /** Book the open orders as shipped, and forget the connection. */
    public function disconnect(): void
    {
        while (!self::attempt(static fn (): bool => Disconnection::run(self::STEP_S))) {
            \WP_CLI::log('Booking the open orders…');
        }
        \WP_CLI::success('This shop sells its own stock now.');
    }

    /** Print the secret for Pygmy's relay. */
    public function secret(): void
    {
        self::expect('connected');
        \WP_CLI::line(Settings::load()->relaySecret);
    }

    private static function expect(string $mode): void
    {
        $present = Settings::load()->mode();
        if ($present !== $mode) {
            \WP_CLI::error(match ($present) {
                'off' => 'The shop has no connection. Run `wp pygmy connect` first.',
                'preview' => 'The shop shares no stock yet. Run `wp pygmy adopt` first.',
                'connected' => 'The shop shares its stock already. See `wp pygmy status`.',
            });
        }
    }

    /** Works to the end. The progress goes to stderr, so that the output can be piped. */
    private static function work(): void
    {
        $step = static fn (): bool => Worker::run(self::STEP_S, self::STEP_S);
        while (self::attempt($step)) {
            file_put_contents(
                'php://stderr',
                'Products still to do: ' . Products::waiting() . "\n",
            );
        }
    }

    private static function attempt(callable $action): mixed
    {
        try {
            return $action();
        } catch (Fault $fault) {
            \WP_CLI::error(Store::explain($fault));
        } catch (\DomainException|\RuntimeException $error) {
            \WP_CLI::error($error->getMessage());
        }
    }
}
