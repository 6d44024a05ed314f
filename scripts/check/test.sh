#!/usr/bin/env bash
# Builds and runs all tests, and ends with one summary. `make test` calls it.
#
#   test.sh sample   long sweeps over seeds, sizes and releases run a fixed sample
#   test.sh whole    they run whole, as in `cargo test`
#
# Cargo would run one test program after the other, and leave the CPUs idle while one waits.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

case ${1:-} in
    sample) export PYGMY_SAMPLE=1 ;;
    whole) unset PYGMY_SAMPLE ;;
    *) echo "SWEEPS must be sample or whole, not \"${1:-}\"" >&2 && exit 2 ;;
esac
# Many tests wait for timers and processes, so twice as many run as there are CPUs.
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(getconf _NPROCESSORS_ONLN)))}

# These programs have no deadlines, so they get the CPU time that the others leave.
readonly COMPUTING='simulation|storage|pygmy_storage|pygmy_table'
readonly LOGS=${CARGO_TARGET_DIR:-target}/test-logs

# A line for each test program: its directory, a tab, and its path.
pattern='.*"manifest_path":"([^"]*)/Cargo.toml".*"profile":[^}]*"test":true'
pattern+='.*"executable":"([^"]*)".*'
programs=$(cargo test --workspace --no-run --message-format json-render-diagnostics |
    sed -E -n "s|$pattern|\\1"$'\t'"\\2|p")
[[ -n $programs ]] || { echo "cargo has named no test program" >&2 && exit 1; }
rm -rf "$LOGS" && mkdir -p "$LOGS"
echo "running the tests; their output is in $LOGS"

# run NAME DIRECTORY COMMAND...: leaves NAME.log, and NAME.ok after a success.
run() {
    local start=$SECONDS result=FAILED
    (cd "$2" && exec "${@:3}") </dev/null &>"$LOGS/$1.log" && result=ok && touch "$LOGS/$1.ok"
    printf '%-24s %-6s %4d s\n' "${1%-*}" "$result" $((SECONDS - start))
}

# lane NICENESS NAMES [-v]: runs these programs, or all others, one after the other.
lane() {
    local directory program
    { grep -E "${@:3}" "/($2)-[0-9a-f]+\$" <<<"$programs" || true; } |
        while IFS=$'\t' read -r directory program; do
            run "${program##*/}" "$directory" nice -n "$1" "$program"
        done >&3
}

# Lanes run side by side as a pipeline, because jobs in the background would ignore Ctrl-C.
exec 3>&1
# `system` takes longest, and the clusters of `raft` mostly wait.
lane 0 system | lane 19 "$COMPUTING" | { lane 0 "system|raft|$COMPUTING" -v && lane 0 raft; }
run documentation . cargo test --workspace --doc

passed=0 failed=0 failures=()
for name in $(sed 's|.*/||' <<<"$programs") documentation; do
    log=$LOGS/$name.log
    # A program that starts itself again prints its result twice, without a run in between.
    counts=$(awk '/^running [0-9]+ test/ { is_new = 1 }
        /^test result: / && is_new { ok += $4; bad += $6; is_new = 0 }
        END { print ok + 0, bad + 0 }' "$log")
    read -r ok bad <<<"$counts"
    passed=$((passed + ok))
    [[ ! -e ${log%.log}.ok ]] || continue
    # A program that has crashed reports no result.
    failed=$((failed + (bad > 0 ? bad : 1)))
    printf '\n=== %s\n' "$log"
    sed '/^test .* ok$/d' "$log"
    failures+=("FAILED: $log$(sed -n 's/^---- \(.*\) stdout ----$/ \1/p' "$log" | tr -d '\n')")
done
skipped=$(sed -n '/^SKIPPED: /p' "$LOGS"/*.log | sort -u)
echo
printf '%s\n' "$skipped" "${failures[@]}" | sed '/^$/d'
[[ $1 == whole ]] || echo "Long sweeps ran a sample; make test SWEEPS=whole runs all their cases."
echo "$passed passed, $failed failed, $(grep -c . <<<"$skipped") skipped, in $SECONDS s"
((failed == 0))
