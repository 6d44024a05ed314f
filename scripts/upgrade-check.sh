#!/usr/bin/env bash
# Upgrades a cluster of an older commit to this version, member by member, under load.
#
#   scripts/upgrade-check.sh COMMIT [--seconds N] [--sabotage NAME --expect-violation]
#
# The program of the commit is built from git and stored in target/upgrade/COMMIT. It uses the
# compiled dependencies in target/, and does not overwrite the program in target/debug.
# CHAOS_FEATURES=sabotage builds the new version with known bugs, which --sabotage selects. Exits
# with 4 if this clone lacks the commit.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly MISSING=4

# shellcheck source=scripts/common.sh
source scripts/common.sh
DIE_STATUS=2

# build COMMIT DIRECTORY: builds the program of the commit as DIRECTORY/pygmy.
build() {
    local source="$2/source" built="$2/built"
    rm -rf "$source" "$built"
    mkdir -p "$source" "$built"
    git archive "$1" | tar -x -C "$source"
    # Cargo would take the crates of this checkout for those of a commit with the same version. It
    # keeps the output of each wrapper apart.
    printf '#!/bin/sh\nexec "$@"\n' >"$2/rustc.sh" && chmod +x "$2/rustc.sh"
    local -x RUSTC_WORKSPACE_WRAPPER=$2/rustc.sh
    # As in this checkout, so that the compiled dependencies fit.
    local -x CARGO_PROFILE_DEV_LTO=off
    # Because of `-o`, Cargo does not link the program into target/debug. rustc appends a hash to
    # the name.
    (cd "$source" && CARGO_INCREMENTAL=0 cargo rustc --locked --quiet --target-dir "$target" \
        --bin pygmy -- -o "$built/pygmy" --cap-lints allow) 2> >(grep -v '^$\|^warning: ' >&2)
    rm -f "$built"/*.d
    mv "$built"/pygmy* "$2/pygmy"
    rm -rf "$source" "$built"
}

from=${1:-}
[[ -n $from ]] || die "name the commit to upgrade from: make upgrade-check FROM=COMMIT"
shift
commit=$(git rev-parse --verify --quiet "$from^{commit}") || {
    DIE_STATUS=$MISSING
    die "this clone lacks the commit $from; fetch the history: git fetch --unshallow"
}

mkdir -p "${CARGO_TARGET_DIR:-target}"
target=$(cd "${CARGO_TARGET_DIR:-target}" && pwd)
directory="$target/upgrade/$commit"
if [[ ! -x $directory/pygmy ]]; then
    printf 'building the program of %s\n' "$from"
    build "$commit" "$directory"
fi
exec tests/chaos.sh upgrade --old "$directory/pygmy" --old-name "$from" "$@"
