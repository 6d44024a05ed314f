<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** The number that a shop shows for a line of `GET /v1/stock`. */
final class Stock
{
    /**
     * WooCommerce subtracts its pending orders from this number when it checks a cart, so the
     * shop's own holds are added back. The result is null if Pygmy does not count the item.
     *
     * @param array{item?: int, tracked: bool, available: int, backordered: int, held: int} $line
     */
    public static function number(array $line): ?int
    {
        if (!isset($line['item'])) {
            return 0;
        }
        if (!$line['tracked']) {
            return null;
        }
        return $line['available'] - $line['backordered'] + $line['held'];
    }
}
