#!/usr/bin/env bash
# Measures how live change feeds affect writes: 64 clients place orders, in interleaved runs with
# and without open feeds on one node.
#
#   scripts/measure/followers.sh                                  1,000 subscribers, five rounds
#   SUBSCRIBERS=100 ROUNDS=1 scripts/measure/followers.sh         a quick run
#
# It uses the cluster of this checkout, and runs `make cluster-reset` at the start and at the end.
# The subscribers run on the same machine and use a part of its CPU time.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

SUBSCRIBERS=${SUBSCRIBERS:-1000}
ROUNDS=${ROUNDS:-5}
KINDS=${KINDS:-order}
TARGET="${CARGO_TARGET_DIR:-target}"
BIN="${PYGMY_BIN:-$TARGET/release/pygmy}"
URL=http://127.0.0.1:8101
[[ -n ${PYGMY_BIN:-} ]] || cargo build --release --bin pygmy
cargo build --release --example feed_subscribers
export PYGMY_BIN="$BIN"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

say() { printf '%(%H:%M:%S)T  %s\n' -1 "$*"; }
median() { sort -n "$1" | sed -n "$(((ROUNDS + 1) / 2))p"; }

buys() {
    "$BIN" bench --direct --url "$URL" --mix buy --seconds 8 --json "$@" | tail -1 |
        grep -o '"orders_per_second":[0-9.]*' | tail -1 | cut -d: -f2
}

scripts/cluster.sh reset >/dev/null
scripts/cluster.sh up >/dev/null
buys >/dev/null # The first run creates the items.
for ((round = 1; round <= ROUNDS; round++)); do
    alone=$(buys --no-prepare)
    mkfifo "$work/end"
    "$TARGET/release/examples/feed_subscribers" "${URL#http://}" "$SUBSCRIBERS" "kinds=$KINDS" \
        <"$work/end" >"$work/received" &
    exec 3>"$work/end"
    subscribed=$(buys --no-prepare)
    exec 3>&-
    wait $!
    rm "$work/end"
    echo "$alone" >>"$work/alone"
    echo "$subscribed" >>"$work/subscribed"
    awk -v a="$alone" -v s="$subscribed" 'BEGIN { print s / a }' >>"$work/ratio"
    say "round $round: $alone orders/s without feeds, $subscribed with $SUBSCRIBERS subscribers;" \
        "$(tail -1 "$work/received")"
done
say "medians: $(median "$work/alone") orders/s without feeds," \
    "$(median "$work/subscribed") with feeds, ratio $(median "$work/ratio")"
scripts/cluster.sh reset >/dev/null
