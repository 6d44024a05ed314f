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
    /** @var array<array-key, list<string>> Pygmy's texts for the SKUs that it has in other capitals */
    private array $otherCapitals = [];
    /** @var array<array-key, true> the SKUs that are the present one of their item */
    private array $exact = [];
    /** @var array<array-key, int> the product that has each item, or each SKU without an item */
    private array $taken = [];

    /** @param list<string> $skus */
    public function __construct(array $skus)
    {
        $this->read($skus);
        $this->read(array_merge(...array_values($this->otherCapitals)));
        foreach (Client::skuQueries(array_column($this->lines, 'sku')) as $query) {
            foreach (Store::read('/v1/items', "skus={$query}")['items'] as $item) {
                $this->exact[$item['sku']] = true;
            }
        }
        $links = Db::rows(
            'SELECT product_id, sku, item FROM {pygmy_products}
            WHERE (sku IN (?) OR item IN (?)) AND state IN (?) ORDER BY state IN (?)',
            $skus,
            array_column($this->lines, 'item'),
            [...Products::PREVIEWED, ...Products::LINKED],
            Products::LINKED,
        );
        foreach ($links as $link) {
            $this->taken["sku {$link->sku}"] = (int) $link->product_id;
            $this->taken[$link->item] = (int) $link->product_id;
        }
    }

    /** A SKU as Pygmy writes it. For WooCommerce, `LAMP-RED` and `Lamp-Red` are one SKU. */
    public function spelling(string $sku): string
    {
        $texts = array_filter($this->otherCapitals[$sku] ?? [], $this->line(...));
        $items = array_unique(array_column(array_map($this->line(...), $texts), 'item'));
        $present = array_filter($texts, fn (string $text): bool => isset($this->exact[$text]));
        return count($items) === 1 ? [...$present, ...$texts][0] : $sku;
    }

    public function line(string $sku): ?array
    {
        return $this->lines[$sku] ?? null;
    }

    /** Why a product must not share the item of its SKU, or get a new one. */
    public function objection(int $productId, string $sku): ?string
    {
        return $this->doubt($sku) ?? $this->twin($productId, $sku);
    }

    /** Whether others may sell the goods of a SKU through Pygmy, or soon will. */
    public function isContested(int $productId, string $sku): bool
    {
        $hasTwin = ($this->taken["sku {$sku}"] ?? $productId) !== $productId;
        return $this->line($sku)['tracked'] ?? isset($this->otherCapitals[$sku]) || $hasTwin;
    }

    /** @param list<string> $skus */
    private function read(array $skus): void
    {
        foreach (Client::skuQueries($skus) as $query) {
            foreach (Store::read('/v1/stock', "skus={$query}")['items'] as $line) {
                if (isset($line['item'])) {
                    $this->lines[$line['sku']] = $line;
                } elseif (isset($line['other_capitals'])) {
                    $this->otherCapitals[$line['sku']] = $line['other_capitals'];
                }
            }
        }
    }

    private function doubt(string $sku): ?string
    {
        if (isset($this->otherCapitals[$sku])) {
            /* translators: %s: list of SKUs */
            $text = __(
                'Pygmy has several items with this SKU in other capitals: %s. Enter the right one here.',
                'pygmy-for-woocommerce',
            );
            return sprintf($text, implode(', ', $this->otherCapitals[$sku]));
        }
        $line = $this->line($sku);
        if ($line !== null && !$line['tracked']) {
            return __(
                'Pygmy does not count this item. Switch on its track_stock there.',
                'pygmy-for-woocommerce',
            );
        }
        if ($line === null || isset($this->exact[$sku])) {
            return null;
        }
        $item = Store::read("/v1/items/{$line['item']}");
        $isFormer =
            in_array($sku, $item['former_skus'] ?? [], true)
            && !in_array($sku, $item['codes'] ?? [], true)
            && mb_strtoupper($sku) !== mb_strtoupper($item['sku'] ?? '');
        /* translators: 1: title of an item, 2: its SKU */
        $text = __(
            'This is a former SKU of “%1$s” in Pygmy. If it is this product, enter the SKU %2$s here. Otherwise choose another one, or create the item with “pygmy create-item --take”.',
            'pygmy-for-woocommerce',
        );
        return $isFormer ? sprintf($text, $item['title'], $item['sku'] ?? '') : null;
    }

    /** Another product with the same item. Both would book its open orders and its edits. */
    private function twin(int $productId, string $sku): ?string
    {
        $first = $this->taken[$this->line($sku)['item'] ?? "sku {$sku}"] ??= $productId;
        /* translators: %d: ID of a product */
        $text = __(
            'The product #%d shares the item with this SKU. If it has had this SKU by mistake, correct the item’s SKU in Pygmy. Otherwise choose another SKU here.',
            'pygmy-for-woocommerce',
        );
        return $first === $productId ? null : sprintf($text, $first);
    }
}
