<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** An HTTP reply of any server. */
final class Reply
{
    public function __construct(
        public readonly int $status,
        public readonly string $body,
    ) {
    }
}
