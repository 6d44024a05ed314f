<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/**
 * The lines of an order's report. Each parcel and each return is a line with its own time, so that
 * a late report does not change a shelf that was counted since.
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
        $dated = [];
        $undated = [];
        foreach (self::totals($current) as $key => $units) {
            // PHP turns a key such as "123" into a number.
            $sku = (string) $key;
            $undated[] = ['sku' => $sku, ...$units];
            array_push($dated, ...self::dated($sku, $units, $before[$key] ?? [], $now));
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
        foreach (self::byTime('shipped', $units['shipped'], $previous, $now) as $at => $moved) {
            $lines[] = [...$empty, 'quantity' => $moved, 'shipped' => $moved, 'happened_at' => $at];
        }
        foreach (self::byTime('restocked', $units['restocked'], $previous, $now) as $at => $moved) {
            $lines[] = [...$empty, 'restocked' => $moved, 'happened_at' => $at];
        }
        return $lines;
    }

    /**
     * Spreads a total over the earlier movements and a new one. If it has fallen, the newest go.
     *
     * @param 'shipped'|'restocked' $field
     * @param list<Reported> $previous
     * @return array<string, int>
     */
    private static function byTime(string $field, int $total, array $previous, string $now): array
    {
        $movements = [];
        foreach ($previous as $line) {
            $at = $line['happened_at'] ?? $now;
            $kept = min($line[$field], $total);
            if ($kept > 0) {
                $movements[$at] = ($movements[$at] ?? 0) + $kept;
                $total -= $kept;
            }
        }
        if ($total > 0) {
            $movements[$now] = ($movements[$now] ?? 0) + $total;
        }
        return $movements;
    }
}
