<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** What the status of an order means for its units. */
enum Phase: string
{
    /** It has no units, but keeps its hold. */
    case Unpaid = 'unpaid';
    /** It has no units and no hold. */
    case Dropped = 'dropped';
    /** Its units are sold, and still on the shelf. */
    case Open = 'open';
    case Shipped = 'shipped';
    /** It is trashed or deleted, which does not bring its units back. */
    case Removed = 'removed';

    /** A status of another plugin goes by what WooCommerce has done with the order. */
    public static function of(string $status, bool $isStockReduced, bool $wasCompleted): self
    {
        return match ($status) {
            'pending', 'checkout-draft', 'auto-draft', 'draft' => self::Unpaid,
            'failed', 'cancelled' => self::Dropped,
            'on-hold', 'processing' => self::Open,
            'completed' => self::Shipped,
            'refunded' => $isStockReduced ? self::Shipped : self::Dropped,
            'trash' => self::Removed,
            default => match (true) {
                !$isStockReduced => self::Unpaid,
                $wasCompleted => self::Shipped,
                default => self::Open,
            },
        };
    }
}
