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
            'SELECT product_id, state, sku, own_stock AS shop_stock, open_units, item_title,
                number AS pygmy_stock, number - open_units AS new_stock, reason
            FROM {pygmy_products} WHERE state = ?
            ORDER BY number <=> own_stock + open_units, product_id LIMIT ?',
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
        $sections = [
            'blocked' => [
                __('Cannot be sold', 'pygmy-for-woocommerce'),
                __(
                    'Others may sell the same goods through Pygmy. So these products will be out of stock until you remove the cause, and Pygmy will keep the units of their orders from others.',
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
        self::showButton();
    }

    /** What a shop reads in place of the preview if it has been connected to this store before. */
    public static function returning(): string
    {
        return __(
            'This shop has been connected to this store before, and goes on where it has stopped. Pygmy books its sales, parcels and cancellations of the meantime, but not its stock edits. The products then get Pygmy’s numbers, and the status lists those that have differed.',
            'pygmy-for-woocommerce',
        );
    }

    public static function showReturning(): void
    {
        Html::heading(__('Preview', 'pygmy-for-woocommerce'));
        Html::paragraph(self::returning());
        self::showButton();
    }

    private static function showButton(): void
    {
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
                        'item_title' => __('Item in Pygmy', 'pygmy-for-woocommerce'),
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
