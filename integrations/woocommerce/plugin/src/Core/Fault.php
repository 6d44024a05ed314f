<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** A call has got no verdict, so a write may or may not have been applied. */
final class Fault extends \RuntimeException
{
    public function __construct(
        public readonly Cause $cause,
        string $detail,
        public readonly string $address = '',
    ) {
        parent::__construct($detail);
    }

    /** For the error of an HTTP library, which tells of a bad certificate only in its text. */
    public static function ofTransport(string $error): self
    {
        $isCertificate = stripos($error, 'certificate') !== false;
        return new self($isCertificate ? Cause::Certificate : Cause::NoReply, $error);
    }
}
