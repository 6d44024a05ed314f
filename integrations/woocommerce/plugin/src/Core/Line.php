<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** A line of a shop's order, with the SKU under which it was sold. */
final class Line
{
    public function __construct(
        public readonly string $sku,
        public readonly int $ordered,
        public readonly int $refunded = 0,
        public readonly int $restocked = 0,
        public readonly int $productId = 0,
    ) {
    }
}
