<?php

/**
 * Plugin Name: Scenes: Stripe
 * Description: Sends the calls of the Stripe plugin to the stand-in that SCENE_STRIPE names.
 */

add_filter(
    'pre_http_request',
    function ($reply, array $request, string $url) {
        $api = 'https://api.stripe.com';
        if (!str_starts_with($url, "$api/")) {
            return $reply;
        }
        return wp_remote_request(SCENE_STRIPE . substr($url, strlen($api)), $request);
    },
    10,
    3,
);
