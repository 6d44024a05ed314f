<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/**
 * The outbox, with a row for each order that has changed since the shop was connected.
 *
 * `revision` counts the holds and reports. It is no clock, so that a restored shop falls behind
 * Pygmy and is noticed. `hold` is `none`, `asked`, `granted`, or `void` if it is to be released.
 * `planned` is the newest report, `is_unsent` until Pygmy has answered with `booked`, and `seen_at`
 * is when Pygmy has last shown the order. An order with a `pause` is not reported, and one that
 * `is_removed` has been on its way to the trash or to its deletion.
 */
final class Orders
{
    /** Pauses: a late payment has got no units, or no answer; or the shop was restored. */
    public const NO_UNITS = 'no_units';
    public const NO_ANSWER = 'no_answer';
    public const LATER_STATE = 'later_state';
    public const LATE = [self::NO_UNITS, self::NO_ANSWER];

    public static function find(int $id): ?\stdClass
    {
        return Db::row('SELECT * FROM {pygmy_orders} WHERE order_id = ?', $id);
    }

    /**
     * Makes an order due. Its reference begins with its name, and ends at random, because each
     * connection and each restore of the shop reports it anew.
     */
    public static function mark(int $id, string $shop, ?int $changedAt = null): void
    {
        $now = time();
        Db::run(
            'INSERT INTO {pygmy_orders} (order_id, reference, created_at, marked_at, due_at)
            VALUES (?, ?, ?, ?, ?)
            ON DUPLICATE KEY UPDATE marked_at = VALUES(marked_at), due_at = VALUES(due_at)',
            $id,
            "{$shop}:" . self::name($id, ShopOrders::key($id)) . bin2hex(random_bytes(3)),
            $now,
            $changedAt ?? $now,
            $now,
        );
    }

    /**
     * The shop's orders that these references of any connection mean.
     *
     * @param list<string> $references
     * @return array<string, \stdClass> by reference, with `id` and `is_closed`
     */
    public static function recognize(array $references): array
    {
        $ids = [];
        foreach ($references as $reference) {
            if (preg_match('/:(\d{1,18})-\w+-\w+$/', $reference, $parts)) {
                $ids[$reference] = (int) $parts[1];
            }
        }
        $orders = ShopOrders::keys(array_values($ids));
        $recognized = [];
        foreach ($ids as $reference => $id) {
            $key = $orders[$id]->order_key ?? '';
            if ($key !== '' && str_contains($reference, ':' . self::name($id, $key))) {
                $recognized[$reference] = $orders[$id];
            }
        }
        return $recognized;
    }

    /** @return list<int> the orders that hold or commit units in Pygmy, or are still to be sent */
    public static function unfinished(): array
    {
        // Only a line of unshipped units has nothing shipped and nothing restocked.
        return Db::ids(
            "SELECT order_id FROM {pygmy_orders} WHERE pause <> ?
                AND (is_unsent = 1 OR (hold <> 'none' AND held_until > ?) OR planned LIKE ?)",
            self::LATER_STATE,
            time(),
            '%"shipped":0,"restocked":0%',
        );
    }

    /** @return list<int> */
    public static function due(int $limit): array
    {
        return Db::ids(
            'SELECT order_id FROM {pygmy_orders} WHERE due_at <= ? ORDER BY due_at LIMIT ?',
            time(),
            $limit,
        );
    }

    public static function pause(int $id, string $pause): void
    {
        Db::run('UPDATE {pygmy_orders} SET pause = ? WHERE order_id = ?', $pause, $id);
    }

    /** Reports the order again, with a revision above all that Pygmy can have. */
    public static function overtake(int $id): void
    {
        Db::run(
            'UPDATE {pygmy_orders} SET revision = GREATEST(revision + 1, ?),
                planned_revision = revision, planned = COALESCE(planned, ?), is_unsent = 1,
                due_at = ? WHERE order_id = ?',
            (int) (microtime(true) * 1000),
            wp_json_encode(['lines' => []]),
            time(),
            $id,
        );
    }

    /** @return list<array<string, mixed>> the lines of the newest report */
    public static function plannedLines(\stdClass $row): array
    {
        return json_decode($row->planned ?? '{}', true)['lines'] ?? [];
    }

    public static function path(string $reference): string
    {
        return '/v1/channel-orders/' . rawurlencode($reference);
    }

    /**
     * A restored shop uses its numbers again, but not its orders' keys. A key opens its order's
     * pages, so only a hash of it leaves the shop.
     */
    private static function name(int $id, string $key): string
    {
        return "{$id}-" . substr(hash('sha256', $key), 0, 6) . '-';
    }
}
