<?php

/**
 * Plugin Name: Scenes: death
 * Description: Kills PHP at the point that the header X-Scene-Death names.
 *
 * The points:
 *
 *   before-call:2           before the second call to Pygmy; likewise after-call:2
 *   before-status:failed    before the statement that gives an order this status
 *   after-status:failed     before the statement that follows it
 *   shutdown                when the request has done its work
 */

function scene_die(): void
{
    scene_log('deaths', $_SERVER['HTTP_X_SCENE_DEATH']);
    posix_kill(getmypid(), 9);
}

function scene_die_at_call(string $hook, int $number): void
{
    add_filter(
        $hook,
        function (...$arguments) use (&$number) {
            if (str_contains(end($arguments), '/v1/') && 0 === --$number) {
                scene_die();
            }
            return $arguments[0];
        },
        PHP_INT_MAX,
        5,
    );
}

function scene_die_at_status(string $status, bool $is_before): void
{
    $write = "/^\s*(UPDATE|INSERT INTO) `?\w+_(wc_orders|posts)`?\s.*'wc-$status'/s";
    $is_written = false;
    add_filter(
        'query',
        function (string $query) use ($write, $is_before, &$is_written): string {
            $is_write = 1 === preg_match($write, $query);
            if ($is_before ? $is_write : $is_written) {
                scene_die();
            }
            $is_written = $is_write;
            return $query;
        },
    );
}

function scene_plan_death(string $point, string $value = ''): void
{
    match ($point) {
        'before-call' => scene_die_at_call('pre_http_request', (int) $value),
        'after-call' => scene_die_at_call('http_api_debug', (int) $value),
        'before-status' => scene_die_at_status($value, true),
        'after-status' => scene_die_at_status($value, false),
        'shutdown' => add_action('shutdown', 'scene_die', PHP_INT_MIN),
    };
}

if (!empty($_SERVER['HTTP_X_SCENE_DEATH'])) {
    scene_plan_death(...explode(':', $_SERVER['HTTP_X_SCENE_DEATH']));
}
