<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Line;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/**
 * The background work that must come before the hold of an order. Without it, a product would have
 * no item, or Pygmy would offer units that this shop has sold or written off.
 */
final class Backlog
{
    /** How long a customer waits for this work while Pygmy answers. */
    private const LIMIT_S = 8;
    private const ORDERS_PER_STEP = 20;

    /**
     * Returns whether there was any. An order that has its hold waits only for links.
     *
     * @throws Fault
     */
    public static function clear(\WC_Order $order): bool
    {
        $ids = [];
        foreach ($order->get_items() as $item) {
            $ids[] = ($item->get_product() ?: null)?->get_stock_managed_by_id();
        }
        if (self::nextStep($order->get_id(), $ids) === null) {
            return false;
        }
        if (Products::unfinished($ids) === [] && Holds::isLive($order, Holds::lines($order))) {
            return false;
        }
        // The calls of a step would let the customer wait too long for the news of an outage.
        Store::call('GET', '/v1/stock?consistency=linearizable&limit=1', isAwaited: true);
        $deadline = microtime(true) + self::LIMIT_S;
        try {
            Store::until($deadline, static fn () => self::work($order->get_id(), $ids, $deadline));
        } catch (Fault $fault) {
            // A shop that sells on is better off with an early hold than without one.
            if (!Settings::load()->isSellingOn) {
                throw $fault;
            }
        }
        return true;
    }

    /**
     * Takes the hold of an order whose backlog is cleared. If the reply shows a restored store,
     * that store gets the lost sales first.
     *
     * @param list<Line> $lines
     * @throws Fault|Refused
     */
    public static function hold(\WC_Order $order, array $lines): void
    {
        if (!Holds::take($order, $lines)) {
            self::clear($order);
            Holds::take($order, $lines) || throw self::unfinished();
        }
    }

    /** @param list<int|null> $ids */
    private static function work(int $orderId, array $ids, float $deadline): void
    {
        while ($step = self::nextStep($orderId, $ids)) {
            microtime(true) < $deadline ? $step() : throw self::unfinished();
        }
    }

    private static function unfinished(): Fault
    {
        return new Fault(Cause::Unavailable, 'it still lacks changes of this shop');
    }

    /** @param list<int|null> $ids the products of the order */
    private static function nextStep(int $orderId, array $ids): ?\Closure
    {
        if (Progress::IsBehind->get() && Products::withSku($ids) !== []) {
            return Worker::catchUp(...);
        }
        if ($unlinked = Products::unfinished($ids)) {
            return static function () use ($unlinked): void {
                Products::markChanged($unlinked);
                Links::step($unlinked);
            };
        }
        if (Edits::isAnyDue($ids)) {
            return static fn () => Edits::sendDue($ids);
        }
        if ($orders = Orders::overdue($ids, $orderId, self::ORDERS_PER_STEP)) {
            return static fn () => Outbox::sendEach($orders);
        }
        return null;
    }
}
