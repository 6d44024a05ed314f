<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** Sends one HTTP request. It follows no redirect, because that would pass the token on. */
interface Transport
{
    /**
     * @param array<string, string> $headers
     * @throws Fault if no reply arrives
     */
    public function send(
        string $method,
        string $url,
        array $headers,
        ?string $body,
        float $timeoutS,
    ): Reply;
}
