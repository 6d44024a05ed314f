#!/usr/bin/env bash
# Tries the Debian package under systemd, on an emulated machine without a network. The scenes are
# in systemd/scenes.sh.
#
# Needs root on Debian for x86-64, and the packages qemu-system-x86, mmdebstrap and e2fsprogs.
# Nothing is installed on this machine. The image and the logs stay in target/systemd. PYGMY_BIN and
# PYGMY_OLD_BIN name ready programs of this checkout and of the old commit, and skip their builds.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

# The last release whose package has conffiles.
readonly OLD_COMMIT=824ff40
readonly TIME_LIMIT=40m
TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
readonly TARGET DIRECTORY=$TARGET/systemd

((EUID == 0)) || die "the image of the machine has files of several users; run this as root"
for tool in qemu-system-x86_64 mmdebstrap mke2fs; do
    command -v "$tool" >/dev/null ||
        die "$tool is missing; run: apt-get install qemu-system-x86 mmdebstrap e2fsprogs"
done
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/disk" "$scratch/old"

# The emulated machine would need minutes to decompress the packages.
export DPKG_DEB_COMPRESSOR_TYPE=none
[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
old_program=$(realpath "${PYGMY_OLD_BIN:-$(scripts/build/build-commit.sh $OLD_COMMIT)}")
PYGMY_BIN=${PYGMY_BIN:-$TARGET/debug/pygmy} scripts/build/package.sh "$scratch/disk/new.deb"
git archive $OLD_COMMIT | tar -x -C "$scratch/old"
# The rest of that script builds the clients and the plugin.
sed -i '/^dpkg-deb .* --build /q' "$scratch/old/scripts/package.sh"
PYGMY_BIN=$old_program CARGO_TARGET_DIR=$scratch/old/target "$scratch/old/scripts/package.sh"
mv "$scratch"/old/target/package/*.deb "$scratch/disk/old.deb"
cp scripts/check/systemd/scenes.sh "$scratch/disk"
mke2fs -q -t ext4 -d "$scratch/disk" "$scratch/disk.img" 2G >/dev/null

scripts/check/systemd/image.sh "$DIRECTORY/machine"
say "booting; the console is in $DIRECTORY/console.log"
# With `-icount`, the machine's clock counts instructions, so that no time limit ends because the
# emulation is slow.
# With `norandmaps`, the emulator translates the code of a program once, and not for each process.
timeout --foreground $TIME_LIMIT qemu-system-x86_64 -nodefaults -display none -nic none \
    -accel tcg -smp 1 -m 2G -icount shift=0 -rtc clock=vm -kernel "$DIRECTORY/machine/vmlinuz" \
    -append "root=/dev/nvme0n1 rw console=ttyS0 quiet norandmaps mitigations=off" \
    -drive "id=root,if=none,format=raw,snapshot=on,file=$DIRECTORY/machine/root.img" \
    -drive "id=check,if=none,format=raw,readonly=on,file=$scratch/disk.img" \
    -device nvme,serial=disks -device nvme-ns,drive=root,nsid=1 -device nvme-ns,drive=check,nsid=2 \
    -serial "file:$DIRECTORY/console.log" -serial stdio </dev/null |
    tee "$DIRECTORY/scenes.log" || die "the emulator has failed, or has run for $TIME_LIMIT"
grep -q '^all scenes passed' "$DIRECTORY/scenes.log" ||
    die "a scene has failed; see above, and $DIRECTORY/console.log"
