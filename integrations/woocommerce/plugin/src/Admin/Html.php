<?php

declare(strict_types=1);

namespace Pygmy\Woo\Admin;

/** The elements of the plugin's pages. Each function escapes the texts that it is given. */
final class Html
{
    /** Prints what the other functions have returned. */
    public static function print(string $html): void
    {
        // phpcs:ignore WordPress.Security.EscapeOutput.OutputNotEscaped -- Its parts are escaped.
        echo $html;
    }

    public static function notice(string $kind, string $text): void
    {
        printf('<div class="notice notice-%s"><p>%s</p></div>', esc_attr($kind), esc_html($text));
    }

    public static function heading(string $text): void
    {
        printf('<h2>%s</h2>', esc_html($text));
    }

    public static function paragraph(string $text): void
    {
        printf('<p>%s</p>', esc_html($text));
    }

    public static function link(string $url, string $text): string
    {
        return sprintf('<a href="%s">%s</a>', esc_url($url), esc_html($text));
    }

    public static function product(int|string $id): string
    {
        $title = wp_strip_all_tags(get_post((int) $id)->post_title ?? '') ?: "#{$id}";
        $post = wp_get_post_parent_id((int) $id) ?: $id;
        return self::link(admin_url("post.php?post={$post}&action=edit"), $title);
    }

    public static function order(int|string $id): string
    {
        $order = wc_get_order($id);
        return $order instanceof \WC_Order
            ? self::link($order->get_edit_order_url(), "#{$order->get_order_number()}")
            : esc_html("#{$id}");
    }

    /** The start of a form for one of the `Actions`. */
    public static function form(string $action, string $attributes = ''): string
    {
        $url = admin_url("admin-post.php?action=pygmy&do={$action}");
        $nonce = esc_attr(wp_create_nonce("pygmy_{$action}"));
        return (
            '<form method="post" action="'
            . esc_url($url)
            . "\" {$attributes}>"
            . "<input type=\"hidden\" name=\"_wpnonce\" value=\"{$nonce}\">"
        );
    }

    /** @param string $question is asked before the action, if it is not empty */
    public static function button(
        string $action,
        string $label,
        string $subject = '',
        string $question = '',
        bool $isPrimary = false,
    ): string {
        $attributes = sprintf('class="pygmy-button" data-question="%s"', esc_attr($question));
        return (
            self::form($action, $attributes)
            . sprintf(
                '<button class="button %s" name="subject" value="%s">%s</button></form>',
                $isPrimary ? 'button-primary' : '',
                esc_attr($subject),
                esc_html($label),
            )
        );
    }

    /**
     * @param list<string> $headings
     * @param list<list<string>> $rows of HTML
     */
    public static function table(array $headings, array $rows): void
    {
        $cells = static fn (string $tag, array $row): string => (
            "<tr><{$tag}>" . implode("</{$tag}><{$tag}>", $row) . "</{$tag}></tr>"
        );
        $head = $headings === [] ? '' : $cells('th', array_map(esc_html(...), $headings));
        $body = implode('', array_map(static fn (array $row): string => $cells('td', $row), $rows));
        self::print("<table class=\"widefat striped\"><thead>{$head}</thead>{$body}</table>");
    }
}
