<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;

/** The background work, in steps that are short enough for the requests of rented hosting. */
final class Worker
{
    public const HOOK = 'pygmy_tick';
    /** Leaves time for a last step within a request of 30 s. */
    private const TICK_S = 15;
    private const ORDERS_PER_STEP = 20;
    /** Their cause can end in Pygmy or in another product, which marks none of them. */
    private const BLOCKED_PER_TICK = 50;
    private const LOCK = 'worker';

    /** WP-Cron calls this each minute. The status page shows a fault. */
    public static function tick(): void
    {
        Progress::TickedAt->set(time());
        $isDue = (int) Progress::ComparedAt->get() < (time() - DAY_IN_SECONDS);
        if ($isDue && Settings::load()->isConnected && !Comparison::isRunning()) {
            Comparison::start();
        }
        try {
            Products::markBlocked(self::BLOCKED_PER_TICK);
            self::run(self::TICK_S);
            Progress::Error->clear();
        } catch (Fault) {
            return;
        } catch (\RuntimeException $error) {
            Progress::Error->set($error->getMessage());
        }
    }

    /**
     * Works until the time is up, and returns whether work may be left.
     *
     * @param int $waitS how long to wait for another worker
     * @throws Fault
     */
    public static function run(int $limitS, int $waitS = 0): bool
    {
        $settings = Settings::load();
        if ($settings->mode() === 'off') {
            return false;
        }
        $deadline = microtime(true) + $limitS;
        if (!Db::lock(self::LOCK, $waitS)) {
            return true;
        }
        try {
            Store::wake();
            if (!$settings->isConnected) {
                return self::repeat(Links::step(...), $deadline);
            }
            return self::work($deadline);
        } finally {
            Db::unlock(self::LOCK);
        }
    }

    /**
     * Takes one step of a catch-up for a customer who waits, or gives another worker time for it.
     *
     * @throws Fault
     */
    public static function catchUp(): void
    {
        if (Db::lock(self::LOCK, 1)) {
            try {
                self::bookOwnChanges() || Feed::follow() || Comparison::endCatchUp();
            } finally {
                Db::unlock(self::LOCK);
            }
        }
    }

    /** Runs an action while no worker does. */
    public static function whileIdle(callable $action): void
    {
        if (!Db::lock(self::LOCK, self::TICK_S + 5)) {
            throw new \DomainException(esc_html__(
                'The background work is busy, and nothing was changed. Try again in a moment.',
                'pygmy-for-woocommerce',
            ));
        }
        try {
            $action();
        } finally {
            Db::unlock(self::LOCK);
        }
    }

    private static function work(float $deadline): bool
    {
        $follow = self::onePass(Feed::follow(...));
        $followOrders = self::onePass(Comparison::follow(...));
        // The first position tells a later restore from the present store.
        if (Progress::StockSince->get() === null) {
            $follow();
        }
        // Each step runs only when those before it have nothing to do. So no number is shown that
        // lacks a sale of this shop.
        $step = static fn (): bool => self::bookOwnChanges()
        || $follow()
        || Comparison::endCatchUp()
        || Numbers::refresh()
        || Links::step()
        || $followOrders();
        if (self::repeat($step, $deadline)) {
            return true;
        }
        LatePayments::retry();
        return false;
    }

    /** Lost items come before their edits and orders. Returns whether there was work. */
    private static function bookOwnChanges(): bool
    {
        return (
            NewItems::create()
            || Edits::sendDue()
            || Outbox::sendDue(self::ORDERS_PER_STEP)
            || Comparison::step()
        );
    }

    /** Makes a step that reads the pages of a list until it has reached the end once. */
    private static function onePass(callable $readPage): \Closure
    {
        $hasMore = true;
        return static function () use ($readPage, &$hasMore): bool {
            if (!$hasMore) {
                return false;
            }
            $hasMore = $readPage();
            return true;
        };
    }

    private static function repeat(callable $step, float $deadline): bool
    {
        while ($step()) {
            if (wp_cache_supports('flush_runtime')) {
                wp_cache_flush_runtime();
            }
            if (microtime(true) > $deadline) {
                return true;
            }
        }
        return false;
    }
}
