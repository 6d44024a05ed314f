<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use PHPUnit\Framework\TestCase;
use Pygmy\Woo\Core\Signature;

final class SignatureTest extends TestCase
{
    public function testOnlyFreshSignedBodyIsValid()
    {
        $secret = 'whsec_' . base64_encode('key');
        $isValid = function ($secret, $key, $age, $body) {
            $time = (string) (time() - $age);
            $signature = base64_encode(hash_hmac('sha256', "msg_1.{$time}.{}", $key, true));
            return Signature::isValid($secret, 'msg_1', $time, "v1,b2xk v1,{$signature}", $body);
        };
        $this->assertTrue($isValid($secret, 'key', 0, '{}'));
        $this->assertFalse($isValid($secret, 'key', 0, '[]'));
        $this->assertFalse($isValid($secret, 'other', 0, '{}'));
        $this->assertFalse($isValid($secret, 'key', 600, '{}'));
        $this->assertFalse($isValid('', '', 0, '{}'), 'a shop without a connection has no secret');
    }
}
