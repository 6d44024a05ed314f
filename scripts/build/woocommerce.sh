#!/usr/bin/env bash
# Builds the plugin for WooCommerce below target/woocommerce.
#
#   scripts/build/woocommerce.sh package  the zip that a shop's owner uploads; needs python3

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

readonly NAME=pygmy-for-woocommerce
OUTPUT=$(realpath -m "${CARGO_TARGET_DIR:-target}/woocommerce")
readonly OUTPUT

package() {
    command -v python3 >/dev/null || die "python3 is missing; on Debian: apt-get install python3"
    local version file
    version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
    for file in "$NAME.php" readme.txt src/Plugin.php; do
        grep -qF "$version" "integrations/woocommerce/plugin/$file" ||
            die "the plugin's $file lacks the version $version of Cargo.toml"
    done
    rm -rf "${OUTPUT:?}/$NAME" "$OUTPUT/$NAME.zip"
    mkdir -p "$OUTPUT"
    cp -r integrations/woocommerce/plugin "$OUTPUT/$NAME"
    cp LICENSE-MIT "$OUTPUT/$NAME/LICENSE"
    python3 -m zipfile --create "$OUTPUT/$NAME.zip" "$OUTPUT/$NAME"
    say "built $OUTPUT/$NAME.zip"
}

case ${1:-} in
    package) package ;;
    *) die "usage: $0 package" ;;
esac
