#!/usr/bin/env bash
# Fuzzes the parsers with libFuzzer, guided by coverage; see tests/fuzz.
#
#   scripts/check/fuzz.sh for 60           fuzzes every parser for a minute
#   scripts/check/fuzz.sh for 600 backup   fuzzes one parser for ten minutes
#   scripts/check/fuzz.sh short            uses the same input each time, as a check of every commit
#   scripts/check/fuzz.sh build            only builds the fuzzer
#   scripts/check/fuzz.sh again journal target/fuzz/failures/journal/crash-1f2e
#                                    repeats one input
#
# Needs a C++ compiler. Input that reaches new code is stored in target/fuzz/corpus for the next
# run, and input that fails in target/fuzz/failures.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly TARGET="${CARGO_TARGET_DIR:-target}"
readonly OUT="$TARGET/fuzz"
readonly INPUT_SECONDS_MAX=10
# Maximum virtual memory of a parser. Some reserve the 256 MB of the largest record.
readonly MEMORY_KB_MAX=$((3 << 20))

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
DIE_STATUS=2

# Only the crates of the workspace are instrumented. The build covers the tests of the whole
# workspace, so that other libraries have the same features as in `make test` and are not built
# again.
build() {
    local wrapper="$PWD/tests/fuzz/rustc.sh"
    command -v c++ >/dev/null || die "a C++ compiler is missing; on Debian: apt-get install g++"
    program=$(RUSTC_WORKSPACE_WRAPPER="$wrapper" CARGO_INCREMENTAL=0 \
        cargo test --workspace --no-run --test fuzzer --features pygmy-fuzz/libfuzzer \
        --message-format=json-render-diagnostics |
        sed -n 's/.*"executable":"\([^"]*\/fuzzer-[^"]*\)".*/\1/p')
    [[ -x $program ]] || die "cargo did not build the fuzzer"
}

# Lines of libFuzzer about new input, and about functions that this build lacks.
readonly NOISE='^#[0-9]+[[:space:]]+(NEW|REDUCE)|NEW_FUNC|^INFO:|^WARNING: Failed|^####|# Uses: '

# fuzz PARSER OPTION...: runs libFuzzer.
fuzz() {
    local parser=$1
    shift
    (
        ulimit -v "$MEMORY_KB_MAX"
        PYGMY_FUZZ_TARGET=$parser exec "$program" -timeout="$INPUT_SECONDS_MAX" "$@" 2>&1
    ) | { grep --line-buffered -Ev "$NOISE" || true; }
}

# try PARSER CORPUS OPTION...: fuzzes a parser and reports the result.
try() {
    local parser=$1 corpus=$2 failures="$OUT/failures/$1" start=$SECONDS input
    shift 2
    mkdir -p "$corpus" "$failures"
    touch "$scratch/start"
    say "$parser"
    if PYGMY_FUZZ_SEEDS=$corpus fuzz "$parser" -artifact_prefix="$failures/" "$@" "$corpus"; then
        say "$parser: no failure in $((SECONDS - start)) s"
        return
    fi
    failed+=("$parser")
    input=$(find "$failures" -type f -newer "$scratch/start" | head -n 1)
    if [[ -n $input ]]; then
        say "$parser FAILED. To repeat it: make fuzz TARGET=$parser INPUT=$input"
    else
        say "$parser FAILED and stored no input, probably after a stack overflow. Repeat the run."
    fi
}

usage() { die "usage: $0 for SECONDS [PARSER] | short | build | again PARSER FILE"; }

mode=${1:-}
case "$mode:$#" in
for:[23])
    [[ $2 =~ ^[1-9][0-9]*$ ]] || die "$2 is not a number of seconds"
    only=${3:-}
    ;;
short:1 | build:1) only= ;;
again:3) [[ -f $3 ]] || die "$3 does not exist" ;;
*) usage ;;
esac

build
[[ $mode != build ]] || exit 0
scratch=$(mktemp -d /dev/shm/pygmy-fuzz.XXXXXX 2>/dev/null || mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# Parsers of files read their input from here.
export TMPDIR=$scratch

if [[ $mode == again ]]; then
    fuzz "$2" "$3"
    say "$2 handles $3 correctly"
    exit
fi

failed=()
count=0
while read -r parser runs; do
    [[ -z $only || $only == "$parser" ]] || continue
    count=$((count + 1))
    case $mode in
    for) try "$parser" "$OUT/corpus/$parser" -max_total_time="$2" ;;
    short) try "$parser" "$scratch/corpus-$parser" -seed=1 -runs="$runs" ;;
    esac
done < <("$program" 2>/dev/null)
((count > 0)) || {
    names=$("$program" 2>/dev/null | cut -d' ' -f1 | xargs)
    die "unknown parser $only; the parsers are: $names"
}
((${#failed[@]} == 0)) || {
    say "failures in ${#failed[@]} of $count parsers: ${failed[*]}"
    exit 1
}
say "no failure in $count parsers"
