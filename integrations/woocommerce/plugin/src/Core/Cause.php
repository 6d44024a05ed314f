<?php

declare(strict_types=1);

namespace Pygmy\Woo\Core;

/** Why a call has got no verdict. Each cause has its own remedy. */
enum Cause: string
{
    case NoReply = 'no_reply';
    case Certificate = 'certificate';
    case OtherServer = 'other_server';
    case Unavailable = 'unavailable';
    case Token = 'token';
    case Copy = 'copy';

    /** Whether the next attempt may succeed although no person has acted. */
    public function mayPass(): bool
    {
        return $this === self::NoReply || $this === self::Unavailable;
    }
}
