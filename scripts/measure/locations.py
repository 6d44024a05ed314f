#!/usr/bin/env python3
"""Measures memory, disk and checkouts of one throwaway node with stock in many locations.

    PYGMY_BIN=target/release/pygmy scripts/measure/locations.py [--items 100000] ...

Needs Linux. docs/operating/sizing.md has the results.
"""

import argparse
import http.client
import json
import os
import signal
import socket
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

SHEET_ITEMS, UNITS, ROUNDS = 10_000, 1_000_000, 5
TIMEOUT_S, POLL_S = 120, 0.01
# Long enough for a checkpoint.
SETTLE_S = 6
# The location whose `pooled` changes.
SWITCHED = "L1"


def free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return f"127.0.0.1:{probe.getsockname()[1]}"


class Connection(http.client.HTTPConnection):
    def call(self, path: str, body: object = None, method: str = "POST") -> Any:
        is_file = isinstance(body, str)
        text = None if body is None else str(body) if is_file else json.dumps(body)
        headers = {"Content-Type": "text/csv" if is_file else "application/json"}
        self.request(method if text else "GET", f"/v1/{path}", text, headers)
        reply = self.getresponse()
        document = json.load(reply)
        assert reply.status < 300, (path, document)
        return document

    def check_out(self, sku: str) -> float:
        """Returns the milliseconds for a reservation, its confirmation and its shipment."""
        start = time.monotonic()
        hold = self.call("reservations", {"lines": [{"sku": sku, "quantity": 1}]})
        order = self.call(f"reservations/{hold['id']}/confirm", {})
        self.call(f"orders/{order['id']}/ship", {})
        return (time.monotonic() - start) * 1000


class Node:
    def __init__(self, directory: Path) -> None:
        self.directory, self.address = directory, free_address()
        self.program = Path(os.environ["PYGMY_BIN"]).resolve()
        text = (Path(__file__).parents[2] / "config/single.toml").read_text()
        text = text.replace("127.0.0.1:8080", self.address)
        (directory / "node.toml").write_text(text.replace("127.0.0.1:9100", free_address()))

    def start(self) -> None:
        with open(self.directory / "log", "a") as log:
            command = [str(self.program), "serve", "--config", "node.toml"]
            self.process = subprocess.Popen(command, cwd=self.directory, env={}, stderr=log)
        deadline = time.monotonic() + TIMEOUT_S
        while self.process.poll() is None and time.monotonic() < deadline:
            with suppress(OSError, AssertionError), self.connect() as store:
                store.call("policy/stock", {"commit_until_shipped": True}, "PUT")
                return
            time.sleep(POLL_S)
        raise SystemExit(f"the node did not start:\n{(self.directory / 'log').read_text()}")

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()

    def connect(self) -> "closing[Connection]":
        return closing(Connection(self.address, timeout=TIMEOUT_S))

    def usage(self) -> tuple[float, int]:
        """Returns the CPU time in seconds, and the resident bytes."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        ticks, pages = int(fields[11]) + int(fields[12]), int(fields[21])
        return ticks / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGE_SIZE")


def measure_size(node: Node, name: str) -> None:
    time.sleep(SETTLE_S)
    running = node.usage()[1]
    node.close()
    disk = sum(file.stat().st_blocks * 512 for file in node.directory.rglob("*"))
    start = time.monotonic()
    node.start()
    seconds = time.monotonic() - start
    time.sleep(SETTLE_S)
    restarted = f"{node.usage()[1] >> 20} MiB after a start of {seconds:.1f} s"
    print(f"{name}: resident {running >> 20} MiB, {restarted}; disk {disk >> 20} MiB", flush=True)


def create_items(store: Connection, skus: list[str]) -> None:
    for first in range(0, len(skus), SHEET_ITEMS):
        rows = (f"{sku},Lamp {sku},Lamps,1000,{UNITS}\n" for sku in skus[first:][:SHEET_ITEMS])
        store.call("import", "sku,title,topic,price_cents,stock\n" + "".join(rows))


def spread(store: Connection, places: dict[str, int], locations: int) -> None:
    """Puts each SKU in its number of places: `main`, SWITCHED as the worst case, and others."""
    for number in range(1, locations):
        store.call(f"locations/L{number}", {"pooled": True}, "PUT")
    lines: list[object] = []
    for at, (sku, count) in enumerate(places.items(), 1):
        others = (f"L{2 + (at + step) % (locations - 2)}" for step in range(count - 2))
        names = [SWITCHED, *others][: count - 1]
        lines += ({"sku": sku, "quantity": 20, "location": name} for name in names)
        if len(lines) + locations > SHEET_ITEMS or at == len(places):
            store.call("deliveries", {"reference": "first", "lines": lines})
            lines = []


def describe(times_ms: list[float]) -> str:
    median, p99 = statistics.median(times_ms), sorted(times_ms)[len(times_ms) * 99 // 100]
    longest = f"longest {max(times_ms):.1f} ms"
    return f"{len(times_ms)} checkouts, median {median:.2f} ms, p99 {p99:.1f} ms, {longest}"


def measure_checkouts(node: Node, store: Connection, skus: list[str], checkouts: int) -> None:
    """Interleaves the items, so that a change of the machine's load affects all of them."""
    times_ms: dict[str, list[float]] = {sku: [] for sku in skus}
    cpu_s = dict.fromkeys(skus, 0.0)
    for sku in skus * ROUNDS:
        before = node.usage()[0]
        times_ms[sku] += [store.check_out(sku) for _ in range(max(checkouts // ROUNDS, 1))]
        cpu_s[sku] += node.usage()[0] - before
    for sku, own in times_ms.items():
        print(f"{sku}: {describe(own)}; CPU {cpu_s[sku] / len(own) * 1e6:.0f} µs each", flush=True)


def switch(node: Node, is_pooled: bool) -> float:
    """Returns the seconds until the change has reached all items."""
    with node.connect() as store:
        start = time.monotonic()
        store.call(f"locations/{SWITCHED}", {"pooled": is_pooled}, "PUT")
        while any(one.get("pending") for one in store.call("locations")["locations"]):
            assert time.monotonic() < start + TIMEOUT_S, "the change stays pending"
            time.sleep(5 * POLL_S)
        return time.monotonic() - start


def measure_switch(node: Node, store: Connection, sku: str, checkouts: int) -> None:
    print(f"before a change: {describe([store.check_out(sku) for _ in range(checkouts)])}")
    for is_pooled in (False, True):
        with ThreadPoolExecutor(1) as thread:
            change, times_ms = thread.submit(switch, node, is_pooled), [store.check_out(sku)]
            while not change.done():
                times_ms.append(store.check_out(sku))
        print(f"pooled={is_pooled} in {change.result():.2f} s: {describe(times_ms)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--items", type=int, default=100_000)
    parser.add_argument("--locations", type=int, default=200, help="with main")
    parser.add_argument("--each", type=int, default=10, help="locations of an item, with main")
    parser.add_argument("--checkouts", type=int, default=2000, help="for each figure")
    sizes = parser.parse_args()
    if not 2 <= sizes.each <= sizes.locations or "PYGMY_BIN" not in os.environ:
        parser.error("set PYGMY_BIN, and keep --each between 2 and --locations")
    probes = {f"in-{count}-locations": count for count in (1, sizes.each, sizes.locations)}
    places = {f"S{number}": sizes.each for number in range(sizes.items)} | probes
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as scratch, closing(Node(Path(scratch))) as node:
        node.start()
        with node.connect() as store:
            create_items(store, list(places))
        measure_size(node, f"{sizes.items} items at main")
        with node.connect() as store:
            spread(store, places, sizes.locations)
        measure_size(node, f"each in {sizes.each} of {sizes.locations} locations")
        with node.connect() as store:
            measure_checkouts(node, store, list(probes), sizes.checkouts)
            measure_switch(node, store, "S0", sizes.checkouts)


if __name__ == "__main__":
    main()
