#!/usr/bin/env bash
# Runs the commands of the tutorial, the concepts and the recipes: documents/manual.py. Without a
# page, it also tests the recipes for tills and for a web shop: tills-check.sh, web-shop-check.sh.
#
#   scripts/check/manual-check.sh [PAGE]...
#
# Needs python3 3.11, curl, jq, php, ip, and root or user namespaces. PYGMY_BIN names another binary
# and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
program=${PYGMY_BIN:-${CARGO_TARGET_DIR:-target}/debug/pygmy}
python3 -B scripts/check/documents/manual.py "$program" "$@"
(($# > 0)) || PYGMY_BIN=$program scripts/check/tills-check.sh
(($# > 0)) || PYGMY_BIN=$program scripts/check/web-shop-check.sh
