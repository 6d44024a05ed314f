"""Follows docs/operating/production.md, with the mistakes of a first time, while a shop sells."""

import itertools
import json
import re
import textwrap
import threading
import time
from pathlib import Path

import world
from machine import Machine
from world import request, until

from pages import blocks

PAGE = Path("docs/operating/production.md")
TEXT = PAGE.read_text()
BLOCKS = [textwrap.dedent(block.code) for block in blocks(PAGE, "sh")]
PUBLIC_PORTS = re.search(r"\| ([\d, ]+) \| anybody \|", TEXT)[1]
MEMBER_PORTS = re.search(r"\| ([\d, ]+) \| the other members \|", TEXT)[1]
NAMES = [f"stock{number}.example.com" for number in (1, 2, 3)]
STOCK = 100_000
executed = set()


def block(text):
    (found,) = [code for code in BLOCKS if text in code]
    executed.add(found)
    return found


def alerts(name):
    return request(f"https://{name}/alertz")[0] != 200


def status(machine):
    return json.loads(machine.run("pygmy cluster status --json 2>/dev/null || true"))


class Shop(threading.Thread):
    """Sells one unit after the other, and goes to its next address after a failure."""

    def __init__(self, token):
        super().__init__(daemon=True)
        self.token, self.names = token, NAMES[:1]
        self.sold, self.failures, self.is_open = 0, [], True

    def put(self, path, body):
        for _ in range(10):
            name = self.names[0]
            reply = request(f"https://{name}/v1/channel-orders/{path}", self.token, body)
            if reply[0] in (200, 201):
                return
            self.failures.append(reply)
            self.names = [*self.names[1:], name]
        raise AssertionError(self.failures)

    def run(self):
        line = {"sku": "MUG", "quantity": 1}
        for number in itertools.takewhile(lambda _: self.is_open, itertools.count()):
            self.put(f"shop1:{number}/hold", {"lines": [line]})
            self.put(f"shop1:{number}", {"revision": 1, "lines": [line | {"shipped": 1}]})
            self.sold += 1
            time.sleep(0.1)

    def sells(self):
        goal = self.sold + 5
        until("the shop sells", lambda: self.sold >= goal or not self.is_alive())
        assert self.is_alive(), self.failures


def prepare(number):
    """Steps 1 to 3, except for the DNS record."""
    machine = Machine(number)
    machine.open_ports(PUBLIC_PORTS, MEMBER_PORTS)
    machine.run(block("apt-get install"))
    machine.use_pebble()
    machine.run(block("/dev/stdin"))
    return machine


def create_store(first):
    init = block("cluster init")
    unwritable = re.sub(r"s3://\S+", "/srv", init)
    first.refuses(unwritable, "the archive /srv", "the user pygmy", "repeat this command")
    first.run("sed -i s/YOUR_SECRET_KEY/mistyped/ /etc/pygmy/s3.env")
    first.refuses(init, "the archive s3://", "/etc/pygmy/s3.env", "repeat this command")
    first.run(block("/dev/stdin"))
    token = re.search(r"pygmy_\w+", first.run(init))[0]
    policy = json.loads(first.run("pygmy policy show --json"))
    assert (policy["currency"], policy["time_zone"]) == ("EUR", "Europe/Berlin"), policy
    return token


def publish(first):
    command = block(f"publish {NAMES[0]}")
    impatient = f"{command.strip()} --timeout 3"
    # Pebble remembers all records for 5 s, and Caddy repeats a failed attempt only after a minute.
    for number, name in ((1, "second.example.com"), (2, NAMES[1]), (3, NAMES[2])):
        world.point(name, f"{world.SUBNET}.{number}")
    first.refuses(command, "does not resolve", "DNS record")
    world.point(NAMES[0], f"{world.SUBNET}.99")
    first.refuses(impatient, f"port 443 of {world.SUBNET}.99 is closed")
    world.point(NAMES[0], first.address)
    first.open_ports("22", MEMBER_PORTS)
    first.refuses(impatient, "no trusted certificate", "open the ports 80 and 443")
    first.open_ports(PUBLIC_PORTS, MEMBER_PORTS)
    for _ in range(2):
        assert f"public at https://{NAMES[0]}" in first.run(command)

    world.point("mistake.example.com", world.OWN_ADDRESS)
    first.refuses("pygmy cluster publish mistake.example.com --timeout 1", "public address")
    assert request(f"https://{NAMES[0]}/livez")[0] == 200, "the working name stays"
    both = first.run("pygmy cluster publish second.example.com")
    assert f"which --remove ends: {NAMES[0]}." in both, both
    assert f"public at https://{NAMES[0]}" not in both, "this run has not tried that name"
    for result in ("is no longer served", "was not served"):
        assert result in first.run("pygmy cluster publish --remove second.example.com")


def hold_unit(first, token):
    first.run(block("--sku TRIAL").replace("pygmy_...", token))
    assert json.loads(first.run("pygmy item sku:TRIAL --json"))["reserved"] == 1
    assert request(f"https://{NAMES[0]}/v1/items")[0] == 401
    assert request(f"https://{NAMES[0]}/readyz?verbose") == (200, '{"status":"ok"}')


def practise_restore(first):
    written = status(first)["members"][0]["applied_index"]
    until(
        "the archive has the hold", lambda: status(first)["archive"]["restorable_index"] >= written
    )
    drill = block("pygmy restore")
    first.run("mv key.txt keeper.txt")
    first.refuses(drill, "key.txt")
    first.refuses(drill.replace("--identity key.txt", ""), "If the key is lost")
    first.run("mv keeper.txt key.txt")
    report = first.run(drill)
    assert "1 item" in report, report
    # With the key gone, a second `init` must not give the archive a key without a keeper.
    settings = first.run("pygmy cluster settings")
    assert "pygmy_" not in first.run(block("cluster init"))
    assert first.run("test ! -e key.txt && pygmy cluster settings") == settings
    files = [path for path in world.BUCKETS.rglob("*") if path.is_file()]
    assert {path.suffix for path in files} == {".age"}, files


def send_message(first):
    assert not alerts(NAMES[0]), first.run("pygmy cluster status")
    first.run(block("systemctl stop"))
    assert alerts(NAMES[0])
    first.run(block("systemctl start"))
    until("the monitor is content", lambda: not alerts(NAMES[0]))


def grow(first, shop):
    machines = [first, prepare(2), prepare(3)]
    line = re.search(r"pygmy-join-2/\S+", first.run(block("join-token")))[0]
    join = block("PYGMY_JOIN_TOKEN").replace("pygmy-join-2/...", line)
    machines[1].refuses(join.replace("join\n", "join --timeout 1\n"), "8101 and 9101")

    # Only the first machine has opened its ports, so it cannot reach the second.
    first.open_ports(PUBLIC_PORTS, MEMBER_PORTS, machines)
    joining = machines[1].spawn(join.splitlines()[0])
    assert "a firewall may be in the way" in joining.stdout.readline()
    for machine in machines:
        machine.open_ports(PUBLIC_PORTS, MEMBER_PORTS, machines)
    assert "joined as a voter" in joining.communicate(timeout=world.TIMEOUT_S)[0]

    for machine, name in zip(machines[1:], NAMES[1:], strict=True):
        machine.run(join.replace(NAMES[1], name))
    until("no warning", lambda: "WARNING" not in machines[2].run(block("cluster status")))
    assert [(it["kind"], it["up"]) for it in status(first)["members"]] == [("voter", True)] * 3
    shop.sells()
    assert not shop.failures, shop.failures
    shop.names = NAMES
    return machines


def lose_first_machine(machines, shop):
    first, second, _ = machines
    first.run("pygmy cluster settings --set preferred_leaders=node1")
    assert not any(map(alerts, NAMES))
    first.die()
    shop.sells()
    assert not alerts(NAMES[1]), "a short stop wakes no operator"
    until("the others report it", lambda: alerts(NAMES[1]) and alerts(NAMES[2]))
    _, reply = request(f"https://{NAMES[1]}/alertz")
    assert json.loads(reply)["code"] == "needs_operator", reply
    assert "node1" not in reply, reply
    assert "Down: node1" in second.run("pygmy cluster status")

    first.boot()
    until("the monitor is content", lambda: not any(map(alerts, NAMES)))
    until("the preferred member leads", lambda: status(second)["leader"] == "node1")
    shop.sells()


def main():
    variables = dict(re.findall(r"(AWS_\w+)=(\S+)", TEXT))
    host, bucket = variables["AWS_ENDPOINT"].removeprefix("https://"), "example-stock"
    world.create(host, bucket, variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"])
    began = time.monotonic()

    def play(scene, *arguments):
        result = scene(*arguments)
        print(f"ok {scene.__name__} ({time.monotonic() - began:.0f} s)")
        return result

    first = play(prepare, 1)
    token = play(create_store, first)
    play(publish, first)
    play(hold_unit, first, token)
    play(practise_restore, first)
    play(send_message, first)
    first.run(f"pygmy create-item --sku MUG --title Mug --topic Kitchen --price 9 --stock {STOCK}")
    shop = Shop(token)
    shop.start()
    machines = play(grow, first, shop)
    play(lose_first_machine, machines, shop)

    shop.is_open = False
    shop.join()
    item = json.loads(first.run("pygmy item sku:MUG --json"))
    assert (item["on_hand"], item["available"]) == (STOCK - shop.sold,) * 2, (item, shop.sold)
    assert "All 3 replicas are sound and equal" in first.run("pygmy verify")
    assert executed == set(BLOCKS), set(BLOCKS) - executed
    print(f"{len(BLOCKS)} blocks executed; {shop.sold} sales, {len(shop.failures)} repeated calls")


if __name__ == "__main__":
    try:
        main()
    except BaseException:
        world.run("tail -n 15 *.log >&2")
        raise
