#!/usr/bin/env python3
"""Times each everyday call in a small and a large store, to find costs that follow the history.

    scripts/measure/routes.py PYGMY SMALL.backup LARGE.backup

`make routes` writes the backups and runs this. The calls are in routes.txt. It fails if a call is
refused, or if a route of the OpenAPI document is neither timed nor exempt.
"""

import json
import random
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import ExitStack, suppress
from datetime import datetime, timedelta
from http.client import HTTPConnection
from pathlib import Path
from string import Template
from typing import Any, NamedTuple

ROUNDS, STARTS, TIMEOUT_S = 9, 3, 600
# A read that has taken this long in all is not repeated.
BUDGET_MS = 3000
# A row is marked if the large store needs this many times as long, and this much longer.
MARKED_RATIO, MARKED_MS = 2, 0.5


class Call(NamedTuple):
    method: str
    path: str
    note: str
    body: str
    result: str


def read_calls() -> tuple[list[Call], set[str]]:
    """Returns the timed calls, and the exempt routes."""
    text = Path(__file__).with_suffix(".txt").read_text().replace("\n  ", " ")
    calls, exempt = [], set()
    for line in text.splitlines():
        if line.startswith("exempt "):
            _, method, *paths = line.split()
            exempt |= {f"{method} {path}" for path in paths}
        elif line and not line.startswith("#"):
            parts = re.fullmatch(r"(\w+) (\S+)( \(.*?\))?( \{.*\})?(?: -> (\w+))?", line)
            if not parts:
                sys.exit(f"routes.txt: cannot read the line {line}")
            calls.append(Call(*parts.groups("")))
    return calls, exempt


def check_coverage(paths: dict[str, Any], calls: list[Call], exempt: set[str]) -> None:
    def shape(route: str) -> str:
        return re.sub(r"[^/]*[${][^/]*", "*", route.split("?")[0])

    known = {shape(route) for route in exempt | {f"{it.method} {it.path}" for it in calls}}
    routes = [f"{method.upper()} {path}" for path in paths for method in paths[path]]
    if missing := [route for route in routes if shape(route) not in known]:
        sys.exit(f"neither timed nor exempt; add to routes.txt: {', '.join(missing)}")


class Node:
    """A single node with a restored backup."""

    def __init__(self, program: str, backup: str, stack: ExitStack) -> None:
        data = ["--single", "--data", stack.enter_context(tempfile.TemporaryDirectory())]
        subprocess.run([program, "restore", *data, backup], check=True, stdout=subprocess.DEVNULL)
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        self.command = [program, "serve", *data, f"--listen=127.0.0.1:{port}"]
        self.http = HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
        self.figures: dict[str, list[float]] = defaultdict(list)
        self.sizes: dict[str, int] = {}
        self.values: dict[str, object] = {}
        self.index = 0
        for _ in range(STARTS - 1):
            with ExitStack() as brief:
                self.start(brief)
        self.start(stack)
        self.newest = self.get("/v1/orders?sort=-id&limit=1")["orders"][0]
        # The ordinary orders. Each follows a hundred channel orders.
        self.unused = list(range(101, self.newest["id"], 101))
        random.Random(1).shuffle(self.unused)
        self.send("PUT", "/v1/policy/stock", '{"commit_until_shipped": true}')
        began = time.monotonic()
        self.get("/v1/sales?limit=1&by=channel")
        self.figures["first report after the restore"].append((time.monotonic() - began) * 1e3)
        self.note_memory("after that report")
        self.first_item = self.get("/v1/items?limit=1")["items"][0]["id"]
        self.town_skus = [it["sku"] for it in self.get("/v1/items?location=town")["items"][-50:]]

    def start(self, stack: ExitStack) -> None:
        began = time.monotonic()
        command = [*self.command, "--set=log.filter=error,audit=off"]
        command.append("--set=api.legacy_get_buy=true")
        self.process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        stack.callback(self.process.terminate)
        stack.callback(self.http.close)
        while self.process.poll() is None and time.monotonic() < began + TIMEOUT_S:
            with suppress(OSError):
                self.get("/v1/policy")
                self.figures["start until the first read"].append((time.monotonic() - began) * 1e3)
                self.note_memory("after the start")
                return
            self.http.close()
            time.sleep(0.005)
        sys.exit(f"the node has not started: {' '.join(command)}")

    def note_memory(self, when: str) -> None:
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        kib = int(status.split("VmRSS:")[1].split()[0])
        self.figures[f"resident MiB {when}"].append(kib / 1024)

    def send(self, method: str, path: str, body: str = "") -> bytes:
        self.http.request(method, path, body.encode() or None, {"Content-Type": "application/json"})
        reply = self.http.getresponse()
        content = reply.read()
        if reply.status >= 300 or b'"status":"refused"' in content:
            raise OSError(f"{method} {path}: {reply.status} {content[:500].decode()}")
        self.index = int(reply.headers.get("Pygmy-Index", self.index))
        return content

    def get(self, path: str) -> Any:
        return json.loads(self.send("GET", path))

    def begin_round(self, number: int) -> None:
        """Chooses other old records for each round and purpose, so that no cache has them."""
        self.http.close()
        self.values = {"n": number, "index": self.index, "best_seller": self.first_item}
        lines = [{"sku": sku, "quantity": 900} for sku in self.town_skus]
        self.values["town_lines"] = json.dumps(lines)
        for name in "abcdefgh":
            self.values[f"{name}_ordinary"] = self.unused.pop()
            order = self.get(f"/v1/orders/{self.unused.pop() - 1}")
            fields = order | order["lines"][0]
            for field in ("reference", "customer", "item", "sku"):
                self.values[f"{name}_{field}"] = fields.get(field, "erased")
            self.values[f"{name}_order"] = order["id"]
            self.values[f"{name}_number"] = order.get("reference", "erased").rpartition(":")[2]
        # These reads displace the chosen orders from the cache of decoded chunks.
        for order_id in range(1, self.newest["id"], self.newest["id"] // 64):
            self.get(f"/v1/orders/{order_id}")
        end = datetime.fromisoformat(self.newest["placed_at"])
        for name, days in {"day": 1, "week": 7, "weeks": 20, "month": 30}.items():
            self.values[name] = (end - timedelta(days)).strftime("%Y-%m-%dT%H:%M:%SZ")

    def measure(self, call: Call) -> None:
        name = f"{call.method} {call.path}{call.note}"
        if call.method == "GET" and sum(self.figures[name]) > BUDGET_MS:
            return
        path, body = (Template(text).substitute(self.values) for text in (call.path, call.body))
        began = time.monotonic()
        reply = self.send(call.method, path, body)
        # A listing may stop before its first row, and a client then has to go on.
        while empty := re.fullmatch(rb'\{"\w+":\[\],"next_cursor":"(.+)"\}', reply):
            joint = "&" if "?" in path else "?"
            reply = self.send("GET", f"{path}{joint}cursor={empty[1].decode()}")
        self.figures[name].append((time.monotonic() - began) * 1e3)
        self.sizes[name] = len(reply)
        if call.result:
            shown = json.loads(reply)
            if call.result == "shipment":
                self.values[call.result] = shown["shipments"][-1]["index"]
            else:
                self.values[call.result] = shown["id"]


def print_table(small: Node, large: Node) -> None:
    print(f"Medians in ms, with {small.newest['id']:,} and {large.newest['id']:,} orders.")
    print("    small     large   ratio  bytes of the replies")
    for name in small.figures:
        one, other = (statistics.median(node.figures[name]) for node in (small, large))
        is_marked = name in small.sizes and other > max(one * MARKED_RATIO, one + MARKED_MS)
        is_marked &= "(scan)" not in name
        sizes = "".join(f"{node.sizes.get(name, ''):>9}" for node in (small, large))
        print(f"{one:9.2f} {other:9.2f} {other / one:7.1f} {' !'[is_marked]}{sizes}  {name}")


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    calls, exempt = read_calls()
    with ExitStack() as stack:
        nodes = [Node(sys.argv[1], backup, stack) for backup in sys.argv[2:]]
        check_coverage(nodes[-1].get("/openapi.json")["paths"], calls, exempt)
        for number in range(ROUNDS):
            for node in nodes:
                node.begin_round(number)
                for call in calls:
                    node.measure(call)
        for node in nodes:
            node.note_memory("after the calls")
        print_table(*nodes)


if __name__ == "__main__":
    main()
