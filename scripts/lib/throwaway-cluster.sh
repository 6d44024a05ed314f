# shellcheck shell=bash
# Runs three nodes and a facade for a test: on free ports of loopback, with the data in a temporary
# directory. The processes stop and the data is deleted when the calling script ends. PYGMY_BIN
# names another binary and skips the build.
#
# A script sources scripts/lib/common.sh before this file. `cluster` starts the processes and sets
# URL, `end_cluster` stops them, and `all_alive` fails if one of them ended. `kill_leader` kills the
# leader and sets KILLED, its name, for `start_node`.

readonly TARGET="${CARGO_TARGET_DIR:-target}"
BIN="${PYGMY_BIN:-$TARGET/debug/pygmy}"
# The pid of each process, by name.
declare -A PIDS=()
DIR=$(mktemp -d)
URL=
KILLED=
# A read that requires a future log index waits for it, by default for a short time.
REQUEST_MS=1000

# PYGMY_URL may name another store.
unset PYGMY_URL

end_cluster() {
    local pid
    for pid in ${PIDS[@]+"${PIDS[@]}"}; do kill -TERM "$pid" 2>/dev/null || true; done
    for pid in ${PIDS[@]+"${PIDS[@]}"}; do wait "$pid" 2>/dev/null || true; done
    PIDS=()
    rm -rf "${DIR:?}"/*
}
stop() {
    end_cluster
    rm -rf "$DIR"
}
trap stop EXIT
trap 'exit 130' INT TERM

# start KIND NAME [--set KEY=VALUE]...
start() {
    local kind=$1 name=$2
    shift 2
    "$BIN" "$kind" --config "$DIR/$name.toml" "$@" </dev/null >>"$DIR/$name.log" 2>&1 &
    PIDS[$name]=$!
}

start_node() {
    start serve "$1" --set api.request_timeout_ms="$REQUEST_MS" \
        --set api.legacy_get_buy=true --set api.legacy_restock=true
}

kill_leader() {
    local end=$((SECONDS + 30))
    until [[ $("$BIN" cluster status --json --url "$URL") =~ \"leader\":\"([^\"]+)\" ]]; do
        ((SECONDS < end)) || die "the cluster has had no leader for 30 s"
        sleep 0.1
    done
    KILLED=${BASH_REMATCH[1]}
    kill -KILL "${PIDS[$KILLED]}"
    wait "${PIDS[$KILLED]}" 2>/dev/null || true
    unset "PIDS[$KILLED]"
}

cluster() {
    local n
    URL=$(python3 tests/clients/loopback.py "$DIR")
    for n in node1 node2 node3; do start_node "$n"; done
    start facade facade --set facade.deadline_ms=$((REQUEST_MS + 1000)) \
        --set facade.attempt_timeout_ms=$((REQUEST_MS + 500))
    if ! "$BIN" wait --timeout 60 --url "$URL" ||
        ! "$BIN" policy set commit_until_shipped=false --url "$URL" >/dev/null ||
        ! "$BIN" load config/catalog.csv --url "$URL"; then
        tail -n 5 "$DIR"/*.log >&2
        die "the cluster did not start; see the ends of its logs above"
    fi
}

# Fails if a process ended during the test.
all_alive() {
    local pid
    for pid in "${PIDS[@]}"; do
        if ! kill -0 "$pid" 2>/dev/null; then
            tail -n 20 "$DIR"/*.log >&2
            say "a process of the cluster ended; see the ends of the logs above" >&2
            return 1
        fi
    done
}

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
[[ -x $BIN ]] || die "$BIN is not an executable file"
