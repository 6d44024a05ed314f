#!/usr/bin/env python3
"""Times the work of a shop's week in a large store, while a client checks out without a pause.

    scripts/measure/large_store.py URL [ORDERS]

The store at URL must be empty, as after `pygmy up`. docs/operating/sizing.md has the results.
"""

import json
import statistics
import sys
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from typing import Any

ITEMS, MONTH, BATCH, RUNS = 10_000, 100_000, 1_000, 5


def call(path: str, body: object = None, method: str | None = None) -> Any:
    is_file = isinstance(body, str)
    data = None if body is None else (str(body) if is_file else json.dumps(body)).encode()
    headers = {"Content-Type": "text/csv" if is_file else "application/json"}
    request = urllib.request.Request(f"{sys.argv[1]}/v1/{path}", data, headers, method=method)
    with urllib.request.urlopen(request, timeout=60) as reply:
        return json.load(reply)


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def lines(number: int) -> list[dict[str, int]]:
    return [{"item": number % ITEMS + 1, "quantity": 1}]


def sell(first: int, *, is_unique: bool = False, status: str = "placed") -> None:
    sale = {"channel": "town", "already_sold": is_unique, "unique_reference": is_unique}
    orders = [sale | {"lines": lines(n), "reference": f"R{n}"} for n in range(first, first + BATCH)]
    reply = call("orders/batch", {"atomic": not is_unique, "orders": orders})
    assert all(result["status"] == status for result in reply["results"])


def fill(first: int, end: int) -> None:
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(sell, range(first, end, BATCH)))
    print(f"{end} orders", flush=True)


def measure(name: str, work: Callable[[int], object]) -> None:
    def timed(run: int) -> float:
        start = time.monotonic()
        work(run)
        return time.monotonic() - start

    with ThreadPoolExecutor(1) as pool:
        runs, longest = [pool.submit(timed, run) for run in range(RUNS)], 0.0
        while not runs[-1].done():
            start = time.monotonic()
            hold = call("reservations", {"lines": lines(0)})
            order = call(f"reservations/{hold['id']}/confirm", {})
            call(f"orders/{order['id']}/ship", {})
            longest = max(longest, time.monotonic() - start)
    median = statistics.median(run.result() for run in runs)
    print(f"{name}: median {median:.2f} s, longest checkout {longest:.2f} s", flush=True)


def main() -> None:
    total = int(sys.argv[2]) if len(sys.argv) > 2 else 5_000_000
    rows = "".join(f"S{n},Lamp {n},Lamps,1000,1000000\n" for n in range(ITEMS))
    call("import", f"sku,title,topic,price_cents,stock\n{rows}")
    fill(0, total - MONTH)
    start = now()
    fill(total - MONTH, total)
    # One order in fifty is returned, also of the month before.
    for n in range(max(total - 2 * MONTH, 0), total, 100):
        call(f"orders/{n + 1}/return", {"lines": [{"line": 0, "quantity": 1}], "restock": True})
    month = f"from={start}&to={now()}"
    call("policy/stock", {"commit_until_shipped": True}, "PUT")

    def book(path: str, units: int) -> None:
        report = call(path, "SKU,Quantity\n" + "".join(f"S{n},{units}\n" for n in range(ITEMS)))
        assert [line["status"] for line in report["lines"]] == ["booked"] * ITEMS

    def report(_: int) -> None:
        assert call(f"sales?by=item,channel&{month}")["totals"][0]["sold"] == MONTH

    measure("no other work", lambda _: time.sleep(1))
    measure("1,000 unique sales", lambda run: sell(total + run * BATCH, is_unique=True))
    measure("1,000 old ones again", lambda run: sell(run * BATCH, is_unique=True, status="refused"))
    measure("report of the month", report)
    measure("late count", lambda run: book(f"counts?reference={run}&happened_at={start}", 900_000))
    measure("delivery", lambda run: book(f"deliveries?reference={run}", 12))


if __name__ == "__main__":
    main()
