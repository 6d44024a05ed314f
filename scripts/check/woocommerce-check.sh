#!/usr/bin/env bash
# Runs WooCommerce shops and a secured cluster, and plays the scenes of integrations/woocommerce.
#
#   scripts/check/woocommerce-check.sh          all scenes
#   scripts/check/woocommerce-check.sh -k rush  with these arguments of pytest
#   scripts/check/woocommerce-check.sh --serve  runs two shops without the plugin until it is ended
#
# These variables name the releases, each as a folder or a zip. Without the first three, it skips.
#
#   WORDPRESS           https://wordpress.org/latest.zip
#   WOOCOMMERCE         https://wordpress.org/plugins/woocommerce/
#   WP_CLI              the file wp-cli.phar of https://wp-cli.org/
#   PLUGIN_CHECK        https://wordpress.org/plugins/plugin-check/
#   WOOCOMMERCE_STRIPE  https://wordpress.org/plugins/woocommerce-gateway-stripe/
#
# Needs python3 3.11, and Debian's packages mariadb-server, php-fpm, php-mysql, php-curl, php-xml,
# php-mbstring and php-zip. One scene needs redis-server and php-redis. Without nginx, it unpacks
# the Debian package below target/. All data is in a temporary directory. The servers listen on
# loopback, and stop with this script. PYGMY_BIN names another binary and skips its build, and
# PLUGIN does the same for the plugin, as a folder or a zip.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly SCENES=integrations/woocommerce/scenes
TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
# shellcheck source=scripts/lib/venv.sh
source scripts/lib/venv.sh

if [[ -z ${WORDPRESS:-} || -z ${WOOCOMMERCE:-} || -z ${WP_CLI:-} ]]; then
    say "skipped, because it needs three releases from their makers; name them in these variables:"
    printf '  %-12s %s\n' \
        WORDPRESS "https://wordpress.org/latest.zip, or its folder" \
        WOOCOMMERCE "the zip of https://wordpress.org/plugins/woocommerce/, or its folder" \
        WP_CLI "the file wp-cli.phar of https://wp-cli.org/"
    exit 0
fi
for name in WORDPRESS WOOCOMMERCE WP_CLI PLUGIN_CHECK WOOCOMMERCE_STRIPE PLUGIN; do
    [[ -z ${!name:-} || -e ${!name} ]] || die "$name names ${!name}, which does not exist"
done

PATH+=:/usr/sbin:$TARGET/nginx/usr/sbin
for command in python3 php mariadb mariadbd; do
    command -v "$command" >/dev/null || die "$command is missing; see the first lines of $0"
done
PHP_FPM=$(command -v "php-fpm$(php -r 'echo PHP_MAJOR_VERSION, ".", PHP_MINOR_VERSION;')" ||
    command -v php-fpm) || die "php-fpm is missing; see the first lines of $0"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Installing the package would start a server.
command -v nginx >/dev/null || (
    cd "$scratch" && { apt-get download nginx || { apt-get update && apt-get download nginx; }; } &&
        mkdir -p "$TARGET" && dpkg-deb --extract nginx_*.deb "$TARGET/nginx"
) || die "nginx is missing, and its Debian package cannot be unpacked; install nginx"

[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
program=$(realpath "${PYGMY_BIN:-$TARGET/debug/pygmy}")
venv woocommerce

unset "${!PYGMY_@}"
export PYGMY_BIN=$program PHP_FPM PYTHONPATH=$PWD/tests/clients PYTHONDONTWRITEBYTECODE=1

# Runs a program that starts servers. After a signal, it stops them before their data is deleted.
supervise() {
    "$@" &
    trap 'kill -TERM $!; wait $! || true; exit 130' INT TERM
    wait $!
}

if [[ ${1:-} == --serve ]]; then
    supervise "$VENV/bin/python" "$SCENES/serve.py" "$scratch"
    exit
fi

if [[ -z ${PLUGIN:-} ]]; then
    scripts/build/woocommerce.sh package
    export PLUGIN=$TARGET/woocommerce/pygmy-for-woocommerce.zip
fi
supervise "$VENV/bin/pytest" --quiet -p no:cacheprovider --basetemp "$scratch/scenes" "$SCENES" "$@"
say "passed in $SECONDS s"
