#!/usr/bin/env bash
# Builds the container image from a statically linked program, without a base image.
#
#   scripts/build/image.sh [NAME]       the default is localhost/pygmy
#
# IMAGE_BUILDER is docker, podman or buildah; the default is the first that works.
# The variables of static.sh apply.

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

scripts/build/static.sh "$root/usr/share/pygmy"
mkdir -p "$context/lib/pygmy" "$root/etc/pygmy" "$root/usr/bin"
mv "$root/usr/share/pygmy/pygmy" "$root/usr/bin"
install -m 644 config/catalog.csv "$root/usr/share/pygmy"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
echo 'pygmy:x:65532:65532::/var/lib/pygmy:' >"$root/etc/passwd"
echo 'pygmy:x:65532:' >"$root/etc/group"
# The OCI format has no health check.
BUILDAH_FORMAT=docker "$builder" build --file config/container/Containerfile \
    --tag "${1:-localhost/pygmy}" "$context"
