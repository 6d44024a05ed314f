#!/usr/bin/env bash
# Checks the dependencies against deny.toml. Skips the advisories if their database is out of reach.
#
# Uses cargo-deny if it is installed. Otherwise micromamba installs that of conda-forge in target/.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

readonly VERSION=0.19.0
prefix=$(realpath -m "${CARGO_TARGET_DIR:-target}/cargo-deny-$VERSION")
PATH+=:$prefix/bin
if ! cargo deny --version 2>/dev/null; then
    command -v micromamba >/dev/null ||
        die "cargo-deny is missing; run \"cargo install --locked cargo-deny\""
    micromamba create --quiet --yes --prefix "$prefix" -c conda-forge "cargo-deny=$VERSION"
fi

cargo deny --locked check bans licenses sources
if error=$(cargo deny fetch db 2>&1); then
    cargo deny --locked check advisories
elif [[ $error == *"failed to fetch advisory database"* ]]; then
    say "skipped the advisories: $error"
else
    die "cannot load the advisories: $error"
fi
