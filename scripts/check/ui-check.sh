#!/usr/bin/env bash
# Lints the web pages, and uses them in Chromium against three nodes and a facade:
# scripts/check/ui/scenario.mjs.
#
#   scripts/check/ui-check.sh             takes about a minute after the build
#   scripts/check/ui-check.sh --record    also writes the pictures docs/ui-*.png
#   scripts/check/ui-check.sh --firefox   only the scans, with real keys in a window of Firefox
#
# Needs node, npm, python3, and chromium-headless-shell or chromium; --record needs pngquant, and
# uses the font Inter if it is installed; --firefox needs firefox-esr, xvfb-run and xdotool. The
# servers listen on free ports of loopback, store their data in a temporary directory, and stop with
# this script. PYGMY_BIN names another binary and skips the build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly PACKAGES=(
    axe-core@4.14.2 eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0 typescript@7.1.2
)
readonly DRIVER=playwright-core@1.66.1
# Later ones need the command emulation.setMediaFeaturesOverride, which Firefox ESR 153 lacks.
readonly FIREFOX_DRIVER=playwright-core@1.64.1

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

display=()
case $* in
'') needed=() ;;
--record) needed=(pngquant) ;;
--firefox) needed=(firefox-esr xvfb-run xdotool) display=(xvfb-run --auto-servernum) ;;
*) die "usage: scripts/check/ui-check.sh [--record|--firefox]" ;;
esac
for command in npm python3 "${needed[@]}"; do
    command -v "$command" >/dev/null ||
        die "$command is missing; on Debian: apt-get install ${command%-run}"
done
if [[ $* == --firefox ]]; then
    packages=("${PACKAGES[@]}" "$FIREFOX_DRIVER")
    browser=$(command -v firefox-esr)
else
    packages=("${PACKAGES[@]}" "$DRIVER")
    browser=$(command -v chromium-headless-shell || command -v chromium) ||
        die "Chromium is missing; on Debian: apt-get install chromium-headless-shell"
fi
# shellcheck source=scripts/lib/throwaway-cluster.sh
source scripts/lib/throwaway-cluster.sh

readonly WORK="$TARGET/ui-check"
mkdir -p "$WORK"
printf '{"private": true}\n' >"$WORK/package.json"
npm install --prefix "$WORK" --silent --no-audit --no-fund --prefer-offline "${packages[@]}" ||
    die "npm cannot install ${packages[*]}"
NODE_PATH="$WORK/node_modules" "$WORK/node_modules/.bin/eslint" \
    --config scripts/check/ui/eslint.config.cjs src/http/ui scripts/check/ui \
    integrations/woocommerce/plugin/assets ||
    die "ESLint has findings"
# It checks the files that ask for it with @ts-check.
"$WORK/node_modules/.bin/tsc" --allowJs --noEmit --strict false --target esnext --module esnext \
    src/http/ui/*.js || die "tsc has findings"

cluster
# This shell owns the processes, so the scenario prints the nodes to kill and to start.
passed=
while read -r word rest; do
    case $word in
    @kill)
        { kill -KILL "${PIDS[$rest]}" && wait "${PIDS[$rest]}"; } 2>/dev/null || true
        unset "PIDS[$rest]"
        ;;
    @start) start_node "$rest" ;;
    @secure) PYGMY_API_REQUIRE_TOKEN=true start_node "$rest" ;;
    @passed) passed=1 ;;
    *) say "$word $rest" ;;
    esac
done < <("${display[@]}" node scripts/check/ui/scenario.mjs "$URL" "$browser" "$WORK" "$@")
all_alive
[[ -n $passed ]] || die "failed; $WORK/failure.png and failure-phone.png show the pages"
say "passed in $SECONDS s"
