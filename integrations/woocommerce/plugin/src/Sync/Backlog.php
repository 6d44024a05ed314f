<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;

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
     * Returns whether there was any.
     *
     * @throws Fault
     */
    public static function clear(\WC_Order $order): bool
    {
        $ids = [];
        foreach ($order->get_items() as $item) {
            $ids[] = ($item->get_product() ?: null)?->get_stock_managed_by_id();
        }
        $step = self::nextStep($order->get_id(), $ids);
        if ($step === null) {
            return false;
        }
        // The calls of a step would let the customer wait too long for the news of an outage.
        Store::call('GET', '/v1/stock?consistency=linearizable&limit=1', isAwaited: true);
        $deadline = microtime(true) + self::LIMIT_S;
        do {
            if (microtime(true) > $deadline) {
                // phpcs:ignore WordPress.Security.EscapeOutput.ExceptionNotEscaped -- No input.
                throw new Fault(Cause::Unavailable, 'it still lacks changes of this shop');
            }
            $step();
        } while ($step = self::nextStep($order->get_id(), $ids));
        return true;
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
            return Edits::sendDue(...);
        }
        if ($orders = Orders::overdue($ids, $orderId, self::ORDERS_PER_STEP)) {
            return static fn () => Outbox::sendEach($orders);
        }
        return null;
    }
}
