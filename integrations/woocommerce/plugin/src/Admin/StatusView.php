<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Progress;
use Pygmy\Woo\Data\Settings;

/** Shows a connected shop, and lists what waits or differs. */
final class StatusView
{
    public static function show(Settings $settings): void
    {
        $counts = Products::counts();
        /* translators: %s: name of the shop */
        $connected = sprintf(__('Connected as %s.', 'pygmy-for-woocommerce'), $settings->shop);
        $facts = [
            __('Connection', 'pygmy-for-woocommerce') => Status::fault() ?? $connected,
            __('Shared products', 'pygmy-for-woocommerce') => number_format_i18n(
                $counts['shared'] ?? 0,
            ),
            __('Products without a SKU', 'pygmy-for-woocommerce') => number_format_i18n(
                $counts['no_sku'] ?? 0,
            ),
            __('Waiting reports', 'pygmy-for-woocommerce') => number_format_i18n(
                Status::waitingReports(),
            ),
            __('Waiting stock edits', 'pygmy-for-woocommerce') => number_format_i18n(
                Status::waitingEdits(),
            ),
            __('Last background run', 'pygmy-for-woocommerce') => self::ago(Progress::TickedAt),
            __('Last comparison', 'pygmy-for-woocommerce') => self::ago(Progress::ComparedAt),
        ];
        Html::heading(__('Status', 'pygmy-for-woocommerce'));
        $row = static fn (string $name, string $value): array => [
            esc_html($name),
            esc_html($value),
        ];
        Html::table([], array_map($row, array_keys($facts), $facts));
        Html::print(Html::button(
            'compare',
            __('Compare all now', 'pygmy-for-woocommerce'),
            isPrimary: true,
        ));
        self::showOrders();
        self::showRestoredOrders();
        self::showProducts();
    }

    public static function noteHiddenRows(int $count): void
    {
        if ($count > Page::ROWS) {
            Html::paragraph(sprintf(
                /* translators: 1: number of rows, 2: number of all rows */
                __('These are %1$d of %2$d.', 'pygmy-for-woocommerce'),
                Page::ROWS,
                $count,
            ));
        }
    }

    private static function showOrders(): void
    {
        $late = esc_html__(
            'Refund it, or set it to Processing to serve it all the same.',
            'pygmy-for-woocommerce',
        );
        self::section(
            __('Orders that are paid and have no units', 'pygmy-for-woocommerce'),
            array_map(
                static fn (int $id): array => [Html::order($id), $late],
                array_slice(Status::latePayments(), 0, Page::ROWS),
            ),
        );
        $waits = __(
            'It is sent as soon as Pygmy answers.',
            'pygmy-for-woocommerce',
        );
        // While Pygmy answers, only a refused report needs a person.
        $unsent = Status::unsentOrders(Page::ROWS, isRefused: Status::fault() === null);
        self::section(
            __('Waiting reports', 'pygmy-for-woocommerce'),
            array_map(static fn ($row): array => [
                Html::order($row->order_id),
                esc_html($row->error ?? $waits),
            ], $unsent),
            count($unsent) < Page::ROWS ? 0 : Status::waitingReports(),
        );
    }

    private static function showRestoredOrders(): void
    {
        self::findings(
            Findings::LaterState,
            __('Orders of which Pygmy has a later state', 'pygmy-for-woocommerce'),
            static fn ($row): array => [
                Html::order($row->subject),
                esc_html($row->text),
                Html::button(
                    'overrule',
                    __('The shop is right', 'pygmy-for-woocommerce'),
                    $row->subject,
                ),
            ],
            __(
                'Bring each order to the state that Pygmy has. Until then it is not reported.',
                'pygmy-for-woocommerce',
            ),
        );
        self::findings(
            Findings::LostOrder,
            __('Unshipped orders that only Pygmy has', 'pygmy-for-woocommerce'),
            static fn ($row): array => [
                esc_html($row->subject),
                esc_html($row->text),
                Html::button('shipped', __('It is shipped', 'pygmy-for-woocommerce'), $row->subject)
                    . Html::button(
                        'cancelled',
                        __('Free its units', 'pygmy-for-woocommerce'),
                        $row->subject,
                    ),
            ],
            __(
                'Their units stay sold. Free them if you refund the order, or after you have entered it again.',
                'pygmy-for-woocommerce',
            ),
        );
    }

    private static function showProducts(): void
    {
        $unshared = ['blocked' => [], 'other' => []];
        foreach (Status::unsharedProducts(Page::ROWS) as $row) {
            $unshared[$row->state === 'blocked' ? 'blocked' : 'other'][] = [
                Html::product($row->product_id),
                esc_html($row->sku),
                esc_html($row->reason),
            ];
        }
        self::section(
            __('Products that cannot be sold', 'pygmy-for-woocommerce'),
            $unshared['blocked'],
            count(Products::blocked()),
            __(
                'Others may sell the same goods through Pygmy. So these products are out of stock until you remove the cause. Until then, the units of their orders are committed on each item that they may be.',
                'pygmy-for-woocommerce',
            ),
        );
        self::section(
            __('Products whose SKU or item needs a correction', 'pygmy-for-woocommerce'),
            $unshared['other'],
        );
        $product = static fn ($row): array => [Html::product($row->subject), esc_html($row->text)];
        self::findings(
            Findings::Edit,
            __('Refused stock edits', 'pygmy-for-woocommerce'),
            $product,
        );
        self::findings(
            Findings::Number,
            __('Products that differed', 'pygmy-for-woocommerce'),
            $product,
            __(
                'They have got Pygmy’s number. If that is wrong, count them in Pygmy.',
                'pygmy-for-woocommerce',
            ),
        );
    }

    private static function findings(
        Findings $kind,
        string $title,
        callable $cells,
        string $advice = '',
    ): void {
        self::section(
            $title,
            array_map($cells, $kind->newest(Page::ROWS)),
            $kind->count(),
            $advice,
        );
    }

    /** @param list<list<string>> $rows */
    private static function section(
        string $title,
        array $rows,
        int $count = 0,
        string $advice = '',
    ): void {
        if ($rows !== []) {
            Html::heading($title);
            $advice === '' || Html::paragraph($advice);
            Html::table([], $rows);
            self::noteHiddenRows($count);
        }
    }

    private static function ago(Progress $time): string
    {
        /* translators: %s: duration, such as "5 minutes" */
        return sprintf(__('%s ago', 'pygmy-for-woocommerce'), human_time_diff((int) $time->get()));
    }
}
