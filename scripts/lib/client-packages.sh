# shellcheck shell=bash
# Builds the clients for Python and TypeScript below target/, and installs them as a shop does.
# Needs python3, and for TypeScript node and npm. A script first sources scripts/lib/common.sh and
# sets TARGET.

# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

PACKAGES=$(realpath -m "$TARGET/client-packages")
readonly PACKAGES
# A copy of client/typescript with its tools, which so stay out of the checkout.
readonly NODE_COPY="$PACKAGES/typescript"
readonly NODE_TOOLS="$NODE_COPY/node_modules/.bin"

copy_typescript() {
    mkdir -p "$NODE_COPY" &&
        find "$NODE_COPY" -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -r {} + &&
        cp -r client/typescript/{src,*.json,*.js,README.md} LICENSE-* "$NODE_COPY" || return 1
    local installed=$NODE_COPY/node_modules/installed.json
    cmp -s client/typescript/package-lock.json "$installed" && return
    say "installing client/typescript/package-lock.json"
    (cd "$NODE_COPY" && npm ci --silent --no-audit --no-fund --ignore-scripts &&
        cp package-lock.json "$installed")
}

build_wheel() {
    venv clients
    local hatchling
    hatchling=$(realpath "$VENV")/bin/hatchling
    rm -rf "$PACKAGES/python" "$PACKAGES"/*.whl
    mkdir -p "$PACKAGES/python" && cp -r client/python/* LICENSE-* "$PACKAGES/python" &&
        (cd "$PACKAGES/python" && "$hatchling" build --target wheel --directory "$PACKAGES")
}

build_npm_package() {
    rm -f "$PACKAGES"/*.tgz
    copy_typescript && (cd "$NODE_COPY" && node build.js &&
        npm pack --silent --ignore-scripts --pack-destination "$PACKAGES")
}

# install_wheel DIRECTORY [PACKAGE]...: into a new virtual environment there.
install_wheel() {
    build_wheel && python3 -m venv --without-pip "$1" &&
        "$VENV/bin/pip" --python "$1/bin/python" install --quiet --disable-pip-version-check \
            --constraint scripts/requirements/clients.txt "$PACKAGES"/*.whl "${@:2}"
}

# install_npm_package DIRECTORY: into a new project there, and checks the types of the examples in
# it. Node.js runs them as they are.
install_npm_package() {
    build_npm_package && mkdir -p "$1" && cp examples/*/*.ts "$1" || return 1
    printf '{"private": true, "type": "module"}\n' >"$1/package.json"
    (cd "$1" && npm install --silent --no-audit --no-fund --offline "$PACKAGES"/*.tgz &&
        "$NODE_TOOLS/tsc" --strict --noUncheckedIndexedAccess --erasableSyntaxOnly --skipLibCheck \
            --noEmit --target es2025 --lib es2025 --module nodenext --types node \
            --typeRoots "$NODE_COPY/node_modules/@types" ./*.ts)
}
