#!/usr/bin/env bash
# Builds the tarball of the static program, and its checksum, in target/package or in DIRECTORY.
#
#   scripts/build/tarball.sh [DIRECTORY]
#
# The variables of static.sh apply.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
umask 022

readonly DIRECTORY=${1:-${CARGO_TARGET_DIR:-target}/package}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

scripts/build/static.sh "$scratch/files"
name=pygmy-$("$scratch/files/pygmy" --version | cut -d' ' -f2)-linux-$(uname -m)
mv "$scratch/files" "$scratch/$name"
mkdir -p "$DIRECTORY"
cd "$DIRECTORY"
tar --create --gzip --file "$name.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner \
    --directory "$scratch" "$name"
sha256sum "$name.tar.gz" >"$name.tar.gz.sha256"
