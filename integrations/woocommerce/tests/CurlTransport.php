<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Reply;
use Pygmy\Woo\Core\Transport;

/** Sends requests with curl, as WordPress does. */
final class CurlTransport implements Transport
{
    public array $urls = [];
    public array $timeouts = [];

    public function __construct(
        private readonly ?string $caFile,
    ) {
    }

    public function send(
        string $method,
        string $url,
        array $headers,
        ?string $body,
        float $timeoutS,
    ): Reply {
        $this->urls[] = $url;
        $this->timeouts[] = $timeoutS;
        $request = curl_init($url);
        curl_setopt_array($request, array_filter([
            CURLOPT_CUSTOMREQUEST => $method,
            CURLOPT_HTTPHEADER => array_map(
                fn ($name) => "{$name}: {$headers[$name]}",
                array_keys($headers),
            ),
            CURLOPT_POSTFIELDS => $body,
            CURLOPT_TIMEOUT_MS => (int) ($timeoutS * 1000),
            CURLOPT_CAINFO => $this->caFile,
            CURLOPT_NOPROXY => '*',
            CURLOPT_RETURNTRANSFER => true,
        ]));
        $text = curl_exec($request);
        if ($text === false) {
            throw Fault::ofTransport(curl_error($request));
        }
        return new Reply(curl_getinfo($request, CURLINFO_RESPONSE_CODE), $text);
    }
}
