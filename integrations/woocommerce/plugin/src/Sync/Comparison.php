<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/** Compares all orders and then all products with Pygmy, and repairs what needs no person. */
final class Comparison
{
    private const PAGE = 500;
    /** Covers the requests that were running when the last comparison began. */
    private const OVERLAP_S = 300;

    public static function start(): void
    {
        Progress::Comparison->set(['started_at' => time(), 'since' => null]);
    }

    /** Pygmy may lack sales of this shop, so the shop keeps its numbers until these are booked. */
    public static function catchUp(): void
    {
        self::start();
        Progress::IsBehind->set(true);
        Products::markAllStale(Products::BEHIND);
    }

    /** Follows the last report of a comparison. Returns whether the shop has waited for it. */
    public static function endCatchUp(): bool
    {
        if (!Progress::IsBehind->get() || self::isRunning()) {
            return false;
        }
        $statement = 'UPDATE {pygmy_products} SET stale = ? WHERE stale = ?';
        Db::run($statement, Products::COMPARED, Products::BEHIND);
        Progress::IsBehind->clear();
        return true;
    }

    public static function isRunning(): bool
    {
        return Progress::Comparison->get() !== null;
    }

    /** Compares a page of orders, and returns whether a comparison was running. */
    public static function step(): bool
    {
        $run = Progress::Comparison->get();
        if ($run === null) {
            return false;
        }
        if ($run['since'] === null) {
            Db::run('UPDATE {pygmy_orders} SET seen_at = 0');
            Db::run("UPDATE {pygmy_findings} SET found_at = 0 WHERE kind = 'lost_order'");
        }
        $page = self::page($run['since']);
        if (Progress::Comparison->get() !== $run) {
            return true;
        }
        if ($page['has_more'] ?? false) {
            Progress::Comparison->set([...$run, 'since' => $page['next_since']]);
        } else {
            self::finish($run['started_at']);
        }
        return true;
    }

    /**
     * Compares a page of the orders that have changed in Pygmy, and returns whether more follow. A
     * restored shop has an old position, and so finds what it has lost.
     */
    public static function follow(): bool
    {
        $page = self::page(Progress::OrdersSince->get());
        Progress::OrdersSince->set($page['next_since']);
        return $page['has_more'] ?? false;
    }

    private static function page(?string $since): array
    {
        $query = http_build_query(['limit' => self::PAGE, 'since' => $since], '', '&');
        $page = Store::read('/v1/channel-orders', $query);
        self::compare(array_column($page['orders'], null, 'reference'));
        return $page;
    }

    /** @param array<string, array<string, mixed>> $theirs */
    private static function compare(array $theirs): void
    {
        $rows = Db::rows(
            'SELECT order_id, reference, planned_revision FROM {pygmy_orders}
            WHERE reference IN (?)',
            array_column($theirs, 'reference'),
        );
        $seen = [];
        foreach ($rows as $row) {
            $revision = $theirs[$row->reference]['revision'];
            unset($theirs[$row->reference]);
            if ($revision >= $row->planned_revision) {
                $seen[] = (int) $row->order_id;
            }
            if ($revision > $row->planned_revision) {
                Conflicts::resolve((int) $row->order_id);
            }
        }
        Db::run('UPDATE {pygmy_orders} SET seen_at = ? WHERE order_id IN (?)', time(), $seen);
        foreach ($theirs as $order) {
            $isOpen = static fn (array $units): bool => $units['quantity'] > $units['shipped'];
            if (array_filter(Report::totals($order['lines']), $isOpen) !== []) {
                Findings::LostOrder->note(
                    $order['reference'],
                    Conflicts::describe($order['lines']),
                );
            }
        }
    }

    private static function finish(int $startedAt): void
    {
        Db::run(
            'UPDATE {pygmy_orders} SET is_unsent = 1, due_at = ?
            WHERE planned IS NOT NULL AND seen_at = 0',
            time(),
        );
        Findings::LostOrder->removeBefore($startedAt);
        Findings::Number->removeBefore(PHP_INT_MAX);
        Findings::Edit->removeBefore(time() - WEEK_IN_SECONDS);
        self::markUnnoticed((int) Progress::ComparedAt->get() - self::OVERLAP_S);
        Products::markAll();
        Products::markAllStale(Products::COMPARED);
        Progress::ComparedAt->set($startedAt);
        Progress::Comparison->clear();
    }

    /** Orders that have changed without a hook, for example while the plugin was not active. */
    public static function markUnnoticed(int $since): void
    {
        $shop = Settings::load()->shop;
        $after = 0;
        while ($changes = ShopOrders::changedSince($since, $after, self::PAGE)) {
            $after = array_key_last($changes);
            $statement = 'SELECT order_id, marked_at FROM {pygmy_orders} WHERE order_id IN (?)';
            $marks = array_column(
                Db::rows($statement, array_keys($changes)),
                'marked_at',
                'order_id',
            );
            $isUnnoticed = static fn (int $at, int $id): bool => $at >= ($marks[$id] ?? 0);
            Orders::mark(array_filter($changes, $isUnnoticed, ARRAY_FILTER_USE_BOTH), $shop);
        }
    }
}
