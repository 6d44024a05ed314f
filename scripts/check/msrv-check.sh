#!/usr/bin/env bash
# Checks that the programs compile with the oldest Rust that Cargo.toml declares. Cargo cannot tell
# from the manifests, because not every dependency declares its own.
#
# Uses the toolchain of rustup if that version is installed. Otherwise micromamba installs the
# compiler of conda-forge into target/msrv.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
DIE_STATUS=2

version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
out="$(realpath -m "${CARGO_TARGET_DIR:-target}")/msrv"
for document in README.md docs/contributing.md; do
    grep -qF "Rust $version or newer" "$document" || die "$document does not name Rust $version"
done

toolchain=$(rustup toolchain list 2>/dev/null | grep -Eo -m1 "^${version//./\\.}[.-][^ ]*" || true)
if [[ -n $toolchain ]]; then
    bin=$(dirname "$(rustup which --toolchain "$toolchain" cargo)")
else
    bin="$out/rust-$version/bin"
    if [[ ! -x $bin/cargo ]]; then
        command -v micromamba >/dev/null ||
            die "Rust $version is missing; run \"rustup toolchain install $version\""
        micromamba create --quiet --yes --prefix "${bin%/bin}" -c conda-forge "rust=$version"
    fi
fi

"$bin/rustc" --version
# The rustc of conda-forge would link the build scripts with its own C compiler.
host=$("$bin/rustc" --print host-tuple)
env "CARGO_TARGET_$(tr 'a-z-' 'A-Z_' <<<"$host")_LINKER=${CC:-cc}" RUSTC="$bin/rustc" \
    CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0 \
    "$bin/cargo" check --locked --workspace --target-dir "$out/build"
