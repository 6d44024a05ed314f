"""The life of a secured cluster, by docs/operating/. Commands run on node1, unless named."""

import json
import os
import re
import shutil
import sys
import tempfile
from datetime import datetime, timedelta, timezone
from pathlib import Path

from shell import (
    ROOT, attempt, block, commands_of, directory_of, documented, executed, exit_code, kill,
    not_executed, on, printed, run, run_block, servers, start, stop, until,
)

THREE = ["node1", "node2", "node3"]
# Long enough that a busy machine causes no elections, whose errors the guide says to retry.
TIMES = {"PYGMY_RAFT_ELECTION_MIN_MS": "700", "PYGMY_RAFT_ELECTION_MAX_MS": "1000"}
# The machine of each server.
machines = {"facade": 9, **{f"node{number}": number for number in range(1, 6)}}
orders = []


def at(name):
    return on(machines[name])


def serve(name):
    with at(name):
        start(name, "pygmy serve --config node.toml")


def join(name, line, flags=""):
    with at(name):
        start(name, f"{line.strip()} {flags}".strip())


def lose(*names):
    """Kills members, and deletes their data."""
    kill(*names)
    for name in names:
        shutil.rmtree(directory_of(machines[name]) / "data")


def await_members(voters, learners=()):
    expected = [(name, "voter", True) for name in voters]
    expected += [(name, "learner", True) for name in learners]
    until(
        "pygmy cluster status --json",
        lambda output: expected
        == sorted((m["name"], m["kind"], m["up"]) for m in json.loads(output)["members"]),
    )


def sells():
    """The facade takes an order, all earlier ones exist, and no member is open without a token."""
    orders.append(f"web:order-{len(orders)}")
    shop = f"--url https://10.0.0.9:8080 --token-file {ROOT[0]}/web.token"
    with at("facade"):
        until(f"pygmy buy 1 --key {orders[-1]} --reference {orders[-1]} {shop}")
    assert [o["reference"] for o in json.loads(run("pygmy orders --json"))["orders"]] == orders
    until("pygmy verify")
    for member in json.loads(run("pygmy cluster status --json"))["members"]:
        outsider = "PYGMY_DIR=none pygmy items --ca-file node-credentials/ca.pem"
        refused = attempt(f"{outsider} --url https://{member['api']}")
        assert "requires a token" in refused.stderr, refused


def tries_it_on_one_machine():
    run("pygmy --version")
    run("make demo", "make node-kill NODE=leader")
    until("pygmy item sku:LAMP-BRASS")
    run("make cluster-down")
    run("make cluster-up", "make node-kill NODE=node2", "make node-up NODE=node2")
    run_block("make node-kill NODE=leader")
    run("make cluster-down", "make cluster-reset")
    os.mkdir("elsewhere")
    os.chdir("elsewhere")
    run("pygmy up --demo", "pygmy item sku:LAMP-BRASS", "pygmy down --delete")
    run("pygmy up --example", "pygmy kill node2", "pygmy start node2")
    until("pygmy status")
    run("pygmy buy 5", "pygmy backup store.backup", "pygmy down", "pygmy down --delete")
    run("pygmy up --restore store.backup", "pygmy order 1")
    run("pygmy buy 5", "! pygmy order 2", "pygmy down --delete")
    os.chdir("..")
    start("single", "pygmy serve --single")
    run("pygmy wait", "pygmy load config/catalog.csv", "pygmy buy 5 --customer ada")
    run("pygmy cancel 1", documented("pygmy erase-customer"))
    assert '"ada"' not in run("pygmy order 1 --json")
    stop("single")


def rehearses_on_one_host():
    enter = documented("mkdir -p machine1")

    def within(number, command):
        executed.update((enter, command))
        return f"{enter.replace('machine1', f'machine{number}')} && exec env {command}"

    def launch(number, command, success):
        start(f"machine{number}", within(number, f"{command} --address 127.0.0.1{number}"))
        printed(f"machine{number}", success)

    with on(8):
        launch(1, "pygmy cluster init", "The cluster runs at")
        for number, role in ((2, "member"), (3, "member"), (4, "facade")):
            line = printed("machine1", f"PYGMY_JOIN_TOKEN=.*/{role}/.*")
            launch(number, line, "has joined as a voter|facade1 runs at")
        run(*(within(1, command) for command in commands_of(block("> items.csv"))))
        kill("machine1")
        until(within(2, "pygmy cluster status"), lambda output: "DOWN" in output)
        line = run(within(2, "pygmy cluster join-token")).strip()
        launch(5, line.replace(" join", " replace --name node1"), "node1 has joined as a voter")
        until(within(5, "pygmy verify"), lambda output: "All 3 replicas are sound" in output)
        stop(*servers)


def builds_a_secured_cluster():
    start("node1", documented("pygmy cluster init"))
    lines = [printed("node1", f"PYGMY_JOIN_TOKEN=.*/{role}/.*") for role in ("member", "facade")]
    for name in THREE[1:]:
        join(name, lines[0])
        printed(name, f"{name} has joined as a voter")
    join("facade", lines[1])
    printed("facade", "facade1 runs at https://10.0.0.9:8080")
    stop("facade")
    with at("facade"):
        start("facade", "pygmy facade --config facade.toml")
    run("pygmy serve --config node.toml --check")
    run_block("pygmy token create web")
    run(f"mv web.token {ROOT[0]}", f"pygmy load {ROOT[0]}/config/catalog.csv")
    run("pygmy stock 1 --set 100", "pygmy token list")
    assert "round trip" in run("pygmy cluster status --watch | sed /round.trip/q")
    run_block("pygmy cluster status\npygmy verify")
    sells()


def grows_to_five_and_shrinks():
    unused = json.loads(run("pygmy cluster join-token --facade --json"))["id"]
    assert unused in run("pygmy cluster machines")
    assert unused not in run(f"pygmy cluster join-token --revoke {unused}")
    join("node4", run(documented("pygmy cluster join-token")))
    await_members([*THREE, "node4"])
    join("node5", run("pygmy cluster join-token"), "--learner")
    await_members([*THREE, "node4"], ["node5"])
    until("pygmy cluster promote node5")
    until("pygmy cluster demote node5 --force")
    until("pygmy cluster promote node5")
    run_block("preferred_leaders=node1")
    until("pygmy cluster transfer node2")
    run("pygmy cluster settings --set preferred_leaders=none")
    lose("node4")
    serve("node4")
    printed("node4", "(?s)is now a voter.*is now a voter")
    await_members([*THREE, "node4", "node5"])
    sells()
    run_block("pygmy cluster remove node5")
    assert exit_code("node5") == exit_code("node4") == 1


def replaces_a_dead_machine():
    kill("node2")
    until("pygmy cluster status", lambda output: "DOWN" in output)
    machines["node2"] = 6
    join("node2", run("pygmy cluster join-token").replace(" join", " replace"), "--name node2")
    until("pygmy cluster status", lambda output: "10.0.0.2:" not in output)
    await_members(THREE)
    sells()


def upgrades():
    run("pygmy backup before-upgrade.backup")
    until("pygmy cluster drain node2")
    until("pygmy cluster resume node2")
    # As a package manager does: another file gets the name.
    with on(None):
        run("cp bin/pygmy bin/new", "mv bin/new bin/pygmy")
    is_new = lambda name: os.path.samefile(f"/proc/{servers[name].pid}/exe", "bin/pygmy")
    until("pygmy cluster restart node3")
    assert list(map(is_new, THREE)) == [False, False, True]
    until("pygmy cluster restart")
    assert all(map(is_new, THREE))
    run("pygmy cluster raise-level", "pygmy items --below-zero")
    assert "No two items" in run("pygmy items --shared-codes")
    run("pygmy location set main --withhold-found true")
    sells()
    finds_what_the_new_defaults_concern()


def finds_what_the_new_defaults_concern() -> None:
    delivery = "pygmy stock 2 --delta 1 --reference ERP --unique-reference=false"
    run(delivery, delivery)
    assert json.loads(run(documented("group_by([.item")))["reference"] == "ERP"
    finds_sales_with_one_reference()
    run("pygmy policy set commit_until_shipped=false", "pygmy policy set time_zone=Europe/Berlin")
    orders.append("with-address")
    sale = json.loads(run("pygmy buy 1 --reference with-address --metadata street=High --json"))
    run("pygmy policy set commit_until_shipped=true")
    run("pygmy location set town --withhold-found false", "pygmy location remove town")
    unerased = documented("select(.customer == null")
    assert run(unerased).split() == [str(sale["id"])]
    run(f"pygmy erase-order {sale['id']} --reference=false")
    assert not run(unerased)


def finds_sales_with_one_reference() -> None:
    for item in (1, 2):
        run(f"pygmy buy {item} --already-sold --reference market --unique-reference=false")
        orders.append("market")
    assert json.loads(run(documented("group_by([.channel")))["reference"] == "market"


def backs_up_and_drills():
    run_block("pygmy backup --check")
    run(documented("pygmy restore --single"))
    start("drill", documented("pygmy serve --single --data drill"))
    until(documented("pygmy verify --url"))
    assert orders[-1] in run("pygmy orders --json --url 127.0.0.1:8099")
    run("pygmy patch-item 2 --title Mistake")
    run_block("pygmy export -o before.csv")
    assert "Mistake" not in run("pygmy item 2")
    stop("drill")
    run("rm store.backup", f"pygmy restore-prices --at {now()} --dry-run", "pygmy purge")
    until("pygmy purge --status")


def restore(command):
    """Restores on node1. The others have their credentials, and no data."""
    assert "Add --join unless the cluster is from `pygmy cluster init`" in run(command)
    start("node1", documented("pygmy serve --config node.toml"))
    for name in THREE[1:]:
        serve(name)
    await_members(THREE)
    until("pygmy cluster rotate-secret")


def loses_two_of_three():
    run("pygmy wait --url https://10.0.0.3:8101")
    lose("node1", "node2")
    run("pygmy backup --stale --url https://10.0.0.3:8101 stale.backup")
    stop("node3")
    with at("node3"):
        run(documented("pygmy backup --data"), "rm -r data")
        run(f"mv node3.backup {directory_of(1)}/store.backup")
    restore(documented("pygmy restore --config node.toml store.backup"))
    run("rm store.backup")
    sells()


def corrects_times():
    run("pygmy maintenance on", "pygmy backup store.backup")
    lose(*THREE)
    restore(documented("pygmy restore --correct-times"))
    run_block("pygmy maintenance off")
    sells()


def now():
    """With an offset, as in the guide."""
    return datetime.now(timezone(timedelta(hours=1))).isoformat(timespec="milliseconds")


def dated(command, time):
    """A command of the guide, with a time in place of its example."""
    executed.add(command)
    return re.sub(r"(--time|--from) \S+", rf"\1 {time}", command)


def archives_a_mistake():
    """Places an order that a restore must lose, and returns a time before it."""
    until("pygmy cluster status", lambda output: "restorable to" in output)
    sells()
    time = now()
    mistake = json.loads(run("pygmy buy 1 --reference mistake --json"))["index"]
    archived = lambda output: int(re.search(r"restorable to .*?index (\d+)", output)[1]) >= mistake
    until("pygmy cluster status", archived)
    return time


def goes_back_in_time():
    assert "the store has no backup" in run("pygmy cluster status")
    run_block("require_backup=false")
    assert "no backup" not in run("pygmy cluster status")
    run("mkdir /mnt/archive /mnt/backups")
    run_block("age-keygen -o key.txt")
    run_block("archive_to=/mnt/archive")
    time = archives_a_mistake()
    old_folder = run("ls -d /mnt/archive/*/").strip()
    run("pygmy token create too-late --scope read")
    assert "T14:05:00+" in run(documented("yesterday 14:05"))
    run(dated(documented("key.txt --dry-run"), time))
    run(*(dated(command, time) for command in commands_of(block("lost-orders.ndjson"))))
    assert "mistake" in run("cat lost-orders.ndjson")
    stop("facade", *THREE)
    for name in THREE:
        with at(name):
            run(documented("data.old"))
    restore(dated(documented("/mnt/archive --time"), time))
    assert "too-late" not in run("pygmy token list")
    with at("facade"):
        start("facade", documented("pygmy facade --config"))
        until(documented("pygmy wait --url"))
    sells()
    run(f"rm -r {old_folder}")


def loses_all_machines_and_goes_back():
    time = archives_a_mistake()
    kill(*THREE, "facade")
    assert run("find /mnt/archive -type f ! -name '*.age*' ! -name 'probe-*'") == ""
    run(f"mv key.txt {ROOT[0]}")
    for name in [*THREE, "facade"]:
        with at(name):
            run("rm -r ./*")
    run("pygmy cluster init --no-start", f"mv {ROOT[0]}/key.txt .")
    run(dated(documented("/mnt/archive --time"), time))
    serve("node1")
    until("pygmy cluster machines")
    for name in THREE[1:]:
        join(name, run("pygmy cluster join-token"), f"--name {name}")
    join("facade", run("pygmy cluster join-token --facade"))
    await_members(THREE)
    sells()


def encrypts_its_backups():
    run_block("backup_to=/mnt/backups")
    until("pygmy backup --check --identity key.txt /mnt/backups/*.age")
    run("pygmy backup - > store.age", "age -d -i key.txt store.age > /dev/null")


def moves_a_member():
    stop("node2")
    with at("node2"):
        run("ip address add 10.0.0.7/24 dev eth0")
        start("node2", documented("pygmy cluster update"))
    until("pygmy cluster status --json", lambda output: "10.0.0.7:8101" in output)
    await_members(THREE)
    sells()


def main(directory):
    for name in ("config", "scripts"):
        shutil.copytree(name, directory / name)
    shutil.copy("Makefile", directory)
    os.chdir(directory)
    ROOT.append(directory)
    os.mkdir("bin")
    shutil.copy(sys.argv[1], "bin/pygmy")
    for name in [name for name in os.environ if name.startswith(("PYGMY_", "MAKE", "XDG_"))]:
        del os.environ[name]
    os.environ.update(TIMES, PYGMY_BIN="pygmy", PATH=f"{directory}/bin:{os.environ['PATH']}")
    for step in (
        tries_it_on_one_machine, rehearses_on_one_host, builds_a_secured_cluster,
        grows_to_five_and_shrinks, replaces_a_dead_machine, upgrades, backs_up_and_drills,
        loses_two_of_three, corrects_times, goes_back_in_time, loses_all_machines_and_goes_back,
        encrypts_its_backups, moves_a_member,
    ):
        try:
            with on(None if step is tries_it_on_one_machine else 1):
                step()
        except Exception:
            print(attempt("tail -n 12 *.log").stdout)
            raise
        print(f"guide-check: ok {step.__name__}", flush=True)
    stop(*servers)
    assert not not_executed(), f"commands of the guide without a step: {not_executed()}"


with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as temporary:
    main(Path(temporary))
