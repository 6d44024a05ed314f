#!/usr/bin/env bash
# Checks what needs no WordPress of the plugin for WooCommerce: the format and the lints of all its
# files, and the types and tests of plugin/src/Core, which run against a secured cluster.
#
# Needs python3, and Debian's packages php-cli, php-curl, phpunit and php-codesniffer. The first run
# compiles mago, the formatter and type checker, below target/. The servers listen on loopback, and
# stop with this script. PYGMY_BIN names another binary and skips its build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly PLUGIN=integrations/woocommerce
readonly MAGO_VERSION=1.59.0
readonly WRONG_USES='non-existent-(method|property|class.*)|too-.*-arguments|invalid-.*argument'

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
for command in python3 phpunit phpcs; do
    command -v "$command" >/dev/null || die "$command is missing; see the first lines of $0"
done
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/secured-cluster.sh
source scripts/lib/secured-cluster.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

tools=$(realpath -m "$TARGET/mago-$MAGO_VERSION")
[[ -x $tools/bin/mago ]] ||
    CARGO_PROFILE_DEV_DEBUG=false env --chdir "$DIR" -u CARGO_TARGET_DIR \
        cargo install --quiet --locked --debug --root "$tools" "mago@$MAGO_VERSION"
(
    cd "$PLUGIN"
    export MAGO_LOG=warn
    "$tools/bin/mago" format --check || die "run \`$tools/bin/mago format\` in $PLUGIN"
    "$tools/bin/mago" analyze --minimum-fail-level warning plugin/src/Core
    # The other files need WordPress, so only their uses of the plugin's own classes are checked.
    findings=$("$tools/bin/mago" analyze --reporting-format short plugin) || true
    grep -q 'non-existent-function' <<<"$findings" || die "mago has not analyzed the plugin"
    ! grep -E "\[($WRONG_USES)\].*.Pygmy.Woo." <<<"$findings" || die "mend these calls"
    phpcs -q
)
venv woocommerce
"$VENV/bin/ruff" --config client/python/ruff.toml check --no-cache "$PLUGIN/scenes"
"$VENV/bin/ruff" --config client/python/ruff.toml format --no-cache --diff "$PLUGIN/scenes"
scripts/build/woocommerce.sh package

# The default of a node.
REQUEST_MS=5000
secured_cluster
create_token north shop
create_token south shop
nodes=
for name in node1 node2 node3; do
    address=$(sed -n '/^\[api\]/,/^\[/s/^listen = "\(.*\)"/\1/p' "$DIR/$name.toml")
    nodes+=" $name=$address=${PIDS[$name]}"
done
CLUSTER_URL=$URL CLUSTER_DIR=$DIR CLUSTER_NODES=$nodes \
    phpunit --do-not-cache-result --bootstrap "$PLUGIN/tests/bootstrap.php" "$PLUGIN/tests"
say "passed in $SECONDS s"
