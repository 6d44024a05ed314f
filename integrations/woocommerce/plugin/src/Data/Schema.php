<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/**
 * The plugin's tables. Those of an ended connection are named `pygmy_kept_…`. All times are seconds
 * since 1970.
 */
final class Schema
{
    public const OPTION = 'pygmy_schema';
    private const VERSION = 1;
    private const TABLES = [
        // `Products` describes the columns.
        'products' => "
            product_id bigint unsigned NOT NULL PRIMARY KEY,
            state varchar(16) NOT NULL DEFAULT 'unseen',
            sku varchar(191) NOT NULL DEFAULT '',
            own_sku varchar(191) NOT NULL DEFAULT '',
            first_sku varchar(191) NOT NULL DEFAULT '',
            sold_since bigint NOT NULL DEFAULT 0,
            item_title text NULL,
            reason text NULL,
            candidates text NULL,
            item bigint unsigned NOT NULL DEFAULT 0,
            own_stock bigint NOT NULL DEFAULT 0,
            open_units bigint NOT NULL DEFAULT 0,
            last_old_line bigint unsigned NOT NULL DEFAULT 0,
            is_creator tinyint NOT NULL DEFAULT 0,
            is_absent tinyint NOT NULL DEFAULT 0,
            number bigint NULL,
            cluster_id varchar(64) NOT NULL DEFAULT '',
            log_index bigint unsigned NOT NULL DEFAULT 0,
            due tinyint NOT NULL DEFAULT 0,
            stale tinyint NOT NULL DEFAULT 0,
            KEY (state), KEY (sku), KEY (item), KEY (is_absent), KEY (due), KEY (stale)",
        // The lines that reports have, so that a renamed or deleted product keeps its sale.
        'lines' => '
            line_id bigint unsigned NOT NULL PRIMARY KEY,
            order_id bigint unsigned NOT NULL,
            sold_id bigint unsigned NOT NULL,
            product_id bigint unsigned NOT NULL,
            sku varchar(191) NOT NULL,
            KEY (order_id), KEY (product_id)',
        // `Orders` describes the columns.
        'orders' => "
            order_id bigint unsigned NOT NULL PRIMARY KEY,
            reference varchar(191) NOT NULL,
            created_at bigint NOT NULL,
            revision bigint NOT NULL DEFAULT 0,
            hold varchar(16) NOT NULL DEFAULT 'none',
            held mediumtext NULL,
            held_until bigint NOT NULL DEFAULT 0,
            planned mediumtext NULL,
            planned_revision bigint NOT NULL DEFAULT 0,
            closed_revision bigint NOT NULL DEFAULT 0,
            booked mediumtext NULL,
            is_unsent tinyint NOT NULL DEFAULT 0,
            pause varchar(16) NOT NULL DEFAULT '',
            is_removed tinyint NOT NULL DEFAULT 0,
            error text NULL,
            marked_at bigint NOT NULL DEFAULT 0,
            due_at bigint NULL,
            seen_at bigint NOT NULL DEFAULT 0,
            UNIQUE KEY (reference), KEY (due_at), KEY (is_unsent), KEY (pause), KEY (marked_at)",
        // Booked edits stay, because a restored store needs them again.
        'edits' => '
            id bigint unsigned NOT NULL AUTO_INCREMENT PRIMARY KEY,
            reference varchar(191) NOT NULL,
            product_id bigint unsigned NOT NULL,
            sku varchar(191) NOT NULL,
            delta bigint NOT NULL,
            reason varchar(16) NOT NULL,
            made_at bigint NOT NULL,
            attempts int NOT NULL DEFAULT 0,
            due_at bigint NULL,
            KEY (due_at)',
        'findings' => '
            kind varchar(16) NOT NULL,
            subject varchar(160) NOT NULL,
            text text NOT NULL,
            found_at bigint NOT NULL,
            PRIMARY KEY (kind, subject)',
    ];

    public static function ensure(): void
    {
        if ((int) get_option(self::OPTION) === self::VERSION) {
            return;
        }
        foreach (self::TABLES as $name => $columns) {
            // Pygmy tells the cases of letters apart.
            Db::run("CREATE TABLE IF NOT EXISTS {pygmy_{$name}} ({$columns})
                ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin");
        }
        update_option(self::OPTION, self::VERSION, true);
    }

    public static function clear(): void
    {
        foreach (array_keys(self::TABLES) as $name) {
            Db::run("TRUNCATE TABLE {pygmy_{$name}}");
        }
    }

    public static function drop(): void
    {
        self::dropAll('pygmy');
        delete_option(self::OPTION);
    }

    /** Keeps the present tables, and puts empty ones in their place. */
    public static function setAside(): void
    {
        self::dropAll('pygmy_spare');
        foreach (array_keys(self::TABLES) as $name) {
            Db::run("CREATE TABLE {pygmy_spare_{$name}} LIKE {pygmy_{$name}}");
        }
        self::exchange('pygmy_spare', 'pygmy_kept');
    }

    public static function bringBack(): void
    {
        if (self::hasKept()) {
            self::exchange('pygmy_kept', 'pygmy_spare');
            self::dropAll('pygmy_spare');
        }
    }

    public static function hasKept(): bool
    {
        return Db::row("SHOW TABLES LIKE '{pygmy_kept_orders}'") !== null;
    }

    public static function dropKept(): void
    {
        self::dropAll('pygmy_kept');
    }

    /** One statement, so that no request misses a table. */
    private static function exchange(string $incoming, string $outgoing): void
    {
        self::dropAll($outgoing);
        $moves = [];
        foreach (array_keys(self::TABLES) as $name) {
            $moves[] = "{pygmy_{$name}} TO {{$outgoing}_{$name}}";
            $moves[] = "{{$incoming}_{$name}} TO {pygmy_{$name}}";
        }
        Db::run('RENAME TABLE ' . implode(', ', $moves));
    }

    private static function dropAll(string $prefix): void
    {
        foreach (array_keys(self::TABLES) as $name) {
            Db::run("DROP TABLE IF EXISTS {{$prefix}_{$name}}");
        }
    }
}
