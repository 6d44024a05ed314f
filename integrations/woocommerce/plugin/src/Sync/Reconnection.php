<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;

/**
 * A shop that disconnects books its open orders as shipped. If it connects again, it reports those
 * that are still open under new references, so the old ones must be taken back.
 */
final class Reconnection
{
    private const BATCH = 20;

    public static function remember(\stdClass $order, int $revision): void
    {
        Db::run(
            'REPLACE INTO {pygmy_closed} (reference, order_id, created_at, revision)
            VALUES (?, ?, ?, ?)',
            $order->reference,
            $order->order_id,
            $order->created_at,
            $revision,
        );
    }

    /** It waits for the adoption, so that no unit is free in between. Returns whether it worked. */
    public static function step(): bool
    {
        $rows = Db::rows(
            'SELECT closed.*,
                EXISTS (SELECT 1 FROM {pygmy_lines} line WHERE line.order_id = closed.order_id)
                    AS is_adopted
            FROM {pygmy_closed} closed LEFT JOIN {pygmy_orders} present USING (reference)
            WHERE present.reference IS NULL LIMIT ?',
            self::BATCH,
        );
        if ($rows === [] || Products::waiting() > 0) {
            return false;
        }
        foreach ($rows as $row) {
            if (
                $row->is_adopted && str_starts_with($row->reference, Settings::load()->shop . ':')
            ) {
                $reply = Store::call('PUT', Orders::path($row->reference), [
                    'revision' => $row->revision + 1,
                    'created_at' => Store::time((int) $row->created_at),
                    'lines' => [],
                ]);
                Numbers::accept($reply['stock'] ?? null);
            }
            Db::run('DELETE FROM {pygmy_closed} WHERE reference = ?', $row->reference);
        }
        return true;
    }
}
