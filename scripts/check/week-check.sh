#!/usr/bin/env bash
# Plays a shop's week against three nodes and a facade with TLS and tokens: week/play.py.
#
# Needs python3 3.11. The servers listen on free ports of loopback, store their data in a temporary
# directory, and stop with this script. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly TARGET="${CARGO_TARGET_DIR:-target}"
# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
venv clients
export PYTHONPATH=$PWD/client/python/src PYTHONDONTWRITEBYTECODE=1
exec "$VENV/bin/python" scripts/check/week/play.py "${PYGMY_BIN:-$TARGET/debug/pygmy}"
