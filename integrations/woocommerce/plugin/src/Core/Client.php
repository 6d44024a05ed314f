<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Calls one store at several addresses. All calls of a shop are safe to repeat. */
final class Client
{
    /** WordPress waits at least this long for a reply, so no attempt begins with less. */
    private const ATTEMPT_MIN_S = 1.0;
    private const PAUSE_US = 100_000;
    /** Proxies refuse a request line from about 8,000 bytes on. */
    private const QUERY_BYTES_MAX = 4000;
    private const SKUS_PER_QUERY = 100;

    /** @param non-empty-list<string> $addresses the first one is tried first */
    public function __construct(
        private array $addresses,
        #[\SensitiveParameter]
        private readonly string $token,
        private readonly Transport $transport,
    ) {
    }

    /** The address that the next call tries first. */
    public function address(): string
    {
        return $this->addresses[0];
    }

    /**
     * Tries each address, and with `$isWaiting` goes on through an election until the time is up.
     *
     * @param array<string, mixed>|null $body
     * @return array<array-key, mixed>
     * @throws Fault|Refused
     */
    public function call(
        string $method,
        string $path,
        ?array $body,
        float $limitS,
        bool $isWaiting = false,
    ): array {
        $deadline = self::now() + $limitS;
        $untried = count($this->addresses);
        while (true) {
            // One address that hangs leaves time for a second one.
            $timeoutS = ($deadline - self::now()) / ($untried > 1 ? 2 : 1);
            try {
                return $this->attempt($method, $path, $body, $timeoutS);
            } catch (Fault $fault) {
                $failed = $this->address();
                $this->addresses = [...array_slice($this->addresses, 1), $failed];
                $untried -= 1;
                $isRepeated = $untried <= 0;
                $isLate = ($deadline - self::now()) < self::ATTEMPT_MIN_S;
                if ($isLate || $isRepeated && !($isWaiting && $fault->cause->mayPass())) {
                    throw new Fault($fault->cause, $fault->getMessage(), $failed);
                }
                if ($isRepeated) {
                    usleep(self::PAUSE_US);
                }
            }
        }
    }

    /**
     * The values of the parameter `skus` that name these SKUs, one for each call.
     *
     * @param list<string> $skus
     * @return list<string>
     */
    public static function skuQueries(array $skus): array
    {
        $queries = [];
        $query = [];
        $bytes = 0;
        foreach (array_unique($skus) as $sku) {
            $encoded = rawurlencode(strtr($sku, ['%' => '%25', ',' => '%2C']));
            $isFull = ($bytes + strlen($encoded)) > self::QUERY_BYTES_MAX;
            if ($query !== [] && ($isFull || count($query) === self::SKUS_PER_QUERY)) {
                $queries[] = implode(',', $query);
                $query = [];
                $bytes = 0;
            }
            $query[] = $encoded;
            $bytes += strlen($encoded) + 1;
        }
        return $query === [] ? $queries : [...$queries, implode(',', $query)];
    }

    /**
     * @param array<string, mixed>|null $body
     * @return array<array-key, mixed>
     */
    private function attempt(string $method, string $path, ?array $body, float $timeoutS): array
    {
        $headers = ['Authorization' => "Bearer {$this->token}"];
        $text = null;
        if ($body !== null) {
            $headers['Content-Type'] = 'application/json';
            $text = json_encode($body, JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE);
        }
        $url = $this->address() . $path;
        $reply = $this->transport->send($method, $url, $headers, $text, $timeoutS);
        return self::verdict($reply);
    }

    /** @return array<array-key, mixed> */
    private static function verdict(Reply $reply): array
    {
        /** @var array<array-key, mixed>|scalar|null $json */
        $json = json_decode($reply->body, true);
        if (is_array($json) && $reply->status >= 200 && $reply->status < 300) {
            return $json;
        }
        if (!is_array($json) || !isset($json['code'], $json['detail'])) {
            // A proxy answers 5xx while the store behind it is down.
            $cause = $reply->status >= 500 ? Cause::Unavailable : Cause::OtherServer;
            throw new Fault($cause, "HTTP {$reply->status}");
        }
        $detail = (string) $json['detail'];
        if ($reply->status === 401 || $reply->status === 403) {
            throw new Fault(Cause::Token, $detail);
        }
        if ($reply->status >= 500 || ($json['retryable'] ?? false) === true) {
            throw new Fault(Cause::Unavailable, $detail);
        }
        $sku = isset($json['sku']) ? (string) $json['sku'] : null;
        throw new Refused((string) $json['code'], $detail, $sku);
    }

    private static function now(): float
    {
        return (float) hrtime(true) / 1e9;
    }
}
