#!/usr/bin/env bash
# Runs the requests of README.md, the tour and docs/api/ against three nodes and a facade, and
# compares the replies with those in the documents.
#
#   scripts/check/examples-check.sh             takes half a minute after the build
#   scripts/check/examples-check.sh --record    renews the replies that docs/api/ shows instead
#
# Needs curl, jq and python3. The servers listen on free ports of loopback, store their data in a
# temporary directory, and stop with this script. PYGMY_BIN names another binary and skips the
# build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

for command in curl jq python3; do
    command -v "$command" >/dev/null ||
        die "$command is missing; on Debian: apt-get install $command"
done
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh

# Provides the lamp and the token that `make demo` has.
prepare_readme() {
    "$BIN" create-item --url "$URL" --sku LAMP-BRASS --stock 1 --title 'Brass desk lamp' \
        --topic Light --price 89.00 >/dev/null
    mkdir -p "$DIR/run/demo"
    "$BIN" token create web --scope channel --channel web --url "$URL" >"$DIR/run/demo/web.token"
    cp README.md "$DIR"
}

failed=0
examples=$PWD/scripts/check/documents/examples.py
# Each document has a new store.
for document in README.md docs/internals/tour.md docs/api; do
    cluster
    directory=$PWD
    if [[ $document == README.md ]]; then
        prepare_readme
        directory=$DIR
    fi
    env --chdir "$directory" python3 -B "$examples" "$document" "$URL" "$@" || failed=1
    all_alive || failed=1
    end_cluster
done
exit "$failed"
