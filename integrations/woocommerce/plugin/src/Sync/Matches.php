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
    /** @var array<array-key, array<string, mixed>> the items of these lines, by their present SKUs */
    private array $bySku = [];
    /** @var array<int, array<string, mixed>> the items that other texts mean */
    private array $byNumber = [];
    /** @var array<array-key, int> the product that has each item, or each SKU without an item */
    private array $taken = [];

    /** @param list<string> $skus */
    public function __construct(array $skus)
    {
        $this->read($skus);
        $this->read(array_merge(...array_values($this->otherCapitals)));
        foreach (Client::skuQueries(array_column($this->lines, 'sku')) as $query) {
            foreach (Store::read('/v1/items', "skus={$query}")['items'] as $item) {
                $this->bySku[$item['sku']] = $item;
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

    /** A SKU as its item has it. For WooCommerce, `LAMP-RED` and `Lamp-Red` are one SKU. */
    public function spelling(string $sku): string
    {
        $isSku = fn (string $text): bool => isset($this->bySku[$text], $this->lines[$text]);
        $skus = array_filter($this->otherCapitals[$sku] ?? [], $isSku);
        return count($skus) === 1 ? reset($skus) : $sku;
    }

    public function title(string $sku): ?string
    {
        return $this->item($sku)['title'] ?? null;
    }

    /** When the item of a SKU was created, or a time after all others if it does not exist. */
    public function createdAt(string $sku): int
    {
        return strtotime($this->item($sku)['created_at'] ?? '') ?: PHP_INT_MAX;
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
        return isset($this->lines[$sku]) || isset($this->otherCapitals[$sku]) || $hasTwin;
    }

    /** @return list<string> a SKU for each counted item that a doubtful SKU may mean */
    public function candidates(string $sku): array
    {
        $candidates = [];
        foreach ($this->otherCapitals[$sku] ?? [$sku] as $text) {
            $line = $this->line($text);
            if ($line !== null && $line['tracked']) {
                $candidates[$line['item']] = $this->item($text)['sku'] ?? $text;
            }
        }
        return array_values($candidates);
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

    private function item(string $sku): ?array
    {
        $number = $this->line($sku)['item'] ?? null;
        if ($number === null) {
            return null;
        }
        return (
            $this->bySku[$sku] ?? ($this->byNumber[$number] ??= Store::read("/v1/items/{$number}"))
        );
    }

    private function doubt(string $sku): ?string
    {
        if (mb_strlen($sku) > Products::SKU_CHARACTERS) {
            /* translators: %d: number */
            $text = __('This SKU has more than %d characters.', 'pygmy-for-woocommerce');
            return sprintf($text, Products::SKU_CHARACTERS);
        }
        if (isset($this->otherCapitals[$sku])) {
            /* translators: %s: list of SKUs */
            $text = __(
                'Pygmy has this SKU in other capitals, as a code or on several items: %s. If one of them is this product, enter its item’s SKU here. Otherwise choose another SKU.',
                'pygmy-for-woocommerce',
            );
            return sprintf($text, implode(', ', $this->otherCapitals[$sku]));
        }
        if (!($this->line($sku)['tracked'] ?? true)) {
            return __(
                'Pygmy does not count this item, so others sell it without a limit. Switch on its track_stock there and count it, or switch off “Track stock quantity” here.',
                'pygmy-for-woocommerce',
            );
        }
        $item = $this->item($sku);
        $isFormer =
            in_array($sku, $item['former_skus'] ?? [], true)
            && !in_array($sku, $item['codes'] ?? [], true)
            && mb_strtoupper($sku) !== mb_strtoupper($item['sku'] ?? '');
        /* translators: 1: title of an item, 2: its SKU */
        $text = __(
            'This is a former SKU of “%1$s” in Pygmy. If it is this product, enter the SKU %2$s here. Otherwise choose another one.',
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
            'The product #%d shares the item with this SKU. If this product replaces it, save that one without “Track stock quantity”. Otherwise choose another SKU here.',
            'pygmy-for-woocommerce',
        );
        return $first === $productId ? null : sprintf($text, $first);
    }
}
