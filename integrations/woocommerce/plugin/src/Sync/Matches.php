<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;

/** Finds the items that the SKUs of products mean in Pygmy, and refuses the doubtful ones. */
final class Matches
{
    /** @var array<array-key, array<string, mixed>> the lines of the stock that have an item */
    private array $lines = [];
    /** @var array<array-key, true> the SKUs that are the present one of their item */
    private array $exact = [];
    /** @var array<array-key, int> the product that has each item, or each SKU without an item */
    private array $taken = [];

    /** @param list<string> $skus */
    public function __construct(array $skus)
    {
        foreach (Client::skuQueries(array_merge(...array_map(self::cases(...), $skus))) as $query) {
            foreach (Store::read('/v1/stock', "skus={$query}")['items'] as $line) {
                if (isset($line['item'])) {
                    $this->lines[$line['sku']] = $line;
                }
            }
        }
        $known = array_filter($skus, fn (string $sku): bool => isset($this->lines[$sku]));
        foreach (Client::skuQueries(array_values($known)) as $query) {
            foreach (Store::read('/v1/items', "skus={$query}")['items'] as $item) {
                $this->exact[$item['sku']] = true;
            }
        }
        $links = Db::rows(
            'SELECT product_id, sku, item FROM {pygmy_products}
            WHERE (sku IN (?) OR item IN (?)) AND state IN (?)',
            $skus,
            array_column($this->lines, 'item'),
            Products::LINKED,
        );
        foreach ($links as $link) {
            $this->taken["sku {$link->sku}"] = (int) $link->product_id;
            $this->taken[$link->item] = (int) $link->product_id;
        }
    }

    public function line(string $sku): ?array
    {
        return $this->lines[$sku] ?? null;
    }

    /** Why a product must not share the item of its SKU, or get a new one. */
    public function objection(int $productId, string $sku): ?string
    {
        $line = $this->line($sku);
        $twin = $this->twin($productId, $sku, $line['item'] ?? null);
        if ($twin !== null) {
            /* translators: %d: ID of a product */
            $text = __(
                'The product #%d shares the item with this SKU. If it has had this SKU by mistake, correct the item’s SKU in Pygmy. Otherwise choose another SKU here.',
                'pygmy-for-woocommerce',
            );
            return sprintf($text, $twin);
        }
        if ($line === null) {
            // WooCommerce takes these for one SKU, and Pygmy would keep two stocks.
            $similar = array_filter(self::cases($sku), $this->line(...));
            /* translators: %s: SKU */
            $text = __(
                'Pygmy has the SKU %s, in other capitals. If it is this product, enter that SKU here.',
                'pygmy-for-woocommerce',
            );
            return $similar === [] ? null : sprintf($text, reset($similar));
        }
        if (!$line['tracked']) {
            return __(
                'Pygmy does not count this item. Switch on its track_stock there.',
                'pygmy-for-woocommerce',
            );
        }
        $item = isset($this->exact[$sku]) ? [] : Store::read("/v1/items/{$line['item']}");
        $isFormer =
            in_array($sku, $item['former_skus'] ?? [], true)
            && !in_array($sku, $item['codes'] ?? [], true);
        /* translators: 1: title of an item, 2: its SKU */
        $text = __(
            'This is a former SKU of “%1$s” in Pygmy. If it is this product, enter the SKU %2$s here. Otherwise choose another one, or create the item with “pygmy create-item --take”.',
            'pygmy-for-woocommerce',
        );
        return $isFormer ? sprintf($text, $item['title'], $item['sku'] ?? '') : null;
    }

    /** Another product with the same item. Both would book its open orders and its edits. */
    private function twin(int $productId, string $sku, ?int $item): ?int
    {
        $this->taken[$item ?? "sku {$sku}"] ??= $productId;
        $first = $this->taken[$item ?? "sku {$sku}"];
        return $first === $productId ? null : $first;
    }

    /** @return list<string> */
    private static function cases(string $sku): array
    {
        return [$sku, strtoupper($sku), strtolower($sku), ucfirst(strtolower($sku))];
    }
}
