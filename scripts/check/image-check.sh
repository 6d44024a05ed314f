#!/usr/bin/env bash
# Checks the compose files and the Kubernetes manifests against their schemas. As root, also runs
# the image: as the manifests' pods (containers.py), and with Compose under podman
# (documents/compose.py). Needs buildah, podman-compose, age, openssl and the programs of podman.sh.
# The variables of static.sh apply.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly TARGET="${CARGO_TARGET_DIR:-target}"

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh
venv image
"$VENV/bin/check-jsonschema" --builtin-schema vendor.compose-spec \
    config/container/{,secured/}compose.yaml
"$VENV/bin/kubernetes-validate" --strict config/kubernetes/{nodes,facade,network,restore}.yaml

if ! unshare --mount --net --pid --fork true 2>/dev/null; then
    say "skipped: running the image needs root and namespaces"
    exit 0
fi
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# The check builds several images of one program.
scripts/build/static.sh "$scratch/static"
export PYGMY_STATIC_BIN=$scratch/static/pygmy

# A separate store, so that the images of this machine stay as they are.
export CONTAINERS_STORAGE_CONF=$scratch/storage.conf BUILDAH_ISOLATION=chroot
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "vfs"
graphroot = "$scratch/images"
runroot = "$scratch/run"
END
IMAGE_BUILDER=buildah scripts/build/image.sh localhost/pygmy
buildah inspect --type image localhost/pygmy >"$scratch/image.json"
container=$(buildah from --pull-never localhost/pygmy)
root=$(buildah mount "$container")
# All processes, mounts and addresses end with these namespaces.
unshare --mount --net --pid --kill-child --mount-proc \
    "$VENV/bin/python" -u scripts/check/containers.py "$root" "$scratch"

scripts/check/podman.sh python3 -Bu scripts/check/documents/compose.py
