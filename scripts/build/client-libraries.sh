#!/usr/bin/env bash
# Builds and checks the clients for Python and TypeScript.
#
#   scripts/build/client-libraries.sh packages          builds both into target/client-packages
#   scripts/build/client-libraries.sh types             generates their types from OpenAPI
#   scripts/build/client-libraries.sh check             checks types and lints, runs tests/clients
#   scripts/build/client-libraries.sh check -k 'rust'   with these arguments of pytest
#
# Needs python3 3.11, node and npm. The tools are installed below target/, and the packages in a
# temporary directory. The servers listen on free ports of loopback, and stop with this script.
# The check also needs nginx, and without one unpacks the Debian package below target/.
# PYGMY_BIN names another binary and skips its build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly PYTHON_TYPES=client/python/src/pygmy_client/types.py
readonly TYPESCRIPT_TYPES=client/typescript/src/openapi.ts
readonly PYTHON_SOURCES=(
    client/python/src examples/*/*.py scripts/build/{store-level,stored_*}.py
    scripts/build/client_document.py scripts/check/documents/{manual,pages}.py
    scripts/check/week/*.py scripts/measure/*.py
    scripts/check/{tills,rebooking}.py
)

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

for command in python3 node npm; do
    command -v "$command" >/dev/null || die "$command is missing; see the first lines of $0"
done
case ${1:-} in
    packages) readonly TARGET="${CARGO_TARGET_DIR:-target}" ;;
    # shellcheck source=scripts/lib/throwaway-cluster.sh
    types | check) source scripts/lib/throwaway-cluster.sh ;;
    *) die "usage: $0 packages | types | check [ARGUMENT]..." ;;
esac
# shellcheck source=scripts/lib/client-packages.sh
source scripts/lib/client-packages.sh
readonly COMMONJS=$PACKAGES/commonjs
export PYTHONDONTWRITEBYTECODE=1

# Writes types.py and openapi.ts into DIR.
generate() {
    local python typescript
    local note='Generated from the OpenAPI document by `make client-types`. Do not edit.'
    # A node builds the document for its first request, which takes seconds on a busy machine.
    local REQUEST_MS=20000
    venv clients
    copy_typescript
    cluster
    python=$(python3 scripts/build/client_document.py "$URL" python)
    typescript=$(python3 scripts/build/client_document.py "$URL" typescript)
    end_cluster
    printf '%s\n' "$python" >"$DIR/python.json"
    printf '%s\n' "$typescript" >"$DIR/openapi.json"
    "$VENV/bin/datamodel-codegen" --input "$DIR/python.json" --input-file-type openapi \
        --openapi-scopes schemas paths parameters --use-operation-id-as-name \
        --output-model-type typing.TypedDict --no-use-closed-typed-dict \
        --target-python-version 3.11 --use-schema-description --use-field-description \
        --use-single-line-docstring --formatters builtin --custom-file-header "# $note" \
        --output "$DIR/types.py"
    "$NODE_TOOLS/openapi-typescript" "$DIR/openapi.json" --output "$DIR/openapi.ts" --root-types \
        --root-types-no-schema-prefix --default-non-nullable=false >/dev/null
    sed -i "1i // $note" "$DIR/openapi.ts"
}

lint() {
    local ruff=("$VENV/bin/ruff" --config client/python/ruff.toml)
    "${ruff[@]}" check --no-cache "${PYTHON_SOURCES[@]}" tests/clients
    "${ruff[@]}" format --no-cache --diff "${PYTHON_SOURCES[@]}" tests/clients
    "$VENV/bin/mypy" --strict --cache-dir "$PACKAGES/mypy" "${PYTHON_SOURCES[@]}"
    # ESLint reads only files below its configuration.
    cp examples/*/*.ts tests/clients/*.mjs tests/clients/commonjs/*.ts "$NODE_COPY"
    (cd "$NODE_COPY" && "$NODE_TOOLS/eslint" --max-warnings 0)
}

# Installing the package would start a server.
find_nginx() {
    PATH+=:/usr/sbin:$(realpath -m "$TARGET/nginx/usr/sbin")
    command -v nginx >/dev/null || (
        cd "$DIR" && { apt-get download nginx || { apt-get update && apt-get download nginx; }; } &&
            cd - >/dev/null && dpkg-deb --extract "$DIR"/nginx_*.deb "$TARGET/nginx"
    ) || die "nginx is missing, and its Debian package cannot be unpacked; install nginx"
}

# Installs the package into a CommonJS project with Jest, whose packages stay for the next run.
install_commonjs_project() (
    mkdir -p "$COMMONJS" && find "$COMMONJS" -maxdepth 1 -type f -delete
    cp tests/clients/commonjs/* "$COMMONJS"
    cd "$COMMONJS"
    if ! cmp -s package-lock.json node_modules/installed.json; then
        say "installing tests/clients/commonjs/package-lock.json"
        npm ci --loglevel error --no-audit --no-fund --ignore-scripts --prefer-offline
        cp package-lock.json node_modules/installed.json
    fi
    rm -rf node_modules/pygmy-client
    cp -r "$DIR/typescript/node_modules/pygmy-client" node_modules
)

case $1 in
    packages)
        build_wheel
        build_npm_package
        say "both are in $PACKAGES"
        ;;
    types)
        generate
        cp "$DIR/types.py" "$PYTHON_TYPES"
        cp "$DIR/openapi.ts" "$TYPESCRIPT_TYPES"
        ;;
    check)
        generate
        diff -u "$PYTHON_TYPES" "$DIR/types.py" && diff -u "$TYPESCRIPT_TYPES" "$DIR/openapi.ts" ||
            die "the types differ from the OpenAPI document; run \`make client-types\`"
        lint
        find_nginx
        install_wheel "$DIR/python" gunicorn uvicorn
        install_npm_package "$DIR/typescript"
        cp tests/clients/*.mjs "$DIR/typescript"
        install_commonjs_project
        # With the features of `cargo test --workspace`, which has built them before in .ci/run.
        cargo build --workspace --example client-program --example checkout
        PYGMY_BIN=$BIN CLIENTS_DIR=$DIR RUST_PROGRAM=$TARGET/debug/examples/client-program \
            PACKAGES_DIR=$PACKAGES "$VENV/bin/pytest" -p no:cacheprovider \
            --basetemp "$DIR/tests" --quiet tests/clients "${@:2}"
        say "passed in $SECONDS s"
        ;;
esac
