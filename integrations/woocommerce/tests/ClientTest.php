<?php

declare(strict_types=1);

namespace Pygmy\Woo\Tests;

use PHPUnit\Framework\TestCase;
use Pygmy\Woo\Core\Cause;
use Pygmy\Woo\Core\Client;
use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Core\Reply;
use Pygmy\Woo\Core\Transport;

final class ClientTest extends TestCase
{
    public function testRefusalNamesTheSku()
    {
        $sku = Cluster::newItem(1);
        try {
            Cluster::call('PUT', Cluster::newOrder() . '/hold', [
                'lines' => [['sku' => $sku, 'quantity' => 2]],
            ]);
            $this->fail('the hold was granted');
        } catch (Refused $refusal) {
            $this->assertSame(['out_of_stock', $sku], [$refusal->reason, $refusal->sku]);
        }
    }

    public function testWrongTokenIsNeitherRepeatedNorShown()
    {
        $transport = Cluster::transport();
        $fault = $this->fault(new Client([getenv('CLUSTER_URL')], 'pygmy_wrong', $transport));
        $this->assertSame(Cause::Token, $fault->cause);
        $this->assertCount(1, $transport->urls);
        $this->assertStringNotContainsString('pygmy_wrong', (string) $fault);
    }

    public function testUnknownAuthorityIsNamed()
    {
        $client = new Client([getenv('CLUSTER_URL')], Cluster::token(), new CurlTransport(null));
        $this->assertSame(Cause::Certificate, $this->fault($client)->cause);
    }

    /**
     * @testWith [200, "<html>Parked domain</html>", "other_server"]
     *           [301, "", "other_server"]
     *           [404, "{\"code\": \"rest_no_route\"}", "other_server"]
     *           [502, "Bad Gateway", "unavailable"]
     */
    public function testReplyOfAnotherServerIsNoVerdict($status, $body, $cause)
    {
        $transport = $this->createStub(Transport::class);
        $transport->method('send')->willReturn(new Reply($status, $body));
        $client = new Client(['https://stock.test'], 'token', $transport);
        $this->assertSame($cause, $this->fault($client, limitS: 1)->cause->value);
    }

    public function testHangingAddressLeavesTimeForTheNext()
    {
        $silent = stream_socket_server('tcp://127.0.0.1:0');
        $addresses = ['https://' . stream_socket_get_name($silent, false), getenv('CLUSTER_URL')];
        $transport = Cluster::transport();
        $client = new Client($addresses, Cluster::token(), $transport);
        $this->assertSame('north', $client->call('GET', '/v1/identity', null, 10)['channel']);
        $this->assertLessThanOrEqual(5, $transport->timeouts[0]);
        $client->call('GET', '/v1/identity', null, 10);
        $this->assertCount(3, $transport->urls, 'the good address is remembered');
    }

    public function testHangingStoreGetsOnlyTheLimit()
    {
        $silent = stream_socket_server('tcp://127.0.0.1:0');
        $address = 'https://' . stream_socket_get_name($silent, false);
        $transport = Cluster::transport();
        $fault = $this->fault(new Client([$address], Cluster::token(), $transport), limitS: 1.5);
        $this->assertSame([Cause::NoReply, $address], [$fault->cause, $fault->address]);
        $this->assertLessThanOrEqual(1.5, array_sum($transport->timeouts));
    }

    public function testAnySkuIsFound()
    {
        foreach (['a,b', '50%', 'x y+z', 'ä/ö?#&', '%2C', '007'] as $sku) {
            $line = Cluster::line(Cluster::newItem(3, $sku));
            $this->assertSame([$sku, 3], [$line['sku'], $line['available']]);
        }
    }

    public function testManySkusFitIntoQueries()
    {
        $skus = array_map(fn ($n) => str_repeat('ü', $n % 30) . $n, range(1, 450));
        $answered = [];
        foreach (Client::skuQueries([...$skus, ...$skus]) as $query) {
            $this->assertLessThanOrEqual(4000, strlen($query));
            array_push($answered, ...array_column(
                Cluster::call('GET', "/v1/stock?skus={$query}")['items'],
                'sku',
            ));
        }
        $this->assertSame($skus, $answered);
    }

    /** The other tests go on with two nodes. */
    public function testHoldSurvivesKilledLeader()
    {
        $sku = Cluster::newItem(5);
        $nodes = Cluster::nodes();
        $leader = $nodes[Cluster::call('GET', '/v1/cluster', token: 'admin')['leader']];
        $addresses = array_values(array_unique([
            $leader['address'],
            ...array_column($nodes, 'address'),
        ]));
        $client = new Client($addresses, Cluster::token(), Cluster::transport());
        $this->assertTrue(posix_kill($leader['pid'], SIGKILL));
        $hold = ['revision' => 1, 'lines' => [['sku' => $sku, 'quantity' => 2]]];
        $client->call(
            'PUT',
            Cluster::newOrder() . '/hold',
            $hold,
            Cluster::LIMIT_S,
            isWaiting: true,
        );
        $this->assertSame(3, Cluster::line($sku)['available']);
        $this->assertNotSame($leader['address'], $client->address());
    }

    private function fault(Client $client, $limitS = Cluster::LIMIT_S)
    {
        try {
            $client->call('GET', '/v1/identity', null, $limitS, isWaiting: true);
        } catch (Fault $fault) {
            return $fault;
        }
        $this->fail('the call has succeeded');
    }
}
