#!/usr/bin/env bash
# Runs a Medusa shop on PostgreSQL, the till in PHP and a secured cluster, and plays the scenes of
# integrations/medusa/scenes.
#
#   scripts/check/medusa-check.sh      all scenes
#   scripts/check/medusa-check.sh kit  the adoption, and the scenes whose names match this pattern
#
# Needs python3, php, Node.js 26 and npm, and on other systems than Debian's PostgreSQL.
# Medusa is installed below target/, and all data is in a temporary directory. The servers listen
# on loopback, and stop with this script. PYGMY_BIN names another binary and skips its build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/medusa-scenes.sh
source scripts/lib/medusa-scenes.sh

prepare_scenes
play main.js "$*"
