<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Comparison;
use Pygmy\Woo\Sync\Conflicts;
use Pygmy\Woo\Sync\Connection;
use Pygmy\Woo\Sync\Disconnection;
use Pygmy\Woo\Sync\Store;
use Pygmy\Woo\Sync\Worker;

/** Answers the forms of the page. */
final class Actions
{
    private const WORK_S = 3;
    private const DISCONNECT_S = 8;

    public static function handle(): void
    {
        $action = sanitize_key($_GET['do'] ?? '');
        check_admin_referer("pygmy_{$action}");
        if (!current_user_can(Page::CAPABILITY)) {
            wp_die(
                esc_html__('Only a manager of the shop may do this.', 'pygmy-for-woocommerce'),
                403,
            );
        }
        // phpcs:ignore WordPress.Security.ValidatedSanitizedInput -- `Connection` checks them.
        $form = array_filter(wp_unslash($_POST), is_string(...));
        try {
            $result = ['kind' => 'success', 'text' => self::run($action, $form)];
        } catch (\DomainException|\RuntimeException $error) {
            $text = $error instanceof Fault ? Store::explain($error) : $error->getMessage();
            if ($action === 'work') {
                wp_send_json(['text' => $text, 'hasFailed' => true]);
            }
            // A field that was mistaken for the token's must not come back.
            $entered = array_intersect_key($form, ['addresses' => 0, 'ca' => 0]);
            $isPublic = static fn (string $value): bool => !preg_match(
                '/pygmy_|PRIVATE KEY|@/',
                $value,
            );
            $result = [
                'kind' => 'error',
                'text' => $text,
                'entered' => array_filter($entered, $isPublic),
            ];
        }
        set_transient(self::resultKey(), $result, MINUTE_IN_SECONDS);
        wp_safe_redirect(Page::url());
        exit();
    }

    /** The result of this user's last action, once. */
    public static function takeResult(): array
    {
        $result = get_transient(self::resultKey()) ?: [];
        delete_transient(self::resultKey());
        return $result;
    }

    /** @param array<string, string> $form */
    private static function run(string $action, array $form): ?string
    {
        $subject = $form['subject'] ?? '';
        switch ($action) {
            case 'save':
                Connection::save(
                    $form['addresses'] ?? '',
                    $form['token'] ?? '',
                    $form['ca'] ?? '',
                    isset($form['sell_on']),
                );
                return sprintf(
                    /* translators: %s: name of the shop */
                    __('The connection of the shop %s is saved.', 'pygmy-for-woocommerce'),
                    Settings::load()->shop,
                );
            case 'work':
                Worker::run(self::WORK_S, self::WORK_S);
                wp_send_json(['text' => Page::progress(Settings::load())]);
                break;
            case 'adopt':
                Connection::adopt();
                break;
            case 'compare':
                Comparison::start();
                break;
            case 'overrule':
                Conflicts::overrule((int) $subject);
                Worker::run(self::WORK_S);
                break;
            case 'shipped':
            case 'cancelled':
                Conflicts::settle($subject, $action === 'shipped');
                break;
            case 'moved':
                Connection::confirmMove();
                break;
            case 'forget':
                Disconnection::forget();
                return __('This shop sells its own stock now.', 'pygmy-for-woocommerce');
            case 'disconnect':
                return Disconnection::run(self::DISCONNECT_S)
                    ? __('This shop sells its own stock now.', 'pygmy-for-woocommerce')
                    : __(
                        'A part of the open orders is booked. Press Disconnect again for the others.',
                        'pygmy-for-woocommerce',
                    );
        }
        return null;
    }

    private static function resultKey(): string
    {
        return 'pygmy_result_' . get_current_user_id();
    }
}
