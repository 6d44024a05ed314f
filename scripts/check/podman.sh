#!/usr/bin/env bash
# Runs a command beside a podman of its own, to which `docker` and `docker compose` connect. Needs
# root, podman, runc, netavark, aardvark-dns, iptables, ip and micromamba.
#
#   scripts/check/podman.sh COMMAND...
#
# The engine has its own storage, network and /mnt, so the containers of this machine stay as they
# are. The command's edits to config/container go to a copy.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

readonly PACKAGES=(docker-cli docker-compose)
TOOLS=$(realpath -m "${CARGO_TARGET_DIR:-target}/compose")
readonly TOOLS START_SECONDS=60

if (($$ != 1)); then
    [[ -x $TOOLS/bin/docker-compose ]] ||
        micromamba create --quiet --yes --prefix "$TOOLS" -c conda-forge "${PACKAGES[@]}" ||
        die "cannot install ${PACKAGES[*]}; this needs micromamba and conda-forge"
    scratch=$(mktemp -d)
    trap 'rm -rf --one-file-system "$scratch"' EXIT
    # All processes, mounts and addresses end with these namespaces.
    unshare --mount --net --pid --kill-child --mount-proc scripts/check/podman.sh "$scratch" "$@"
    exit
fi
scratch=$1
shift

ip link set lo up
mkdir -p "$scratch"/{mnt,docker/cli-plugins} /var/lib/containers
for directory in /run /dev/shm /var/lib/containers; do mount -t tmpfs tmpfs "$directory"; done
mount --bind "$scratch/mnt" /mnt
cp -r config/container "$scratch/config"
find "$scratch/config" -name .env -delete -o -name key.txt -delete
mount --bind "$scratch/config" config/container

unset "${!DOCKER_@}" "${!COMPOSE_@}" "${!CONTAINER_@}" PYGMY_IMAGE PYGMY_ARCHIVE
export CONTAINERS_CONF=$scratch/containers.conf CONTAINERS_STORAGE_CONF=$scratch/storage.conf
export DOCKER_HOST=unix:///run/podman.sock DOCKER_CONFIG=$scratch/docker
export PATH=$DOCKER_CONFIG:$PATH:/usr/sbin:/sbin
echo '{}' >"$DOCKER_CONFIG/config.json"
ln -s "$TOOLS/bin/docker" "$DOCKER_CONFIG"
ln -s "$TOOLS/bin/docker-compose" "$DOCKER_CONFIG/cli-plugins"
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "vfs"
graphroot = "$scratch/storage"
runroot = "/run/containers/storage"
END
# crun refuses hybrid cgroups, and podman's default limits may exceed those of this machine.
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
log_driver = "k8s-file"

[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"

[network]
network_backend = "netavark"
network_config_dir = "$scratch/networks"
END

podman system service --time 0 "$DOCKER_HOST" &>"$scratch/service.log" &
until docker version &>/dev/null; do
    ((SECONDS < START_SECONDS)) || die "podman has not started: $(<"$scratch/service.log")"
    sleep 0.1
done
# podman leaves the health checks to timers of systemd, which does not run here.
while sleep 1; do
    podman ps --quiet --filter health=starting | xargs -rn1 podman healthcheck run || true
done &>/dev/null &
# Debian 12's netavark gives a bridge no MAC address, so the address would change with the bridge's
# ports, and the containers would lose their DNS server for up to a minute.
ip -oneline monitor link | while read -r _ name details; do
    if [[ $name == podman* && $details != *' 02:00:00:00:00:01 '* ]]; then
        ip link set "${name%:}" address 02:00:00:00:00:01 || true
    fi
done &>/dev/null &

# Removing the containers also removes their cgroups, which no namespace ends.
trap 'podman rm --all --force --time 0 &>/dev/null || true' EXIT
"$@"
