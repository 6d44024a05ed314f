<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Schema;
use Pygmy\Woo\Data\Settings;

/** Ends the connection. That needs nothing of WooCommerce, which may have been removed first. */
final class Disconnection
{
    /**
     * Books the open orders as shipped, because Pygmy will not hear of their parcels, and then
     * forgets the connection. Returns false if the time was up before.
     *
     * @throws Fault|Refused
     */
    public static function run(int $limitS): bool
    {
        $deadline = microtime(true) + $limitS;
        $isLate = static fn (): bool => microtime(true) > $deadline;
        foreach (Orders::unfinished() as $id) {
            if ($isLate()) {
                return false;
            }
            self::close(Orders::find($id));
        }
        while (Edits::sendDue()) {
            if ($isLate()) {
                return false;
            }
        }
        self::forget();
        return true;
    }

    /** Makes no call, and leaves a shop that sells its own stock. */
    public static function forget(): void
    {
        Worker::whileIdle(static function (): void {
            $settings = Settings::reload();
            delete_option(Settings::OPTION);
            $settings->isConnected ? Reconnection::keep($settings->shop) : Schema::clear();
            array_map(static fn (Progress $progress) => $progress->clear(), Progress::cases());
            WordPressTransport::removeFiles();
        });
    }

    /**
     * The order's true state waits with the next revision, in case the shop stays connected or
     * returns. That report drops the parcel, and so leaves a count in between as it is.
     */
    private static function close(\stdClass $row): void
    {
        $lines = Orders::plannedLines($row);
        $closing = $row->revision + 1;
        Db::run(
            "UPDATE {pygmy_orders} SET revision = ?, planned_revision = revision, planned = ?,
                hold = 'none', is_unsent = 1, due_at = ? WHERE order_id = ?",
            $closing + 1,
            wp_json_encode(['lines' => $lines, 'end_hold' => true]),
            time() + (10 * MINUTE_IN_SECONDS),
            $row->order_id,
        );
        $now = ['happened_at' => Store::time(time())];
        Store::call('PUT', Orders::path($row->reference), [
            'revision' => $closing,
            'created_at' => Store::time((int) $row->created_at),
            'lines' => array_map(
                static fn (array $line): array => Report::allShipped($line) + $now,
                $lines,
            ),
            'end_hold' => true,
        ]);
        $statement = 'UPDATE {pygmy_orders} SET closed_revision = ? WHERE order_id = ?';
        Db::run($statement, $closing + 1, $row->order_id);
    }
}
