#!/usr/bin/env bash
# Runs the commands of the tutorial, the concepts and the recipes: documents/manual.py.
#
#   scripts/check/manual-check.sh [PAGE]...
#
# Needs python3 3.11, curl, jq, php, ip, and root or user namespaces. PYGMY_BIN names another binary
# and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
program=${PYGMY_BIN:-${CARGO_TARGET_DIR:-target}/debug/pygmy}
exec python3 -B scripts/check/documents/manual.py "$program" "$@"
