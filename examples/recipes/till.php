<?php // A till that shares its stock through Pygmy. docs/recipes/any-system.md explains it.

function fail(int $exitCode, string $message): never {
    fwrite(STDERR, "$message\n");
    exit($exitCode);
}

/** Both calls are safe to repeat, so a lost reply needs no special care. */
function put(string $receipt, string $suffix, array $body, string $advice): array {
    $url = getenv('PYGMY_URL') ?: 'http://127.0.0.1:8080';
    $header = ['Content-Type: application/json'];
    $token = getenv('PYGMY_TOKEN_FILE');
    if ($token) $header[] = 'Authorization: Bearer ' . trim(file_get_contents($token));
    $context = stream_context_create([
        'http' => ['method' => 'PUT', 'header' => $header, 'content' => json_encode($body),
            'timeout' => 15, 'ignore_errors' => true, 'follow_location' => 0],
        'ssl' => array_filter(['cafile' => getenv('PYGMY_CA_FILE')]),
    ]);
    $path = '/v1/channel-orders/' . rawurlencode("till:$receipt") . $suffix;
    $reply = json_decode(@file_get_contents($url . $path, false, $context) ?: '', true);
    if (isset($reply['reference'])) return $reply;
    $reason = $reply['detail'] ?? "No reply from $url.";
    fail(($reply['retryable'] ?? true) ? 3 : 1, "$receipt: $reason $advice");
}

$args = implode(' ', array_slice($argv, 1));
preg_match('/^(sync|resend|(hold|sell|return) [!-~]{1,99}( [!-<>-~]{1,99}=[1-9]\d{0,3})*)$/', $args)
    or fail(2, 'usage: till.php hold|sell|return RECEIPT [SKU=UNITS]... | sync | resend');
[$action, $receipt] = [$argv[1], $argv[2] ?? ''];
flock($book = fopen('till.jsonl', 'a+'), LOCK_EX);
$reports = array_map(fn ($row) => json_decode($row, true), file('till.jsonl'));
$lines = array_column(array_column($reports, 'lines', 'receipt')[$receipt] ?? [], null, 'sku');
foreach (array_slice($argv, 3) as $argument) {
    [$sku, $units] = explode('=', $argument);
    $line = $lines[$sku] ?? ['sku' => $sku, 'quantity' => 0, 'shipped' => 0, 'restocked' => 0];
    if ($action === 'return') $line['restocked'] += $units;
    else $line['shipped'] = $line['quantity'] += $units;
    if ($line['restocked'] > $line['shipped']) fail(1, "$receipt has fewer $sku to return.");
    $lines[$sku] = $line;
}
$lines = array_values($lines);
if ($action === 'sell' || $action === 'return') {
    $now = date_create()->format(DATE_RFC3339_EXTENDED);
    $reports[] = ['receipt' => $receipt, 'lines' => $lines, 'at' => $now];
    fwrite($book, json_encode(end($reports)) . "\n") && fsync($book) or fail(1, 'Cannot save it.');
}
if ($action === 'resend') file_put_contents('till.sent', 0);
foreach (array_slice($reports, (int) @file_get_contents('till.sent'), null, true) as $n => $row) {
    $body = ['revision' => $n + 1, 'lines' => $row['lines'], 'happened_at' => $row['at']];
    $reply = put($row['receipt'], '', $body, 'The receipt is saved; run `till.php sync` later.');
    foreach ($reply['unknown_skus'] as $sku) echo "$sku is not booked; create it in Pygmy.\n";
    file_put_contents('till.sent', $n + 1);
}
$wanted = array_map(fn ($line) => ['sku' => $line['sku'], 'quantity' => $line['quantity']], $lines);
if ($action === 'hold') put($receipt, '/hold', ['lines' => $wanted], 'Take no payment.');
