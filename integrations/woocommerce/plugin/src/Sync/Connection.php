<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Signature;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Tests, saves and starts the connection. A mistake is a `DomainException` with its remedy. */
final class Connection
{
    private const ADDRESSES_MAX = 5;
    private const TEST_S = 3.0;

    /** Saves the connection if each address passes the test. An empty token keeps the saved one. */
    public static function save(
        string $addresses,
        #[\SensitiveParameter]
        string $token,
        string $ca,
        bool $isSellingOn,
    ): void {
        $saved = Settings::load();
        if ($saved->isCopy()) {
            throw new \DomainException(__(
                'Say first whether this site is a copy or has moved.',
                'pygmy-for-woocommerce',
            ));
        }
        $settings = clone $saved;
        $settings->addresses = self::addresses($addresses);
        $settings->token = self::token(trim($token), $settings->addresses, $saved);
        $settings->ca = self::certificates($ca);
        $settings->isSellingOn = $isSellingOn;
        $isSame = [$settings->addresses, $settings->token, $settings->ca] === [
            $saved->addresses,
            $saved->token,
            $saved->ca,
        ];
        // The choice for an outage can be changed during one.
        if (!$isSame || $isSellingOn === $saved->isSellingOn) {
            self::test($settings);
            Progress::Fault->clear();
        }
        $settings->site = Settings::thisSite();
        $settings->relaySecret = $settings->relaySecret ?: Signature::newSecret();
        $settings->save();
        if (!$settings->isConnected && !$settings->isReturning) {
            Products::markAll();
        }
    }

    /** From now on, the background work links the products. */
    public static function adopt(): void
    {
        if (Settings::load()->mode() === 'off') {
            throw new \DomainException(__(
                'Enter the address and the token first.',
                'pygmy-for-woocommerce',
            ));
        }
        // A worker of the preview would take the marks without linking their products.
        Worker::whileIdle(static function (): void {
            $settings = Settings::reload();
            if (!$settings->isConnected) {
                $settings->isReturning ? Reconnection::resume() : self::begin();
                Progress::TickedAt->set(time());
            }
            Products::markAll();
            $settings->isConnected = true;
            $settings->save();
            Reconnection::discard();
        });
    }

    /** This site is the live shop, at a new address or in a new database. */
    public static function confirmMove(): void
    {
        $settings = Settings::load();
        if ($settings->isCopy()) {
            $settings->site = Settings::thisSite();
            $settings->save();
            Comparison::catchUp();
        }
    }

    private static function begin(): void
    {
        Progress::ComparedAt->set(time());
        // The numbers of the preview lack the parcels that have left since.
        $previewedAt = Db::value('SELECT MIN(sold_since) FROM {pygmy_products}');
        Comparison::markUnnoticed((int) ($previewedAt ?? time()));
    }

    /** @return non-empty-list<string> */
    private static function addresses(string $text): array
    {
        $addresses = [];
        foreach (preg_split('/[\s,]+/', $text, -1, PREG_SPLIT_NO_EMPTY) as $entered) {
            $address = rtrim(str_contains($entered, '://') ? $entered : "https://{$entered}", '/');
            $parts = wp_parse_url($address) ?: [];
            $isLocal = preg_match('/^(localhost|127(\.\d+){3}|\[::1\])$/', $parts['host'] ?? '');
            $isSafe = in_array(
                $parts['scheme'] ?? '',
                $isLocal ? ['https', 'http'] : ['https'],
                true,
            );
            if (
                !$isSafe
                || !isset($parts['host'])
                || array_diff_key($parts, array_flip(['scheme', 'host', 'port', 'path']))
            ) {
                throw new \DomainException(__(
                    'Write each address like https://stock.example.com. It needs https, because others could read the token otherwise.',
                    'pygmy-for-woocommerce',
                ));
            }
            $addresses[$address] = $address;
        }
        if ($addresses === [] || count($addresses) > self::ADDRESSES_MAX) {
            throw new \DomainException(sprintf(
                /* translators: %d: number */
                __('Enter between 1 and %d addresses.', 'pygmy-for-woocommerce'),
                self::ADDRESSES_MAX,
            ));
        }
        return array_values($addresses);
    }

    /** @param list<string> $addresses */
    private static function token(
        #[\SensitiveParameter]
        string $entered,
        array $addresses,
        Settings $saved,
    ): string {
        if ($entered === '' && array_diff($addresses, $saved->addresses) === []) {
            return $saved->token;
        }
        if (!preg_match('/^[\x21-\x7e]{1,500}$/', $entered)) {
            throw new \DomainException(__(
                'Enter the token, which is one word. The saved token is not sent to a new address.',
                'pygmy-for-woocommerce',
            ));
        }
        return $entered;
    }

    /** Keeps only the certificates, because their file is public and the text may have a key. */
    private static function certificates(string $text): string
    {
        preg_match_all(
            '/-----BEGIN CERTIFICATE-----([\w+\/=\s]+)-----END CERTIFICATE-----/',
            $text,
            $found,
        );
        if ($found[1] === [] && trim($text) !== '') {
            throw new \DomainException(__(
                'This is no certificate. Paste the whole text of ca.pem, with its lines BEGIN CERTIFICATE and END CERTIFICATE.',
                'pygmy-for-woocommerce',
            ));
        }
        $pem = static fn (string $base64): string => (
            "-----BEGIN CERTIFICATE-----\n"
            . chunk_split(preg_replace('/\s/', '', $base64), 64, "\n")
            . "-----END CERTIFICATE-----\n"
        );
        return implode('', array_map($pem, $found[1]));
    }

    private static function test(Settings $settings): void
    {
        $stores = [];
        foreach ($settings->addresses as $address) {
            $client = new Client(
                [$address],
                $settings->token,
                new WordPressTransport($settings->ca),
            );
            try {
                $identity = $client->call('GET', '/v1/identity', null, self::TEST_S);
                $stores[] =
                    $client->call('GET', '/v1/stock?limit=1', null, self::TEST_S)['cluster_id']
                    ?? '';
            } catch (Fault $fault) {
                throw new \DomainException(Store::explain($fault));
            } catch (Refused) {
                /* translators: %s: address */
                $text = __(
                    '%s lacks the calls for shops. Enter the address without /ui or /v1, and use Pygmy 0.8.0 or newer.',
                    'pygmy-for-woocommerce',
                );
                throw new \DomainException(sprintf($text, $address));
            }
            if (empty($identity['shop'])) {
                throw new \DomainException(__(
                    'This token is not for a shop. Create one with “pygmy token create NAME --scope shop --location any”.',
                    'pygmy-for-woocommerce',
                ));
            }
            if ($settings->isConnected && $identity['channel'] !== $settings->shop) {
                /* translators: 1: name of a shop, 2: name of this shop */
                $text = __(
                    'This token is for the shop %1$s, and this shop is %2$s. Create one with “--channel %2$s”.',
                    'pygmy-for-woocommerce',
                );
                throw new \DomainException(sprintf($text, $identity['channel'], $settings->shop));
            }
            $settings->shop = $identity['channel'];
            $settings->tokenExpiresAt = (int) strtotime($identity['expires_at'] ?? '');
        }
        if (count(array_unique($stores)) > 1) {
            throw new \DomainException(__(
                'These addresses belong to different stores. Enter only those of one store.',
                'pygmy-for-woocommerce',
            ));
        }
        if (!$settings->isConnected) {
            self::recognize($settings, $client, $stores[0]);
        }
    }

    /** Finds out whether the shop has been connected to this store before. */
    private static function recognize(Settings $settings, Client $client, string $clusterId): void
    {
        $settings->isReturning = Reconnection::isPossible(
            $client,
            $settings->shop,
            $clusterId,
            self::TEST_S,
        );
        if (!$settings->isReturning && Reconnection::isNeeded($clusterId)) {
            /* translators: 1: name of a shop, 2: former name of this shop */
            $text = __(
                'This token is for the shop %1$s, but Pygmy knows this shop as %2$s, and would book some of its orders twice or never. Create a token with “--channel %2$s”. If this site is a second shop that has begun as a copy, delete the copied orders instead.',
                'pygmy-for-woocommerce',
            );
            throw new \DomainException(sprintf($text, $settings->shop, Reconnection::formerName()));
        }
    }
}
