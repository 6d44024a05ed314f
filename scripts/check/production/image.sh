#!/usr/bin/env bash
# Builds the files of a bare Debian machine with systemd in DIRECTORY/root, unless this version of
# the script has done so. Needs root and mmdebstrap.
#
#   scripts/check/production/image.sh DIRECTORY
#
# The machine will reach no mirror, so its only source has the packages that the manual installs.

set -euo pipefail

# shellcheck source=scripts/lib/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../lib/common.sh"

readonly DIRECTORY=$1 ROOT=$1/root MIRROR=/var/local/mirror
cmp -s "$0" "$DIRECTORY/recipe" && exit
say "building the machine in $DIRECTORY"
rm -rf --one-file-system "$DIRECTORY"
mkdir -p "$DIRECTORY"

# The package needs the C library of the system that has built it.
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
# shellcheck disable=SC2016
download='mkdir -p "$1'$MIRROR'/partial" && APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get -qq \
    -o Dir::Cache::Archives="$1'$MIRROR'" install --download-only caddy curl age'
mmdebstrap --quiet --variant=apt --include=systemd-sysv,ca-certificates,tzdata \
    --dpkgopt=force-unsafe-io --customize-hook="$download" \
    "$suite" "$ROOT" http://deb.debian.org/debian
(cd "$ROOT$MIRROR" && dpkg-scanpackages . >Packages 2>/dev/null)
echo "deb [trusted=yes] file:$MIRROR ./" >"$ROOT/etc/apt/sources.list"
chroot "$ROOT" apt-get -qq update

: >"$ROOT/etc/resolv.conf"
systemctl --quiet --root "$ROOT" mask getty.target console-getty.service timers.target
cp "$0" "$DIRECTORY/recipe"
