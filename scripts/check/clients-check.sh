#!/usr/bin/env bash
# Generates clients of the REST interface from its OpenAPI document, compiles them, and places and
# reads an order with each, against three nodes and a facade.
#
#   scripts/check/clients-check.sh              Java, Go, TypeScript and Python; about a minute
#   scripts/check/clients-check.sh go python    only these
#
# The generators are installed from PyPI and npm below target/. A language whose tools are missing
# is skipped and named. The servers listen on free ports of loopback, store their data in a
# temporary directory, and stop with this script. PYGMY_BIN names another binary and skips the
# build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly GENERATOR=7.26.0
readonly PYTHON_CLIENT=0.29.1
readonly NPM_PACKAGES=(openapi-typescript@7.13.0 openapi-fetch@0.17.0)
# The commands that each language needs.
declare -rA TOOLS=([java]="java javac" [go]="java go" [typescript]="node npm" [python]="")

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

languages=("$@")
((${#languages[@]} > 0)) || languages=(java go typescript python)
for language in "${languages[@]}"; do
    [[ -v TOOLS[$language] ]] || die "unknown language $language; choose from ${!TOOLS[*]}"
done
for command in curl python3; do
    command -v "$command" >/dev/null ||
        die "$command is missing; on Debian: apt-get install $command"
done
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh
# shellcheck source=scripts/lib/typescript.sh
source scripts/lib/typescript.sh
readonly TOOLS_DIR="$TARGET/clients-$GENERATOR-$PYTHON_CLIENT"
readonly JAR="$TOOLS_DIR/openapi-generator.jar"
readonly OUT="$TARGET/clients"
readonly SOURCES="$PWD/scripts/check/clients"

install_tools() {
    [[ -f $JAR ]] && return
    say "installing openapi-generator $GENERATOR and openapi-python-client $PYTHON_CLIENT"
    rm -rf "$TOOLS_DIR"
    python3 -m venv "$TOOLS_DIR" ||
        die "python3 -m venv failed; on Debian: apt-get install python3-venv"
    "$TOOLS_DIR/bin/pip" install --quiet --disable-pip-version-check \
        "openapi-generator-cli==$GENERATOR" "openapi-python-client==$PYTHON_CLIENT" ||
        die "cannot install the generators; see the error above"
    cp "$(find "$TOOLS_DIR/lib" -name openapi-generator.jar)" "$JAR"
}

# generate LANGUAGE OPTION...: runs openapi-generator.
generate() {
    local language=$1
    shift
    java -jar "$JAR" generate --input-spec "$OUT/openapi.json" --generator-name "$language" \
        --output "$OUT/$language" "$@" \
        --global-property apiTests=false,modelTests=false,apiDocs=false,modelDocs=false \
        >"$OUT/$language.log" 2>&1 || { tail -n 20 "$OUT/$language.log" && return 1; }
}

# The generator itself contains the libraries that its clients need, except for one annotation.
java_client() {
    local properties=invokerPackage=shop,apiPackage=shop.api,modelPackage=shop.model
    properties+=,openApiNullable=false,useSingleRequestParameter=true,documentationProvider=none
    generate java --library native --additional-properties "$properties" || return 1
    find "$OUT/java/src/main" -name '*.java' -exec sed -i '/^ *@javax.annotation.Generated/d' {} + \
        -print >"$OUT/java.sources"
    javac -nowarn -cp "$JAR" -d "$OUT/java/classes" "@$OUT/java.sources" \
        "$SOURCES/PlaceOrder.java" || return 1
    java -cp "$OUT/java/classes:$JAR" PlaceOrder "$URL"
}

# Go has no overloading: `NewOrder` would be a type and the function that creates an `Order`.
go_client() {
    local names
    names=$(grep -o '"#/components/schemas/New[A-Z][A-Za-z]*"' "$OUT/openapi.json" | sort -u |
        sed -E 's|.*/New(.*)"|New\1=Create\1|' | paste -sd ,)
    generate go --model-name-mappings "$names" --git-host "" \
        --additional-properties packageName=shop,enumClassPrefix=true || return 1
    mkdir -p "$OUT/go/cmd"
    cp "$SOURCES/place_order.go" "$OUT/go/cmd/main.go"
    printf 'module shop\n' >"$OUT/go/go.mod"
    (cd "$OUT/go" && GOFLAGS=-mod=mod GOPROXY=off go run ./cmd "$URL")
}

typescript_client() {
    install_typescript "$OUT/typescript" "${NPM_PACKAGES[@]}" || return 1
    cp "$SOURCES/place-order.ts" "$OUT/typescript/"
    (
        cd "$OUT/typescript" || exit 1
        npx openapi-typescript ../openapi.json --output shop.d.ts >/dev/null &&
            check_typescript place-order.ts && node place-order.ts "$URL"
    )
}

python_client() {
    "$TOOLS_DIR/bin/openapi-python-client" generate --path "$OUT/openapi.json" --meta none \
        --output-path "$OUT/python/shop" --overwrite >"$OUT/python.log" 2>&1 ||
        { tail -n 20 "$OUT/python.log" && return 1; }
    PYTHONPATH="$OUT/python" PYTHONDONTWRITEBYTECODE=1 "$TOOLS_DIR/bin/python" \
        "$SOURCES/place_order.py" "$URL"
}

# missing LANGUAGE: prints the missing commands of a language.
missing() {
    local tool
    for tool in ${TOOLS[$1]}; do
        command -v "$tool" >/dev/null || printf ' %s' "$tool"
    done
}

install_tools
cluster
rm -rf "$OUT"
mkdir -p "$OUT"
curl --silent --fail "$URL/openapi.json" --output "$OUT/openapi.json" ||
    die "cannot read $URL/openapi.json"

failed=0
for language in "${languages[@]}"; do
    lacking=$(missing "$language")
    if [[ -n $lacking ]]; then
        say "$language: skipped, because these commands are missing:$lacking"
    elif result=$("${language}_client" 2>&1); then
        say "$language: ${result##*$'\n'} was placed and read"
    else
        printf '%s\n' "$result"
        say "$language: FAILED"
        failed=1
    fi
done
all_alive || failed=1
exit "$failed"
