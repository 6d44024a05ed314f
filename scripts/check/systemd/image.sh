#!/usr/bin/env bash
# Builds a Debian machine with systemd in a directory, as `vmlinuz` and `root.img`, unless this
# version of the script has done so. Needs root, mmdebstrap and mke2fs.
#
#   scripts/check/systemd/image.sh DIRECTORY
#
# At each boot, the machine mounts its second disk at /check, and runs /check/scenes.sh.

set -euo pipefail

# shellcheck source=scripts/lib/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../lib/common.sh"

readonly DIRECTORY=$1 ROOT=$1/root
cmp -s "$0" "$DIRECTORY/recipe" && exit
say "building the machine in $DIRECTORY"
rm -rf --one-file-system "$DIRECTORY"
mkdir -p "$DIRECTORY"

# The package needs the C library of the system that has built it.
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
# The kernel has NVMe and ext4 built in, so it needs no modules, no initramfs and no udev, which
# take minutes under emulation.
# shellcheck disable=SC2016
kernel='cd "$1" && export APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" &&
    apt-get -qq download $(apt-cache depends linux-image-cloud-amd64 | sed -n "s/.*Depends://p")'
mmdebstrap --quiet --variant=apt --include=systemd-sysv --dpkgopt=force-unsafe-io \
    --customize-hook="$kernel" "$suite" "$ROOT" http://deb.debian.org/debian
dpkg-deb --fsys-tarfile "$ROOT"/linux-image-*.deb |
    tar -xO --wildcards './boot/vmlinuz-*' >"$DIRECTORY/vmlinuz"
rm "$ROOT"/linux-image-*.deb "$ROOT/etc/dpkg/dpkg.cfg.d/99mmdebstrap"

echo shop >"$ROOT/etc/hostname"
mkdir "$ROOT/check"
cat >"$ROOT/etc/systemd/system/check.service" <<'END'
[Unit]
After=multi-user.target
FailureAction=poweroff

[Service]
Type=oneshot
ExecStartPre=mount -o ro /dev/nvme0n2 /check
ExecStart=/check/scenes.sh
Environment=HOME=/root
StandardOutput=tty
TTYPath=/dev/ttyS1

[Install]
WantedBy=graphical.target
END
systemctl --quiet --root "$ROOT" enable check.service
systemctl --quiet --root "$ROOT" mask getty.target timers.target systemd-pstore.service

mke2fs -q -t ext4 -d "$ROOT" "$DIRECTORY/root.img" 3G
rm -rf --one-file-system "$ROOT"
cp "$0" "$DIRECTORY/recipe"
