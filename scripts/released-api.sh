#!/usr/bin/env bash
# For a release, lists what this checkout adds to the Rust interface in tests/released-client.
#
#     scripts/released-api.sh v0_6_0
#
# Then declare the module in tests/released-client/src/main.rs, and run `make api-check`.
set -euo pipefail
cd "$(dirname "$0")/.."

readonly MODULE=${1:?usage: scripts/released-api.sh MODULE}

# JSON is an unstable format of rustdoc. Only rustdoc gets the variable, because it would rebuild
# the libraries. A hidden module may define an item that another module exports.
rustdoc=$(mktemp)
trap 'rm "$rustdoc"' EXIT
cat >"$rustdoc" <<'END'
#!/bin/sh
RUSTC_BOOTSTRAP=1 exec rustdoc "$@" -Z unstable-options --output-format json \
    --document-hidden-items
END
chmod +x "$rustdoc"
# With the examples, the libraries have the features of `make test`.
RUSTDOC=$rustdoc cargo doc --workspace --no-deps --lib --examples

python3 -B scripts/build/released_api/listing.py "${CARGO_TARGET_DIR:-target}/doc" \
    "tests/released-client/src/$MODULE"
