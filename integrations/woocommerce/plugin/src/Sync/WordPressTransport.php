<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Reply;
use Pygmy\Woo\Core\Transport;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Sends requests as WordPress does, so with the proxy of the site. */
final class WordPressTransport implements Transport
{
    private const REPLY_BYTES_MAX = 16 * 1024 * 1024;

    public function __construct(
        private readonly string $ca,
    ) {
    }

    public function send(
        string $method,
        string $url,
        array $headers,
        ?string $body,
        float $timeoutS,
    ): Reply {
        $arguments = [
            'method' => $method,
            'headers' => $headers,
            'body' => $body,
            'timeout' => $timeoutS,
            'redirection' => 0,
            'limit_response_size' => self::REPLY_BYTES_MAX,
        ];
        if ($this->ca !== '') {
            $arguments['sslcertificates'] = $this->caFile();
        }
        // `wp_safe_remote_request` would refuse private addresses.
        $reply = wp_remote_request($url, $arguments);
        if (is_wp_error($reply)) {
            throw Fault::ofTransport($reply->get_error_message());
        }
        $status = (int) wp_remote_retrieve_response_code($reply);
        return new Reply($status, wp_remote_retrieve_body($reply));
    }

    public static function removeFiles(): void
    {
        array_map(wp_delete_file(...), glob(self::fileName('*')) ?: []);
    }

    /** Each web server of the shop writes its own copy, because WordPress needs a file. */
    private function caFile(): string
    {
        $file = self::fileName(md5($this->ca));
        if (is_file($file) && file_get_contents($file) === $this->ca) {
            return $file;
        }
        if (!wp_mkdir_p(dirname($file)) || !file_put_contents($file, $this->ca)) {
            throw new Fault(Cause::Certificate, "cannot write {$file}");
        }
        return $file;
    }

    private static function fileName(string $hash): string
    {
        return wp_get_upload_dir()['basedir'] . "/pygmy-ca-{$hash}.pem";
    }
}
