#!/usr/bin/env bash
# Builds the tarball, and runs its program on a bare Debian: a secured store sells, under a host
# name from DNS. Needs root, mmdebstrap, dnsmasq and ip. The variables of static.sh apply.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
PATH+=:/usr/sbin:/sbin

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

# The current release, which need not have the C library of this machine.
readonly SUITE=stable

if ! unshare --mount --net --pid --fork true 2>/dev/null; then
    say "skipped: running the tarball needs root and namespaces"
    exit 0
fi
scratch=$(mktemp -d)
trap 'rm -rf --one-file-system "$scratch"' EXIT
root=$scratch/root

mmdebstrap --quiet --variant=essential --dpkgopt=force-unsafe-io "$SUITE" "$root" \
    http://deb.debian.org/debian
scripts/build/tarball.sh "$root/root"
cp config/catalog.csv "$root/root"
echo 'nameserver 127.0.0.1' >"$root/etc/resolv.conf"
cat >"$root/root/check" <<'END'
set -euo pipefail
trap 'echo "failed: $BASH_COMMAND" >&2' ERR
cd
sha256sum --check pygmy-*.tar.gz.sha256
tar -xf pygmy-*.tar.gz
install pygmy-*/pygmy /usr/local/bin

grep -q 'Permission is hereby granted' pygmy-*/LICENSE-MIT
grep -q 'Apache License' pygmy-*/LICENSE-APACHE
grep -q '^openraft ' pygmy-*/third-party-notices
grep -q '^The GNU C Library' pygmy-*/third-party-notices
[[ $(ldd /usr/local/bin/pygmy 2>&1 || true) =~ statically\ linked|not\ a\ dynamic ]]

pygmy cluster init --address stock.test --no-start
pygmy serve --config ~/.local/state/pygmy/node.toml 2>node.log &
pygmy wait --quiet || { cat node.log; exit 1; }
pygmy load catalog.csv
pygmy buy 5
pygmy verify
END

# All processes, mounts and addresses end with these namespaces.
# shellcheck disable=SC2016
unshare --mount --net --pid --kill-child --mount-proc bash -ec '
    ip link set lo up
    dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts \
        --local=/test/ --host-record=stock.test,127.0.0.1
    mount -t proc proc "$0/proc"
    chroot "$0" env -i HOME=/root PATH=/usr/local/bin:/usr/bin bash /root/check || exit' "$root"
say "the program sells on Debian $(<"$root/etc/debian_version")"
