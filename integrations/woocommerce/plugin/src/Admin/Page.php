<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Hooks\Relay;
use Pygmy\Woo\Plugin;
use Pygmy\Woo\Sync\Comparison;
use Pygmy\Woo\Sync\Reconnection;

/** The page WooCommerce → Pygmy: first the form, then the preview, and then the status. */
final class Page
{
    public const SLUG = 'pygmy';
    public const CAPABILITY = 'manage_woocommerce';
    /** The rows of each list. WP-CLI shows all. */
    public const ROWS = 100;

    public static function url(): string
    {
        return admin_url('admin.php?page=' . self::SLUG);
    }

    public static function register(): void
    {
        $hook = add_submenu_page(
            'woocommerce',
            'Pygmy',
            'Pygmy',
            self::CAPABILITY,
            self::SLUG,
            self::show(...),
        );
        add_action("admin_print_styles-{$hook}", static function (): void {
            wp_enqueue_style('pygmy-page', Plugin::asset('page.css'), [], Plugin::VERSION);
            wp_enqueue_script('pygmy-page', Plugin::asset('page.js'), [], Plugin::VERSION, true);
        });
    }

    private static function show(): void
    {
        $settings = Settings::load();
        $result = Actions::takeResult();
        Html::print('<div class="wrap pygmy"><h1>Pygmy</h1>');
        if (isset($result['text'])) {
            Html::notice($result['kind'], $result['text']);
        }
        foreach (Status::problems() as $problem) {
            Html::notice('error', $problem);
        }
        if ($settings->isCopy()) {
            self::askAboutCopy();
        } else {
            if ($settings->mode() !== 'off') {
                $isWorking = self::showProgress($settings);
                match (true) {
                    $settings->isConnected => StatusView::show($settings),
                    $settings->isReturning => PreviewView::showReturning(),
                    default => PreviewView::show($isWorking),
                };
            }
            self::showForm($settings, $result['entered'] ?? []);
        }
        Html::print('</div>');
    }

    private static function askAboutCopy(): void
    {
        Html::paragraph(__(
            'Two sites with one token would report each other’s orders wrongly. So only one of them may be the live shop.',
            'pygmy-for-woocommerce',
        ));
        Html::print(Html::button(
            'forget',
            __('This is a copy: sell its own stock', 'pygmy-for-woocommerce'),
            isPrimary: true,
        ));
        $question = __('Is the old site closed for good?', 'pygmy-for-woocommerce');
        Html::print(Html::button(
            'moved',
            __('This is the live shop, and it has moved', 'pygmy-for-woocommerce'),
            question: $question,
        ));
    }

    /** Returns whether there is background work, which the page's script then drives. */
    private static function showProgress(Settings $settings): bool
    {
        $text = self::progress($settings);
        if ($text !== null) {
            Html::print(Html::form(
                'work',
                'id="pygmy-progress" class="notice notice-info inline"',
            ));
            printf(
                '<p role="status"><span class="spinner is-active"></span><span>%s</span></p></form>',
                esc_html($text),
            );
        }
        return $text !== null;
    }

    /** What the background work is doing, or null if it has finished. */
    public static function progress(Settings $settings): ?string
    {
        if (Comparison::isRunning()) {
            return __('Comparing the orders…', 'pygmy-for-woocommerce');
        }
        $waiting = Products::waiting();
        $text = $settings->isConnected
            /* translators: %s: number of products */
            ? __(
                'Products still to do: %s. Customers can keep buying, and you can leave this page.',
                'pygmy-for-woocommerce',
            )
            /* translators: %s: number of products */
            : __('Products still to look up in Pygmy: %s.', 'pygmy-for-woocommerce');
        return $waiting === 0 ? null : sprintf($text, number_format_i18n($waiting));
    }

    /** @param array<string, string> $entered what a failed test has sent, without the token */
    private static function showForm(Settings $settings, array $entered): void
    {
        Html::heading(__('Connection', 'pygmy-for-woocommerce'));
        Html::print(Html::form('save') . '<table class="form-table" role="presentation">');
        self::field(
            'addresses',
            __('Addresses', 'pygmy-for-woocommerce'),
            '<textarea %s rows="2" required>'
            . esc_textarea($entered['addresses'] ?? implode("\n", $settings->addresses))
            . '</textarea>',
            __(
                'One on each line, such as https://stock.example.com. With two, the shop sells while one is down.',
                'pygmy-for-woocommerce',
            ),
        );
        self::field(
            'token',
            __('Token', 'pygmy-for-woocommerce'),
            '<input %s type="password" autocomplete="new-password">',
            self::tokenHelp($settings),
        );
        self::field(
            'ca',
            __('Certificate', 'pygmy-for-woocommerce'),
            '<textarea %s rows="3">'
            . esc_textarea($entered['ca'] ?? $settings->ca)
            . '</textarea>',
            __(
                'The text of your store’s ca.pem. Leave it empty if browsers trust the addresses.',
                'pygmy-for-woocommerce',
            ),
        );
        self::field(
            'sell_on',
            __('Sell on during an outage', 'pygmy-for-woocommerce'),
            '<input %s type="checkbox" value="1" '
            . checked($settings->isSellingOn, display: false)
            . '>',
            __(
                'If Pygmy does not answer, checkouts of shared products are refused. With this they go on, and a unit can be sold twice.',
                'pygmy-for-woocommerce',
            ),
        );
        printf(
            '</table><p><button class="button %s">%s</button></p></form>',
            $settings->token === '' ? 'button-primary' : '',
            esc_html__('Test and save', 'pygmy-for-woocommerce'),
        );
        if ($settings->isConnected) {
            self::showRelay($settings);
        }
        if ($settings->mode() !== 'off') {
            $question = __(
                'The shop will sell its own stock, and Pygmy will book its open orders as shipped. Disconnect?',
                'pygmy-for-woocommerce',
            );
            Html::print(Html::button(
                'disconnect',
                $settings->isConnected
                    ? __('Disconnect', 'pygmy-for-woocommerce')
                    : __('Forget these settings', 'pygmy-for-woocommerce'),
                question: $settings->isConnected ? $question : '',
            ));
        }
    }

    private static function tokenHelp(Settings $settings): string
    {
        if ($settings->token !== '') {
            return __('Leave it empty to keep the saved token.', 'pygmy-for-woocommerce');
        }
        $former = Reconnection::formerName();
        $text = $former === null
            ? __(
                'The output of “pygmy token create NAME --scope shop --location any”. Each shop needs a name of its own.',
                'pygmy-for-woocommerce',
            )
            /* translators: %s: name of the shop */
            : __(
                'To return to the same store: the output of “pygmy token create NAME --scope shop --location any --channel %s”.',
                'pygmy-for-woocommerce',
            );
        return sprintf($text, $former);
    }

    /** @param string $control HTML whose first `%s` stands for its name */
    private static function field(string $name, string $label, string $control, string $help): void
    {
        $id = "pygmy-{$name}";
        $attributes = "id=\"{$id}\" name=\"{$name}\" aria-describedby=\"{$id}-help\"";
        Html::print(
            "<tr><th scope=\"row\"><label for=\"{$id}\">"
            . esc_html($label)
            . '</label></th><td>'
            . implode($attributes, explode('%s', $control, 2))
            . "<p class=\"description\" id=\"{$id}-help\">"
            . esc_html($help)
            . '</p></td></tr>',
        );
    }

    private static function showRelay(Settings $settings): void
    {
        printf('<details><summary>%s</summary>', esc_html__('Relay', 'pygmy-for-woocommerce'));
        Html::paragraph(__(
            'The shop asks for changes each minute. A relay in the stock mode can tell it at once.',
            'pygmy-for-woocommerce',
        ));
        Html::table([], [
            [esc_html__('URL', 'pygmy-for-woocommerce'), esc_html(Relay::url())],
            [esc_html__('Secret', 'pygmy-for-woocommerce'), esc_html($settings->relaySecret)],
        ]);
        Html::print('</details>');
    }
}
