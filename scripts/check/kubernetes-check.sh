#!/usr/bin/env bash
# Applies the manifests of config/ to a real Kubernetes API server, which refuses unknown fields and
# warns of pods that the security level `restricted` forbids. No pod runs.
#
# Installs Kubernetes and etcd from conda-forge into the target directory, with micromamba. Both
# listen on free ports of loopback, and stop with this script.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

readonly PACKAGES=(kubernetes-server=1.34 kubernetes-client=1.34 etcd=3.4)
readonly TOOLS="${CARGO_TARGET_DIR:-$PWD/target}/kubernetes"
readonly START_SECONDS=180

[[ -x $TOOLS/bin/kube-apiserver ]] ||
    micromamba create --quiet --yes --prefix "$TOOLS" -c conda-forge "${PACKAGES[@]}" ||
    die "cannot install ${PACKAGES[*]}; this needs micromamba and conda-forge"
export PATH="$TOOLS/bin:$PATH"

work=$(mktemp -d)
pids=()
stop() {
    { kill -KILL "${pids[@]}" && wait "${pids[@]}"; } 2>/dev/null || true
    rm -rf "$work"
}
trap stop EXIT

read -r clients peers port < <(python3 -c '
import socket
servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(server.getsockname()[1] for server in servers))')
etcd --data-dir "$work/etcd" --listen-peer-urls "http://127.0.0.1:$peers" \
    --initial-advertise-peer-urls "http://127.0.0.1:$peers" \
    --initial-cluster "default=http://127.0.0.1:$peers" \
    --listen-client-urls "http://127.0.0.1:$clients" \
    --advertise-client-urls "http://127.0.0.1:$clients" &>"$work/etcd.log" &
pids+=($!)

token=$(openssl rand -hex 16)
printf '%s,check,check,system:masters\n' "$token" >"$work/tokens.csv"
openssl genrsa -out "$work/accounts.key" 2048 2>/dev/null
kube-apiserver --etcd-servers "http://127.0.0.1:$clients" --cert-dir "$work" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 \
    --token-auth-file "$work/tokens.csv" --service-account-issuer https://127.0.0.1 \
    --service-account-key-file "$work/accounts.key" \
    --service-account-signing-key-file "$work/accounts.key" &>"$work/server.log" &
pids+=($!)

k() {
    kubectl --kubeconfig /dev/null --cache-dir "$work/cache" --token "$token" \
        --server "https://127.0.0.1:$port" --certificate-authority "$work/apiserver.crt" \
        --tls-server-name kubernetes --warnings-as-errors "$@"
}
until k get --raw /readyz &>/dev/null; do
    ((SECONDS < START_SECONDS)) && kill -0 "${pids[@]}" ||
        die "the API server has not started: $(tail -n 5 "$work"/*.log)"
    sleep 0.5
done

apply() { k apply --validate=strict --namespace "$@"; }
for namespace in base pygmy; do
    k create namespace "$namespace"
    k label namespace "$namespace" pod-security.kubernetes.io/{enforce,warn}=restricted
done
apply base -k config/kubernetes
apply pygmy -k config/kubernetes-tls
apply pygmy -f config/kubernetes/restore.yaml

# Both kinds of mistakes must be found, or the success above means nothing.
for mistake in 's/backoffLimit/backofLimit/' 's/runAsNonRoot: true/runAsNonRoot: false/'; do
    if sed "$mistake" config/kubernetes/restore.yaml |
        apply base --dry-run=server -f - &>/dev/null; then
        die "the API server has accepted the mistake $mistake"
    fi
done
say "passed in $SECONDS s"
