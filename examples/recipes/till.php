<?php // A till that shares its stock through Pygmy. docs/recipes/any-system.md explains it.

const NO_UNITS = ['quantity' => 0, 'shipped' => 0, 'restocked' => 0];

function fail(int $exitCode, string $message): never {
    fwrite(STDERR, "$message\n");
    exit($exitCode);
}

function save(string $name, string $text): void {
    ($file = fopen("$name.new", 'w')) && fwrite($file, $text) === strlen($text) && fsync($file)
        && fclose($file) && rename("$name.new", $name) or fail(1, "Cannot write $name.");
}

/**
 * Returns the reply or the refusal. Both calls are safe to repeat, so a lost reply needs no special
 * care.
 */
function put(string $path, array $body, string $advice): array {
    $url = getenv('PYGMY_URL') ?: 'http://127.0.0.1:8080';
    $header = ['Content-Type: application/json'];
    $token = getenv('PYGMY_TOKEN_FILE');
    if ($token) $header[] = 'Authorization: Bearer ' . trim(file_get_contents($token));
    $context = stream_context_create([
        'http' => ['method' => 'PUT', 'header' => $header, 'content' => json_encode($body),
            'timeout' => 15, 'ignore_errors' => true, 'follow_location' => 0],
        'ssl' => array_filter(['cafile' => getenv('PYGMY_CA_FILE')]),
    ]);
    $text = @file_get_contents("$url/v1/channel-orders/$path", false, $context);
    $reply = json_decode($text ?: '', true);
    if (isset($reply['reference']) && !isset($reply['code'])) return $reply;
    $failure = ($reply['detail'] ?? "No reply from $url.") . " $advice";
    if ($reply['retryable'] ?? true) fail(3, $failure);
    if (in_array($reply['code'], ['unauthenticated', 'forbidden'])) fail(1, $failure);
    return $reply;
}

/** The field for the reservation that has put the goods of a receipt aside, if there is one. */
function aside(array $rows): array {
    $numbers = array_column($rows, 'aside');
    return $numbers ? ['reservation' => end($numbers)] : [];
}

/**
 * Sends the rows of one receipt, and returns why they are not booked. It begins at revision 1 each
 * time, so that a reply shows another till's report before this till overwrites that report.
 */
function report(array $rows, string $advice): ?string {
    ['reference' => $reference, 'created_at' => $createdAt] = $rows[0];
    $reports = array_column(array_filter($rows, fn (array $row) => $row['at']), null, 'revision');
    if ($reports) $reports = [1 => reset($reports)] + $reports;
    [$movements, $totals, $aside] = [[], [], aside($rows)];
    foreach ($reports as $revision => ['lines' => $lines, 'at' => $at]) {
        foreach ($lines as $line) {
            [$sku, $moved] = [$line['sku'], NO_UNITS];
            foreach ($moved as $key => $_) $moved[$key] = $line[$key] - ($totals[$sku][$key] ?? 0);
            if ($moved !== NO_UNITS) $movements[] = ['sku' => $sku, 'happened_at' => $at] + $moved;
            $totals[$sku] = $line;
        }
        $body = ['revision' => $revision, 'lines' => $movements, 'happened_at' => $at];
        $body += ['created_at' => $createdAt] + $aside;
        $reply = put(rawurlencode($reference), $body, $advice);
        $code = $reply['code'] ?? null;
        if ($code && $code !== 'revision_conflict') return $reply['detail'];
        if ($code || !isset($reports[$reply['revision']])) {
            return "Pygmy has a report of $reference that till.jsonl lacks.";
        }
    }
    foreach ($reply['unknown_skus'] ?? [] as $sku) echo "$sku waits for an item in Pygmy.\n";
    return null;
}

$args = implode(' ', array_slice($argv, 1));
$entry = '(hold|sell|return) [!-~]{1,99}( [!-<>-~]{1,99}=[1-9]\d{0,3})*';
preg_match("/^(sync|resend|$entry( aside:(?<aside>\\d{1,18}))?)$/", $args, $given)
    or fail(2, 'usage: till.php hold|sell|return RECEIPT [SKU=UNITS]... [aside:N] | sync | resend');
[$action, $receipt, $aside] = [$argv[1], $argv[2] ?? null, (int) ($given['aside'] ?? 0)];

// Read the book. The defaults are for the rows that version 0.6.0 has written.
flock($book = fopen('till.jsonl', 'a+'), LOCK_EX);
$rowsOf = $receipts = [];
foreach (file('till.jsonl') as $n => $text) {
    $row = json_decode($text, true) ?? fail(1, 'Repair line ' . ($n + 1) . ' of till.jsonl.');
    $row += ['reference' => "till:$row[receipt]", 'created_at' => $row['at'], 'revision' => $n + 1];
    $receipts[] = $row['receipt'];
    $rowsOf[$row['receipt']][] = $row;
}
$refused = array_intersect(@file('till.refused', FILE_IGNORE_NEW_LINES) ?: [], $receipts);
$sent = (int) @file_get_contents('till.sent');
if ($action === 'resend' || $sent > count($receipts)) save('till.sent', $sent = 0);

// Enter the command. Prefix and revision are random, because a copy of this directory would repeat
// any stored name or counter.
if ($receipt !== null) {
    $last = array_slice($rowsOf[$receipt] ?? [], -1)[0] ?? null;
    $lines = array_column($last['lines'] ?? [], null, 'sku');
    foreach (preg_grep('/=/', array_slice($argv, 3)) as $argument) {
        [$sku, $units] = explode('=', $argument);
        $line = $lines[$sku] ?? ['sku' => $sku] + NO_UNITS;
        if ($action === 'return') $line['restocked'] += $units;
        else $line['shipped'] = $line['quantity'] += $units;
        if ($line['restocked'] > $line['shipped']) {
            $advice = $last ? '' : ' Return a web order in its own shop, with this location.';
            fail(1, "$receipt has fewer $sku to return.$advice");
        }
        $lines[$sku] = $line;
    }
    [$lines, $now] = [array_values($lines), date_create()->format(DATE_RFC3339_EXTENDED)];
    $revision = isset($last['at']) ? $last['revision'] + random_int(1, 999_999) : 1;
    $row = ['receipt' => $receipt, 'lines' => $lines, 'at' => $now, 'revision' => $revision];
    if ($action === 'hold') $row = ['receipt' => $receipt, 'lines' => [], 'at' => null];
    $prefix = 'till:' . bin2hex(random_bytes(6));
    if (!$last) $row += ['reference' => "$prefix:$receipt", 'created_at' => $now];
    if ($aside) $row['aside'] = $aside;
    if (!$last || $action !== 'hold') {
        fwrite($book, json_encode($row) . "\n") && fsync($book) or fail(1, 'Cannot save it.');
        $receipts[] = $receipt;
        $rowsOf[$receipt][] = $row;
    }
}

// Report the new rows, and then this receipt or the refused ones.
$advice = $action === 'hold' ? 'Take no payment.' : 'All is saved; run `till.php sync` later.';
$due = [...array_slice($receipts, $sent), ...($receipt === null ? $refused : [$receipt])];
foreach (array_unique($due) as $n => $one) {
    $reason = report($rowsOf[$one], $advice);
    if ($reason) fwrite(STDERR, "Receipt $one is NOT booked: $reason `sync` tries it again.\n");
    if ($reason xor in_array($one, $refused, true)) {
        $refused = $reason ? [...$refused, $one] : array_diff($refused, [$one]);
        save('till.refused', implode("\n", $refused));
    }
    if ($sent + $n + 1 < count($receipts)) save('till.sent', $sent + $n + 1);
}
save('till.sent', count($receipts));
if ($receipt === null ? $refused : in_array($receipt, $refused, true)) fail(1, $advice);

if ($action === 'hold') {
    ['reference' => $reference, 'created_at' => $createdAt] = $rowsOf[$receipt][0];
    $wanted = fn (array $line): array => ['sku' => $line['sku'], 'quantity' => $line['quantity']];
    $body = ['lines' => array_map($wanted, $lines)];
    $body += ['created_at' => $createdAt, 'in_hand' => true] + aside([...$rowsOf[$receipt], $row]);
    $reply = put(rawurlencode($reference) . '/hold', $body, $advice);
    if (isset($reply['code'])) fail(1, "$receipt: $reply[detail] $advice");
}
