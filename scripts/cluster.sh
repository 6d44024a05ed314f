#!/usr/bin/env bash
# Builds the program, and runs `pygmy up` or one of its siblings in this checkout.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly BIN="${PYGMY_BIN:-${CARGO_TARGET_DIR:-target}/release/pygmy}"

usage() {
    cat <<'END'
Usage: scripts/cluster.sh COMMAND

  up [PROFILE]     build, start missing processes, load the catalog (profiles: cluster, seed)
  down             stop all processes; the data stays
  reset            stop all processes and delete their data
  status           show the processes and the members
  kill NAME        kill a process with SIGKILL; NAME can be "leader"
  start NAME       start a process again

PYGMY_BIN names another binary and skips the build.
END
}

case ${1:-} in
    up) command=(up --example --profile "${2:-cluster}") ;;
    down | status) command=("$1") ;;
    reset) command=(down --delete) ;;
    kill | start) command=("$1" "${2:?name a process, for example NODE=node2}") ;;
    -h | --help | help) usage && exit ;;
    *) usage >&2 && exit 2 ;;
esac

if [[ ! -d run && $1 =~ ^(down|reset|status)$ ]]; then
    echo "nothing is running; make cluster-up starts it"
    exit
fi
# The other commands build only if the program is missing, or too old to have them.
if [[ -z ${PYGMY_BIN:-} ]] && { [[ $1 == up ]] || ! "$BIN" help up &>/dev/null; }; then
    cargo build --release --bin pygmy
fi
exec "$BIN" "${command[@]}" --dir . --make
