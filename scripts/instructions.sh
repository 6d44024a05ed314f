#!/usr/bin/env bash
# Counts the instructions of frequent operations: apply of an order and of a batch, an append to the
# log, a lookup. It detects small regressions that add up over many changes.
#
#   scripts/instructions.sh check    fails if a count is more than 10 % above the recorded one
#   scripts/instructions.sh record   writes the counts to tests/instructions/recorded.toml
#
# Needs valgrind. Each count is the difference between a longer and a shorter run, which removes the
# set-up. Counts depend on the compiler more than on the machine: another version of Rust may change
# them by a few percent. So the file contains the version with which it was recorded.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly RECORDED=tests/instructions/recorded.toml
readonly ALLOWED_PERCENT=10
# Name of the case, rounds of the shorter run, rounds of the longer run.
readonly CASES=(buy:1024:3072 batch:64:192 append:64:320 lookup:1024:4096)

# Run the same code on every machine: the C library must not choose instructions by CPU, and the
# allocator must not return pages after a delay.
export GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX512F,-AVX512VL,-AVX2,-AVX,-ERMS,-FSRM
export MIMALLOC_PURGE_DELAY=-1

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

# run CASE ROUNDS: prints the instructions of a run.
run() {
    local output
    output=$(valgrind --tool=callgrind --callgrind-out-file=/dev/null "$program" "$1" "$2" 2>&1) ||
        fail "$1 failed under valgrind:" "$output"
    sed -n 's/.*Collected : \([0-9]\+\).*/\1/p' <<<"$output"
}

# count CASE SHORTER LONGER: prints the instructions of one round.
count() {
    local shorter longer
    shorter=$(run "$1" "$2")
    longer=$(run "$1" "$3")
    [[ -n "$shorter" && -n "$longer" ]] || fail "valgrind counted nothing for $1"
    echo $(((longer - shorter) / ($3 - $2)))
}

recorded() { sed -n "s/^$1 = \([0-9]\+\)\$/\1/p" "$RECORDED"; }

[[ "${1:-}" == check || "${1:-}" == record ]] || fail "usage: $0 check|record"
[[ "$1" == record || -f "$RECORDED" ]] || fail "$RECORDED is missing: make instructions-record"
command -v valgrind >/dev/null || fail "valgrind is missing: apt-get install valgrind"

# Together with the program, so that both use the same builds of their dependencies.
cargo build --release --package pygmy --package pygmy-instructions --bins
program="${CARGO_TARGET_DIR:-target}/release/pygmy-instructions"
compiler=$(rustc --version)

lines=()
worse=0
for entry in "${CASES[@]}"; do
    IFS=: read -r name shorter longer <<<"$entry"
    now=$(count "$name" "$shorter" "$longer")
    lines+=("$name = $now")
    if [[ "$1" == check ]]; then
        before=$(recorded "$name")
        [[ -n "$before" ]] || fail "$RECORDED has no $name; record it: make instructions-record"
        verdict=ok
        if ((now * 100 > before * (100 + ALLOWED_PERCENT))); then
            verdict="more than $ALLOWED_PERCENT % above"
            worse=1
        elif ((now * 100 < before * (100 - ALLOWED_PERCENT))); then
            verdict="ok, but record the improvement: make instructions-record"
        fi
        printf '%-8s %9d instructions, recorded %9d (%+d per mille): %s\n' \
            "$name" "$now" "$before" "$(((now - before) * 1000 / before))" "$verdict"
    fi
done

if [[ "$1" == record ]]; then
    {
        echo '# Instructions of one round of each case; see scripts/instructions.sh. Do not edit:'
        echo '# `make instructions-record` writes this file. The commit message gives the reason.'
        echo "compiler = \"$compiler\""
        printf '%s\n' '' '[instructions]' "${lines[@]}"
    } >"$RECORDED"
    cat "$RECORDED"
elif ((worse)); then
    before=$(sed -n 's/^compiler = "\(.*\)"$/\1/p' "$RECORDED")
    fail "recorded with $before, counted with $compiler." \
        "Find the cause. If it is justified, run \`make instructions-record\`," \
        "and give the reason in the commit message."
fi
