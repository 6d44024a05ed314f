# shellcheck shell=bash
# Runs the servers of integrations/medusa/scenes. A script first sources scripts/lib/common.sh.

command -v python3 >/dev/null || die "python3 is missing; on Debian: apt-get install python3"
command -v php >/dev/null || die "php is missing; on Debian: apt-get install php-cli"
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/secured-cluster.sh
source scripts/lib/secured-cluster.sh
# shellcheck source=scripts/lib/throwaway-postgres.sh
source scripts/lib/throwaway-postgres.sh

MEDUSA=$(realpath -m "$TARGET/medusa")
readonly MEDUSA
export MEDUSA_DISABLE_TELEMETRY=true MEDUSA_DIR=$MEDUSA/shop SCENES_DIR=$DIR
export TILL=$PWD/examples/recipes/till.php
# Medusa would write its settings below the home directory.
readonly MEDUSA_CLI=(
    env --chdir "$MEDUSA_DIR" NODE_ENV=production "XDG_CONFIG_HOME=$DIR" node_modules/.bin/medusa
)

# Migrating takes a minute, so its result is kept beside the packages if pg_dump is installed.
migrate() {
    local dump=$MEDUSA_DIR/node_modules/migrated.sql
    if [[ -f $dump ]]; then
        psql --quiet --set ON_ERROR_STOP=1 --file "$dump" postgres
        return
    fi
    "${MEDUSA_CLI[@]}" db:migrate || return
    "${MEDUSA_CLI[@]}" user --email clerk@example.com --password scenes || return
    if pg_dump --file "$dump.new" postgres; then mv "$dump.new" "$dump"; fi
}

prepare_scenes() {
    scripts/build/medusa.sh scenes
    start_postgres
    migrate </dev/null &>"$MEDUSA/migration.log" || die "cannot migrate; see $MEDUSA/migration.log"
    # The default of a node. The shops keep all CPUs busy.
    REQUEST_MS=5000
    secured_cluster
    create_token west shop
    create_token till channel --channel till
}

# The scenes ask for each start and kill, so that all processes are children of this script.
obey() {
    case $1 in
        kill-leader) kill_leader ;;
        start-killed-node) start_node "$KILLED" ;;
        kill-facade) kill_process facade ;;
        start-facade) start facade facade && "$BIN" wait --quiet --timeout 60 --url "$URL" ;;
        back-up) back_up ;;
        restore) restore ;;
        start-medusa)
            "${MEDUSA_CLI[@]}" start --host 127.0.0.1 --port "$3" </dev/null &>>"$DIR/$2.log" &
            PIDS[$2]=$!
            ;;
        start-shop)
            env --chdir "$DIR" SHOP="$2" node "$VENDURE_SCENES/server.js" &>>"$DIR/$2.log" &
            PIDS[$2]=$!
            ;;
        kill-shop) kill_process "$2" ;;
        install-plugins) install_plugins "$2" ;;
        start-prometheus)
            prometheus --config.file "$DIR/prometheus.yml" --web.listen-address "127.0.0.1:$2" \
                --storage.tsdb.path "$DIR/prometheus" </dev/null &>>"$DIR/prometheus.log" &
            PIDS[prometheus]=$!
            ;;
        check-processes) all_alive ;;
        *) die "unknown request of the scenes: $1" ;;
    esac
}

# play PROGRAM [ARGUMENT]...
play() {
    local request program=$MEDUSA/plugin/scenes/dist/plugin/scenes/$1
    mkfifo "$DIR/requests" "$DIR/replies"
    node --enable-source-maps "$program" "$URL" "${@:2}" 3>"$DIR/requests" <"$DIR/replies" &
    PIDS[scenes]=$!
    while read -ra request; do
        obey "${request[@]}" </dev/null 3>&-
        echo >&3
    done <"$DIR/requests" 3>"$DIR/replies"
    cp "$DIR"/*.log "$MEDUSA"
    wait "${PIDS[scenes]}" || die "a scene failed; see the error above, and the logs in $MEDUSA"
    unset "PIDS[scenes]"
    all_alive
    say "passed in $SECONDS s"
}
