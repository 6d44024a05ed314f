#!/usr/bin/env bash
# Executes the commands of docs/operating/: scripts/check/documents/guide.py. Takes about a minute.
#
# Each machine is a network namespace. A bridge connects them, and reaches no other addresses.
# Needs python3, ip, age, jq, and root or user namespaces. PYGMY_BIN names another binary and skips
# the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
program=$(realpath "${PYGMY_BIN:-${CARGO_TARGET_DIR:-target}/debug/pygmy}")
# With the namespace of pids, no server outlives the scenario.
namespaces=(--net --pid --fork --kill-child --mount-proc)
((EUID == 0)) || namespaces+=(--map-root-user)
PATH="$PATH:/usr/sbin:/sbin" exec unshare "${namespaces[@]}" bash -ec '
    ip link set lo up
    mount -t tmpfs tmpfs /mnt
    ip link add lan up type bridge
    python3 -B scripts/check/documents/guide.py "$0" || exit' "$program"
