<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/**
 * A line of a shop's order, with the SKU under which it was sold. If it `isInDoubt`, that SKU only
 * may be its item, so its units are committed, and move no shelf.
 */
final class Line
{
    public function __construct(
        public readonly string $sku,
        public readonly int $ordered,
        public readonly int $refunded = 0,
        public readonly int $restocked = 0,
        public readonly int $productId = 0,
        public readonly bool $isInDoubt = false,
    ) {
    }
}
