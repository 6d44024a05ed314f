<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/** The connection. WordPress shows no option that is an array, so no page has the token. */
final class Settings
{
    public const OPTION = 'pygmy_settings';

    /**
     * @param list<string> $addresses
     * @param string $ca the certificate authorities as PEM, if they are not the public ones
     * @param string $shop the token's channel, with which each reference begins
     * @param bool $isSellingOn whether checkouts go on without a hold during an outage
     * @param bool $isConnected false during the preview
     * @param bool $isReturning whether the shop has been connected to this store before
     */
    public function __construct(
        public array $addresses = [],
        #[\SensitiveParameter]
        public string $token = '',
        public string $ca = '',
        public string $shop = '',
        public bool $isSellingOn = false,
        public bool $isConnected = false,
        public string $relaySecret = '',
        public string $site = '',
        public int $tokenExpiresAt = 0,
        public bool $isReturning = false,
    ) {
    }

    public static function load(): self
    {
        return new self(...get_option(self::OPTION, []));
    }

    /** Reads past the cache of this request. */
    public static function reload(): self
    {
        $stored = Db::value(
            'SELECT option_value FROM {options} WHERE option_name = ?',
            self::OPTION,
        );
        return new self(...maybe_unserialize($stored) ?? []);
    }

    public function save(): void
    {
        update_option(self::OPTION, get_object_vars($this), true);
    }

    /** @return 'off'|'preview'|'connected' */
    public function mode(): string
    {
        if ($this->isConnected) {
            return 'connected';
        }
        return $this->token === '' ? 'off' : 'preview';
    }

    /** Whether these settings were made in another site, such as the original of a staging copy. */
    public function isCopy(): bool
    {
        return $this->site !== '' && $this->site !== self::thisSite();
    }

    /** A hash, because the tools that copy a site replace its address in all options. */
    public static function thisSite(): string
    {
        global $wpdb;
        $address = preg_replace('#^https?://(www\.)?#i', '', (string) get_option('siteurl'));
        $parts = [rtrim($address, '/'), $wpdb->dbname, $wpdb->prefix, wp_get_environment_type()];
        return hash('sha256', implode("\n", $parts));
    }
}
