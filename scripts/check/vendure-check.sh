#!/usr/bin/env bash
# Runs three Vendure shops on PostgreSQL and on one stock in a cluster, and plays the scenes of
# integrations/vendure/scenes.
#
#   scripts/check/vendure-check.sh                   all scenes
#   scripts/check/vendure-check.sh till              those whose names match this pattern
#   scripts/check/vendure-check.sh --without-plugin  the rush in Vendure as delivered, which fails
#
# Needs python3, Node.js 26 and npm, and on other systems than Debian's PostgreSQL.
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
# shellcheck source=scripts/lib/secured-cluster.sh
source scripts/lib/secured-cluster.sh
# shellcheck source=scripts/lib/throwaway-postgres.sh
source scripts/lib/throwaway-postgres.sh

SCENES=$(realpath -m "$TARGET/vendure/scenes/dist")
readonly SCENES
export VENDURE_DISABLE_TELEMETRY=true WITH_PLUGIN=true SCENES_DIR=$DIR VENDURE_SCENES=$SCENES
unset "${!APOLLO_@}"
pattern=$*
[[ $pattern != --without-plugin ]] || WITH_PLUGIN=false pattern=rush

# The scenes ask for each start and kill, so that all processes are children of this script.
obey() {
    case $1 in
        kill-leader) kill_leader ;;
        start-killed-node) start_node "$KILLED" ;;
        start-shop)
            env --chdir "$DIR" SHOP="$2" node "$SCENES/server.js" </dev/null &>>"$DIR/$2.log" &
            PIDS[$2]=$!
            ;;
        kill-shop) kill_process "$2" ;;
        back-up) back_up ;;
        restore) restore ;;
        check-processes) all_alive ;;
        *) die "unknown request of the scenes: $1" ;;
    esac
}

scripts/build/vendure.sh scenes
start_postgres
# Vendure's times have no zone, so the shops get another one than their database.
export TZ=Pacific/Chatham
# The default of a node. The shops keep all CPUs busy.
REQUEST_MS=5000
secured_cluster
create_token north shop
create_token east shop
create_token south order
mkfifo "$DIR/requests" "$DIR/replies"
node --enable-source-maps "$SCENES/main.js" "$URL" "$pattern" 3>"$DIR/requests" <"$DIR/replies" &
PIDS[scenes]=$!
while read -ra request; do
    obey "${request[@]}" </dev/null 3>&-
    echo >&3
done <"$DIR/requests" 3>"$DIR/replies"
if ! wait "${PIDS[scenes]}"; then
    cp "$DIR"/*.log "$TARGET/vendure"
    die "a scene failed; see the error above, and the logs in $TARGET/vendure"
fi
unset "PIDS[scenes]"
all_alive
say "passed in $SECONDS s"
