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
 * `is_removed` has been on its way to the trash or to its deletion. While the report with
 * `closed_revision` is unsent, Pygmy has the order as shipped, because the shop is disconnecting.
 */
final class Orders
{
    /** Pauses: a late payment has got no units, or no answer; or the shop was restored. */
    public const NO_UNITS = 'no_units';
    public const NO_ANSWER = 'no_answer';
    public const LATER_STATE = 'later_state';
    public const LATE = [self::NO_UNITS, self::NO_ANSWER];
    /** Matches `planned` with unshipped units. Each other line is a parcel or a return. */
    public const UNSHIPPED = '%"shipped":0,"restocked":0%';
    /** How long the request that has marked an order may take for its report. */
    private const IN_FLIGHT_S = 5;

    public static function find(int $id): ?\stdClass
    {
        return Db::row('SELECT * FROM {pygmy_orders} WHERE order_id = ?', $id);
    }

    /**
     * Makes orders due. A restored shop uses its numbers again, so a reference ends at random.
     *
     * @param array<int, int> $changes the time of each order's change
     */
    public static function mark(array $changes, string $shop): void
    {
        $now = time();
        $rows = [];
        foreach ($changes as $id => $changedAt) {
            $rows[] = [$id, "{$shop}:{$id}-" . bin2hex(random_bytes(4)), $now, $changedAt, $now];
        }
        if ($rows !== []) {
            $values = implode(',', array_fill(0, count($rows), '(?)'));
            Db::run(
                "INSERT INTO {pygmy_orders} (order_id, reference, created_at, marked_at, due_at)
                VALUES {$values}
                ON DUPLICATE KEY UPDATE marked_at = VALUES(marked_at), due_at = VALUES(due_at)",
                ...$rows,
            );
        }
    }

    /** @return list<int> the orders that hold or commit units in Pygmy, or are still to be sent */
    public static function unfinished(): array
    {
        return Db::ids(
            "SELECT order_id FROM {pygmy_orders}
            WHERE pause <> ? AND NOT (is_unsent = 1 AND closed_revision = revision)
                AND (is_unsent = 1 OR (hold <> 'none' AND held_until > ?) OR planned LIKE ?)",
            self::LATER_STATE,
            time(),
            self::UNSHIPPED,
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

    /**
     * The other orders of these products whose reports have not arrived. A new one is left to its
     * own request if its hold covers it.
     *
     * @param list<int|null> $productIds
     * @return list<int>
     */
    public static function overdue(array $productIds, int $except, int $limit): array
    {
        return Db::ids(
            'SELECT STRAIGHT_JOIN DISTINCT order_id FROM {pygmy_orders} FORCE INDEX (is_unsent)
            JOIN {pygmy_lines} USING (order_id)
            WHERE is_unsent = 1 AND due_at <= ? AND (held_until <= ? OR marked_at < ?)
                AND product_id IN (?) AND order_id <> ? LIMIT ?',
            time(),
            time(),
            time() - self::IN_FLIGHT_S,
            $productIds,
            $except,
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
}
