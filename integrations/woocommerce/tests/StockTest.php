<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use PHPUnit\Framework\TestCase;
use Pygmy\Woo\Core\Stock;

final class StockTest extends TestCase
{
    public function testOnlyOwnHoldsAreAddedBack()
    {
        $sku = Cluster::newItem(4);
        $this->hold('north', $sku, 2);
        $this->assertSame(4, Stock::number(Cluster::line($sku)));
        $this->hold('south', $sku, 1);
        $this->assertSame(3, Stock::number(Cluster::line($sku)));
    }

    public function testBackordersAreNegativeOnceSold()
    {
        $sku = Cluster::newItem(1);
        $order = $this->hold('north', $sku, 3, backorder: true);
        $this->assertSame(1, Stock::number(Cluster::line($sku)));
        $reply = Cluster::call('PUT', $order, [
            'revision' => 1,
            'lines' => [['sku' => $sku, 'quantity' => 3]],
        ]);
        $this->assertSame(-2, Stock::number($reply['stock']['items'][0]));
    }

    public function testMissingItemIsSoldOut()
    {
        $this->assertSame(0, Stock::number(Cluster::line('MISSING')));
    }

    public function testUncountedItemHasNoNumber()
    {
        $item = ['sku' => 'VOUCHER', 'title' => 'Voucher', 'topic' => 'Gifts', 'price_cents' => 1];
        Cluster::call('POST', '/v1/items/batch', ['items' => [$item + ['track_stock' => false]]]);
        $this->assertNull(Stock::number(Cluster::line('VOUCHER')));
    }

    private function hold($shop, $sku, $quantity, $backorder = false)
    {
        $order = Cluster::newOrder($shop);
        $line = ['sku' => $sku, 'quantity' => $quantity, 'backorder' => $backorder];
        Cluster::call('PUT', "{$order}/hold", ['lines' => [$line]], $shop);
        return $order;
    }
}
