<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** Pygmy has judged a call, and has changed nothing. */
final class Refused extends \RuntimeException
{
    /** @param string $reason the `code` of the problem, such as `out_of_stock` */
    public function __construct(
        public readonly string $reason,
        string $detail,
        public readonly ?string $sku = null,
    ) {
        parent::__construct($detail);
    }
}
