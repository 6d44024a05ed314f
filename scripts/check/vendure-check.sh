#!/usr/bin/env bash
# Runs two Vendure shops on PostgreSQL and on one stock in a cluster, and plays the scenes of
# integrations/vendure/scenes.
#
#   scripts/check/vendure-check.sh                   all scenes
#   scripts/check/vendure-check.sh till              those whose names match this pattern
#   scripts/check/vendure-check.sh --without-plugin  the rush in Vendure as delivered, which fails
#
# Needs python3, Node.js 20.19 or 22.12 and npm, and on other systems than Debian's PostgreSQL.
# Vendure is installed below target/, and all data is in a temporary directory. The servers listen
# on loopback, and stop with this script. PYGMY_BIN names another binary and skips its build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

command -v python3 >/dev/null || die "python3 is missing; on Debian: apt-get install python3"
[[ $(node -p process.features.require_module) == true ]] ||
    die "Vendure cannot run on this Node.js; install 20.19, or 22.12 or newer"
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/throwaway-postgres.sh
source scripts/lib/throwaway-postgres.sh

SCENES=$(realpath -m "$TARGET/vendure/scenes/dist")
readonly SCENES
export VENDURE_DISABLE_TELEMETRY=true WITH_PLUGIN=true SCENES_DIR=$DIR
unset "${!APOLLO_@}"
pattern=$*
[[ $pattern != --without-plugin ]] || WITH_PLUGIN=false pattern=rush

# The scenes ask for each start and kill, so that all processes are children of this script.
obey() {
    case $1 in
        kill-leader) kill_leader ;;
        start-killed-node) start_node "$KILLED" ;;
        start-shop)
            env --chdir "$DIR" node "$SCENES/server.js" "${@:2}" </dev/null &>>"$DIR/$2.log" &
            PIDS[$2]=$!
            ;;
        kill-shop)
            kill -KILL "${PIDS[$2]}"
            wait "${PIDS[$2]}" 2>/dev/null || true
            unset "PIDS[$2]"
            ;;
        check-processes) all_alive ;;
        *) die "unknown request of the scenes: $1" ;;
    esac
}

# configure NAME SECTION [LINE]...: adds a certificate and these lines to a section.
configure() {
    printf '%s\n' "tls_cert_file = '$DIR/certs/$1.pem'" "tls_key_file = '$DIR/certs/$1.key'" \
        "${@:3}" | sed -i "/^\[$2\]/r /dev/stdin" "$DIR/$1.toml"
}

# Starts three nodes and a facade, which all require TLS and tokens.
secured_cluster() {
    local name ca=$DIR/certs/ca.pem
    unset PYGMY_TOKEN PYGMY_TOKEN_FILE
    URL=$(python3 tests/clients/loopback.py "$DIR")
    URL=https:${URL#http:}
    "$BIN" certs init --dir "$DIR/certs" >/dev/null
    for name in node1 node2 node3 facade scenes; do
        "$BIN" certs issue "$name" --host 127.0.0.1 --dir "$DIR/certs" >/dev/null
    done
    export PYGMY_CA_FILE=$ca
    for name in node1 node2 node3; do
        configure "$name" api "require_token = true"
        configure "$name" peer "tls_ca_file = '$ca'"
        start_node "$name"
    done
    for name in admin:admin facade:read north:order south:order; do
        (umask 077 && "$BIN" token create "${name%:*}" --scope "${name#*:}" --timeout 60 \
            --config "$DIR/node1.toml" >"$DIR/${name%:*}.token")
    done
    configure facade facade "nodes_ca_file = '$ca'" "token_file = '$DIR/facade.token'" \
        "deadline_ms = $((REQUEST_MS + 1000))" "attempt_timeout_ms = $((REQUEST_MS + 500))"
    start facade facade
    export PYGMY_TOKEN_FILE=$DIR/admin.token
    "$BIN" wait --quiet --timeout 60 --url "$URL"
}

scripts/build/vendure.sh scenes
start_postgres
# The default of a node. The shops keep all CPUs busy.
REQUEST_MS=5000
secured_cluster
mkfifo "$DIR/requests" "$DIR/replies"
node --enable-source-maps "$SCENES/main.js" "$URL" "$pattern" 3>"$DIR/requests" <"$DIR/replies" &
PIDS[scenes]=$!
while read -ra request; do
    obey "${request[@]}" 3>&-
    echo >&3
done <"$DIR/requests" 3>"$DIR/replies"
if ! wait "${PIDS[scenes]}"; then
    cp "$DIR"/*.log "$TARGET/vendure"
    die "a scene failed; see the error above, and the logs in $TARGET/vendure"
fi
unset "PIDS[scenes]"
all_alive
say "passed in $SECONDS s"
