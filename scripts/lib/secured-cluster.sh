# shellcheck shell=bash
# Lets the cluster of scripts/lib/throwaway-cluster.sh require TLS and tokens, and restores it.

# configure NAME SECTION [LINE]...: adds a certificate and these lines to a section.
configure() {
    printf '%s\n' "tls_cert_file = '$DIR/certs/$1.pem'" "tls_key_file = '$DIR/certs/$1.key'" \
        "${@:3}" | sed -i "/^\[$2\]/r /dev/stdin" "$DIR/$1.toml"
}

# create_token NAME SCOPES [FLAG]...: into the file NAME.token.
create_token() (
    umask 077
    unset PYGMY_TOKEN_FILE
    "$BIN" token create "$1" --scope "${@:2}" --timeout 60 --config "$DIR/node1.toml" \
        >"$DIR/$1.token"
)

# Starts three nodes and a facade. Later commands use the token `admin`.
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
    create_token admin admin
    create_token facade read
    configure facade facade "nodes_ca_file = '$ca'" "token_file = '$DIR/facade.token'" \
        "deadline_ms = $((REQUEST_MS + 1000))" "attempt_timeout_ms = $((REQUEST_MS + 500))"
    start facade facade
    export PYGMY_TOKEN_FILE=$DIR/admin.token
    "$BIN" wait --quiet --timeout 60 --url "$URL"
}

# kill_process NAME...
kill_process() {
    local name
    for name in "$@"; do
        kill -KILL "${PIDS[$name]}"
        wait "${PIDS[$name]}" 2>/dev/null || true
        unset "PIDS[$name]"
    done
}

back_up() { "$BIN" backup "$DIR/store.backup" --force --url "$URL" >/dev/null; }

# Replaces the cluster by a new one with the data of `back_up`.
restore() {
    local name
    kill_process facade node1 node2 node3
    rm -r "$DIR"/node?/data
    "$BIN" restore --config "$DIR/node1.toml" "$DIR/store.backup" >/dev/null
    start_node node1
    for name in node2 node3; do
        start serve "$name" --join --set api.request_timeout_ms="$REQUEST_MS"
    done
    start facade facade
    "$BIN" wait --quiet --timeout 60 --url "$URL"
}
