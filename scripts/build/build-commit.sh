#!/usr/bin/env bash
# Builds the program of a commit from git, unless it is built already, and prints its path.
#
#   scripts/build/build-commit.sh COMMIT [--release]
#
# The program is stored in target/upgrade. It uses the compiled dependencies in target/, and does
# not overwrite the program of this checkout. Exits with 4 if this clone lacks the commit.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
DIE_STATUS=4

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
        ${release:+--release} --bin pygmy -- -o "$built/pygmy" --cap-lints allow) \
        2> >(grep -v '^$\|^warning: ' >&2)
    rm -f "$built"/*.d
    mv "$built"/pygmy* "$2/pygmy"
    rm -rf "$source" "$built"
}

commit=$(git rev-parse --verify --quiet "$1^{commit}") ||
    die "this clone lacks the commit $1; fetch the history: git fetch --unshallow"
release=${2:-}

mkdir -p "${CARGO_TARGET_DIR:-target}"
target=$(cd "${CARGO_TARGET_DIR:-target}" && pwd)
directory="$target/upgrade/$commit${release:+-release}"
if [[ ! -x $directory/pygmy ]]; then
    printf 'building the program of %s\n' "$1" >&2
    build "$commit" "$directory"
fi
printf '%s\n' "$directory/pygmy"
