#!/usr/bin/env bash
# Tests the recipes for tills and for a restore against three nodes and a facade: tills.py and
# rebooking.py.
#
#   scripts/check/tills-check.sh [ARGUMENT OF PYTEST]...
#
# Needs python3 3.11, php, ip, and root or user namespaces. The servers run in a network of their
# own, in which the tests drop packets. They store their data in a temporary directory, and stop
# with this script. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

command -v php >/dev/null || die "php is missing; on Debian: apt-get install php-cli"
venv clients
# The script runs again as the first process of its namespaces, so that no till outlives it.
if [[ -z ${PYGMY_TILLS_ISOLATED:-} ]]; then
    launcher=(unshare --net --pid --fork --kill-child --mount-proc)
    ((EUID == 0)) || launcher+=(--map-root-user)
    PYGMY_TILLS_ISOLATED=1 PYGMY_BIN=$BIN "${launcher[@]}" scripts/check/tills-check.sh "$@"
    exit
fi
PATH=$PATH:/usr/sbin:/sbin
ip link set lo up
# The default of a node.
REQUEST_MS=5000
cluster
export PYGMY_URL=$URL PYGMY_BIN=$BIN PYTHONPATH=$PWD/client/python/src PYTHONDONTWRITEBYTECODE=1
"$VENV/bin/pytest" -p no:cacheprovider --basetemp "$DIR/tests" --quiet \
    scripts/check/{tills,rebooking}.py "$@"
