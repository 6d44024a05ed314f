<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Makes the calls of the saved connection, and keeps its last fault for the status page. */
final class Store
{
    /** With the shop's own work, a customer has the refusal within 3 s. */
    private const WAIT_S = 2.2;
    private const BACKGROUND_S = 8.0;
    /** After a fault, a request makes no further call for this long, so that it waits only once. */
    private const REST_S = 10;

    private static ?Fault $fault = null;
    private static int $failedAt = 0;
    private static float $deadline = INF;

    /**
     * @param array<string, mixed>|null $body
     * @param bool $isAwaited whether a person waits for the reply
     * @throws Fault|Refused
     */
    public static function call(
        string $method,
        string $path,
        ?array $body = null,
        bool $isAwaited = false,
    ): array {
        $settings = Settings::load();
        if ($settings->isCopy() || $settings->addresses === []) {
            throw new Fault(Cause::Copy, '');
        }
        if (self::$fault !== null && time() < (self::$failedAt + self::REST_S)) {
            throw self::$fault;
        }
        if (microtime(true) > self::$deadline) {
            throw new Fault(Cause::Unavailable, 'the time for these calls is up');
        }
        $good = Progress::Address->get();
        $first = array_intersect($settings->addresses, [$good]);
        $addresses = array_values(array_unique([...$first, ...$settings->addresses]));
        $client = new Client($addresses, $settings->token, new WordPressTransport($settings->ca));
        try {
            $limitS = $isAwaited ? self::WAIT_S : self::BACKGROUND_S;
            $reply = $client->call($method, $path, $body, $limitS, $isAwaited);
        } catch (Fault $fault) {
            self::$fault = $fault;
            self::$failedAt = time();
            Progress::Fault->set([
                'since' => Progress::Fault->get()['since'] ?? time(),
                'cause' => $fault->cause->value,
                'detail' => $fault->getMessage(),
                'address' => $fault->address,
            ]);
            throw $fault;
        } finally {
            if ($client->address() !== $good) {
                Progress::Address->set($client->address());
            }
        }
        if (Progress::Fault->get() !== null) {
            Progress::Fault->clear();
        }
        return $reply;
    }

    /** Reads with a majority, so the reply has all confirmed writes. */
    public static function read(string $path, string $query = ''): array
    {
        return self::call('GET', rtrim("{$path}?consistency=linearizable&{$query}", '&'));
    }

    /** Runs work whose calls fail from a time on. */
    public static function until(float $deadline, callable $work): void
    {
        self::$deadline = $deadline;
        try {
            $work();
        } finally {
            self::$deadline = INF;
        }
    }

    /** Returns whether the `stock` of a reply is from a restore that the feed has not met yet. */
    public static function noticeRestore(?array $stock): bool
    {
        $known = Progress::Cluster->get();
        $isRestored = $known !== null && $stock !== null && $stock['cluster_id'] !== $known;
        if ($isRestored) {
            Progress::IsBehind->set(true);
        }
        return $isRestored;
    }

    /** Lets the next call try again, although the last one has failed. */
    public static function wake(): void
    {
        self::$fault = null;
    }

    public static function time(int $seconds): string
    {
        return gmdate('Y-m-d\TH:i:s\Z', $seconds);
    }

    /** What has failed, and what to do. */
    public static function explain(Fault $fault): string
    {
        $text = match ($fault->cause) {
            /* translators: 1: address, 2: error */
            Cause::NoReply => __(
                'Pygmy does not answer at %1$s (%2$s). Check the address, and that Pygmy runs. Many web hosts can reach only port 443.',
                'pygmy-for-woocommerce',
            ),
            /* translators: 1: address, 2: error */
            Cause::Certificate => __(
                'The certificate of %1$s is not accepted (%2$s). Paste the text of your store’s ca.pem (in WP-CLI: --ca-file), and use an address that the certificate names.',
                'pygmy-for-woocommerce',
            ),
            /* translators: 1: address, 2: error */
            Cause::OtherServer => __(
                'The server at %1$s is not Pygmy (%2$s). Enter the address of a facade or a node, without /ui or /v1.',
                'pygmy-for-woocommerce',
            ),
            /* translators: 1: address, 2: error */
            Cause::Unavailable => __(
                'Pygmy at %1$s cannot serve (%2$s). Its operator can see why with “pygmy cluster status”.',
                'pygmy-for-woocommerce',
            ),
            /* translators: 1: address, 2: error */
            Cause::Token => __(
                'Pygmy at %1$s refuses the token (%2$s). Enter a valid token with the scope shop.',
                'pygmy-for-woocommerce',
            ),
            Cause::Copy => __(
                'This site is not the one that was connected to Pygmy, so it makes no call and gets no holds. Say under WooCommerce → Pygmy whether it is a copy or has moved.',
                'pygmy-for-woocommerce',
            ),
        };
        return sprintf($text, $fault->address, rtrim($fault->getMessage(), '.'));
    }
}
