#!/usr/bin/env bash
# Lints the shop of examples/web-shop, runs its own tests, and then the faults of web_shop.py.
#
#   scripts/check/web-shop-check.sh [ARGUMENT OF PYTEST]...
#
# Needs python3 3.11, ip, and root or user namespaces. The faults have a network and pids of their
# own, so they leave no process behind. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly TARGET="${CARGO_TARGET_DIR:-target}"
# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
program=$(realpath "${PYGMY_BIN:-$TARGET/debug/pygmy}")
venv web-shop
tools=$(realpath "$VENV")/bin
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

unset "${!PYGMY_@}"
export PYGMY_BIN=$program PYGMY_DIR=$scratch/no-machine PYGMY_URL=http://127.0.0.1:8080
export PYTHONPATH=$PWD/examples/web-shop:$PWD/client/python/src PYTHONDONTWRITEBYTECODE=1
export DJANGO_SETTINGS_MODULE=shop.settings PATH=$PATH:/usr/sbin:/sbin

sources=(examples/web-shop scripts/check/web_shop.py)
"$tools/ruff" --config client/python/ruff.toml check --no-cache "${sources[@]}"
"$tools/ruff" --config client/python/ruff.toml format --no-cache --diff "${sources[@]}"
"$tools/mypy" --config-file examples/web-shop/mypy.ini --cache-dir "$TARGET/web-shop-mypy" \
    examples/web-shop/shop

launcher=(unshare --net --pid --fork --kill-child --mount-proc)
((EUID == 0)) || launcher+=(--map-root-user)
"${launcher[@]}" bash -c 'ip link set lo up && "$@"; exit' - "$tools/pytest" --quiet \
    -p no:cacheprovider --basetemp "$scratch/tests" scripts/check/web_shop.py "$@"
