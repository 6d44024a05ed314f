<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/** The positions of the background work. Each has its own option, so no write undoes another. */
enum Progress: string
{
    /** `next_since` of the stock. */
    case StockSince = 'pygmy_stock_since';
    /** The cluster of that position. A restored store has another one. */
    case Cluster = 'pygmy_cluster';
    /** `next_since` of the orders. */
    case OrdersSince = 'pygmy_orders_since';
    /** The start and the position of the present comparison of orders. */
    case Comparison = 'pygmy_comparison';
    /** Whether Pygmy may lack sales that only a comparison will find. */
    case IsBehind = 'pygmy_is_behind';
    case ComparedAt = 'pygmy_compared_at';
    case TickedAt = 'pygmy_ticked_at';
    /** The address that has answered last. */
    case Address = 'pygmy_address';
    /** The fault of the last call, and the time since which calls have failed. */
    case Fault = 'pygmy_fault';
    /** Any other error that has stopped the last run. */
    case Error = 'pygmy_error';

    /** Reads past the caches, because other processes write these values. */
    public function get(): mixed
    {
        $json = Db::value('SELECT option_value FROM {options} WHERE option_name = ?', $this->value);
        return json_decode($json ?? 'null', true);
    }

    public function set(mixed $value): void
    {
        Db::run(
            "INSERT INTO {options} (option_name, option_value, autoload) VALUES (?, ?, 'off')
            ON DUPLICATE KEY UPDATE option_value = VALUES(option_value)",
            $this->value,
            wp_json_encode($value),
        );
    }

    public function clear(): void
    {
        Db::run('DELETE FROM {options} WHERE option_name = ?', $this->value);
    }
}
