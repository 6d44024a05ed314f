#!/bin/sh
# Builds the chaos test and runs it with all options. The test injects faults into a cluster under
# load and checks that no data is lost. docs/reliability.md lists the faults.
#   tests/chaos.sh --seconds 60 --seed 7
#   tests/chaos.sh --nodes 5 --faults clock,partition,kill
#   tests/chaos.sh failover --repeat 10
#   tests/chaos.sh bench --op buy
# scripts/check/upgrade-check.sh runs `upgrade`, which needs the program of another commit.
# CHAOS_FEATURES=sabotage builds the nodes with that cargo feature, CHAOS_PROFILE=dev without
# optimization.
set -eu
cd "$(dirname "$0")/.."
profile="${CHAOS_PROFILE:-release}"
# With two commands, cargo would compile shared dependencies twice, each time with other features.
targets="--package pygmy --package pygmy-chaos --bins"
# With an example, the libraries have the features of `make test`, and are not built again.
[ "$profile" = dev ] && targets="--workspace --bin pygmy --bin pygmy-chaos --example fake_node"
# shellcheck disable=SC2086
cargo build --profile "$profile" $targets ${CHAOS_FEATURES:+--features "pygmy/$CHAOS_FEATURES"}
target="${CARGO_TARGET_DIR:-target}/$profile"
# The directory of the dev profile is named debug.
[ "$profile" = dev ] && target="${target%dev}debug"
# --bin is an option of the subcommand, if there is one.
case "${1:-}" in
failover | bench | upgrade)
    command=$1
    shift
    exec "$target/pygmy-chaos" "$command" --bin "$target/pygmy" "$@"
    ;;
esac
exec "$target/pygmy-chaos" --bin "$target/pygmy" "$@"
