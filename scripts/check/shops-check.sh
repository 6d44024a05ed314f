#!/usr/bin/env bash
# Runs PostgreSQL, a Vendure shop, a Medusa shop, the till in PHP and a secured cluster, and lets
# them sell one stock: integrations/medusa/scenes/shops.ts. The shops begin with the plugins of
# 0.6.0, and Prometheus watches the till.
#
# Needs what scripts/check/medusa-check.sh needs, and prometheus, which it takes from Debian if it
# is missing. Both shops are installed below target/, and all data is in a temporary directory. The
# servers listen on loopback, and stop with this script.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/medusa-scenes.sh
source scripts/lib/medusa-scenes.sh
readonly RELEASED_PLUGINS_COMMIT=bcdcb34
# shellcheck source=scripts/lib/released-plugins.sh
source scripts/lib/released-plugins.sh

VENDURE_SCENES=$(realpath -m "$TARGET/vendure/scenes/dist")
export VENDURE_DISABLE_TELEMETRY=true VENDURE_SCENES ALERTS=$PWD/config/monitoring/alerts.yml
unset "${!APOLLO_@}"

# Installing the package would start a server.
find_prometheus() {
    local copy
    copy=$(realpath -m "$TARGET/prometheus")
    PATH+=:$copy/usr/bin
    command -v prometheus >/dev/null && return
    mkdir -p "$copy"
    (cd "$copy" && apt-get download prometheus && dpkg-deb --extract prometheus_*.deb .) ||
        die "prometheus is missing; install it"
}

# install_plugins released|present
install_plugins() {
    local from=$TARGET to shop
    [[ $1 == present ]] || from=$RELEASED
    for to in "$MEDUSA_DIR/node_modules/pygmy-medusa-plugin" \
        "$VENDURE_SCENES/../node_modules/pygmy-vendure-plugin"; do
        rm -r "$to" && mkdir "$to"
        shop=${to##*/pygmy-}
        tar -xzf "$from/${shop%-plugin}/${to##*/}"-*.tgz -C "$to" --strip-components 1
    done
}

find_prometheus
for plugin in vendure medusa; do in_release "scripts/build/$plugin.sh" package; done
scripts/build/vendure.sh scenes
prepare_scenes
create_token north shop
create_token prometheus monitoring
play shops.js
