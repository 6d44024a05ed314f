<?php

/**
 * Plugin Name: Scenes: control
 * Description: Runs the PHP snippets of a scene, logs outgoing calls, and keeps the site quiet.
 */

add_filter('pre_wp_mail', '__return_true');
add_filter('action_scheduler_allow_async_request_runner', '__return_false');
add_filter('woocommerce_prevent_automatic_wizard_redirect', '__return_true');

// Without access to wordpress.org, each of these checks would log a warning.
remove_action('admin_init', '_maybe_update_core');
remove_action('admin_init', '_maybe_update_plugins');
remove_action('admin_init', '_maybe_update_themes');

/** Appends a line to a file in the site's directory, which also survives a kill. */
function scene_log(string $name, string $line): void
{
    file_put_contents(SCENE_SITE . "/$name.log", "$line\n", FILE_APPEND | LOCK_EX);
}

add_filter(
    'pre_http_request',
    function ($reply, array $request, string $url) {
        if (str_contains($url, '/v1/') && str_starts_with($url, 'https://127.0.0.1')) {
            scene_log('calls', "{$request['method']} $url");
        }
        return $reply;
    },
    10,
    3,
);

// The snippet gets its arguments as variables, and its result is the reply.
add_action(
    'wp_loaded',
    function (): void {
        if (!hash_equals(SCENE_KEY, $_SERVER['HTTP_X_SCENE_KEY'] ?? '')) {
            return;
        }
        $snippet = json_decode(file_get_contents('php://input'), true);
        try {
            $run = static function () use ($snippet) {
                global $wpdb;
                extract($snippet['arguments']);
                return eval($snippet['code']);
            };
            wp_send_json(array('result' => $run()));
        } catch (Throwable $error) {
            wp_send_json(array('error' => (string) $error), 500);
        }
    },
    PHP_INT_MAX,
);
