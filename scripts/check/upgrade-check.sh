#!/usr/bin/env bash
# Upgrades a cluster of an older commit to this version, member by member, under load.
#
#   scripts/check/upgrade-check.sh COMMIT [--seconds N] [--sabotage NAME --expect-violation]
#
# The program of the commit is built from git and stored in target/upgrade/COMMIT. It uses the
# compiled dependencies in target/, and does not overwrite the program in target/debug.
# CHAOS_FEATURES=sabotage builds the new version with known bugs, which --sabotage selects. Exits
# with 4 if this clone lacks the commit.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
DIE_STATUS=2

from=${1:-}
[[ -n $from ]] || die "name the commit to upgrade from: make upgrade-check FROM=COMMIT"
shift
old=$(scripts/build/build-commit.sh "$from")
exec tests/chaos.sh upgrade --old "$old" --old-name "$from" "$@"
