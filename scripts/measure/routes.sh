#!/usr/bin/env bash
# Fills a store of 300,000 and one of three million orders, and times each everyday call in both.
#
# BACKUPS names the directory that keeps the filled stores, and PYGMY_BIN another build to time.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

target=${CARGO_TARGET_DIR:-target}
program=${PYGMY_BIN:-$target/release/pygmy}
cargo build --release --package pygmy --package pygmy-baselines --bins

fill() {
    "$target/release/pygmy-baselines" --bin "$program" --backups "${BACKUPS:-$target/old-stores}" \
        --old-orders "$1" fill
}

small=$(fill 300000)
large=$(fill 3000000)
exec scripts/measure/routes.py "$program" "$small" "$large"
