#!/usr/bin/env bash
# Plays the scenes of the last released plugins, with these plugins, against this store.
#
#   scripts/check/released-plugins-check.sh               both plugins
#   scripts/check/released-plugins-check.sh medusa [kit]  one, perhaps only the matching scenes
#
# Needs what scripts/check/medusa-check.sh needs. PYGMY_BIN names another binary and skips its
# build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
readonly TARGET="${CARGO_TARGET_DIR:-target}"
# shellcheck source=scripts/lib/released-plugins.sh
source scripts/lib/released-plugins.sh

[[ ${1:-medusa} =~ ^(medusa|vendure)$ ]] || die "usage: $0 [medusa | vendure] [PATTERN]"
[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
PYGMY_BIN=$(realpath "${PYGMY_BIN:-$TARGET/debug/pygmy}")
export PYGMY_BIN
for plugin in ${1:-vendure medusa}; do in_release "scripts/check/$plugin-check.sh" "${@:2}"; done
