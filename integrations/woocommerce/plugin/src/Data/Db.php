<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

// phpcs:disable WordPress.DB, PluginCheck.Security.DirectDB -- `sql` prepares each statement.
// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/**
 * Statements that bypass all caches, and throw if they fail. In a statement, `{posts}` is a table
 * without its prefix, and `?` is a value, or the values of a list.
 */
final class Db
{
    /** Returns the number of changed rows. */
    public static function run(string $statement, mixed ...$values): int
    {
        global $wpdb;
        $changed = $wpdb->query(self::sql($statement, $values));
        if ($changed === false) {
            throw new \RuntimeException("The shop's database has failed: {$wpdb->last_error}");
        }
        return (int) $changed;
    }

    /** @return list<\stdClass> */
    public static function rows(string $statement, mixed ...$values): array
    {
        global $wpdb;
        self::run($statement, ...$values);
        return $wpdb->last_result;
    }

    public static function row(string $statement, mixed ...$values): ?\stdClass
    {
        return self::rows($statement, ...$values)[0] ?? null;
    }

    public static function value(string $statement, mixed ...$values): ?string
    {
        $row = self::row($statement, ...$values);
        return $row === null ? null : array_values((array) $row)[0];
    }

    /** @return list<int> */
    public static function ids(string $statement, mixed ...$values): array
    {
        $first = static fn (\stdClass $row): int => (int) array_values((array) $row)[0];
        return array_map($first, self::rows($statement, ...$values));
    }

    /** Runs statements of the plugin's own tables together, with one write to the disk. */
    public static function atomically(callable $statements): void
    {
        self::run('START TRANSACTION');
        try {
            $statements();
        } catch (\Throwable $error) {
            self::run('ROLLBACK');
            throw $error;
        }
        self::run('COMMIT');
    }

    /** The database frees a lock when its PHP process ends. */
    public static function lock(string $name, int $waitS): bool
    {
        return self::value('SELECT GET_LOCK(?, ?)', self::lockName($name), $waitS) === '1';
    }

    public static function unlock(string $name): void
    {
        self::run('SELECT RELEASE_LOCK(?)', self::lockName($name));
    }

    /** All databases of a server share the names of locks. */
    private static function lockName(string $name): string
    {
        global $wpdb;
        return 'pygmy:' . md5("{$wpdb->dbname}:{$wpdb->prefix}:{$name}");
    }

    /** @param list<mixed> $values */
    private static function sql(string $statement, array $values): string
    {
        global $wpdb;
        $next = 0;
        $fill = static function (array $match) use ($wpdb, $values, &$next): string {
            return $match[0] === '?' ? self::literal($values[$next++]) : $wpdb->prefix . $match[1];
        };
        return preg_replace_callback('/\?|\{(\w+)\}/', $fill, $statement);
    }

    private static function literal(mixed $value): string
    {
        global $wpdb;
        return match (true) {
            $value === null, $value === [] => 'NULL',
            is_array($value) => implode(',', array_map(self::literal(...), $value)),
            is_int($value), is_bool($value) => (string) (int) $value,
            default => $wpdb->prepare('%s', $value),
        };
    }
}
