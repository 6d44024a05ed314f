<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use PHPUnit\Framework\TestCase;
use Pygmy\Woo\Core\Line;
use Pygmy\Woo\Core\Phase;
use Pygmy\Woo\Core\Report;

final class ReportTest extends TestCase
{
    private const STATUSES = [
        'pending',
        'failed',
        'cancelled',
        'on-hold',
        'processing',
        'completed',
        'trash',
    ];

    /**
     * Of 10 lamps, 4 are ordered, 2 of them refunded, and 1 of those restocked.
     *
     * @testWith ["pending", false, false, 10, 10]
     *           ["checkout-draft", false, false, 10, 10]
     *           ["failed", true, false, 10, 10]
     *           ["cancelled", false, false, 10, 10]
     *           ["on-hold", true, false, 7, 9]
     *           ["processing", false, false, 7, 9]
     *           ["completed", true, true, 7, 7]
     *           ["refunded", true, false, 7, 7]
     *           ["refunded", false, false, 10, 10]
     *           ["quote", false, false, 10, 10]
     *           ["packing", true, false, 7, 9]
     *           ["delivered", true, true, 7, 7]
     */
    public function testStatusBooksItsUnits($status, $isReduced, $wasCompleted, $available, $onHand)
    {
        $sku = Cluster::newItem(10);
        $phase = Phase::of($status, $isReduced, $wasCompleted);
        $lines = Report::lines($phase, [new Line($sku, 4, 2, 1)], [], self::ago(0));
        Cluster::call('PUT', Cluster::newOrder(), ['revision' => 1, 'lines' => $lines]);
        $this->assertSame([$available, $onHand], [
            Cluster::line($sku)['available'],
            Cluster::onHand($sku),
        ]);
    }

    public function testLineInDoubtMovesNoShelf()
    {
        $sku = Cluster::newItem(10);
        $line = new Line($sku, 4, 2, 1, isInDoubt: true);
        $lines = Report::lines(Phase::Shipped, [$line], [], self::ago(0));
        Cluster::call('PUT', Cluster::newOrder(), ['revision' => 1, 'lines' => $lines]);
        $this->assertSame([7, 10], [Cluster::line($sku)['available'], Cluster::onHand($sku)]);
    }

    /** A parcel leaves, the shelf is counted, and a unit returns. Only the last report arrives. */
    public function testLateReportKeepsTheCount()
    {
        $sku = Cluster::newItem(10);
        $shipped = Report::lines(Phase::Shipped, [new Line($sku, 4)], [], self::ago(300));
        $count = ['set' => 6, 'reason' => 'count', 'happened_at' => self::ago(200)];
        Cluster::call('POST', "/v1/skus/{$sku}/stock", $count, 'admin');
        $returned = Report::lines(
            Phase::Shipped,
            [new Line($sku, 4, 1, 1)],
            $shipped,
            self::ago(100),
        );
        Cluster::call('PUT', Cluster::newOrder(), ['revision' => 2, 'lines' => $returned]);
        $this->assertSame(7, Cluster::onHand($sku));
    }

    /**
     * 3 of 10 lamps are shipped, and the 7 others are counted. Then the order changes its status.
     *
     * @testWith [["processing", "completed"], 7]
     *           [["cancelled"], 10]
     */
    public function testChangeAfterCountMovesOnlyItsUnits($statuses, $onHand)
    {
        $sku = Cluster::newItem(10);
        $order = Cluster::newOrder();
        $report = Report::lines(Phase::Shipped, [new Line($sku, 3)], [], self::ago(300));
        Cluster::call('PUT', $order, ['revision' => 1, 'lines' => $report]);
        $count = ['set' => 7, 'reason' => 'count', 'happened_at' => self::ago(200)];
        Cluster::call('POST', "/v1/skus/{$sku}/stock", $count, 'admin');
        foreach ($statuses as $step => $status) {
            $phase = Phase::of($status, true, true);
            $report = Report::lines($phase, [new Line($sku, 3)], $report, self::ago(100 - $step));
            Cluster::call('PUT', $order, ['revision' => 2 + $step, 'lines' => $report]);
        }
        $this->assertSame([$onHand, $onHand], [
            Cluster::onHand($sku),
            Cluster::line($sku)['available'],
        ]);
    }

    /** Whatever becomes of an order, and whichever reports are lost, the last one is enough. */
    public function testAnyHistoryEndsAtTheShopsOwnNumber()
    {
        mt_srand(114);
        for ($history = 0; $history < 12; $history++) {
            $sku = Cluster::newItem(100, (string) (4000 + $history));
            $order = Cluster::newOrder();
            $report = [];
            $taken = 0;
            for ($revision = 1; $revision <= 8; $revision++) {
                $status = self::STATUSES[array_rand(self::STATUSES)];
                $lines = [self::anyLine($sku), self::anyLine($sku)];
                $taken = match ($status) {
                    'pending', 'failed', 'cancelled' => 0,
                    'trash' => $taken,
                    default => array_sum(array_map(
                        fn ($line) => $line->ordered - $line->restocked,
                        $lines,
                    )),
                };
                $report = Report::lines(
                    Phase::of($status, true, false),
                    $lines,
                    $report,
                    self::ago(20 - $revision),
                );
                if ($revision === 8 || mt_rand(0, 1) === 1) {
                    Cluster::call('PUT', $order, ['revision' => $revision, 'lines' => $report]);
                    $this->assertSame(
                        100 - $taken,
                        Cluster::line($sku)['available'],
                        json_encode($report),
                    );
                }
            }
        }
    }

    public function testLargeOrderDropsItsTimes()
    {
        $lines = array_map(fn ($n) => new Line("PART-{$n}", 2, 1, 0), range(1, 600));
        $report = Report::lines(Phase::Open, $lines, [], self::ago(0));
        $this->assertCount(600, $report);
        $this->assertSame(
            ['sku' => 'PART-1', 'quantity' => 2, 'shipped' => 1, 'restocked' => 0],
            $report[0],
        );
    }

    private static function anyLine($sku)
    {
        $ordered = mt_rand(0, 5);
        return new Line($sku, $ordered, mt_rand(0, $ordered), mt_rand(0, $ordered));
    }

    private static function ago($seconds)
    {
        return gmdate('c', time() - $seconds);
    }
}
