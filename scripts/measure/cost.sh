#!/usr/bin/env bash
# Counts what one secured sale costs a facade and three nodes; see docs/internals/cost.md.
#
#   scripts/measure/cost.sh check    fails if a sum is too far above the recorded one
#   scripts/measure/cost.sh record   writes the counts to tests/baselines/cost*.json
#
# Needs valgrind and a C compiler. PYGMY_BIN names another build of the program to count.
# SALE=checkout or SALE=channel counts only that kind of sale.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

fail() {
    printf '%s\n' "$*" >&2
    exit 2
}

[[ ${1:-} == check || ${1:-} == record ]] || fail "usage: $0 check|record"
command -v valgrind >/dev/null || fail "valgrind is missing: apt-get install valgrind"

target=${CARGO_TARGET_DIR:-target}
cargo build --release --package pygmy --package pygmy-baselines --bins
# On one CPU the processes take turns, and have the same number of threads on every machine.
cpu=$(sed -n 's/^Cpus_allowed_list:.*[^0-9]//p' /proc/self/status)
status=0
for sale in ${SALE:-checkout channel}; do
    name=cost
    [[ $sale == checkout ]] || name=cost-$sale
    echo "$sale:"
    taskset --cpu-list "$cpu" "$target/release/pygmy-baselines" \
        --bin "${PYGMY_BIN:-$target/release/pygmy}" cost --sale "$sale" \
        "--$1" "tests/baselines/$name.json" --profiles "$target/$name" || status=$?
done
exit "$status"
