<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Messages;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;
use Pygmy\Woo\Sync\Holds;
use Pygmy\Woo\Sync\Links;
use Pygmy\Woo\Sync\Numbers;
use Pygmy\Woo\Sync\Outbox;

/** Collects what one request has changed, and tells Pygmy after the reply has been sent. */
final class Request
{
    /** A long request marks an order again, so that the mark is newer than a minute at its end. */
    private const MARK_AGAIN_S = 10;
    private const LIMIT_S = 10;
    /** Reports that have failed go along, so that they arrive even without WP-Cron. */
    private const RETRIES = 3;

    /** @var array<int, int> the time of each order's mark */
    private static array $orders = [];
    /** @var array<int, int> */
    private static array $reserved = [];
    /** @var array<int, int> */
    private static array $changedProducts = [];
    /** @var array<int, int> */
    private static array $movedProducts = [];

    public static function markOrder(int $id): void
    {
        if (time() >= ((self::$orders[$id] ?? 0) + self::MARK_AGAIN_S)) {
            // This request may have begun before the shop was connected.
            Orders::mark([$id => time()], Settings::load()->shop ?: Settings::reload()->shop);
            self::$orders[$id] = time();
        }
    }

    /** The order has asked for a hold, which has marked it. */
    public static function noteHold(int $id): void
    {
        self::$orders[$id] = time();
        if (ShopOrders::isReserved($id)) {
            self::$reserved[$id] = $id;
        }
    }

    public static function markProduct(int $id): void
    {
        $ids = Products::mark($id);
        self::$changedProducts += array_combine($ids, $ids);
    }

    /** The product's number is read again, unless it is Pygmy's at the end of the request. */
    public static function noteMovement(int $productId): void
    {
        self::$movedProducts[$productId] = $productId;
    }

    /** A failure of the plugin must not stop the shop. The outbox and the comparison catch up. */
    public static function guarded(callable $hook): \Closure
    {
        return static function (mixed ...$arguments) use ($hook): mixed {
            try {
                return $hook(...$arguments);
            } catch (Fault) {
                return $arguments[0] ?? null;
            } catch (\RuntimeException $error) {
                wc_get_logger()->error($error->getMessage(), ['source' => 'pygmy']);
                return $arguments[0] ?? null;
            }
        };
    }

    public static function finish(): void
    {
        $hasChanges = self::$orders || self::$changedProducts || self::$movedProducts;
        if (!$hasChanges || Settings::load()->mode() === 'off') {
            return;
        }
        self::endReply();
        $startedAt = time();
        $deadline = $startedAt + self::LIMIT_S;
        $hasTime = static fn (): bool => PHP_SAPI === 'cli' || microtime(true) < $deadline;
        foreach (self::$reserved as $id) {
            // WooCommerce has given up this payment, but has left the order pending.
            if (!ShopOrders::isReserved($id) && ShopOrders::state($id)->phase === Phase::Unpaid) {
                Holds::release($id);
            }
        }
        $ids = array_keys(self::$orders);
        array_map(Outbox::plan(...), $ids);
        foreach ($ids as $id) {
            $hasTime() && Outbox::send($id);
        }
        if ($ids !== []) {
            Outbox::sendDue(self::RETRIES);
        }
        $changed = array_values(self::$changedProducts);
        $moved = array_values(self::$movedProducts);
        Products::markStale(Numbers::differing($moved));
        do {
            $hasWorked =
                $changed !== [] && Links::step($changed)
                || Numbers::refresh([...$changed, ...$moved]);
        } while ($hasWorked && $hasTime());
        self::tellOfReplacedNumbers($changed, $startedAt);
    }

    /** @param list<int> $ids products that may have been linked to an item with another number */
    private static function tellOfReplacedNumbers(array $ids, int $since): void
    {
        foreach ($ids === [] ? [] : Findings::Number->about($ids, $since) as $finding) {
            /* translators: 1: name of a product, 2: a sentence with both numbers */
            $text = __(
                '“%1$s” has got the stock of its item in Pygmy. %2$s',
                'pygmy-for-woocommerce',
            );
            $name = wp_strip_all_tags(get_post((int) $finding->subject)->post_title ?? '');
            Messages::add(sprintf($text, $name, $finding->text));
        }
    }

    private static function endReply(): void
    {
        if (function_exists('fastcgi_finish_request')) {
            fastcgi_finish_request();
        } elseif (function_exists('litespeed_finish_request')) {
            litespeed_finish_request();
        }
    }
}
