#!/usr/bin/env bash
# Runs PostgreSQL, a Vendure shop, a Medusa shop, the till in PHP and a secured cluster, and lets
# them sell one stock: integrations/medusa/scenes/shops.ts.
#
# Needs what scripts/check/medusa-check.sh needs. Both shops are installed below target/, and all
# data is in a temporary directory. The servers listen on loopback, and stop with this script.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/medusa-scenes.sh
source scripts/lib/medusa-scenes.sh

VENDURE_SCENES=$(realpath -m "$TARGET/vendure/scenes/dist")
export VENDURE_DISABLE_TELEMETRY=true VENDURE_SCENES
unset "${!APOLLO_@}"

find_node
scripts/build/vendure.sh scenes
prepare_scenes
create_token north order,stock
play shops.js
