#!/usr/bin/env bash
# Builds the Debian package in target/package, and checks its configuration files and units.
# It adds the tarball of the static program, to which the variables of static.sh apply.
# With Python 3.11 and npm, it adds the clients for Python and TypeScript and the plugins for shops.
# With a file as its argument, it builds only the Debian package, under that name.
# PYGMY_BIN names another binary and skips the build; DEBFULLNAME and DEBEMAIL name the maintainer.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
umask 022

readonly TARGET="${CARGO_TARGET_DIR:-target}"
readonly BIN="${PYGMY_BIN:-$TARGET/release/pygmy}"

if ! command -v dpkg-deb >/dev/null; then
    echo "package: dpkg-deb is missing; build the package on Debian or Ubuntu" >&2
    exit 1
fi
[[ -n ${PYGMY_BIN:-} ]] || cargo build --release --bin pygmy
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
root=$scratch/root share=$scratch/root/usr/share units=$scratch/root/lib/systemd/system

# put FILE: writes standard input to a new file of the package.
put() { install -D -m 644 /dev/stdin "$1"; }

install -D -s "$BIN" "$root/usr/bin/pygmy"
install -D -t "$root/DEBIAN" config/debian/postinst config/debian/prerm
install -D -m 644 -t "$units" config/debian/*.service
for unit in pygmy-node pygmy-facade pygmy-relay; do
    install -D -m 644 -t "$units/$unit.service.d" config/debian/common.conf
done
install -D -m 644 -t "$share/pygmy" config/catalog.csv config/monitoring/* config/relay/relay.toml
cat LICENSE-MIT LICENSE-APACHE | put "$share/doc/pygmy/copyright"
scripts/build/notices.py | put "$share/doc/pygmy/third-party-notices"
cp -r README.md ARCHITECTURE.md CHANGELOG.md docs "$share/doc/pygmy"
"$BIN" manual "$share/man/man1"
gzip -9n "$share"/man/man1/*
"$BIN" completions bash | put "$share/bash-completion/completions/pygmy"
"$BIN" completions zsh | put "$share/zsh/vendor-completions/_pygmy"
"$BIN" completions fish | put "$share/fish/vendor_completions.d/pygmy.fish"
sed -e 's|^data_dir = .*|data_dir = "/var/lib/pygmy/data"|' \
    -e 's|^secret = .*|secret_file = "/etc/pygmy/secret"|' config/cluster/node1.toml |
    put "$share/pygmy/node.toml"
put "$share/pygmy/facade.toml" <config/cluster/facade.toml
# It stays empty: dpkg would ask at an upgrade whether to replace a file that `cluster init` wrote.
install -d "$root/etc/pygmy"
put "$root/DEBIAN/control" <<END
Package: pygmy
Version: $("$BIN" --version | cut -d' ' -f2)
Architecture: $(dpkg --print-architecture)
Maintainer: ${DEBFULLNAME:-Pygmy maintainers} <${DEBEMAIL:-root@localhost}>
Depends: libc6 (>= $(getconf GNU_LIBC_VERSION | cut -d' ' -f2)), libgcc-s1, passwd
Installed-Size: $(du -sk "$root" | cut -f1)
Section: database
Priority: optional
Description: replicated store for a product catalog and its orders
 Nodes replicate stock and orders with Raft, and serve them through a REST API.
END

PYGMY_CLUSTER_SECRET="only for this check" \
    "$root/usr/bin/pygmy" serve --check --config "$share/pygmy/node.toml"
"$root/usr/bin/pygmy" facade --check --config "$share/pygmy/facade.toml"
if command -v systemd-analyze >/dev/null; then
    # The program of a unit must exist. Unknown keys are only reported, without an exit code.
    cp -r "$units" "$scratch/units"
    sed -i "s|=/usr/bin/|=$root/usr/bin/|" "$scratch"/units/*.service
    systemd-analyze verify --man=no "$scratch"/units/*.service 2>&1 | tee "$scratch/report"
    if grep -q pygmy "$scratch/report"; then exit 1; fi
fi
mkdir -p "$TARGET/package"
dpkg-deb --root-owner-group --build "$root" "${1:-$TARGET/package}"
[[ $# == 0 ]] || exit 0

scripts/build/tarball.sh
if command -v npm >/dev/null &&
    python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
    scripts/build/client-libraries.sh packages
    scripts/build/vendure.sh package
    scripts/build/medusa.sh package
    scripts/build/woocommerce.sh package
    cp "$TARGET"/client-packages/*.{whl,tgz} "$TARGET"/{vendure,medusa}/*.tgz \
        "$TARGET"/woocommerce/*.zip "$TARGET/package"
else
    echo "package: skipped the clients and the plugins; they need npm and Python 3.11 with venv" >&2
fi
printf '%s\n' "$TARGET"/package/*
