#!/usr/bin/env bash
# Tests the REST interface against its OpenAPI document: schemathesis generates valid and invalid
# requests from the document, and checks every reply against it.
#
#   scripts/check/openapi-check.sh              three nodes and a facade, about two minutes
#   scripts/check/openapi-check.sh --include-path /v1/items
#   CHECK_SEED=7 CHECK_SECONDS=600 scripts/check/openapi-check.sh       searches for new failures
#
# Without CHECK_SECONDS, the seed and the counts in openapi-check.toml determine the requests, and
# the speed of the machine does not. Only the stateful phase also follows links in replies.
#
# Options are passed to schemathesis, which is installed in a virtual environment below target/. The
# servers listen on free ports of loopback, store their data in a temporary directory, and stop with
# this script. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly SEED="${CHECK_SEED:-20190401}"

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

venv openapi
# A busy machine must not cause a 504.
REQUEST_MS=10000
cluster

found=0
# The order of Python's sets, and so of the requests, depends on PYTHONHASHSEED.
export PYTHONHASHSEED=0 PYTHONDONTWRITEBYTECODE=1 HYPOTHESIS_STORAGE_DIRECTORY="$DIR/hypothesis"
"$VENV/bin/schemathesis" --config-file scripts/check/openapi-check.toml run "$URL/openapi.json" \
    --seed "$SEED" ${CHECK_SECONDS:+--max-time "$CHECK_SECONDS"} --generation-database none "$@" |
    tee "$DIR/report" || found=$?
# schemathesis does not count scenarios that ended with an internal error.
if grep -qE '[0-9]+ (errored|errors?)\b' "$DIR/report"; then
    found=1
    say "some requests were not checked: see \"errors\" above" >&2
fi
all_alive || found=1
exit "$found"
