#!/usr/bin/env bash
# Tests the REST interface against its OpenAPI document: schemathesis generates valid and invalid
# requests from the document, and checks every reply against it.
#
#   scripts/openapi-check.sh              three nodes and a facade, about three minutes
#   CHECK_SECONDS=30 scripts/openapi-check.sh --include-path /v1/items
#
# Options are passed to schemathesis, which is installed in a virtual environment below target/. The
# servers listen on free ports of loopback, store their data in a temporary directory, and stop with
# this script. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly SCHEMATHESIS=4.32.5
readonly SEED=20190401
readonly CHECK_SECONDS="${CHECK_SECONDS:-180}"

say() { printf 'openapi-check: %s\n' "$*"; }
die() {
    say "$*" >&2
    exit 1
}

# shellcheck source=scripts/throwaway-cluster.sh
source scripts/throwaway-cluster.sh
readonly VENV="$TARGET/schemathesis-$SCHEMATHESIS"

install() {
    [[ -x $VENV/bin/schemathesis ]] && return
    say "installing schemathesis $SCHEMATHESIS"
    rm -rf "$VENV"
    python3 -m venv "$VENV" ||
        die "python3 -m venv failed; on Debian: apt-get install python3-venv"
    "$VENV/bin/pip" install --quiet --disable-pip-version-check "schemathesis==$SCHEMATHESIS" ||
        die "cannot install schemathesis; see the error above"
}

install
cluster

found=0
HYPOTHESIS_STORAGE_DIRECTORY="$DIR/hypothesis" PYTHONDONTWRITEBYTECODE=1 "$VENV/bin/schemathesis" \
    --config-file scripts/openapi-check.toml run "$URL/openapi.json" \
    --seed "$SEED" --max-time "$CHECK_SECONDS" --generation-database none "$@" |
    tee "$DIR/report" || found=$?
# schemathesis does not count scenarios that ended with an internal error.
if grep -qE '[0-9]+ (errored|errors?)\b' "$DIR/report"; then
    found=1
    say "some requests were not checked: see \"errors\" above" >&2
fi
all_alive || found=1
exit "$found"
