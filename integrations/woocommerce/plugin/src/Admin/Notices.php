<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Data\Messages;

/** Tells of refused edits and of lasting faults in the admin's pages, and in Site Health. */
final class Notices
{
    public static function show(): void
    {
        foreach (Messages::take() as $text) {
            Html::notice('error', $text);
        }
        $isOwnPage = get_current_screen()?->id === 'woocommerce_page_' . Page::SLUG;
        $problems = !$isOwnPage && current_user_can(Page::CAPABILITY) ? Status::problems() : [];
        if ($problems !== []) {
            Html::print('<div class="notice notice-error">' . self::describe($problems) . '</div>');
        }
    }

    public static function addHealthTest(array $tests): array
    {
        $tests['direct']['pygmy'] = ['label' => 'Pygmy', 'test' => self::health(...)];
        return $tests;
    }

    private static function health(): array
    {
        $problems = Status::problems();
        return [
            'test' => 'pygmy',
            'status' => $problems === [] ? 'good' : 'critical',
            'label' => $problems === []
                ? __('The Pygmy plugin has found no fault', 'pygmy-for-woocommerce')
                : __('The shared stock needs your attention', 'pygmy-for-woocommerce'),
            'badge' => ['label' => 'Pygmy', 'color' => 'blue'],
            'description' => self::describe($problems),
        ];
    }

    /** @param list<string> $problems */
    private static function describe(array $problems): string
    {
        $link = Html::link(Page::url(), __('Open Pygmy’s page', 'pygmy-for-woocommerce'));
        return '<p>' . esc_html(implode(' ', $problems)) . " {$link}</p>";
    }
}
