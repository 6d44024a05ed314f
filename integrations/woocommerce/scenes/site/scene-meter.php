<?php

/**
 * Plugin Name: Scenes: meter
 * Description: Logs the time and memory of each request, and the time of each call for a hold.
 *
 * The header X-Scene-Meter can have these values:
 *
 *   without-plugin    the request runs as if the plugin were not active
 *   statements        each statement that the plugin causes goes to the slow log, with a comment
 */

/** Runs after all other functions of the shutdown, because it is registered during it. */
function scene_log_cost(): void
{
    $seconds = microtime(true) - $_SERVER['REQUEST_TIME_FLOAT'];
    scene_log('costs', json_encode(array($seconds, memory_get_peak_usage(true))));
}

function scene_label_statement(string $statement): string
{
    $callers = array_column(debug_backtrace(DEBUG_BACKTRACE_IGNORE_ARGS), 'class');
    $is_plugin = preg_grep('/^Pygmy\\\\/', $callers);
    return $is_plugin ? rtrim($statement, "; \t\n") . ' /* plugin */' : $statement;
}

function scene_time_holds(): void
{
    add_action(
        'requests-requests.before_request',
        function () use (&$start): void {
            $start = microtime(true);
        },
    );
    add_action(
        'http_api_debug',
        function (...$arguments) use (&$start): void {
            if (str_ends_with(end($arguments), '/hold')) {
                scene_log('holds', (string) (microtime(true) - $start));
            }
        },
        10,
        5,
    );
}

scene_time_holds();
register_shutdown_function('register_shutdown_function', 'scene_log_cost');

switch ($_SERVER['HTTP_X_SCENE_METER'] ?? '') {
    case 'without-plugin':
        add_filter(
            'option_active_plugins',
            fn (array $plugins): array => preg_grep('/^pygmy/', $plugins, PREG_GREP_INVERT),
        );
        break;
    case 'statements':
        $GLOBALS['wpdb']->query('SET SESSION long_query_time = 0');
        add_filter('query', 'scene_label_statement');
        break;
}
