#!/usr/bin/env bash
# Builds and lints the plugin for Vendure, in a copy below target/vendure.
#
#   scripts/build/vendure.sh package  builds the npm package, with the TypeScript client inside
#   scripts/build/vendure.sh scenes   also compiles the scenes against that package
#   scripts/build/vendure.sh lint     also runs ESLint
#
# Needs node and npm. No script of an npm package is run, so none can report its installation.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

[[ ${1:-} =~ ^(package|scenes|lint)$ ]] || die "usage: $0 package | scenes | lint"
for command in node npm; do
    command -v "$command" >/dev/null || die "$command is missing; install Node.js 26 or newer"
done
readonly TARGET="${CARGO_TARGET_DIR:-target}"
readonly COPY=$TARGET/vendure
export npm_config_ignore_scripts=true npm_config_update_notifier=false
# shellcheck source=scripts/lib/client-packages.sh
source scripts/lib/client-packages.sh

# unpack ARCHIVE DIRECTORY: as npm would, which would also look for newer dependencies.
unpack() { rm -rf "$2" && mkdir -p "$2" && tar -xzf "$1" -C "$2" --strip-components 1; }

build_npm_package || die "cannot build the TypeScript client; see the error above"
mkdir -p "$COPY"
find "$COPY" -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -r {} +
cp -r integrations/vendure/{src,scenes,*.json,*.mjs,README.md} LICENSE-* "$COPY"
cp -r integrations/shared "$COPY/src"
cd "$COPY"
if ! cmp -s package-lock.json node_modules/installed.json; then
    say "installing integrations/vendure/package-lock.json"
    npm ci --loglevel error --no-audit --no-fund --prefer-offline
    cp package-lock.json node_modules/installed.json
fi

# The client is on no registry, so the package carries it, and npm never asks for its name.
unpack "$PACKAGES"/pygmy-client-*.tgz node_modules/pygmy-client
version=$(node -p 'require("./node_modules/pygmy-client/package.json").version')
npm pkg set "dependencies.pygmy-client=$version" 'bundleDependencies[]=pygmy-client'
node_modules/.bin/tsc
archive=$(npm pack --silent)
say "built $COPY/$archive"
[[ $1 != package ]] || exit 0

unpack "$archive" scenes/node_modules/pygmy-vendure-plugin
node_modules/.bin/tsc --project scenes
[[ $1 != lint ]] || node_modules/.bin/eslint --max-warnings 0
