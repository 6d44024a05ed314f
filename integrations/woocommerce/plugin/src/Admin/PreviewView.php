<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Products;

/** Shows what a connection would do with each product. */
final class PreviewView
{
    /** @return list<\stdClass> those with different numbers first */
    public static function products(string $state, int $limit): array
    {
        return Db::rows(
            'SELECT product_id, state, sku, own_stock AS shop_stock, open_units,
                number AS pygmy_stock, number - open_units + COALESCE((
                    SELECT SUM(quantity - restocked) FROM {pygmy_earlier} earlier
                    WHERE earlier.item = link.item AND is_open = 1
                ), 0) AS new_stock, reason
            FROM {pygmy_products} link WHERE state = ?
            ORDER BY new_stock <=> own_stock, product_id LIMIT ?',
            $state,
            $limit,
        );
    }

    public static function show(bool $isWorking): void
    {
        Html::heading(__('Preview', 'pygmy-for-woocommerce'));
        Html::paragraph(__(
            'Nothing is shared yet. These are the published products that track their stock quantity.',
            'pygmy-for-woocommerce',
        ));
        if ($isWorking) {
            return;
        }
        $earlier = (int) Db::value(
            'SELECT COUNT(DISTINCT order_id) FROM {pygmy_earlier} WHERE is_open = 1',
        );
        if ($earlier > 0) {
            /* translators: %d: number of orders */
            $text = __(
                'Open orders that Pygmy has from an earlier connection: %d. They are not subtracted again, unless their shelf was counted since Disconnect.',
                'pygmy-for-woocommerce',
            );
            Html::paragraph(sprintf($text, $earlier));
        }
        $sections = [
            'blocked' => [
                __('Cannot be sold', 'pygmy-for-woocommerce'),
                __(
                    'Others may sell the same goods through Pygmy. So these products will be out of stock until you remove the cause.',
                    'pygmy-for-woocommerce',
                ),
            ],
            'refused' => [
                __('Cannot be shared', 'pygmy-for-woocommerce'),
                __(
                    'They keep a stock of their own until you remove the cause.',
                    'pygmy-for-woocommerce',
                ),
            ],
            'known' => [
                __('Pygmy has them', 'pygmy-for-woocommerce'),
                __(
                    'Pygmy’s number wins. The units of this shop’s open orders are subtracted from it.',
                    'pygmy-for-woocommerce',
                ),
            ],
            'new' => [
                __('New to Pygmy', 'pygmy-for-woocommerce'),
                __(
                    'They are created with the shop’s stock and its open orders.',
                    'pygmy-for-woocommerce',
                ),
            ],
            'no_sku' => [
                __('Without a SKU', 'pygmy-for-woocommerce'),
                __(
                    'They keep a stock of their own until you give them a SKU.',
                    'pygmy-for-woocommerce',
                ),
            ],
        ];
        $counts = Products::counts();
        foreach (array_intersect_key($sections, $counts) as $state => [$title, $text]) {
            printf(
                '<h3>%s (%s)</h3>',
                esc_html($title),
                esc_html(number_format_i18n($counts[$state])),
            );
            Html::paragraph($text);
            self::showTable($state);
            StatusView::noteHiddenRows($counts[$state]);
        }
        Html::print(Html::button(
            'adopt',
            __('Share the stock', 'pygmy-for-woocommerce'),
            isPrimary: true,
        ));
    }

    private static function showTable(string $state): void
    {
        $columns = [
            'sku' => __('SKU', 'pygmy-for-woocommerce'),
            'shop_stock' => __('Stock in the shop', 'pygmy-for-woocommerce'),
            'open_units' => __('In open orders', 'pygmy-for-woocommerce'),
            ...(
                $state === 'known'
                    ? [
                        'pygmy_stock' => __('Available in Pygmy', 'pygmy-for-woocommerce'),
                        'new_stock' => __('Afterwards', 'pygmy-for-woocommerce'),
                    ]
                    : []
            ),
            ...(
                in_array($state, ['blocked', 'refused'], true)
                    ? ['reason' => __('Reason', 'pygmy-for-woocommerce')]
                    : []
            ),
        ];
        $rows = [];
        foreach (self::products($state, Page::ROWS) as $product) {
            $cell = static fn (string $column): string => esc_html((string) $product->$column);
            $rows[] = [
                Html::product($product->product_id),
                ...array_map($cell, array_keys($columns)),
            ];
        }
        Html::table([__('Product', 'pygmy-for-woocommerce'), ...array_values($columns)], $rows);
    }
}
