#!/usr/bin/env bash
# Builds the container image from a statically linked program, without a base image.
#
#   scripts/build/image.sh [NAME]       the default is localhost/pygmy
#
# IMAGE_BUILDER is docker, podman or buildah; the default is the first that works.
# IMAGE_PROFILE is the profile of cargo. PYGMY_STATIC_BIN names a static binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
umask 022

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

builder=${IMAGE_BUILDER:-}
for candidate in docker podman buildah; do
    if [[ -z $builder ]] && "$candidate" info &>/dev/null; then builder=$candidate; fi
done
[[ -n $builder ]] || die "cannot build an image: start Docker, or install podman or buildah"
context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
root=$context/root

if [[ -n ${PYGMY_STATIC_BIN:-} ]]; then
    install -D -s "$PYGMY_STATIC_BIN" "$root/usr/bin/pygmy"
else
    if glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) && ! sort -CV <<<"glibc 2.34"$'\n'"$glibc"
    then
        die "a static program cannot resolve host names with $glibc; build with 2.34 or newer"
    fi
    mkdir -p "$root/usr/bin"
    # The flags apply to the last crate only, so the libraries of the normal build are reused.
    # With --emit, the normal program is not replaced.
    cargo rustc --locked --profile "${IMAGE_PROFILE:-release}" --bin pygmy -- \
        -C target-feature=+crt-static -C strip=symbols --emit "link=$root/usr/bin/pygmy"
fi

mkdir -p "$context/lib/pygmy" "$root/etc/pygmy"
install -D -m 644 -t "$root/usr/share/pygmy" config/catalog.csv LICENSE-MIT LICENSE-APACHE
scripts/build/notices.py >"$root/usr/share/pygmy/third-party-notices"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
echo 'pygmy:x:65532:65532::/var/lib/pygmy:' >"$root/etc/passwd"
echo 'pygmy:x:65532:' >"$root/etc/group"
# The OCI format has no health check.
BUILDAH_FORMAT=docker "$builder" build --file config/container/Containerfile \
    --tag "${1:-localhost/pygmy}" "$context"
