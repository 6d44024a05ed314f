#!/usr/bin/env bash
# Runs the programs of examples/ as a shop does, against three nodes and a facade, while the leader
# is killed and started again. scripts/check/shop_examples.py has the customers, and compares
# the store with what they bought.
#
#   scripts/check/shop-examples-check.sh                    Rust, Python and TypeScript; 30 s
#   scripts/check/shop-examples-check.sh python typescript  only these
#
# Needs curl and python3, and for TypeScript node and npm. The clients are built below target/.
# They and the data of the servers are in a temporary directory. The servers listen on free ports of
# loopback, and stop with this script. PYGMY_BIN names another binary and skips its build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# Customers of each language.
readonly CUSTOMERS=34

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

for command in curl python3; do
    command -v "$command" >/dev/null ||
        die "$command is missing; on Debian: apt-get install $command"
done
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/client-packages.sh
source scripts/lib/client-packages.sh

# The command of an example in each language; % is its name.
declare -rA COMMANDS=(
    [rust]="$TARGET/debug/examples/%"
    [python]="$DIR/python/bin/python -u examples/%/%.py"
    [typescript]="node $DIR/typescript/%.ts"
)

build() {
    case $1 in
        # With the features of `cargo test --workspace`, which has built them before in .ci/run.
        rust) cargo build --workspace --example checkout --example feed ;;
        python) install_wheel "$DIR/python" ;;
        typescript) install_npm_package "$DIR/typescript" ;;
    esac
}

# Waits until the store has an order with this number. Fails if the customers have ended.
await_order() {
    until curl --silent --fail --output /dev/null "$URL/v1/orders/$1"; do
        kill -0 "${PIDS[shop]}" 2>/dev/null || return 1
        sleep 0.1
    done
}

languages=("$@")
((${#languages[@]} > 0)) || languages=(rust python typescript)
programs=()
for language in "${languages[@]}"; do
    [[ -v COMMANDS[$language] ]] ||
        die "unknown language $language; choose from ${!COMMANDS[*]}"
    build "$language" || die "cannot build the examples in $language; see the error above"
    programs+=("$language=${COMMANDS[$language]}")
done

cluster
PYTHONPATH=tests/clients \
    python3 -B scripts/check/shop_examples.py "$URL" "$DIR" "$CUSTOMERS" "${programs[@]}" &
PIDS[shop]=$!
orders=$((CUSTOMERS * ${#languages[@]}))
if await_order $((orders / 4)); then
    kill_leader
    say "$KILLED, the leader, was killed"
    await_order $((orders / 2)) || true
    start_node "$KILLED"
    say "$KILLED was started again"
fi
if ! wait "${PIDS[shop]}"; then
    tail -n 10 "$DIR"/*.log >&2
    die "the programs failed; see the error and the ends of the logs above"
fi
unset "PIDS[shop]"
all_alive
