<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use Pygmy\Woo\Core\Client;

/** The cluster of scripts/check/woocommerce-core-check.sh, with TLS and tokens. */
final class Cluster
{
    /** Only a failing test reaches it. */
    public const LIMIT_S = 60;

    public static function token($name = 'north')
    {
        return trim(file_get_contents(getenv('CLUSTER_DIR') . "/{$name}.token"));
    }

    public static function transport()
    {
        return new CurlTransport(getenv('PYGMY_CA_FILE'));
    }

    /** The address and the pid of each node, by name. */
    public static function nodes()
    {
        $nodes = [];
        foreach (explode(' ', trim(getenv('CLUSTER_NODES'))) as $node) {
            [$name, $address, $pid] = explode('=', $node);
            $nodes[$name] = ['address' => "https://{$address}", 'pid' => (int) $pid];
        }
        return $nodes;
    }

    public static function call($method, $path, $body = null, $token = 'north')
    {
        $client = new Client([getenv('CLUSTER_URL')], self::token($token), self::transport());
        return $client->call($method, $path, $body, self::LIMIT_S, isWaiting: true);
    }

    public static function newItem($stock, $sku = null)
    {
        $sku ??= 'SKU-' . bin2hex(random_bytes(4));
        $item = [
            'sku' => $sku,
            'title' => 'Lamp',
            'topic' => 'Home',
            'price_cents' => 1,
            'stock' => $stock,
        ];
        self::call('POST', '/v1/items/batch', ['items' => [$item]]);
        return $sku;
    }

    public static function newOrder($shop = 'north')
    {
        return "/v1/channel-orders/{$shop}:" . bin2hex(random_bytes(4));
    }

    public static function line($sku)
    {
        $query = Client::skuQueries([$sku])[0];
        return self::call('GET', "/v1/stock?consistency=linearizable&skus={$query}")['items'][0];
    }

    public static function onHand($sku)
    {
        return self::call(
            'GET',
            "/v1/items?consistency=linearizable&sku={$sku}",
        )['items'][0]['on_hand'];
    }
}
