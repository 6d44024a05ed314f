#!/usr/bin/env bash
# Counts the instructions of frequent operations: an order, a checkout, a batch, an append to the
# log, a lookup. It detects small regressions that add up over many changes.
#
#   scripts/measure/instructions.sh check    fails if a count is more than 10 % above the recorded
#                                            one, or if the work of a command grows with the store
#   scripts/measure/instructions.sh record   writes the counts to tests/instructions/recorded.toml
#
# Needs valgrind. Each count is the difference between a longer and a shorter run, which removes the
# set-up. Counts depend on the compiler more than on the machine: another version of Rust may change
# them by a few percent. So the file contains the version with which it was recorded.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly RECORDED=tests/instructions/recorded.toml
readonly ALLOWED_PERCENT=10
# The most instructions of an entry at a hundred times the state, as a multiple of those at the
# small one. Trees become deeper; a scan over the records costs far more.
readonly SCALING_FACTOR_MAX=3
# Name of the case, rounds of the shorter run, rounds of the longer run.
readonly CASES=(buy:1024:3072 checkout:1024:3072 commit:1024:3072 batch:64:192 append:64:320
    lookup:1024:4096)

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

# Prints the instructions of each command at both sizes of the state. Fails if they differ too much.
# The program is stripped, so a function of the C library marks the counted parts.
check_scaling() {
    local directory names counts case small large verdict failed=0
    directory=$(mktemp -d)
    valgrind --tool=callgrind --dump-before='*getppid*' --combine-dumps=yes --dump-line=no \
        --callgrind-out-file="$directory/counts" "$program" scaling \
        >"$directory/names" 2>"$directory/log" ||
        fail "scaling failed under valgrind:" "$(cat "$directory/log" && rm -r "$directory")"
    mapfile -t names <"$directory/names"
    # Every second part is the set-up of a case.
    mapfile -t counts < <(sed -n 's/^totals: //p' "$directory/counts" | sed -n '2~2p')
    rm -r "$directory"
    ((${#names[@]} > 0 && ${#counts[@]} == 2 * ${#names[@]})) ||
        fail "valgrind wrote ${#counts[@]} counts for ${#names[@]} cases of scaling"
    for case in "${!names[@]}"; do
        small=${counts[2 * case]} large=${counts[2 * case + 1]} verdict=ok
        if ((large > small * SCALING_FACTOR_MAX)); then
            verdict="grows with the store"
            failed=1
        fi
        printf '%-32s %8d instructions, at 100 times the state %8d: %s\n' \
            "${names[case]}" "$small" "$large" "$verdict"
    done
    ((!failed)) || fail "The work of an entry must follow what it changes: remove the scan."
}

recorded() { sed -n "s/^$1 = \([0-9]\+\)\$/\1/p" "$RECORDED"; }

[[ "${1:-}" == check || "${1:-}" == record ]] || fail "usage: $0 check|record"
[[ "$1" == record || -f "$RECORDED" ]] || fail "$RECORDED is missing: make instructions-record"
command -v valgrind >/dev/null || fail "valgrind is missing: apt-get install valgrind"

# Together with the program, so that both use the same builds of their dependencies.
cargo build --release --package pygmy --package pygmy-instructions --bins
program="${CARGO_TARGET_DIR:-target}/release/pygmy-instructions"
compiler=$(rustc --version)

[[ "$1" == record ]] || check_scaling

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
        echo '# Instructions per round of a case; see scripts/measure/instructions.sh. Do not edit:'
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
