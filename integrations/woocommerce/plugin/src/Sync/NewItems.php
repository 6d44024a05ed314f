<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;

/** Creates the items that Pygmy lacks, with the shelf that their products had at the link. */
final class NewItems
{
    private const BATCH = 250;
    /** Pygmy's limits are in bytes, and a character has up to four. */
    private const TITLE_CHARACTERS = 250;
    private const TOPIC_CHARACTERS = 50;

    /**
     * Returns whether any item was missing. An item that exists is not changed.
     *
     * @param list<int>|null $ids only for these products
     */
    public static function create(?array $ids = null): bool
    {
        $rows = Db::rows(
            'SELECT * FROM {pygmy_products} WHERE is_absent = 1 AND (? OR product_id IN (?)) LIMIT ?',
            $ids === null,
            $ids,
            self::BATCH,
        );
        if ($rows === []) {
            return false;
        }
        $rows = array_map(self::separateStock(...), $rows);
        $money = Store::call('GET', '/v1/policy/money');
        $hasSameCurrency = ($money['currency'] ?? '') === get_option('woocommerce_currency');
        $centsPerUnit = $hasSameCurrency ? 10 ** ($money['decimals'] ?? 2) : 0;
        _prime_post_caches(array_column($rows, 'product_id'), false);
        $items = array_map(static fn ($row): array => self::item($row, $centsPerUnit), $rows);
        $results = Store::call('POST', '/v1/items/batch', ['items' => $items])['results'];
        Db::atomically(static function () use ($rows, $results): void {
            array_map(self::record(...), $rows, $results);
        });
        return true;
    }

    /**
     * A restored store may have got reports of an item that it has lost. It would take a stock in
     * the item for a count after these sales, so that stock follows as a delivery.
     */
    private static function separateStock(\stdClass $row): \stdClass
    {
        $row->is_late = $row->state === 'shared' && !$row->item && self::isMissing($row->sku);
        if ($row->is_late) {
            Db::atomically(static function () use ($row): void {
                Edits::book($row, self::firstStock($row), 'received');
                $clear = 'UPDATE {pygmy_products} SET own_stock = 0, open_units = 0 WHERE product_id = ?';
                Db::run($clear, $row->product_id);
            });
        }
        return $row;
    }

    private static function isMissing(string $sku): bool
    {
        $query = 'skus=' . Client::skuQueries([$sku])[0];
        return !isset(Store::read('/v1/stock', $query)['items'][0]['item']);
    }

    private static function firstStock(\stdClass $row): int
    {
        return max(0, $row->own_stock + $row->open_units);
    }

    private static function item(\stdClass $row, int $centsPerUnit): array
    {
        $id = (int) $row->product_id;
        $categories = get_the_terms(wp_get_post_parent_id($id) ?: $id, 'product_cat');
        $topic = is_array($categories) ? $categories[0]->name : '';
        $price = (float) get_post_meta($id, '_price', true);
        $stock = $row->is_late ? [] : ['stock' => self::firstStock($row)];
        return [
            ...$stock,
            'sku' => $row->sku,
            'title' => self::text(get_post($id)->post_title ?? '', self::TITLE_CHARACTERS)
                ?: $row->sku,
            'topic' => self::text($topic, self::TOPIC_CHARACTERS) ?: 'Other',
            'price_cents' => max(0, (int) round($price * $centsPerUnit)),
        ];
    }

    private static function record(\stdClass $row, array $result): void
    {
        $id = $row->product_id;
        if ($result['status'] !== 'refused' || $row->state === 'shared') {
            $statement = 'UPDATE {pygmy_products} SET is_absent = 0, item = ? WHERE product_id = ?';
            Db::run($statement, $result['item'] ?? 0, $id);
            return;
        }
        // If an item has just got this SKU in other capitals, the product is examined again.
        Db::run(
            "UPDATE {pygmy_products} SET state = 'refused', reason = ?, is_absent = 0,
                is_creator = 0, due = GREATEST(due, ?) WHERE product_id = ?",
            $result['detail'],
            isset($result['item']) ? Products::CHANGED : 0,
            $id,
        );
        Db::run('DELETE FROM {pygmy_lines} WHERE product_id = ? AND sku = ?', $id, $row->sku);
    }

    private static function text(string $html, int $characters): string
    {
        $text = html_entity_decode(wp_strip_all_tags($html), ENT_QUOTES);
        return trim(mb_substr((string) preg_replace('/[\p{Cc}\s]+/u', ' ', $text), 0, $characters));
    }
}
