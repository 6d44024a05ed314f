#!/usr/bin/env bash
# Measures a store with many orders: the growth of its memory, its speed compared with an empty
# store, its start, its size, and the catch-up of a follower that was offline.
#
#   scripts/measure/endurance.sh                  ten million orders, a lag of a million entries
#   ORDERS=200000 ENTRIES=50000 FILL_SECONDS=10 scripts/measure/endurance.sh     a quick run
#   GROWTH_ONLY=1 scripts/measure/endurance.sh    only the checks of the memory
#   NODES=1 scripts/measure/endurance.sh          the same on one node, in a temporary directory
#
# With three nodes it uses the cluster of this checkout, and runs `make cluster-reset` at the start
# and at the end. It prints each result immediately. BIN_DIR names a directory with the programs,
# and skips the build.
#
# First, it fills the store with labelled and shipped orders, under `commit_until_shipped`. It
# exits with 1 if, from FIRST_ORDERS (a tenth) to ORDERS, a running node grows by more than
# GROWTH_MAX_MB or a newly started one by more than STARTED_GROWTH_MAX_MB, or if KEYS idempotency
# keys then take more than KEYS_MAX_MB. Then it measures the effect of snapshots, purges and backups
# on single orders, and shows the term, which changes with each election. The speed of a machine can
# change within an hour, so compared values come from interleaved runs, or from different seconds of
# one run.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

ORDERS=${ORDERS:-10000000}
FIRST_ORDERS=${FIRST_ORDERS:-$((ORDERS / 10))}
# Six bytes stay of each order. sled's cache can exceed its size by 32 MiB, and in a running node
# the allocator also keeps partly used pages; docs/internals/storage.md explains both.
summaries_mb=$((6 * (ORDERS - FIRST_ORDERS) >> 20))
STARTED_GROWTH_MAX_MB=${STARTED_GROWTH_MAX_MB:-$((summaries_mb + 32))}
GROWTH_MAX_MB=${GROWTH_MAX_MB:-$((summaries_mb + 100))}
KEYS=${KEYS:-$((ORDERS < 10000000 ? ORDERS : 10000000))}
KEYS_MAX_MB=${KEYS_MAX_MB:-500}
NODES=${NODES:-3}
ENTRIES=${ENTRIES:-1000000}
FILL_SECONDS=${FILL_SECONDS:-300}
RUNS=${RUNS:-5}
URL=http://127.0.0.1:8101
# The address of a second store: first a copy of the full one, later an empty cluster.
OTHER_URL=http://127.0.0.1:8201
# Keys and changes grow up to their limits. An order has three keys and more changes, so both have
# reached this limit at the first size.
limit=$((FIRST_ORDERS < 1000000 ? FIRST_ORDERS : 1000000))
if [[ $NODES != [13] ]] || ((FIRST_ORDERS < 1 || FIRST_ORDERS >= ORDERS || KEYS <= limit)); then
    echo "cannot run: NODES must be 1 or 3, FIRST_ORDERS from 1 to ORDERS - 1," \
        "and KEYS above $limit" >&2
    exit 2
fi
BIN="${BIN_DIR:-${CARGO_TARGET_DIR:-target}/release}/pygmy"
if [[ -z ${BIN_DIR:-} ]]; then
    cargo build --release --bins --package pygmy --package pygmy-chaos
fi
export PYGMY_BIN="$BIN" # Without it, cluster.sh builds the program at every start.
work=$(mktemp -d)
single= # The process id of the single node.
copy=   # The process id of a node that serves a copy of the store.

clean_up() {
    local pid
    for pid in $single $copy; do { kill "$pid" && wait "$pid"; } || true; done
    [[ ! -d $work/empty/run ]] || "$BIN" down --dir "$work/empty" >/dev/null || true
    rm -rf "$work"
}
trap clean_up EXIT

die() { printf 'cannot measure: %s\n' "$*" >&2 && exit 2; }

say() { printf '%(%H:%M:%S)T  %s\n' -1 "$*"; }

# require_free_ports PORT...: otherwise the script could change another store, or fail late.
require_free_ports() {
    local port
    for port; do
        ! (: <>"/dev/tcp/127.0.0.1/$port") 2>/dev/null ||
            die "port $port is in use; stop the process that listens there"
    done
}

# field NAME: prints a number at the top level of the JSON line on standard input.
field() { grep -o "\"$1\":[0-9.]*" | tail -1 | cut -d: -f2; }

bench() { "$BIN" bench --direct --url "$URL" --json "$@"; }

# cpu_ticks PID...: prints the CPU time of these processes.
cpu_ticks() {
    local pid stat sum=0
    for pid; do
        read -ra stat 2>/dev/null <"/proc/$pid/stat" || die "the node with pid $pid has ended"
        sum=$((sum + stat[13] + stat[14]))
    done
    echo "$sum"
}

# checkouts DIRECTORY URL: prints the whole checkouts per second of 64 clients in the cluster there,
# and the microseconds of CPU time that its nodes take for one.
checkouts() (
    set -e
    URL=$2
    mapfile -t pids < <(awk 1 "$1"/run/node?/pid)
    "$BIN" policy set commit_until_shipped=true --url "$URL" >/dev/null
    bench --checkout --seconds 2 >/dev/null
    from=$(cpu_ticks "${pids[@]}")
    per_second=$(bench --checkout --seconds 10 --warmup 0 --no-prepare | field orders_per_second)
    per_second=${per_second%.*}
    to=$(cpu_ticks "${pids[@]}")
    cpu_us=$(((to - from) * 1000000 / $(getconf CLK_TCK)))
    echo "$per_second $((cpu_us / (10 * per_second)))"
    "$BIN" policy set commit_until_shipped=false --url "$URL" >/dev/null
    await_idle "${pids[@]}"
)

# await_idle PID...: waits for the end of their background work, such as a checkpoint, a snapshot,
# or the scrubbing that follows a start.
await_idle() {
    local from to deadline=$((SECONDS + 600))
    while ((SECONDS < deadline)); do
        from=$(cpu_ticks "$@")
        sleep 5
        to=$(cpu_ticks "$@")
        # An idle node takes 2 % of a CPU, and throttled work 11 %. The limit between them is 5 %.
        ((to - from > $# * 5 * $(getconf CLK_TCK) * 5 / 100)) || return 0
    done
    die "the nodes with the pids $* are not idle after 600 s"
}

# Prints the number of orders: places one and prints its id.
orders() { "$BIN" buy 1000000001 --json --url "$URL" | grep -o '"id": *[0-9]*' | grep -o '[0-9]*'; }

seconds_since() { awk -v from="$1" -v to="$(date +%s.%N)" 'BEGIN { printf "%.1f", to - from }'; }

disk() { du -sm run/node1/data | cut -f1; }

# resident PID: prints its resident memory in MB.
resident() { awk '/^VmRSS/ { printf "%d", $2 / 1024 }' "/proc/$1/status"; }

# memory NODE: the same for a node of the store.
memory() { resident "${single:-$(<"run/$1/pid")}"; }

# start_of NODE: kills the node, starts it, and prints the seconds until it is ready.
start_of() {
    local from
    scripts/cluster.sh kill "$1" >/dev/null
    from=$(date +%s.%N)
    scripts/cluster.sh start "$1" >/dev/null
    seconds_since "$from"
}

# member NAME FIELD: prints a field of the member in the cluster status.
member() {
    "$BIN" cluster status --json --url "$URL" | tr -d ' \n' |
        grep -o "{[^{}]*\"name\":\"$1\"[^{}]*}" |
        grep -o "\"$2\":[a-z0-9]*" | cut -d: -f2
}

term() { "$BIN" cluster status --json --url "$URL" | tr -d ' \n' | field term; }

median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }

ratio() { awk -v a="$1" -v b="$2" 'BEGIN { if (b > 0) printf "%.2f", a / b; else printf "-" }'; }

# Prints a line for each second of a run: time, number of orders, 99th percentile in microseconds.
seconds() {
    local line
    while IFS= read -r line; do
        printf '%(%s)T %s\n' -1 "$line"
    done | sed -nE 's/^([0-9]+) .*"p99":([0-9]+).*"operations":([0-9]+),"second".*/\1 \3 \2/p'
}

# Prints the times "FROM TO" at which a node built a snapshot or purged its log. The purge takes up
# to ten seconds after the snapshot.
snapshots() {
    local node line event
    for node in node1 node2 node3; do
        { grep -hE '(building|built) a snapshot' "run/$node/log" || true; } | while read -r line; do
            event=$(grep -oE 'building|built' <<<"$line")
            printf '%s %s\n' "$(date -d "${line%% *}" +%s)" "$event"
        done | awk '$2 == "building" { from = $1 } $2 == "built" { print from, $1 + 10 }'
    done
}

# beside WHAT WINDOWS FILE [EXCLUDED]: compares the seconds of a run that are in WINDOWS with the
# other ones. Seconds in EXCLUDED are ignored.
beside() {
    local part
    touch "$work/none"
    awk -v with="$work/with" -v without="$work/without" '
        BEGIN { printf "" >with; printf "" >without }
        FILENAME == ARGV[1] { from[++n] = $1; to[n] = $2; next }
        FILENAME == ARGV[2] { leave[++l] = $1; until[l] = $2; next }
        {
            for (i = 1; i <= l; i++) if ($1 >= leave[i] && $1 <= until[i]) next
            file = without
            for (i = 1; i <= n; i++) if ($1 >= from[i] && $1 <= to[i]) file = with
            print >file
        }
    ' "$2" "${4:-$work/none}" "$3"
    for part in with without; do
        rate[$part]=$(cut -d' ' -f2 "$work/$part" | median)
        tail[$part]=$(cut -d' ' -f3 "$work/$part" | median)
    done
    printf '%d s with %s: %s times the orders/s and %s times the p99 of other seconds' \
        "$(wc -l <"$work/with")" "$1" "$(ratio "${rate[with]}" "${rate[without]}")" \
        "$(ratio "${tail[with]}" "${tail[without]}")"
}

around_snapshots() {
    snapshots >"$work/snapshots"
    beside "a snapshot or purge" "$work/snapshots" "$1"
}
declare -A rate tail

# summary FILE: describes the seconds of a run and its slowest ten consecutive seconds.
summary() {
    local rate p99
    cut -d' ' -f2,3 "$1" >"$work/seconds"
    rate=$(cut -d' ' -f1 "$work/seconds" | median)
    p99=$(cut -d' ' -f2 "$work/seconds" | median)
    awk -v rate="$rate" -v p99="$p99" -v window=10 '
        { o[NR] = $1; p[NR] = $2; sum += $1; tail += $2 }
        NR > window { sum -= o[NR - window]; tail -= p[NR - window] }
        NR >= window { if (!n++ || sum < least) { least = sum; at = tail } }
        END {
            printf "%d orders/s and p99 %.1f ms in the median second, ", rate, p99 / 1000
            printf "%.2f and %.1f times that in the slowest ten consecutive seconds", \
                least / window / rate, at / window / p99
        }' "$work/seconds"
}

# is_building NODE: succeeds while the node builds a snapshot.
is_building() {
    local log=run/$1/log
    [[ -z $single ]] || log=$work/log
    [[ $(grep -oE '(building|built) a snapshot' "$log" | tail -1) == building* ]]
}

# Sets `now_mb` to the lowest memory of each node during 20 s without a snapshot. The rows that wait
# for a checkpoint, and those that a snapshot holds, depend on the load and not on the store's size.
measure() {
    local node mb calm_since=$SECONDS deadline=$((SECONDS + 600))
    now_mb=()
    while ((SECONDS < calm_since + 20 && SECONDS < deadline)); do
        sleep 1
        for node in "${nodes[@]}"; do
            if is_building "$node"; then calm_since=$SECONDS; fi
            mb=$(memory "$node")
            ((mb > ${now_mb[$node]:-$mb})) || now_mb[$node]=$mb
        done
    done
}

# Sets `started_mb` to the memory of a new node with a copy of the store. No load has left partly
# used pages in its allocator, so it shows what the data needs.
measure_started() {
    "$BIN" backup "$work/backup" --url "$URL" >/dev/null
    "$BIN" restore --single --data "$work/copy" "$work/backup" >/dev/null
    "$BIN" serve --single --data "$work/copy" --listen "${OTHER_URL#http://}" &>"$work/copy.log" &
    copy=$!
    "$BIN" wait --timeout 600 --url "$OTHER_URL" &>/dev/null ||
        die "the copy of the store did not start: $(tail -n 1 "$work/copy.log")"
    await_idle "$copy"
    started_mb=$(resident "$copy")
    kill "$copy" && wait "$copy"
    copy=
    rm -r "$work/copy" "$work/backup"
}

# judge WHAT WHO BEFORE_MB NOW_MB MAX_MB
judge() {
    local verdict=ok
    (($4 - $3 <= $5)) || verdict=FAILED status=1
    say "$verdict: with $1, $2 has grown by $(($4 - $3)) MB from $3 MB; at most $5 MB are allowed"
}

# check_growth WHAT MAX_MB: measures again, and compares each node with the measurement before.
check_growth() {
    local node
    local -A before_mb
    for node in "${nodes[@]}"; do before_mb[$node]=${now_mb[$node]}; done
    measure
    for node in "${nodes[@]}"; do
        judge "$1" "$node" "${before_mb[$node]}" "${now_mb[$node]}" "$2"
    done
}

# fill COUNT KIND: adds orders of a kind, and requires that the keys are at their limit.
fill() {
    local from=$SECONDS leader
    leader=$("$BIN" cluster status --json --url "$URL" | grep -o '"leader": *"node[1-3]' || echo 1)
    "${BIN%/*}/pygmy-chaos" fill --node "127.0.0.1:810${leader: -1}" --orders "$1" --with "$2"
    say "added $1 orders ($2) in $((SECONDS - from)) s; term $(term)"
    # The leader looks at the keys five times a second.
    sleep 3
    if [[ $("$BIN" cluster status --json --url "$URL") != *key_limit* ]]; then
        say "cannot compare the memory: the cluster status has no warning about key_limit"
        exit 2
    fi
}

if ((NODES == 1)); then
    require_free_ports 8101 8201
    "$BIN" serve --single --data "$work/data" --listen "${URL#http://}" &>"$work/log" &
    single=$!
    nodes=(node1)
else
    scripts/cluster.sh reset >/dev/null
    require_free_ports {8,9}{1,2}0{1,2,3} 8080 8280
    scripts/cluster.sh up >/dev/null
    nodes=(node1 node2 node3)
fi
"$BIN" policy set "key_limit=$limit" "change_history=$limit" --url "$URL" >/dev/null

declare -A now_mb
status=0
fill "$FIRST_ORDERS" shipped
measure
measure_started
first_mb=$started_mb
fill $((ORDERS - FIRST_ORDERS)) shipped
added="$((ORDERS - FIRST_ORDERS)) more orders"
check_growth "$added" "$GROWTH_MAX_MB"
measure_started
judge "$added" "a newly started node" "$first_mb" "$started_mb" "$STARTED_GROWTH_MAX_MB"
"$BIN" policy set "key_limit=$KEYS" --url "$URL" >/dev/null
fill $((KEYS - limit)) keys
# The store had some of the keys before, so the others get their share of the limit.
check_growth "$((KEYS - limit)) more keys" $((KEYS_MAX_MB * (KEYS - limit) / KEYS))
((NODES > 1)) || exit "$status"
if [[ -n ${GROWTH_ONLY:-} ]]; then
    scripts/cluster.sh reset >/dev/null
    exit "$status"
fi

bench --mix buy --seconds 1 >/dev/null # Creates the items.
bench --mix buy --seconds "$FILL_SECONDS" --no-prepare | seconds >"$work/fill"
count=$(orders)
say "$count orders, term $(term), $(summary "$work/fill"); $(around_snapshots "$work/fill")"

# Create backups under load, with pauses of the same length for comparison.
bench --mix buy --seconds "$FILL_SECONDS" --no-prepare | seconds >"$work/fill" &
load=$!
: >"$work/backups"
sleep 2
while kill -0 "$load" 2>/dev/null; do
    from=$(date +%s)
    "$BIN" backup "$work/backup" --force --json --url "$URL" >"$work/backup.json"
    to=$(date +%s)
    printf '%s %s\n' "$from" "$to" >>"$work/backups"
    sleep $((to - from + 1))
done
wait "$load"
snapshots >"$work/snapshots"
say "$(wc -l <"$work/backups") backups under load;" \
    "the last has $(field orders <"$work/backup.json") orders and" \
    "$(($(field bytes <"$work/backup.json") >> 20)) MB, and took $((to - from)) s;" \
    "$(beside "a backup" "$work/backups" "$work/fill" "$work/snapshots")"
start=$(date +%s.%N)
"$BIN" restore --single --data "$work/restored" "$work/backup" >/dev/null
say "restored the last backup in $(seconds_since "$start") s"
rm -rf "$work/restored" "$work/backup"

# The full cluster keeps running, because the scrubbing after a start would slow its checkouts down.
count=$(orders)
mkdir -p "$work/empty/config/cluster"
for file in config/cluster/*.toml; do
    sed -E 's/:([89])10([1-3])/:\120\2/g; s/:8080/:8280/' "$file" >"$work/empty/$file"
done
"$BIN" up --dir "$work/empty" >/dev/null
mapfile -t pids < <(awk 1 run/node?/pid)
await_idle "${pids[@]}"
for ((run = 0; run < RUNS; run++)); do
    full=$(checkouts . "$URL")
    empty=$(checkouts "$work/empty" "$OTHER_URL")
    say "with $count orders: ${full% *} checkouts/s of ${full#* } µs of CPU time;" \
        "empty: ${empty% *} of ${empty#* } µs;" \
        "$(ratio "${full% *}" "${empty% *}") times the rate" \
        "and $(ratio "${full#* }" "${empty#* }") times the CPU time"
done
"$BIN" down --dir "$work/empty" >/dev/null
say "a node uses $(disk) MB on disk and $(memory node1) MB of memory"
say "a killed follower is ready again after $(start_of node2) s"

scripts/cluster.sh kill node3 >/dev/null
while [[ $(member node3 up) != false ]]; do sleep 0.1; done
from=$(orders)
count=$from
while ((count - from < ENTRIES)); do
    bench --mix buy --clients 256 --seconds 20 --no-prepare >/dev/null
    count=$(orders)
done
say "placed $((count - from)) orders while node3 was offline"
before=$(bench --mix buy --seconds 8 | tail -1 | field orders_per_second)
bench --mix buy --seconds 90 --no-prepare | seconds >"$work/during" &
load=$!
caught_up=0
start=$(date +%s.%N)
# The start waits for the node, for a minute at most.
if scripts/cluster.sh start node3 >/dev/null; then
    say "node3 is ready after $(seconds_since "$start") s"
else
    say "node3 is not ready after $(seconds_since "$start") s"
fi
while kill -0 "$load" 2>/dev/null; do
    lag=$(member node3 lag)
    if [[ -n $lag ]] && ((lag < 1000)); then
        say "node3 caught up (lag $lag) after $(seconds_since "$start") s"
        caught_up=$(date +%s)
        break
    fi
    sleep 0.5
done
wait "$load"
# The speed during the catch-up is compared with that of three nodes afterwards.
catching_up=$(awk -v end="$caught_up" '$1 <= end { print $2 }' "$work/during" | median)
after=$(awk -v end="$caught_up" '$1 > end + 1 { print $2 }' "$work/during" | median)
say "orders/s with two nodes: $before; during the catch-up of node3: $catching_up;" \
    "afterwards: $after; ratio $(ratio "$catching_up" "$after"); each second:"
cut -d' ' -f2 "$work/during" | tr '\n' ' '
echo
scripts/cluster.sh reset >/dev/null
((status == 0)) || say "FAILED: a node has grown by more than is allowed"
exit "$status"
