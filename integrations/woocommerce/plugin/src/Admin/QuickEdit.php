<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Hooks\StockEdits;
use Pygmy\Woo\Plugin;

/** Lets Quick Edit send the stock that the list has shown, as the form of a product does. */
final class QuickEdit
{
    public static function addField(): void
    {
        printf('<input type="hidden" name="%s">', esc_attr(StockEdits::SHOWN_FIELD));
        wp_enqueue_script(
            'pygmy-quick-edit',
            Plugin::asset('quick-edit.js'),
            [],
            Plugin::VERSION,
            true,
        );
    }
}
