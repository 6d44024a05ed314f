<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** The signature of a relay's message, after Standard Webhooks. */
final class Signature
{
    private const PREFIX = 'whsec_';
    private const SECRET_BYTES = 32;
    private const TOLERANCE_S = 300;

    public static function newSecret(): string
    {
        return self::PREFIX . base64_encode(random_bytes(self::SECRET_BYTES));
    }

    public static function isValid(
        #[\SensitiveParameter]
        string $secret,
        string $id,
        string $timestamp,
        string $signatures,
        string $body,
    ): bool {
        $key = (string) base64_decode(substr($secret, strlen(self::PREFIX)), true);
        if ($key === '' || abs(time() - (int) $timestamp) > self::TOLERANCE_S) {
            return false;
        }
        $digest = hash_hmac('sha256', "{$id}.{$timestamp}.{$body}", $key, true);
        foreach (explode(' ', $signatures) as $signature) {
            if (hash_equals('v1,' . base64_encode($digest), $signature)) {
                return true;
            }
        }
        return false;
    }
}
