#!/usr/bin/env bash
# Builds and lints the plugin for Medusa, in a copy below target/medusa.
#
#   scripts/build/medusa.sh package  builds the npm package, with the TypeScript client inside
#   scripts/build/medusa.sh lint     also compiles the scenes, and runs ESLint
#   scripts/build/medusa.sh scenes   compiles the scenes, and installs Medusa with that package
#
# Needs node and npm, and only `scenes` needs more of Medusa than its types. No script of an npm
# package is run, so none can report its installation.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

[[ ${1:-} =~ ^(package|scenes|lint)$ ]] || die "usage: $0 package | scenes | lint"
for command in node npm; do
    command -v "$command" >/dev/null || die "$command is missing; install Node.js 26 or newer"
done
TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
readonly TARGET COPY=$TARGET/medusa
export npm_config_ignore_scripts=true npm_config_update_notifier=false
# shellcheck source=scripts/lib/client-packages.sh
source scripts/lib/client-packages.sh

# unpack ARCHIVE DIRECTORY: as npm would, which would also look for newer dependencies.
unpack() { rm -rf "$2" && mkdir -p "$2" && tar -xzf "$1" -C "$2" --strip-components 1; }

# install SOURCE DIRECTORY: copies a project, and keeps its packages while its lock file stays.
install() (
    mkdir -p "$2"
    find "$2" -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -r {} +
    cp -r "$1/." "$2"
    cd "$2"
    cmp -s package-lock.json node_modules/installed.json && return
    say "installing $1/package-lock.json"
    npm ci --loglevel error --no-audit --no-fund --prefer-offline
    cp package-lock.json node_modules/installed.json
)

build_npm_package || die "cannot build the TypeScript client; see the error above"
install integrations/medusa "$COPY/plugin"
[[ $1 != scenes ]] || install integrations/medusa/scenes/shop "$COPY/shop"
cp -r integrations/shared "$COPY/plugin/src"
cp LICENSE-* "$COPY/plugin"
# The scenes import some of Vendure's, which need no package of Vendure.
rm -rf "$COPY/vendure" "$COPY"/*.tgz
mkdir "$COPY/vendure"
cp -r integrations/vendure/scenes "$COPY/vendure"
ln -s ../plugin/node_modules "$COPY/vendure"
cd "$COPY/plugin"

# The client is on no registry, so the package carries it, and npm never asks for its name.
unpack "$PACKAGES"/pygmy-client-*.tgz node_modules/pygmy-client
version=$(node -p 'require("./node_modules/pygmy-client/package.json").version')
npm pkg set "dependencies.pygmy-client=$version" 'bundleDependencies[]=pygmy-client'
node_modules/.bin/tsc
archive=$COPY/$(npm pack --silent --pack-destination "$COPY")
say "built $archive"
[[ $1 != package ]] || exit 0

node_modules/.bin/tsc --project scenes
[[ $1 != lint ]] || exec node_modules/.bin/eslint --max-warnings 0

readonly INSTALLED=$COPY/shop/node_modules/pygmy-medusa-plugin
unpack "$archive" "$INSTALLED"
# Without framework.d.ts, the sources meet the types of the whole framework.
cp -r src tsconfig.json "$INSTALLED"
node_modules/.bin/tsc --project "$INSTALLED" --noEmit --declaration false
rm -r "$INSTALLED"/{src,tsconfig.json}
