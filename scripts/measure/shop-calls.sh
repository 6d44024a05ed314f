#!/usr/bin/env bash
# Fills a store with 100,000 items and two million orders, and times the calls of a web shop in it.
#
# BACKUPS names the directory that keeps the filled store, and PYGMY_BIN another build to time.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

target=${CARGO_TARGET_DIR:-target}
program=${PYGMY_BIN:-$target/release/pygmy}
cargo build --release --package pygmy --package pygmy-baselines --bins

backup=$("$target/release/pygmy-baselines" --bin "$program" \
    --backups "${BACKUPS:-$target/old-stores}" --items 100000 --old-orders 2000000 fill)
exec python3 -B scripts/measure/shop_calls.py "$program" "$backup"
