#!/usr/bin/env bash
# Executes docs/operating/production.md: scripts/check/production/scenes.py. Takes some minutes.
#
# Each machine is a bare Debian with systemd, in namespaces of its own. A bridge connects the
# machines, a bucket and Pebble, their only certificate authority, and reaches no other addresses.
# Needs root, rclone, and the Debian packages that `production` in .ci/run names. The image of the
# machines stays in target/production. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
readonly TARGET SCENES=${PRODUCTION_SCENES:-scripts/check/production/scenes.py}

# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh
venv clients
"$VENV/bin/ruff" --config client/python/ruff.toml check --no-cache scripts/check/production
"$VENV/bin/ruff" --config client/python/ruff.toml format --no-cache --diff scripts/check/production

cgroups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET || true)
cgroup=$cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/pygmy-production-$$
if ((EUID != 0)) || ! unshare --mount --net --pid --fork true || [[ -z $cgroups ]] ||
    ! mkdir "$cgroup"; then
    say "skipped: the machines need root, namespaces and cgroup2"
    exit 0
fi
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"; find "$cgroup" -depth -type d -delete' EXIT
for tool in mmdebstrap systemd-nspawn pebble caddy nft rclone; do
    command -v "$tool" >/dev/null || die "$tool is missing; run .ci/run tools production"
done

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
PYGMY_BIN=$(realpath "${PYGMY_BIN:-$TARGET/debug/pygmy}")
export PYGMY_BIN
DPKG_DEB_COMPRESSOR_TYPE=none scripts/build/package.sh "$scratch/pygmy_test.deb" >/dev/null
scripts/check/production/image.sh "$TARGET/production"
# All processes, mounts and addresses end with these namespaces.
PYTHONPATH=scripts/check/documents:scripts/check/production \
    unshare --mount --net --pid --fork --kill-child --mount-proc \
    python3 -Bu "$SCENES" "$TARGET/production/root" "$scratch" "${cgroup#"$cgroups"}"
