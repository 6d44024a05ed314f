#!/usr/bin/env bash
# Builds the program, and runs `pygmy up` or one of its siblings in this checkout.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() {
    cat <<'END'
Usage: scripts/cluster.sh COMMAND

  up [PROFILE]     build, start missing processes, load the catalog (profiles: cluster, seed)
  demo             build without optimization, and start an invented business in run/demo
  down             stop all processes; the data stays
  reset            stop all processes and delete their data
  status           show the processes and the members
  kill NAME        kill a process with SIGKILL; NAME can be "leader"
  start NAME       start a process again

The other commands address the cluster that up or demo has started last.
PYGMY_BIN names another binary and skips the build.
END
}

case ${1:-} in
    up) command=(up --example --profile "${2:-cluster}") ;;
    demo) command=(up --demo) ;;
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
build=release
if [[ $1 == demo || ($1 != up && -e run/demo/chosen) ]]; then build=demo; fi
readonly BIN="${PYGMY_BIN:-${CARGO_TARGET_DIR:-target}/$build/pygmy}"
# The other commands build only if the program is missing, or too old to have them.
if [[ -z ${PYGMY_BIN:-} ]] && { [[ $1 =~ ^(up|demo)$ ]] || ! "$BIN" help up &>/dev/null; }; then
    cargo build --profile "$build" --bin pygmy
fi
"$BIN" "${command[@]}" --make
if [[ $1 == demo && -z ${PYGMY_BIN:-} ]]; then
    printf '\nThe program is %s, and `help` lists its commands.\n' "$BIN"
    echo "This build is not optimized, so do not measure it; make cluster-up builds the fast one."
fi
