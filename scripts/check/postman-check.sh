#!/usr/bin/env bash
# Converts the short OpenAPI document with Postman's converter, in both of its modes, and sends each
# request of the collection with Postman's runner to the store of `pygmy up --demo`.
#
# Needs node, npm, curl, ip, and root or user namespaces. PYGMY_BIN names another binary and skips
# the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly OPERATIONS=5
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
PYGMY_BIN=$(realpath "${PYGMY_BIN:-$target/debug/pygmy}")
npm install --silent --no-audit --no-fund --prefix "$target/postman" \
    openapi-to-postmanv2@6.4.6 newman@6.2.2

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# The document names the default port, so this runs in a network of its own.
send_all() {
    ip link set lo up
    "$PYGMY_BIN" up --demo >/dev/null
    token=$("$PYGMY_BIN" token create trial --scope shop --location any)
    curl --fail --silent --output shop.json 'http://127.0.0.1:8080/openapi.json?for=shop'
    for mode in Schema Example; do
        openapi2postmanv2 --spec shop.json --output calls.json \
            --options "parametersResolution=$mode"
        newman run calls.json --env-var "bearerToken=$token" --color off | tee "$mode.log"
        (($(grep -c ' \[200 OK, ' "$mode.log") == OPERATIONS))
    done
}

export -f send_all
export OPERATIONS PYGMY_BIN PATH="$target/postman/node_modules/.bin:$PATH:/usr/sbin:/sbin"
cd "$scratch"
unshare --map-root-user --net --pid --fork --kill-child --mount-proc bash -eo pipefail -c send_all
