# shellcheck shell=bash
# Runs PostgreSQL beside the cluster of scripts/lib/throwaway-cluster.sh, which also stops it.
#
# `start_postgres` sets the variables of its clients. The server has no port, only a socket in a
# private directory. POSTGRES_BIN names the directory of its programs, or `download`. By default
# they are the installed ones, and if there are none, they are downloaded.

# Unpacks Debian's packages, with the libraries that are missing here. Installing them would need
# root, and start a server.
download_postgres() (
    command -v apt-get >/dev/null || die "PostgreSQL is missing; install it, or set POSTGRES_BIN"
    say "downloading PostgreSQL"
    umask 022
    mkdir -p "$1/lists/partial" "$1/cache"
    cd "$1"
    local server missing archive apt=(-qq -o "Dir::State::Lists=$1/lists" -o "Dir::Cache=$1/cache")
    ((EUID != 0)) || chown _apt .
    apt-get "${apt[@]}" update
    server=$(apt-cache "${apt[@]}" depends postgresql | grep -o 'postgresql-[0-9]\+' | tail -n 1)
    missing=$(apt-get "${apt[@]}" install --simulate --no-install-recommends "$server" |
        sed -n 's/^Inst \(lib[^ ]*\).*/\1/p')
    # shellcheck disable=SC2086
    apt-get "${apt[@]}" download "$server" $missing
    for archive in ./*.deb; do dpkg-deb --extract "$archive" .; done
)

# The directory with the server's programs, or `download`.
find_postgres() {
    local initdb
    for initdb in "$(command -v initdb)" /usr/lib/postgresql/*/bin/initdb; do
        [[ -x $initdb ]] && dirname "$(realpath "$initdb")" && return
    done
    echo download
}

start_postgres() {
    local bin=${POSTGRES_BIN:-$(find_postgres)} data=$DIR/postgres libraries
    local run=(env --chdir "$data")
    mkdir -m 700 "$data"
    # PostgreSQL refuses to run as root. 65534 is the user without rights.
    if ((EUID == 0)); then
        chmod 711 "$DIR"
        chown 65534:65534 "$data"
        run=(setpriv --reuid 65534 --regid 65534 --clear-groups "${run[@]}")
    fi
    if [[ $bin == download ]]; then
        download_postgres "$DIR/debian"
        bin=$(echo "$DIR"/debian/usr/lib/postgresql/*/bin)
        libraries=$(printf '%s:' "$DIR"/debian/{,usr/}lib/*-linux-*)
        run+=("LD_LIBRARY_PATH=${libraries%:}")
    fi
    # They may name another server.
    unset "${!PG@}"
    export PGHOST=$data PGPORT=5432 PGUSER=shop
    "${run[@]}" "$bin/initdb" --pgdata "$data" --username "$PGUSER" --auth trust --no-sync \
        --no-locale --encoding UTF8 >/dev/null
    "${run[@]}" "$bin/postgres" -D "$data" -k "$data" -c listen_addresses= -c fsync=off -c jit=off \
        -c max_connections=200 </dev/null &>"$DIR/postgres.log" &
    PIDS[postgres]=$!
    until grep -qs '^ready' "$data/postmaster.pid"; do
        all_alive || die "PostgreSQL did not start"
        sleep 0.1
    done
}
