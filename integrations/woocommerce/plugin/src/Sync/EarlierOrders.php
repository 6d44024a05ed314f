<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Data\ShopOrders;

/** The orders whose reports change when products are linked, blocked, or no longer blocked. */
final class EarlierOrders
{
    /** @var array<int, list<\stdClass>> the lines of each product that are still to ship */
    private array $open = [];
    /** @var array<int, list<\stdClass>> those that have left while it was waiting for its link */
    private array $shipped = [];

    /** @param array<int, \stdClass> $products their rows, each with `has_waited` */
    public function __construct(array $products)
    {
        foreach (ShopOrders::openLines(array_keys($products)) as $line) {
            $this->open[$line->product_id][] = $line;
        }
        $waited = array_filter($products, static fn (\stdClass $row): bool => $row->has_waited);
        $since = array_map(intval(...), array_column($waited, 'sold_since', 'product_id'));
        foreach ($since === [] ? [] : ShopOrders::completedLines($since) as $line) {
            $this->shipped[$line->product_id][] = $line;
        }
    }

    public function openUnits(int $id): int
    {
        return (int) ceil(array_sum(array_column($this->open[$id] ?? [], 'reduced')));
    }

    /**
     * Puts the lines of a product into the reports.
     *
     * @param int $createdAt when the item has got its first stock, which lacks the earlier parcels
     */
    public function book(int $id, string $sku, int $createdAt = 0): void
    {
        $isLater = static fn (\stdClass $line): bool => $line->left_at >= $createdAt;
        $shipped = array_filter($this->shipped[$id] ?? [], $isLater);
        foreach ([...($this->open[$id] ?? []), ...$shipped] as $line) {
            ShopOrders::note($line, $sku);
        }
        $this->reportAgain($id);
    }

    public function reportAgain(int $id): void
    {
        $orders = array_fill_keys(array_column($this->lines($id), 'order_id'), time());
        Orders::mark($orders, Settings::load()->shop);
    }

    /** @return list<\stdClass> */
    private function lines(int $id): array
    {
        return [...($this->open[$id] ?? []), ...($this->shipped[$id] ?? [])];
    }
}
