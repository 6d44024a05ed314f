<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/**
 * The lines of an order's report. Each parcel and each return is a line with its own time, so that
 * a late report does not change a shelf that was counted since. None is ever taken back: if a
 * completed order is cancelled or opened again, its units return at that time.
 *
 * @phpstan-type Units array{quantity: int, shipped: int, restocked: int}
 * @phpstan-type Reported array{
 *     sku: string, quantity: int, shipped: int, restocked: int, happened_at?: string
 * }
 */
final class Report
{
    private const LINES_MAX = 1000;
    private const NO_UNITS = ['quantity' => 0, 'shipped' => 0, 'restocked' => 0];

    /**
     * @param list<Line> $lines
     * @param list<Reported> $previous the last report, whose parcels and returns keep their times
     * @param string $now the time of all that has moved since
     * @return list<Reported>
     */
    public static function lines(Phase $phase, array $lines, array $previous, string $now): array
    {
        $current = $phase === Phase::Removed
            ? array_map(self::allShipped(...), $previous)
            : array_map(static fn (Line $line): array => self::line($phase, $line), $lines);
        $before = [];
        foreach ($previous as $line) {
            $before[$line['sku']][] = $line;
        }
        $totals = self::totals($current);
        $dated = [];
        foreach (array_keys($before + $totals) as $sku) {
            // PHP turns a key such as "123" into a number.
            $units = $totals[$sku] ?? self::NO_UNITS;
            array_push($dated, ...self::dated((string) $sku, $units, $before[$sku] ?? [], $now));
        }
        $undated = [];
        foreach (self::totals($dated) as $sku => $units) {
            $undated[] = ['sku' => (string) $sku, ...$units];
        }
        return count($dated) <= self::LINES_MAX ? $dated : $undated;
    }

    /**
     * The sums of each SKU that has units, in an order that does not depend on the lines.
     *
     * @param list<Reported> $lines
     * @return array<array-key, Units>
     */
    public static function totals(array $lines): array
    {
        $totals = [];
        foreach ($lines as $line) {
            $sum = $totals[$line['sku']] ?? self::NO_UNITS;
            $totals[$line['sku']] = [
                'quantity' => $sum['quantity'] + $line['quantity'],
                'shipped' => $sum['shipped'] + $line['shipped'],
                'restocked' => $sum['restocked'] + $line['restocked'],
            ];
        }
        ksort($totals, SORT_STRING);
        return array_filter($totals, static fn (array $units): bool => $units['quantity'] > 0);
    }

    /**
     * The units of each SKU that are committed and that have left, however they got there.
     *
     * @param list<Reported> $lines
     * @return array<array-key, array{open: int, gone: int}>
     */
    public static function effect(array $lines): array
    {
        $effect = [];
        foreach (self::totals($lines) as $sku => $units) {
            if ($units['quantity'] > $units['restocked']) {
                $effect[$sku] = [
                    'open' => $units['quantity'] - $units['shipped'],
                    'gone' => $units['shipped'] - $units['restocked'],
                ];
            }
        }
        return $effect;
    }

    /**
     * @param Reported $line
     * @return Reported
     */
    public static function allShipped(array $line): array
    {
        $line['shipped'] = $line['quantity'];
        return $line;
    }

    /** @return Reported */
    private static function line(Phase $phase, Line $line): array
    {
        $ordered = max(0, $line->ordered);
        $restocked = min($line->restocked, $ordered);
        // Units that are refunded without a restock do not go on sale again.
        $writtenOff = max(0, min($line->refunded, $ordered) - $restocked);
        $units = match ($phase) {
            Phase::Open => [
                'quantity' => $ordered - $restocked,
                'shipped' => $writtenOff,
                'restocked' => 0,
            ],
            Phase::Shipped => [
                'quantity' => $ordered,
                'shipped' => $ordered,
                'restocked' => $restocked,
            ],
            default => self::NO_UNITS,
        };
        if ($line->isInDoubt) {
            $units = [...self::NO_UNITS, 'quantity' => $units['quantity'] - $units['restocked']];
        }
        return ['sku' => $line->sku, ...$units];
    }

    /**
     * @param Units $units
     * @param list<Reported> $previous
     * @return list<Reported>
     */
    private static function dated(string $sku, array $units, array $previous, string $now): array
    {
        $empty = ['sku' => $sku, ...self::NO_UNITS];
        $lines = [];
        if ($units['quantity'] > $units['shipped']) {
            $lines[] = [...$empty, 'quantity' => $units['quantity'] - $units['shipped']];
        }
        $leaving = $units['shipped'] - $units['restocked'];
        foreach ($previous as $line) {
            if ($line['shipped'] > 0 || $line['restocked'] > 0) {
                $line['quantity'] = $line['shipped'];
                $lines[] = $line;
                $leaving -= $line['shipped'] - $line['restocked'];
            }
        }
        if ($leaving > 0) {
            $lines[] = [
                ...$empty,
                'quantity' => $leaving,
                'shipped' => $leaving,
                'happened_at' => $now,
            ];
        } elseif ($leaving < 0) {
            $lines[] = [...$empty, 'restocked' => -$leaving, 'happened_at' => $now];
        }
        return $lines;
    }
}
