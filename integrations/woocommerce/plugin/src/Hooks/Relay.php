<?php

declare(strict_types=1);

namespace Pygmy\Woo\Hooks;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Signature;
use Pygmy\Woo\Data\Settings;
use Pygmy\Woo\Sync\Worker;

/** Lets Pygmy's relay start the background work. The numbers in its message are not used. */
final class Relay
{
    /** Both together are below the relay's default timeout. */
    private const WORK_S = 4;
    private const WAIT_S = 3;

    public static function register(): void
    {
        register_rest_route('pygmy/v1', '/stock', [
            'methods' => 'POST',
            'permission_callback' => self::isSigned(...),
            'callback' => self::work(...),
        ]);
    }

    public static function url(): string
    {
        return rest_url('pygmy/v1/stock');
    }

    private static function isSigned(\WP_REST_Request $request): bool
    {
        return Signature::isValid(
            Settings::load()->relaySecret,
            (string) $request->get_header('webhook-id'),
            (string) $request->get_header('webhook-timestamp'),
            (string) $request->get_header('webhook-signature'),
            $request->get_body(),
        );
    }

    /** After 503, the relay calls again. */
    private static function work(): \WP_REST_Response
    {
        try {
            $isDone = !Worker::run(self::WORK_S, self::WAIT_S);
        } catch (Fault) {
            $isDone = false;
        }
        return new \WP_REST_Response(null, $isDone ? 204 : 503);
    }
}
