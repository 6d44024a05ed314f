<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Report;
use Pygmy\Woo\Core\Signature;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Orders;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Schema;
use Pygmy\Woo\Data\Settings;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Tests, saves and ends the connection. A mistake is a `DomainException` with its remedy. */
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
        if (!$settings->isConnected) {
            Products::markAll();
        }
    }

    /** From now on, the background work links the products. */
    public static function adopt(): void
    {
        $settings = Settings::load();
        if ($settings->mode() === 'off') {
            throw new \DomainException(__(
                'Enter the address and the token first.',
                'pygmy-for-woocommerce',
            ));
        }
        if (!$settings->isConnected) {
            Progress::ComparedAt->set(time());
            Progress::TickedAt->set(time());
            $settings->isConnected = true;
        }
        // A worker of the preview would take the marks without linking their products.
        self::whileIdle(static function () use ($settings): void {
            Products::markAll();
            $settings->save();
        });
    }

    /** This site is the live shop, at a new address or in a new database. */
    public static function confirmMove(): void
    {
        $settings = Settings::load();
        if ($settings->isCopy()) {
            $settings->site = Settings::thisSite();
            $settings->save();
            Comparison::start();
        }
    }

    /**
     * Books the open orders as shipped, because Pygmy will not hear of their parcels, and then
     * forgets the connection. Returns false if the time was up before.
     *
     * @throws Fault|Refused
     */
    public static function disconnect(int $limitS): bool
    {
        $deadline = microtime(true) + $limitS;
        $isLate = static fn (): bool => microtime(true) > $deadline;
        // An unshipped line ends after `restocked`, because it has no time.
        $unfinished = Db::ids(
            "SELECT order_id FROM {pygmy_orders} WHERE pause <> ?
                AND (is_unsent = 1 OR (hold <> 'none' AND held_until > ?) OR planned LIKE ?)",
            Orders::LATER_STATE,
            time(),
            '%"restocked":0}%',
        );
        foreach ($unfinished as $id) {
            if ($isLate()) {
                return false;
            }
            self::close(Orders::find($id));
        }
        while (Edits::sendDue()) {
            if ($isLate()) {
                return false;
            }
        }
        self::forget();
        return true;
    }

    /** Makes no call, and leaves a shop that sells its own stock. */
    public static function forget(): void
    {
        self::whileIdle(static function (): void {
            delete_option(Settings::OPTION);
            array_map(static fn (Progress $progress) => $progress->clear(), Progress::cases());
            WordPressTransport::removeFiles();
            Schema::clear();
        });
    }

    private static function whileIdle(callable $action): void
    {
        if (!Worker::exclusively($action)) {
            throw new \DomainException(__(
                'The background work is busy, and nothing was changed. Try again in a moment.',
                'pygmy-for-woocommerce',
            ));
        }
    }

    /** It needs nothing of WooCommerce, which may have been removed first. */
    private static function close(\stdClass $row): void
    {
        $revision = $row->revision + 1;
        $now = ['happened_at' => Store::time(time())];
        $ship = static fn (array $line): array => Report::allShipped($line) + $now;
        $planned = ['lines' => array_map($ship, Orders::plannedLines($row)), 'end_hold' => true];
        $created = Store::time((int) $row->created_at);
        Reconnection::remember($row, $revision);
        // If the shop stays connected after all, the mark reports the order's true state again.
        Db::run(
            "UPDATE {pygmy_orders} SET revision = ?, planned_revision = revision, planned = ?,
                hold = 'none', is_unsent = 1, due_at = ? WHERE order_id = ?",
            $revision,
            wp_json_encode($planned),
            time() + (10 * MINUTE_IN_SECONDS),
            $row->order_id,
        );
        Store::call(
            'PUT',
            Orders::path($row->reference),
            $planned + ['revision' => $revision, 'created_at' => $created],
        );
        Db::run(
            'UPDATE {pygmy_orders} SET is_unsent = 0 WHERE order_id = ? AND planned_revision = ?',
            $row->order_id,
            $revision,
        );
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
    }
}
