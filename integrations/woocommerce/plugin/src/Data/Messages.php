<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/** Texts that the present user sees once, on the next page of the admin. */
final class Messages
{
    private const KEPT_MAX = 20;

    public static function add(string $text): void
    {
        if (get_current_user_id() > 0) {
            $texts = array_unique([...(get_transient(self::key()) ?: []), $text]);
            set_transient(self::key(), array_slice($texts, -self::KEPT_MAX), HOUR_IN_SECONDS);
        }
    }

    /** @return list<string> */
    public static function take(): array
    {
        $texts = get_transient(self::key()) ?: [];
        $texts && delete_transient(self::key());
        return $texts;
    }

    private static function key(): string
    {
        return 'pygmy_notices_' . get_current_user_id();
    }
}
