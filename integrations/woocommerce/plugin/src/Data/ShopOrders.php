<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

use Automattic\WooCommerce\Utilities\OrderUtil;
use Pygmy\Woo\Core\Line;
use Pygmy\Woo\Core\Phase;

/**
 * Reads WooCommerce's orders from its tables. Its objects come from caches, so a request could
 * report a state that another request has replaced.
 */
final class ShopOrders
{
    private const CLOSED = [
        'wc-completed',
        'wc-refunded',
        'wc-cancelled',
        'wc-failed',
        'wc-pending',
        'wc-checkout-draft',
        'auto-draft',
        'draft',
        'trash',
    ];
    /** The columns of a line. `product_id` is the product or variation that manages its stock. */
    private const LINE = "item.order_item_id AS line_id, item.order_id,
        CAST(IF(variation.meta_value > 0, variation.meta_value, product.meta_value) AS UNSIGNED)
            AS sold_id,
        CAST(IF(managed.meta_value = 'yes' OR deleted.product_id IS NOT NULL,
            variation.meta_value, product.meta_value) AS UNSIGNED) AS product_id,
        reduced.meta_value AS reduced";

    /** With `status`, the `phase` that it means, and `completedAt` if it is shipped. */
    public static function state(int $id): \stdClass
    {
        $row = Db::row(
            self::hasOwnTables()
                ? 'SELECT status, order_stock_reduced AS reduced, date_completed_gmt AS completed
                FROM {wc_orders} orders
                LEFT JOIN {wc_order_operational_data} ON order_id = orders.id WHERE orders.id = ?'
                : "SELECT post_status AS status,
                (SELECT MAX(meta_value IN ('yes', '1')) FROM {postmeta}
                    WHERE post_id = ID AND meta_key = '_order_stock_reduced') AS reduced,
                (SELECT MAX(meta_value) FROM {postmeta}
                    WHERE post_id = ID AND meta_key = '_date_completed') AS completed
                FROM {posts} WHERE ID = ?",
            $id,
        );
        $status = preg_replace('/^wc-/', '', $row->status ?? 'trash');
        $isReduced = !empty($row->reduced);
        $phase = Phase::of($status, $isReduced, !empty($row->completed));
        $phase = Phase::from(apply_filters('pygmy_order_phase', $phase->value, $status, $id));
        $completed = $phase === Phase::Shipped && !empty($row->completed) ? $row->completed : null;
        return (object) [
            'status' => $status,
            'phase' => $phase,
            'isReduced' => $isReduced,
            'completedAt' => $completed === null
                ? null
                : wc_string_to_timestamp(is_numeric($completed) ? "@{$completed}" : $completed),
        ];
    }

    /**
     * The lines that Pygmy books. A line that is older than its product's link is left out, unless
     * its units were on the shelf at that time or have been sold since, or it `$isPaidNow`. The
     * line of a blocked product counts once for each of its candidates.
     *
     * @return list<Line>
     */
    public static function lines(int $id, \stdClass $state, bool $isPaidNow = false): array
    {
        $rows = Db::rows(
            'SELECT line.*, link.sku AS linked_sku, link.last_old_line,
                blocked.candidates, blocked.sold_since,
                noted.sku, noted.sold_id AS noted_sold_id, noted.product_id AS noted_product_id
            FROM (SELECT '
            . self::LINE
            . ', quantity.meta_value AS quantity,
                    restocked.meta_value AS restocked
                FROM {woocommerce_order_items} item '
            . self::lineJoins()
            . self::meta('quantity', '_qty')
            . self::meta('restocked', '_restock_refunded_items')
            . "
                WHERE item.order_id = ? AND item.order_item_type = 'line_item') line
            LEFT JOIN {pygmy_products} link ON link.product_id = line.product_id
                AND link.state IN (?)
            LEFT JOIN {pygmy_products} blocked ON blocked.product_id = line.product_id
                AND blocked.candidates IS NOT NULL
            LEFT JOIN {pygmy_lines} noted ON noted.line_id = line.line_id",
            $id,
            Products::LINKED,
        );
        $isSold = $state->phase === Phase::Open || $state->phase === Phase::Shipped;
        $refunded = $state->phase === Phase::Open ? self::refunded($id) : [];
        $lines = [];
        foreach (array_column($rows, null, 'line_id') as $row) {
            if ($row->sku === null && $row->candidates !== null) {
                array_push($lines, ...self::linesInDoubt($row, $state, $isPaidNow));
                continue;
            }
            $hasOtherProduct =
                $row->sku !== null
                && $row->sold_id !== $row->noted_sold_id
                && get_post((int) $row->noted_sold_id) !== null;
            if ($row->sku === null || $hasOtherProduct) {
                // An imported order of the past is completed without a change of the stock.
                $isHistory =
                    in_array($state->phase, [Phase::Shipped, Phase::Removed], true)
                    && $state->isReduced
                    && !$row->reduced;
                $isNew = (int) $row->line_id > (int) $row->last_old_line && !$isHistory;
                if ($row->linked_sku === null || !($isNew || $isPaidNow || $hasOtherProduct)) {
                    continue;
                }
                $row->sku = $row->linked_sku;
                $row->noted_product_id = $row->product_id;
                if ($isSold || $isPaidNow) {
                    self::note($row, $row->sku);
                }
            }
            $lines[] = new Line(
                $row->sku,
                self::units($row),
                (int) ceil((float) ($refunded[$row->line_id] ?? 0)),
                (int) $row->restocked,
                (int) $row->noted_product_id,
            );
        }
        return $lines;
    }

    /**
     * The lines whose units WooCommerce has subtracted from these products, and not shipped. A
     * line stays with its item if its variation has got a stock of its own since, or has lost it.
     *
     * @param list<int> $productIds
     * @return list<\stdClass>
     */
    public static function openLines(array $productIds): array
    {
        $statuses = array_values(array_diff(array_keys(wc_get_order_statuses()), self::CLOSED));
        $orders = self::hasOwnTables()
            ? "SELECT id, status FROM {wc_orders} WHERE type = 'shop_order' AND status IN (?)"
            : "SELECT ID AS id, post_status AS status FROM {posts}
                WHERE post_type = 'shop_order' AND post_status IN (?)";
        $isOpen = static fn (\stdClass $line): bool => (
            in_array($line->status, ['wc-processing', 'wc-on-hold'], true)
            || self::state((int) $line->order_id)->phase === Phase::Open
        );
        return array_values(array_filter(
            self::reducedLines($productIds, $orders, $statuses),
            $isOpen,
        ));
    }

    /**
     * The lines of completed orders that no report has, each with the time `left_at`.
     *
     * @param non-empty-array<int, int> $since the earliest completion for each product
     * @return list<\stdClass>
     */
    public static function completedLines(array $since): array
    {
        // Each of them has been marked, and WooCommerce's posts have no index of their changes.
        $marked = 'FROM {pygmy_orders} JOIN';
        $completed = "IN ('wc-completed', 'wc-refunded') WHERE marked_at >= ?";
        $orders = self::hasOwnTables()
            ? "SELECT id, status {$marked} {wc_orders} ON id = order_id AND status {$completed}"
            : "SELECT ID AS id, post_status AS status {$marked} {posts}
                ON ID = order_id AND post_status {$completed}";
        $lines = self::reducedLines(array_keys($since), $orders, min($since) - MINUTE_IN_SECONDS);
        $lines = array_filter(
            $lines,
            static fn (\stdClass $line): bool => $line->noted_id === null,
        );
        foreach ($lines as $line) {
            $line->left_at = self::leftAt(
                (int) $line->order_id,
                self::state((int) $line->order_id),
            );
        }
        $isMissed = static fn (\stdClass $line): bool => (
            $line->left_at >= $since[$line->product_id]
        );
        return array_values(array_filter($lines, $isMissed));
    }

    /** Puts a line with `line_id`, `order_id`, `sold_id` and `product_id` into the reports. */
    public static function note(\stdClass $line, string $sku): void
    {
        Db::run(
            'REPLACE INTO {pygmy_lines} (line_id, order_id, sold_id, product_id, sku)
            VALUES (?, ?, ?, ?, ?)',
            $line->line_id,
            $line->order_id,
            $line->sold_id,
            $line->product_id,
            $sku,
        );
    }

    /** @param list<int> $ids */
    public static function hasAnyPhase(array $ids, Phase ...$phases): bool
    {
        foreach ($ids as $id) {
            if (in_array(self::state($id)->phase, $phases, true)) {
                return true;
            }
        }
        return false;
    }

    /** The time of an order's newest refund, or 0. */
    public static function refundedAt(int $id): int
    {
        $statement = self::hasOwnTables()
            ? "SELECT MAX(date_created_gmt) FROM {wc_orders}
                WHERE parent_order_id = ? AND type = 'shop_order_refund'"
            : "SELECT MAX(post_date_gmt) FROM {posts}
                WHERE post_parent = ? AND post_type = 'shop_order_refund'";
        return (int) strtotime(Db::value($statement, $id) ?? '');
    }

    public static function isNoted(int $lineId): bool
    {
        return Db::row('SELECT 1 FROM {pygmy_lines} WHERE line_id = ?', $lineId) !== null;
    }

    public static function lastLine(): int
    {
        return (int) Db::value('SELECT MAX(order_item_id) FROM {woocommerce_order_items}');
    }

    /** Whether WooCommerce keeps units for the order while it is paid. */
    public static function isReserved(int $id): bool
    {
        return Db::row('SELECT 1 FROM {wc_reserved_stock} WHERE order_id = ?', $id) !== null;
    }

    /**
     * @param list<int> $ids
     * @return list<int>
     */
    public static function onHold(array $ids): array
    {
        $statement = self::hasOwnTables()
            ? "SELECT id FROM {wc_orders} WHERE id IN (?) AND status = 'wc-on-hold'"
            : "SELECT ID FROM {posts} WHERE ID IN (?) AND post_status = 'wc-on-hold'";
        return Db::ids($statement, $ids);
    }

    /** @return array<int, int> the time of each order's last change, in the sequence of the IDs */
    public static function changedSince(int $time, int $afterId, int $limit): array
    {
        $statement = self::hasOwnTables()
            ? "SELECT id, date_updated_gmt AS changed_at FROM {wc_orders}
                WHERE type = 'shop_order' AND date_updated_gmt >= ? AND id > ? ORDER BY id LIMIT ?"
            : "SELECT ID AS id, post_modified_gmt AS changed_at FROM {posts}
                WHERE post_type = 'shop_order' AND post_modified_gmt >= ?
                    AND ID > ? ORDER BY ID LIMIT ?";
        $rows = Db::rows($statement, gmdate('Y-m-d H:i:s', $time), $afterId, $limit);
        return array_map(strtotime(...), array_column($rows, 'changed_at', 'id'));
    }

    /**
     * @param list<int> $productIds
     * @param string $orders selects `id` and `status`, with this one value
     * @return array<int, \stdClass> the lines whose units WooCommerce has subtracted
     */
    private static function reducedLines(array $productIds, string $orders, mixed $value): array
    {
        // No index leads from a product to its lines, so one join sorts out the other lines first.
        $columns = self::LINE;
        $joins = self::lineJoins();
        $lines = Db::rows(
            "SELECT STRAIGHT_JOIN orders.status, noted.product_id AS noted_id, {$columns}
            FROM ({$orders}) orders
            JOIN {woocommerce_order_items} item ON item.order_id = orders.id
            JOIN {woocommerce_order_itemmeta} sold ON sold.order_item_id = item.order_item_id
                AND sold.meta_key IN ('_product_id', '_variation_id') AND sold.meta_value IN (?)
            {$joins} LEFT JOIN {pygmy_lines} noted ON noted.line_id = item.order_item_id
            WHERE reduced.meta_value > 0
            HAVING (product_id IN (?) AND (noted_id IS NULL OR noted_id = product_id))
                OR (sold_id IN (?) AND noted_id IS NULL)",
            $value,
            array_map(strval(...), $productIds),
            $productIds,
            $productIds,
        );
        foreach ($lines as $line) {
            // A variation that has just stopped managing its stock still asks for its lines.
            $isAsked = in_array((int) $line->sold_id, $productIds, true);
            $line->product_id = $isAsked ? $line->sold_id : $line->product_id;
        }
        return array_column($lines, null, 'line_id');
    }

    /** When the units of an order were shipped, or refunded without a restock. Otherwise -1. */
    private static function leftAt(int $id, \stdClass $state): int
    {
        return $state->phase === Phase::Shipped ? $state->completedAt ?? self::refundedAt($id) : -1;
    }

    /** @return list<Line> */
    private static function linesInDoubt(\stdClass $row, \stdClass $state, bool $isPaidNow): array
    {
        $hasLeftSince =
            $row->reduced > 0 && self::leftAt((int) $row->order_id, $state) >= $row->sold_since;
        $line = static fn (string $sku): Line => new Line(
            $sku,
            self::units($row),
            restocked: (int) $row->restocked,
            productId: (int) $row->product_id,
            isInDoubt: true,
        );
        return (
            $isPaidNow || $state->phase === Phase::Open || $hasLeftSince
                ? array_map($line, json_decode($row->candidates))
                : []
        );
    }

    /** Other plugins let a line stand for several units. */
    private static function units(\stdClass $row): int
    {
        $units = (float) $row->quantity;
        if (has_filter('woocommerce_order_item_quantity')) {
            $order = wc_get_order((int) $row->order_id);
            $item = $order ? $order->get_item((int) $row->line_id) : false;
            // phpcs:ignore WordPress.NamingConventions.PrefixAllGlobals -- WooCommerce's filter.
            $units = $item
                ? apply_filters('woocommerce_order_item_quantity', $units, $order, $item)
                : $units;
        }
        return (int) ceil((float) $units);
    }

    /** @return array<int, string> the refunded units of each line */
    private static function refunded(int $id): array
    {
        $refunds = self::hasOwnTables()
            ? "SELECT id FROM {wc_orders} WHERE parent_order_id = ? AND type = 'shop_order_refund'"
            : "SELECT ID AS id FROM {posts} WHERE post_parent = ?
                AND post_type = 'shop_order_refund'";
        $rows = Db::rows(
            "SELECT STRAIGHT_JOIN original.meta_value AS line_id,
                SUM(ABS(quantity.meta_value)) AS units
            FROM ({$refunds}) refund
            JOIN {woocommerce_order_items} item ON item.order_id = refund.id "
            . self::meta('original', '_refunded_item_id')
            . self::meta('quantity', '_qty')
            . "
            WHERE item.order_item_type = 'line_item' GROUP BY original.meta_value",
            $id,
        );
        return array_column($rows, 'units', 'line_id');
    }

    private static function lineJoins(): string
    {
        return (
            self::meta('product', '_product_id')
            . self::meta('variation', '_variation_id')
            . self::meta('reduced', '_reduced_stock')
            . "
            LEFT JOIN {postmeta} managed ON managed.post_id = CAST(variation.meta_value AS UNSIGNED)
                AND managed.meta_key = '_manage_stock'
            LEFT JOIN {pygmy_products} deleted ON managed.post_id IS NULL
                AND deleted.product_id = CAST(variation.meta_value AS UNSIGNED)"
        );
    }

    private static function meta(string $alias, string $key): string
    {
        return " LEFT JOIN {woocommerce_order_itemmeta} {$alias}
            ON {$alias}.order_item_id = item.order_item_id AND {$alias}.meta_key = '{$key}'";
    }

    private static function hasOwnTables(): bool
    {
        return OrderUtil::custom_orders_table_usage_is_enabled();
    }
}
