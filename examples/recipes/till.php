<?php // A till that shares its stock through Pygmy. docs/recipes/any-system.md explains it.

const EXIT_REFUSED = 1;
const EXIT_USAGE = 2;
const EXIT_OFFLINE = 3;

/** How long one request waits, with a customer at the till and without. */
const CUSTOMER_TIMEOUT_S = 2;
const BACKLOG_TIMEOUT_S = 6;
/** How long a failed request is repeated. An election takes about a second. */
const RETRY_FOR_S = 3;
const RETRY_PAUSE_US = 250_000;
/** How long a failure counts. The background process renews it while the outage lasts. */
const OUTAGE_MEMORY_S = 60;
const OUTAGE_PAUSE_S = 2;
/** How long a refused hold may send the unsent receipts of its SKUs, to get an exact answer. */
const CATCH_UP_S = 1;

const NO_UNITS = ['quantity' => 0, 'shipped' => 0, 'restocked' => 0];
const USAGE = 'usage: till.php hold|sell|return RECEIPT [SKU=UNITS]... [aside:N] | sync | resend';

/** Pygmy gives no answer, or cannot work at present. */
final class Outage extends Exception {}
/** Pygmy does not accept the till's token. */
final class Denied extends Exception {}

function warn(string $message): void {
    fwrite(STDERR, "$message\n");
}

function fail(int $exitCode, string $message): never {
    warn($message);
    exit($exitCode);
}

function load(string $name): string {
    return (string) @file_get_contents($name);
}

function save(string $name, string $text): void {
    $draft = "$name." . getmypid();
    $file = fopen($draft, 'w');
    $isWritten = $file && fwrite($file, $text) === strlen($text) && fsync($file) && fclose($file);
    if (!$isWritten || !rename($draft, $name)) fail(EXIT_REFUSED, "Cannot write $name.");
}

/** Runs `$work` as the only process in the till's files. It must not wait for the network. */
function locked(callable $work): mixed {
    $lock = fopen('till.jsonl', 'a') ?: fail(EXIT_REFUSED, 'Cannot write till.jsonl.');
    flock($lock, LOCK_EX);
    try {
        return $work();
    } finally {
        fclose($lock);
    }
}

/** The way to Pygmy. till.address has the address that answers, and till.offline an outage. */
final class Connection {
    public readonly string $urls;

    public function __construct(private readonly int $timeoutS) {
        $this->urls = getenv('PYGMY_URL') ?: 'http://127.0.0.1:8080';
        // The timeout of a request does not cover the lookup of its name.
        if (!getenv('RES_OPTIONS')) putenv('RES_OPTIONS=timeout:2 attempts:1');
    }

    public function isDown(): bool {
        clearstatcache();
        $ageS = abs(time() - (int) @filemtime('till.offline'));
        return load('till.offline') === $this->urls && $ageS < OUTAGE_MEMORY_S;
    }

    /** Returns the reply or the refusal. Holds and reports are safe to repeat, at any address. */
    public function put(string $path, array $body): array {
        return $this->request('PUT', "/v1/channel-orders/$path", json_encode($body));
    }

    public function probe(): void {
        $this->request('GET', '/clusterz', '');
    }

    private function request(string $method, string $path, string $body): array {
        $deadline = microtime(true) + RETRY_FOR_S;
        $addresses = $this->addresses();
        do {
            foreach ($addresses as $address) {
                $reply = $this->attempt($method, $address . $path, $body);
                if ($reply === null || ($reply['retryable'] ?? false)) {
                    $detail = $reply['detail'] ?? $detail ?? null;
                    continue;
                }
                if ($address !== $addresses[0]) save('till.address', $address);
                @unlink('till.offline');
                $isDenied = in_array($reply['code'] ?? null, ['unauthenticated', 'forbidden']);
                return $isDenied ? throw new Denied($reply['detail']) : $reply;
            }
            usleep(RETRY_PAUSE_US);
        } while (microtime(true) < $deadline);
        save('till.offline', $this->urls);
        throw new Outage($detail ?? "No reply from $this->urls.");
    }

    /** @return string[] All addresses, beginning with the one that has answered last. */
    private function addresses(): array {
        $all = preg_split('~/*\s*(,\s*|$)~', trim($this->urls), flags: PREG_SPLIT_NO_EMPTY);
        $last = array_intersect($all, [load('till.address')]);
        return array_values(array_unique([...$last, ...$all]));
    }

    /** Returns null unless the reply is from Pygmy. A proxy answers 502 for a node that is down. */
    private function attempt(string $method, string $url, string $body): ?array {
        $header = ['Content-Type: application/json'];
        $tokenFile = getenv('PYGMY_TOKEN_FILE');
        if ($tokenFile) {
            $token = trim((string) @file_get_contents($tokenFile));
            // A malformed header gets no reply from Pygmy, and would look like an outage.
            if (!preg_match('/^[!-~]+$/', $token)) throw new Denied("$tokenFile has no token.");
            $header[] = "Authorization: Bearer $token";
        }
        $context = stream_context_create([
            'http' => ['method' => $method, 'header' => $header, 'content' => $body,
                'timeout' => $this->timeoutS, 'ignore_errors' => true, 'follow_location' => 0],
            'ssl' => array_filter(['cafile' => getenv('PYGMY_CA_FILE')]),
        ]);
        $stream = @fopen($url, 'r', false, $context);
        if (!$stream) return null;
        $statusLine = stream_get_meta_data($stream)['wrapper_data'][0] ?? '';
        if ($method === 'GET') return str_contains($statusLine, ' 200') ? [] : null;
        $reply = json_decode((string) @stream_get_contents($stream), true);
        $isProblem = isset($reply['code'], $reply['retryable']);
        return $isProblem || isset($reply['reference']) ? $reply : null;
    }
}

/**
 * The till's files at one moment. Each row of till.jsonl has the totals of its receipt, or no time
 * if it only notes the reference of a hold. till.sent counts the rows that Pygmy has answered.
 */
final class Book {
    /** @var array[] */
    private array $rows = [];
    /** @var array<string, array[]> */
    public array $rowsOf = [];
    private int $sent;
    /** @var array<string, true> The receipts that Pygmy has answered since the files were read. */
    private array $answered = [];

    /** The caller holds the lock. */
    public function __construct() {
        foreach (file('till.jsonl') as $index => $text) {
            $number = $index + 1;
            $row = json_decode($text, true)
                ?? fail(EXIT_REFUSED, "Repair line $number of till.jsonl.");
            // The defaults are for the rows that version 0.6.0 has written.
            $row += ['reference' => "till:$row[receipt]", 'created_at' => $row['at']];
            $this->add($row + ['revision' => $number]);
        }
        $this->sent = (int) load('till.sent');
        if ($this->sent > count($this->rows)) $this->forgetSent();
    }

    public function forgetSent(): void {
        $this->sent = 0;
        save('till.sent', '0');
    }

    private function add(array $row): void {
        $this->rows[] = $row;
        $this->rowsOf[$row['receipt']][] = $row;
    }

    /** The caller holds the lock. */
    public function append(array $row): void {
        [$file, $text] = [fopen('till.jsonl', 'a'), json_encode($row) . "\n"];
        $isWritten = fwrite($file, $text) === strlen($text) && fsync($file);
        if (!$isWritten) fail(EXIT_REFUSED, 'Cannot write till.jsonl.');
        $this->add($row);
    }

    /** @return string[] */
    public function refused(): array {
        $isKnown = fn (string $receipt): bool => isset($this->rowsOf[$receipt]);
        return array_filter(explode("\n", load('till.refused')), $isKnown);
    }

    /** @return string[] The receipts that wait to be sent, the oldest first. */
    public function backlog(): array {
        $rows = array_filter(array_slice($this->rows, $this->sent), $this->isUnsent(...));
        return array_unique(array_column($rows, 'receipt'));
    }

    private function isUnsent(array $row): bool {
        return $row['at'] && !isset($this->answered[$row['receipt']]);
    }

    /** @return array<string, int> The units that each unsent receipt with this SKU has sold. */
    public function unsentSales(string $sku): array {
        [$totals, $sales] = [[], []];
        foreach ($this->rows as $index => $row) {
            $total = array_column($row['lines'], 'shipped', 'sku')[$sku] ?? null;
            if ($total === null) continue;
            $receipt = $row['receipt'];
            if ($index >= $this->sent && $this->isUnsent($row)) {
                $sales[$receipt] = ($sales[$receipt] ?? 0) + $total - ($totals[$receipt] ?? 0);
            }
            $totals[$receipt] = $total;
        }
        return $sales;
    }

    /** Notes Pygmy's answer to a receipt in till.refused and till.sent. */
    public function settle(string $receipt, bool $isRefused): void {
        locked(function () use ($receipt, $isRefused): void {
            $refused = array_filter(explode("\n", load('till.refused')), strlen(...));
            // If another process has added a row meanwhile, the answer to that row counts.
            $isChanged = $isRefused !== in_array($receipt, $refused, true);
            if ($isChanged && ((new Book())->rowsOf[$receipt] ?? []) === $this->rowsOf[$receipt]) {
                $refused = $isRefused ? [...$refused, $receipt] : array_diff($refused, [$receipt]);
                save('till.refused', implode("\n", $refused));
            }
            $this->answered[$receipt] = true;
            $sent = $before = (int) load('till.sent');
            while (isset($this->rows[$sent]) && !$this->isUnsent($this->rows[$sent])) $sent++;
            if ($sent > $before) save('till.sent', (string) $sent);
        });
    }
}

/**
 * Enters a command, and returns its row with the totals of the receipt. Prefix and revision are
 * random, because a copy of this directory would repeat any stored name or counter.
 *
 * @param string[] $goods Such as "LAMP=2".
 */
function enter(Book $book, string $action, string $receipt, array $goods, int $aside): array {
    $last = array_slice($book->rowsOf[$receipt] ?? [], -1)[0] ?? null;
    $lines = array_column($last['lines'] ?? [], null, 'sku');
    foreach ($goods as $argument) {
        [$sku, $units] = explode('=', $argument);
        $line = $lines[$sku] ?? ['sku' => $sku] + NO_UNITS;
        if ($action === 'return') $line['restocked'] += $units;
        else $line['shipped'] = $line['quantity'] += $units;
        if ($line['restocked'] > $line['shipped']) {
            $advice = $last ? '' : ' Return a web order in its own shop, with this location.';
            fail(EXIT_REFUSED, "$receipt has fewer $sku to return.$advice");
        }
        $lines[$sku] = $line;
    }
    $now = date_create()->format(DATE_RFC3339_EXTENDED);
    $revision = isset($last['at']) ? $last['revision'] + random_int(1, 999_999) : 1;
    $row = ['receipt' => $receipt, 'lines' => array_values($lines)];
    $row += ['at' => $now, 'revision' => $revision];
    $prefix = 'till:' . bin2hex(random_bytes(6));
    if (!$last) $row += ['reference' => "$prefix:$receipt", 'created_at' => $now];
    if ($aside) $row['aside'] = $aside;
    if ($action !== 'hold') $book->append($row);
    elseif (!$last) $book->append(array_replace($row, ['lines' => [], 'at' => null]));
    return $row;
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
function report(Connection $pygmy, array $rows): ?string {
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
        $reply = $pygmy->put(rawurlencode($reference), $body);
        $code = $reply['code'] ?? null;
        if ($code && $code !== 'revision_conflict') return $reply['detail'];
        if ($code || !isset($reports[$reply['revision']])) {
            return "Pygmy has a report of $reference that till.jsonl lacks.";
        }
    }
    foreach ($reply['unknown_skus'] ?? [] as $sku) echo "$sku waits for an item in Pygmy.\n";
    return null;
}

/** Reports a receipt, and returns whether Pygmy has booked it. */
function send(Connection $pygmy, Book $book, string $receipt): bool {
    $reason = report($pygmy, $book->rowsOf[$receipt]);
    if ($reason) warn("Receipt $receipt is NOT booked: $reason `sync` tries it again.");
    $book->settle($receipt, isRefused: $reason !== null);
    return $reason === null;
}

/**
 * Holds the goods of a row, and returns why they are not held.
 *
 * Pygmy still counts the units of unsent sales as on the shelf, so it could grant the last unit
 * although another customer has ordered it. A first hold therefore asks for those units, too.
 */
function hold(Connection $pygmy, Book $book, array $row): ?string {
    $rows = $book->rowsOf[$row['receipt']];
    $path = rawurlencode($rows[0]['reference']) . '/hold';
    $body = ['created_at' => $rows[0]['created_at'], 'in_hand' => true] + aside([...$rows, $row]);
    [$wanted, $withUnsent, $unsentReceipts] = [[], [], []];
    foreach ($row['lines'] as ['sku' => $sku, 'quantity' => $quantity]) {
        $sales = $book->unsentSales($sku);
        $wanted[] = ['sku' => $sku, 'quantity' => $quantity];
        $withUnsent[] = ['sku' => $sku, 'quantity' => $quantity + array_sum($sales)];
        $unsentReceipts += $sales;
    }
    if ($unsentReceipts && isset($pygmy->put($path, ['lines' => $withUnsent] + $body)['code'])) {
        // The refusal may be wrong, because Pygmy may have some of these sales, or lack a return.
        $deadline = microtime(true) + CATCH_UP_S;
        foreach (array_keys($unsentReceipts) as $receipt) {
            if (microtime(true) > $deadline) {
                return 'These goods may be promised to another customer. The till is still '
                    . 'sending its sales of them, so ask again in a moment.';
            }
            send($pygmy, $book, (string) $receipt);
        }
    }
    $reply = $pygmy->put($path, ['lines' => $wanted] + $body);
    return isset($reply['code']) ? $reply['detail'] : null;
}

/** Starts `till.php background`, unless it runs. It locks till.lock, which has its addresses. */
function startBackground(Connection $pygmy): void {
    $isRunning = locked(function () use ($pygmy): bool {
        if (load('till.lock') !== $pygmy->urls) save('till.lock', $pygmy->urls);
        return !flock(fopen('till.lock', 'r'), LOCK_EX | LOCK_NB);
    });
    if ($isRunning) return;
    $isStarted = function_exists('proc_open')
        && proc_open([PHP_BINARY, __FILE__, 'background'], array_fill(0, 3, ['null']), $pipes);
    if (!$isStarted) warn('Cannot send in the background; run `till.php sync` each minute.');
}

/** Waits for the line and sends the backlog. It also ends if the till is removed or redirected. */
function runBackground(Connection $pygmy): void {
    if (function_exists('posix_setsid')) posix_setsid();
    $lock = @fopen('till.lock', 'r');
    if (!$lock || !flock($lock, LOCK_EX | LOCK_NB)) return;
    while (file_exists('till.jsonl') && load('till.lock') === $pygmy->urls) {
        $book = locked(function () use ($pygmy, $lock): ?Book {
            $book = new Book();
            if ($book->backlog() || $pygmy->isDown()) return $book;
            // A command that adds a receipt after this must find the lock free.
            fclose($lock);
            return null;
        });
        if (!$book) return;
        try {
            if (!$book->backlog()) $pygmy->probe();
            foreach ($book->backlog() as $receipt) send($pygmy, $book, $receipt);
        } catch (Outage) {
            sleep(OUTAGE_PAUSE_S);
        } catch (Denied) {
            return; // The next command shows it to the cashier.
        }
    }
}

/** Sends the backlog and the refused receipts, and returns whether all are booked. */
function sync(Connection $pygmy, Book $book): bool {
    $due = array_unique([...$book->backlog(), ...$book->refused()]);
    if (!$due && $pygmy->isDown()) $pygmy->probe();
    foreach ($due as $receipt) send($pygmy, $book, $receipt);
    return !$book->refused();
}

/** Sends only what the customer waits for, and returns whether Pygmy has accepted it. */
function serve(Connection $pygmy, Book $book, string $action, array $row): bool {
    foreach (array_diff($book->refused(), [$row['receipt']]) as $receipt) {
        warn("Receipt $receipt is NOT booked. `sync` says why, and tries it again.");
    }
    if ($pygmy->isDown()) throw new Outage("Still no connection to $pygmy->urls.");
    if (!send($pygmy, $book, $row['receipt'])) return false;
    $reason = $action === 'hold' ? hold($pygmy, $book, $row) : null;
    if ($reason) warn("$row[receipt]: $reason");
    return $reason === null;
}

/** What the cashier does after a failure. */
function advice(string $action, bool $hasGoods, int $exitCode): string {
    if ($exitCode === EXIT_REFUSED) {
        return $action === 'hold' ? 'Take no payment.' : 'All is saved; run `till.php sync` later.';
    }
    if ($action !== 'hold') return 'All is saved, and the till sends it by itself. Carry on.';
    if (!$hasGoods) return 'The hold expires by itself. Carry on.';
    return "The stock is not checked.\n"
        . 'Sell what the customer has in hand, unless it is put aside for another customer.';
}

$entry = '(hold|sell|return) [!-~]{1,99}( [!-<>-~]{1,99}=[1-9]\d{0,3})*';
$entry .= '( aside:(?<aside>\d{1,18}))?';
$words = implode(' ', array_slice($argv, 1));
if (!preg_match("/^(sync|resend|background|$entry)$/", $words, $given)) fail(EXIT_USAGE, USAGE);
[$action, $receipt, $aside] = [$argv[1], $argv[2] ?? null, (int) ($given['aside'] ?? 0)];
$goods = preg_grep('/=/', array_slice($argv, 3));
$pygmy = new Connection($receipt === null ? BACKLOG_TIMEOUT_S : CUSTOMER_TIMEOUT_S);
if ($action === 'background') {
    runBackground($pygmy);
    exit;
}

[$book, $row] = locked(function () use ($action, $receipt, $goods, $aside): array {
    $book = new Book();
    if ($action === 'resend') $book->forgetSent();
    return [$book, $receipt === null ? null : enter($book, $action, $receipt, $goods, $aside)];
});
try {
    $isAccepted = $row ? serve($pygmy, $book, $action, $row) : sync($pygmy, $book);
    $exitCode = $isAccepted ? 0 : EXIT_REFUSED;
} catch (Outage $outage) {
    warn($outage->getMessage());
    $exitCode = EXIT_OFFLINE;
} catch (Denied $denial) {
    fail(EXIT_REFUSED, $denial->getMessage() . ' ' . advice($action, (bool) $goods, EXIT_REFUSED));
}
if ($book->backlog() || $pygmy->isDown()) startBackground($pygmy);
if ($exitCode) fail($exitCode, advice($action, (bool) $goods, $exitCode));
