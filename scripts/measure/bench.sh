#!/usr/bin/env bash
# Measures Pygmy, and other stores beside it on this machine; all options go to `pygmy-baselines`.
#
#   scripts/measure/bench.sh --rounds 1 --seconds 2              Pygmy alone
#   scripts/measure/bench.sh --baselines etcd,postgres,valkey    also the other stores
#   scripts/measure/bench.sh --baselines postgres --phases checkout-64    one row
#   BEFORE=bcdcb34 scripts/measure/bench.sh    also the build of a commit, or the program at a path
#
# All servers listen on loopback, store their data in a temporary directory, and stop with this
# script. As root, it installs missing Debian packages of the other stores; it does not use their
# system services. With micromamba, any user gets Valkey from conda-forge, in `target/valkey`. A
# store that is not installed is skipped.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

say() { printf 'bench: %s\n' "$*" >&2; }

# install_baseline NAME PACKAGE: installs the package unless the store is installed.
install_baseline() {
    case $1 in
        etcd) command -v etcd >/dev/null && return ;;
        postgres) compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null && return ;;
    esac
    if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
        say "$1 is not installed; on Debian, run as root: apt-get install $2"
        return
    fi
    say "installing $2"
    apt-get update --quiet >&2 &&
        DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install --yes --quiet \
            --no-install-recommends "$2" >&2 ||
        say "cannot install $2; see the error above"
}

# Puts valkey-server into the PATH. Debian has a package since version 13.
install_valkey() {
    local prefix
    prefix=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}/valkey")
    PATH=$PATH:$prefix/bin
    command -v valkey-server >/dev/null && return
    if command -v micromamba >/dev/null; then
        say "installing valkey-server from conda-forge into $prefix"
        micromamba create --yes --quiet --prefix "$prefix" --override-channels \
            --channel conda-forge valkey-server >&2 && return
    fi
    install_baseline valkey valkey-server
    command -v valkey-server >/dev/null ||
        say "cannot install Valkey from conda-forge or Debian, so it is skipped;" \
            "install micromamba, or put a valkey-server with TLS into the PATH"
}

baselines=
for ((place = 1; place <= $#; place++)); do
    case ${!place} in
        --baselines=*) baselines=${!place#*=} ;;
        --baselines)
            next=$((place + 1))
            baselines=${!next:-}
            ;;
    esac
done

features=()
if [[ -n $baselines ]]; then
    features=(--features pygmy-baselines/baselines)
    [[ ",$baselines," == *,etcd,* ]] && install_baseline etcd etcd-server
    [[ ",$baselines," == *,postgres,* ]] && install_baseline postgres postgresql
    [[ ",$baselines," == *,valkey,* ]] && install_valkey
fi

if [[ -f ${BEFORE:-} ]]; then
    set -- --before "$BEFORE" "$@"
elif [[ -n ${BEFORE:-} ]]; then
    before=$(scripts/build/build-commit.sh "$BEFORE" --release)
    set -- --before "$before" --before-name "$(git rev-parse --short "$BEFORE^{commit}")" "$@"
fi

if commit=$(git describe --always --dirty --exclude '*' 2>/dev/null); then
    set -- --name "$commit" "$@"
fi

target="${CARGO_TARGET_DIR:-target}/release"
# The clients of other stores add features to shared libraries, which the measured program must not
# get. The second command names its package only so that the other libraries are not built again.
cargo build --release --bin pygmy
cargo build --release --package pygmy --package pygmy-baselines --bin pygmy-baselines \
    ${features[@]+"${features[@]}"}
exec "$target/pygmy-baselines" --bin "$target/pygmy" "$@"
