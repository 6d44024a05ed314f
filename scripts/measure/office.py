"""Times the whole pick list of a large store, and the sales beside an office that reloads it.

    scripts/measure/office.py PYGMY LARGE.backup

`make routes` writes the backup and runs this. docs/operating/sizing.md has the results.
"""

import json
import re
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from itertools import count
from multiprocessing import get_context
from multiprocessing.synchronize import Event

from routes import TIMEOUT_S, Node
from shop_calls import sales_per_second

PICK_LIST_ORDERS, ROUNDS, SALES_PER_ROUND, SOLD_ITEMS = 500, 9, 1000, 10_000
# `THROTTLE_MS` of the pages.
PAGE_PAUSE_S = 0.4
NEXT_CURSOR = re.compile(rb'"next_cursor":"([^"]+)"')
ORDER_NUMBERS = count()


def read_pick_list(http: HTTPConnection) -> None:
    """Sends the requests of the page, which follows short pages until it has its orders."""
    left, cursor = PICK_LIST_ORDERS, ""
    while left > 0:
        http.request("GET", f"/v1/orders?fulfillment=to_ship&limit={left}{cursor}")
        page = http.getresponse().read()
        found = NEXT_CURSOR.search(page)
        if not found:
            sys.exit(f"the store has too few open orders, or has refused: {page[:200]!r}")
        left, cursor = left - page.count(b'"placed_at"'), f"&cursor={found[1].decode()}"


def time_pick_list(node: Node) -> None:
    all_ms = []
    for _ in range(ROUNDS):
        began = time.monotonic()
        read_pick_list(node.http)
        all_ms.append((time.monotonic() - began) * 1e3)
    print(f"pick list: median {statistics.median(all_ms):.0f} ms, slowest {max(all_ms):.0f} ms")


def reload_lists(node: Node, pause_s: float, started: Event, stop: Event) -> None:
    with closing(HTTPConnection(node.http.host, node.http.port)) as http:
        while not stop.is_set():
            http.request("GET", "/v1/open-orders")
            http.getresponse().read()
            started.set()
            read_pick_list(http)
            stop.wait(pause_s)


def sale_ms(node: Node) -> float:
    """The median time of a hold and its report, one sale after the other."""
    all_ms = []
    node.http.close()
    for sale in range(SALES_PER_ROUND):
        path = f"/v1/channel-orders/office:{next(ORDER_NUMBERS)}"
        line = {"sku": node.town_skus[sale % len(node.town_skus)], "quantity": 1}
        report = {"revision": 1, "lines": [line | {"shipped": 1}], "end_hold": True}
        began = time.monotonic()
        node.send("PUT", f"{path}/hold", json.dumps({"lines": [line]}))
        node.send("PUT", path, json.dumps(report))
        all_ms.append((time.monotonic() - began) * 1e3)
    return statistics.median(all_ms)


def compare(node: Node, name: str, measure: Callable[[], float]) -> None:
    """Measures in turn without the office, and with each of its pauses."""
    alone, processes = [], get_context("fork")
    ratios: dict[float, list[float]] = {PAGE_PAUSE_S: [], 0: []}
    for _ in range(ROUNDS):
        alone.append(measure())
        for pause_s, own in ratios.items():
            started, stop = processes.Event(), processes.Event()
            arguments = (node, pause_s, started, stop)
            office = processes.Process(target=reload_lists, args=arguments, daemon=True)
            office.start()
            if not started.wait(TIMEOUT_S):
                sys.exit("the office could not count the open orders")
            own.append(measure() / alone[-1])
            stop.set()
            office.join()
            if office.exitcode != 0:
                sys.exit("the office could not read its lists")
    print(f"{name}: {statistics.median(alone):.2f} without the office")
    for pause_s, own in ratios.items():
        print(
            f"  with pauses of {pause_s} s: {statistics.median(own):.2f} times that "
            f"({min(own):.2f} to {max(own):.2f})",
            flush=True,
        )


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with ExitStack() as stack:
        node = Node(sys.argv[1], sys.argv[2], stack)
        time_pick_list(node)
        compare(node, "ms for a sale", lambda: sale_ms(node))
        compare(node, "checkouts a second", lambda: sales_per_second(node, SOLD_ITEMS))


if __name__ == "__main__":
    main()
