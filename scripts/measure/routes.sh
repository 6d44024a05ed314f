#!/usr/bin/env bash
# Fills the store of a usual chain and one of ten times the size, and times each call in both.
#
# BACKUPS names the directory that keeps the filled stores, and PYGMY_BIN another build to time.
# REGIONS is the size of the large chain; 15 has three million orders.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

target=${CARGO_TARGET_DIR:-target}
program=${PYGMY_BIN:-$target/release/pygmy}
cargo build --release --package pygmy --package pygmy-baselines --bins

fill() {
    "$target/release/pygmy-baselines" --bin "$program" --backups "${BACKUPS:-$target/old-stores}" \
        fill "$1"
}

small=$(fill 1)
large=$(fill "${REGIONS:-10}")
scripts/measure/routes.py "$program" "$small" "$large"
exec python3 -B scripts/measure/office.py "$program" "$large"
