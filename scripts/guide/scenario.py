"""The life of a secured cluster, by docs/operating/. All machines share one directory."""

import json
import os
import shutil
import sys
import tempfile
from pathlib import Path

from shell import (
    attempt, block, documented, exit_code, lose, not_executed, run, run_block, servers, start, stop,
    until,
)

THREE = ["node1", "node2", "node3"]
# Long enough that a busy machine causes no elections, whose errors the guide says to retry.
TIMES = {"PYGMY_RAFT_ELECTION_MIN_MS": "700", "PYGMY_RAFT_ELECTION_MAX_MS": "1000"}
orders = []


def serve(name, flags=""):
    start(name, f"pygmy serve --config {name}.toml {flags}".strip())


def await_members(voters, learners=()):
    expected = [(name, "voter", True) for name in voters]
    expected += [(name, "learner", True) for name in learners]
    until(
        "pygmy cluster status --json",
        lambda output: expected
        == sorted((m["name"], m["kind"], m["up"]) for m in json.loads(output)["members"]),
    )


def sells():
    """The store takes an order, has all earlier ones, and no member is open without a token."""
    orders.append(f"order-{len(orders)}")
    until(f"pygmy buy 1 --key {orders[-1]} --reference {orders[-1]} --token-file web.token")
    assert [o["reference"] for o in json.loads(run("pygmy orders --json"))["orders"]] == orders
    until("pygmy verify")
    for member in json.loads(run("pygmy cluster status --json"))["members"]:
        refused = attempt(f"env -u PYGMY_TOKEN_FILE pygmy items --url https://{member['api']}")
        assert "requires a token" in refused.stderr, refused


def tries_it_on_one_machine():
    run("make cluster-up", "make node-kill NODE=node2", "make node-up NODE=node2")
    run_block("make node-kill NODE=leader")
    run("make cluster-down", "make cluster-reset")
    os.mkdir("elsewhere")
    os.chdir("elsewhere")
    run("pygmy up --example", "pygmy kill node2", "pygmy start node2")
    until("pygmy status")
    run("pygmy down", "pygmy down --delete")
    os.chdir("..")
    start("single", "pygmy serve --single")
    run("pygmy wait", "pygmy load config/catalog.csv", "pygmy buy 5 --customer ada")
    run(documented("pygmy erase-customer"))
    assert '"ada"' not in run("pygmy order 1 --json")
    stop("single")


def builds_a_secured_cluster():
    run_block("pygmy certs init")
    own, shared = block("# node1.toml").split("[cluster]")
    for name in THREE:
        changed = own.replace("node1", name).replace("10.0.0.1", f"10.0.0.{name[-1]}")
        Path(f"{name}.toml").write_text(f"{changed}[cluster]{shared}")
        run(f"pygmy serve --config {name}.toml --check")
        serve(name)
    run_block("pygmy token create ops")
    Path("facade.toml").write_text(block("# facade.toml"))
    start("facade", "pygmy facade --config facade.toml")
    run_block("pygmy token create web")
    run("pygmy load config/catalog.csv", "pygmy stock 1 --set 100", "pygmy token list")
    assert "round trip" in run("pygmy cluster status --watch | sed /round.trip/q")
    run_block("pygmy cluster status")
    sells()


def grows_to_five_and_shrinks():
    run(documented("(umask"), *(f"pygmy certs issue node{n} --host 10.0.0.{n}" for n in (4, 5)))
    join = documented("pygmy cluster join 10")
    start("node4", join)
    await_members([*THREE, "node4"])
    stop("node4")
    serve("node4")
    until(join.replace("4", "5") + " --no-start")
    serve("node5", "--join --learner")
    await_members([*THREE, "node4"], ["node5"])
    until("pygmy cluster promote node5")
    until("pygmy cluster demote node5 --force")
    until("pygmy cluster promote node5")
    until("pygmy cluster transfer node2")
    lose("node4")
    serve("node4", "--join")
    until("pygmy wait --url https://10.0.0.4:8101")
    await_members([*THREE, "node4", "node5"])
    sells()
    run_block("pygmy cluster remove node5")
    assert exit_code("node5") == exit_code("node4") == 1


def replaces_a_dead_machine():
    lose("node2")
    os.remove("node2.toml")
    start("node2", documented("pygmy cluster replace"))
    until("pygmy wait --url https://10.0.0.2:8101")
    await_members(THREE)
    sells()


def upgrades():
    run("pygmy backup before-upgrade.backup")
    until("pygmy cluster drain node2")
    until("pygmy cluster resume node2")
    # As a package manager does: another file gets the name.
    run("cp bin/pygmy bin/new", "mv bin/new bin/pygmy")
    is_new = lambda name: os.path.samefile(f"/proc/{servers[name].pid}/exe", "bin/pygmy")
    until("pygmy cluster restart node3")
    assert list(map(is_new, THREE)) == [False, False, True]
    until("pygmy cluster restart")
    assert all(map(is_new, THREE))
    run("pygmy cluster raise-level")
    sells()


def backs_up_and_drills():
    run_block("pygmy backup --check")
    run(documented("pygmy restore --single"))
    start("drill", documented("pygmy serve --single --data drill"))
    until(documented("pygmy verify --url"))
    assert orders[-1] in run("pygmy orders --json --url 127.0.0.1:8099")
    stop("drill")
    os.remove("store.backup")
    run("pygmy purge")
    until("pygmy purge --status")


def restore(command):
    run(documented(command))
    serve("node1")
    for name in THREE[1:]:
        serve(name, "--join")
    await_members(THREE)


def loses_two_of_three():
    run("pygmy wait --url https://10.0.0.2:8101")
    lose("node1", "node3")
    run("pygmy backup --stale --url https://10.0.0.2:8101 stale.backup")
    stop("node2")
    run(documented("pygmy backup --data"), "mv node2.backup store.backup", "rm -r node2-data")
    restore("pygmy restore --config")
    os.remove("store.backup")
    sells()


def corrects_times():
    run_block("pygmy maintenance on")
    lose(*THREE)
    restore("pygmy restore --correct-times")
    run_block("pygmy maintenance off")
    sells()


def moves_a_member():
    stop("node2")
    run("pygmy certs issue node2 --host 10.0.0.7 --force")
    start("node2", documented("pygmy cluster update"))
    until("pygmy cluster status --json", lambda output: "10.0.0.7:8101" in output)
    await_members(THREE)
    sells()


def main(directory):
    for name in ("config", "scripts"):
        shutil.copytree(name, directory / name)
    shutil.copy("Makefile", directory)
    os.chdir(directory)
    os.mkdir("bin")
    shutil.copy(sys.argv[1], "bin/pygmy")
    for name in [name for name in os.environ if name.startswith(("PYGMY_", "MAKE"))]:
        del os.environ[name]
    os.environ.update(TIMES, PYGMY_BIN="pygmy", PATH=f"{directory}/bin:{os.environ['PATH']}")
    for step in (
        tries_it_on_one_machine, builds_a_secured_cluster, grows_to_five_and_shrinks,
        replaces_a_dead_machine, upgrades, backs_up_and_drills, loses_two_of_three, corrects_times,
        moves_a_member,
    ):
        try:
            step()
        except Exception:
            print(attempt("tail -n 12 *.log").stdout)
            raise
        print(f"guide-check: ok {step.__name__}", flush=True)
    stop(*servers)
    assert not not_executed(), f"commands of the guide without a step: {not_executed()}"


with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as temporary:
    main(Path(temporary))
