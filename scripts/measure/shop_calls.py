"""Times the calls of a web shop in a large store, and the sales beside a hundred polling shops.

    scripts/measure/shop_calls.py PYGMY STORE.backup

`make shop-calls` writes the backup and runs this. docs/operating/sizing.md has the results.
"""

import json
import random
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from threading import Event, Thread
from typing import Any

from routes import Node

ITEMS, PAGE, RUNS = 100_000, 48, 31
# The id of the first item of `pygmy bench`.
FIRST_ITEM = 1_000_000_001
SHOPS, ROUNDS, SECONDS = 100, 5, 5
NEXT_SINCE = re.compile(rb'"next_since":"([^"]+)"')


def some_skus() -> list[str]:
    return [f"B-{item}" for item in random.sample(range(FIRST_ITEM, FIRST_ITEM + ITEMS), PAGE)]


def catch_up(node: Node, path: str, since: str = "") -> str:
    """Reads a list to its end, and returns its next position."""
    while True:
        page = node.get(f"{path}?limit=1000&since={since}")
        since = str(page["next_since"])
        if not page.get("has_more"):
            return since


def time_calls(node: Node) -> None:
    times: dict[str, list[float]] = {}

    def timed(name: str, method: str, path: str, body: object = None) -> Any:
        text = "" if body is None else json.dumps(body)
        began = time.monotonic()
        reply = node.send(method, path, text)
        times.setdefault(name, []).append((time.monotonic() - began) * 1e3)
        return json.loads(reply)

    def read_changes(name: str, path: str, rows: str, since: str) -> str:
        page = timed(name, "GET", f"{path}?limit={PAGE}&since={since}")
        assert len(page[rows]) == PAGE
        return str(page["next_since"])

    began = time.monotonic()
    stock = catch_up(node, "/v1/stock")
    print(f"the stock of all items: {time.monotonic() - began:.1f} s", flush=True)
    began = time.monotonic()
    orders = catch_up(node, "/v1/channel-orders")
    print(f"all orders: {time.monotonic() - began:.1f} s", flush=True)
    old = ""
    for run in range(RUNS):
        timed("stock of 48 SKUs", "GET", f"/v1/stock?skus={','.join(some_skus())}")
        lines = [{"sku": sku, "quantity": 1} for sku in some_skus()]
        path = f"/v1/channel-orders/web:{run}"
        timed("hold of 48 lines", "PUT", f"{path}/hold", {"revision": 1, "lines": lines})
        timed("report of 48 lines", "PUT", path, {"revision": 2, "lines": lines, "end_hold": True})
        stock = read_changes("48 changed items", "/v1/stock", "items", stock)
        for number, line in enumerate(lines[1:]):
            node.send("PUT", f"{path}-{number}", json.dumps({"revision": 1, "lines": [line]}))
        orders = read_changes("48 changed orders", "/v1/channel-orders", "orders", orders)
        old = read_changes("48 orders from disk", "/v1/channel-orders", "orders", old)
        stock = catch_up(node, "/v1/stock", stock)
        orders = catch_up(node, "/v1/channel-orders", orders)
    for name, all_ms in times.items():
        print(f"{name}: median {statistics.median(all_ms):.2f} ms, slowest {max(all_ms):.2f} ms")


def poll(node: Node, path_after: Callable[[bytes], str], start: float, stop: Event) -> None:
    """Asks once a second, and at once while further pages follow. Parses no more than it must."""
    with closing(HTTPConnection(node.http.host, node.http.port)) as http:
        end, due = b"", start
        while not stop.wait(0 if b'"has_more"' in end else max(due - time.monotonic(), 0)):
            due = time.monotonic() + 1
            http.request("GET", path_after(end))
            reply = http.getresponse()
            end = reply.read()[-300:]
            assert reply.status == 200, end


def sales_per_second(node: Node, items: int) -> float:
    url = f"http://{node.http.host}:{node.http.port}"
    options = ["--checkout", "--no-prepare", "--json", f"--items={items}", f"--seconds={SECONDS}"]
    output = subprocess.check_output([node.command[0], "bench", "--url", url, *options])
    return float(re.findall(rb'"orders_per_second":([\d.]+)', output)[-1])


def compare_sales(node: Node, name: str, items: int, *, follows_changes: bool) -> None:
    """Sells from the first `items` items, in turn without and with the shops."""
    page = f"/v1/stock?skus={','.join(some_skus())}"
    since, ratios, rates = "", [], []

    def path_after(end: bytes) -> str:
        found = NEXT_SINCE.search(end)
        changes = f"/v1/stock?limit=1000&since={found[1].decode() if found else since}"
        return changes if follows_changes else page

    for _ in range(ROUNDS):
        rates.append(sales_per_second(node, items))
        node.http.close()
        since, stop, now = catch_up(node, "/v1/stock", since), Event(), time.monotonic()
        starts = [now + shop / SHOPS for shop in range(SHOPS)]
        shops = [Thread(target=poll, args=(node, path_after, at, stop)) for at in starts]
        for shop in shops:
            shop.start()
        ratios.append(sales_per_second(node, items) / rates[-1])
        stop.set()
        for shop in shops:
            shop.join()
    print(
        f"{name}: {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) "
        f"of {statistics.median(rates):.0f} checkouts a second",
        flush=True,
    )


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    random.seed(1)
    with ExitStack() as stack:
        node = Node(sys.argv[1], sys.argv[2], stack)
        time_calls(node)
        compare_sales(node, "beside pages of 48 SKUs", ITEMS, follows_changes=False)
        compare_sales(node, "beside the changes of 48 items", PAGE, follows_changes=True)
        compare_sales(node, "beside the changes of all items", ITEMS, follows_changes=True)


if __name__ == "__main__":
    main()
