#!/usr/bin/env bash
# What an operator does with the package, as root on the machine of scripts/check/systemd-check.sh.
# It runs at each boot of that machine, and removes data, so it refuses to run elsewhere.

set -eEuo pipefail
if [[ $0 != /check/scenes.sh ]]; then
    echo "scenes: this script is for the emulated machine; run make systemd-check" >&2
    exit 1
fi

readonly SERVICES=(pygmy-node pygmy-facade pygmy-relay)
readonly HOMES=(/var/lib/pygmy /var/lib/pygmy-facade /var/lib/pygmy-relay)
readonly WAIT_SECONDS=180
export DEBIAN_FRONTEND=noninteractive
cd /root

fail() {
    echo "FAILED: $*"
    tail -n 20 output
    journalctl --no-pager --lines 40 --unit 'pygmy-*'
    exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

# run COMMAND...: the output is in the file `output`.
run() { "$@" >output 2>&1 || fail "$*"; }

refused() { if "$@" >output 2>&1; then fail "this should be refused: $*"; fi; }

printed() { grep -qE -- "$1" output || fail "the output lacks: $1"; }

await() {
    local deadline=$((SECONDS + WAIT_SECONDS))
    until "$@" >output 2>&1; do
        ((SECONDS < deadline)) || fail "not within $WAIT_SECONDS s: $*"
        sleep 1
    done
}

status_has() { [[ $(pygmy cluster status) =~ $1 ]]; }

has_logged() { journalctl --quiet --grep "$2" "_PID=$(pid_of "$1")"; }

pid_of() { systemctl show --value --property MainPID "$1"; }

runs_installed_program() { [[ /proc/$(pid_of "$1")/exe -ef /usr/bin/pygmy ]]; }

# dpkg fails at a question, because there is no input.
install_package() { run apt-get install --yes --reinstall "/check/$1.deb" </dev/null; }

remove_everything() {
    run apt-get purge --yes pygmy
    rm -rf /etc/pygmy "${HOMES[@]}" /mnt/archive
}

# sell REFERENCE: through the facade.
sell() {
    await pygmy buy 1 --key "$1" --reference "$1" --url https://127.0.0.1:8080 \
        --ca-file /etc/pygmy/cluster-ca.pem --token-file web.token
}

has_order() {
    await pygmy orders --json
    printed "\"reference\":\"$1\""
}

has_no_files_of_root() {
    run find "${HOMES[@]}" /mnt -mindepth 1 -user root
    [[ ! -s output ]] || fail "root owns files of a service"
}

start_cluster() {
    run pygmy cluster init --address 127.0.0.1
    PYGMY_JOIN_TOKEN=$(grep -o 'pygmy-join-[^ ]*/facade/[^ ]*' output) \
        run pygmy cluster join --address 127.0.0.1
    run pygmy load /usr/share/pygmy/catalog.csv
    pygmy token create web --scope checkout >web.token 2>output
}

installs_and_sells() {
    install_package new
    refused dpkg-deb --info /check/new.deb conffiles
    start_cluster
    sell first
}

# In one shell with a strict umask, as docs/webhooks.md has it.
starts_relay() {
    umask 077
    echo "whsec_$(head -c 32 /dev/urandom | base64)" >shop.secret
    pygmy token create relay --scope read >relay.token 2>output
    install -o pygmy-relay -m 600 shop.secret relay.token /etc/pygmy
    sed -e 's|^store = .*|store = ["https://127.0.0.1:8101"]|' \
        -e '0,/^# ca_file.*/s||ca_file = "/etc/pygmy/cluster-ca.pem"|' \
        -e 's|^# token_file.*|token_file = "/etc/pygmy/relay.token"|' \
        -e 's|^url = .*|url = "http://127.0.0.1:9/"|' /usr/share/pygmy/relay.toml >relay.toml
    cp relay.toml /etc/pygmy
    refused systemctl start pygmy-relay
    await journalctl --quiet --unit pygmy-relay --grep 'relay.toml belongs to user id 0'
    install -m 644 relay.toml /etc/pygmy
    run pygmy relay --config /etc/pygmy/relay.toml --set-position shop=now
    run systemctl enable --now pygmy-relay
    umask 022
}

# The directories appear while the service runs, and it has no drop-in.
archives_and_warns_of_missing_directory() {
    install -d -o pygmy /mnt/archive
    run pygmy cluster settings --set archive_to=/mnt/archive --set backup_to=/mnt/missing \
        --set encrypt_to=none
    await status_has 'restorable to'
    run systemctl restart pygmy-node
    await status_has 'cannot write its backup to /mnt/missing'
    run pygmy cluster settings --set backup_to=none
}

returns_after_reboot() {
    for service in "${SERVICES[@]}"; do run systemctl is-active "$service"; done
    has_order first
    sell second
}

refuses_restart_with_broken_file() {
    for server in node facade relay; do
        cp -p /etc/pygmy/$server.toml good.toml
        echo broken >>/etc/pygmy/$server.toml
        refused systemctl restart pygmy-$server
        cp -p good.toml /etc/pygmy/$server.toml
        run systemctl start pygmy-$server
    done
}

survives_reload_right_after_start() {
    for service in pygmy-node pygmy-facade; do
        run systemctl restart $service
        run systemctl reload $service
        await has_logged $service 'reloaded the configuration'
    done
}

# A signal that arrives before the handler exists must not leave the service stopped.
survives_early_hang_up() {
    mkdir -p /run/systemd/system/pygmy-facade.service.d
    cat >/run/systemd/system/pygmy-facade.service.d/hang-up.conf <<'END'
[Service]
ExecStart=
ExecStart=sh -c 'systemd-notify --ready && exec sleep infinity'
END
    run systemctl daemon-reload
    run systemctl restart pygmy-facade
    rm -r /run/systemd/system/pygmy-facade.service.d
    run systemctl daemon-reload
    run systemctl reload pygmy-facade
    await runs_installed_program pygmy-facade
}

restores_by_its_own_advice() {
    sell third
    run systemctl stop "${SERVICES[@]}"
    run pygmy backup --data /var/lib/pygmy/data store.backup
    has_no_files_of_root
    mv /var/lib/pygmy/data data.old
    run pygmy restore --config /etc/pygmy/node.toml /mnt/archive
    local advice
    advice=$(sed -n 's/^Next: //p' output)
    refused timeout 60 pygmy serve --config /etc/pygmy/node.toml
    printed 'systemctl enable --now pygmy-node'
    run timeout "$WAIT_SECONDS" sh -c "$advice"
    has_order third
    run systemctl start pygmy-facade
    sell fourth
    await status_has 'restorable to'
    has_no_files_of_root
}

moves_member_as_service() {
    run systemctl stop pygmy-node
    run timeout "$WAIT_SECONDS" \
        pygmy cluster update --config /etc/pygmy/node.toml --peer 127.0.0.1:9102
    run systemctl is-active pygmy-node
    has_order fourth
    has_no_files_of_root
}

# The first of three members that are configured by hand, and then a member that waits to join.
starts_without_other_members() {
    run systemctl disable --now "${SERVICES[@]}"
    for join in false true; do
        rm -r /var/lib/pygmy/data
        sed "s/^\[cluster\]$/&\njoin = $join/" /usr/share/pygmy/node.toml >/etc/pygmy/node.toml
        run timeout "$WAIT_SECONDS" systemctl start pygmy-node
        run systemctl stop pygmy-node
    done
}

upgrades_member_unattended() {
    remove_everything
    install_package old
    start_cluster
    sell before-upgrade
    sha256sum /etc/pygmy/{node,facade}.toml >checksums
    install_package new
    run sha256sum --check checksums
    run systemctl reload pygmy-node
    sell with-old-program
    # A version before 0.7.0 needs a stop.
    refused pygmy cluster restart --force
    run systemctl restart pygmy-node pygmy-facade
    sell after-stop

    local pid
    pid=$(pid_of pygmy-node)
    install_package new
    refused runs_installed_program pygmy-node
    run pygmy cluster restart --force
    run runs_installed_program pygmy-node
    run test "$(pid_of pygmy-node)" = "$pid"
    sell after-upgrade
    has_order before-upgrade
}

# The facade runs with its unchanged example, and the node was never set up.
upgrade_removes_only_unused_example() {
    remove_everything
    install_package old
    run systemctl enable pygmy-facade
    install_package new
    run test -e /etc/pygmy/facade.toml
    refused test -e /etc/pygmy/node.toml
    run pygmy cluster init --address 127.0.0.1
}

play() {
    for scene in "$@"; do
        "$scene"
        echo "ok $scene ($SECONDS s after the boot)"
    done
}

if [[ ! -e has-rebooted ]]; then
    play installs_and_sells starts_relay archives_and_warns_of_missing_directory
    touch has-rebooted
    # It reports that D-Bus is missing, and then asks systemd directly.
    systemctl --no-block reboot 2>/dev/null
else
    play returns_after_reboot refuses_restart_with_broken_file survives_reload_right_after_start \
        survives_early_hang_up restores_by_its_own_advice moves_member_as_service \
        starts_without_other_members upgrades_member_unattended upgrade_removes_only_unused_example
    echo "all scenes passed"
    systemctl --no-block poweroff 2>/dev/null
fi
