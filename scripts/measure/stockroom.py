#!/usr/bin/env python3
"""Times a full count of 100,000 items while a shop sells, or the export of an earlier stock.

    scripts/measure/stockroom.py count URL PYGMY
    scripts/measure/stockroom.py stock-at URL PYGMY

For `count`, the store at URL must be empty, as after `pygmy up`. For `stock-at`, it has a backup of
`make routes`, whose last 34 days have 100,000 orders. Fails if a result is wrong or takes too long.
docs/operating/sizing.md has the results.
"""

import csv
import json
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from itertools import count
from pathlib import Path
from urllib.parse import urlsplit

ITEMS, ROUNDS, SALES_PER_S = 100_000, 3, 50
# The file lacks this many items, and the shop sells the same number of others.
VANISHED = 100
COUNT_S_MAX, STOCK_AT_S_MAX, SALE_S_MAX = 30.0, 5.0, 1.0


def command(*args: str) -> list[str]:
    return [sys.argv[3], *args, "--url", sys.argv[2]]


def pygmy(*args: str) -> str:
    ended = subprocess.run(command(*args), check=False, capture_output=True, text=True)
    if ended.returncode:
        sys.exit(ended.stderr)
    return ended.stdout


def timed(*args: str) -> float:
    began = time.monotonic()
    pygmy(*args)
    return time.monotonic() - began


def sell(stop: threading.Event) -> list[float]:
    """Reports sales from the depot, and returns the time of each."""
    http, times = HTTPConnection(urlsplit(sys.argv[2]).netloc, timeout=60), []
    for number in count():
        if stop.wait(1 / SALES_PER_S):
            break
        line = {"sku": f"S{ITEMS - 1 - number % VANISHED}", "quantity": 1, "shipped": 1}
        body, began = json.dumps({"revision": 1, "lines": [line]}), time.monotonic()
        http.request(
            "PUT", f"/v1/channel-orders/s{number}", body, {"Content-Type": "application/json"}
        )
        reply = http.getresponse()
        if reply.read() and reply.status != 200:
            sys.exit(f"a sale got the status {reply.status}")
        times.append(time.monotonic() - began)
    return times


def count_town(sheet: Path, units: int, *, is_interrupted: bool = False) -> float:
    """Counts these units of each item. Each number of units leaves out other items."""
    counted = [f"S{n}" for n in range(ITEMS) if n // VANISHED != units]
    sheet.write_text("sku,quantity\n" + "".join(f"{sku},{units}\n" for sku in counted))
    reference = f"count-{units}"
    args = ["count", str(sheet), "--location=town", "--full", "--reference", reference]
    if is_interrupted:
        with subprocess.Popen(command(*args), stdout=subprocess.DEVNULL) as first:
            while first.poll() is None and reference not in pygmy("ledger", "sku:S0", "--limit=1"):
                time.sleep(0.05)
            if first.poll() is not None:
                sys.exit("the count has ended before its interruption")
            first.kill()
    seconds = timed(*args)
    rows = csv.DictReader(pygmy("export", "--what=stock", "--location=town").splitlines())
    stock = {row["sku"]: int(row["on_hand"]) for row in rows if row["on_hand"] != "0"}
    if stock != dict.fromkeys(counted, units):
        sys.exit(f"the books differ from the count of {units} units")
    return seconds


def measure_count(directory: Path) -> None:
    rows = "".join(f"S{n},Lamp {n},Lamps,1000,1000\n" for n in range(ITEMS))
    (directory / "items.csv").write_text(f"sku,title,topic,price_cents,stock\n{rows}")
    pygmy("import", str(directory / "items.csv"))
    pygmy("location", "set", "town")
    sheet, stop = directory / "count.csv", threading.Event()
    with ThreadPoolExecutor(1) as pool:
        selling = pool.submit(sell, stop)
        try:
            times = [count_town(sheet, units) for units in range(1, ROUNDS + 1)]
            again = count_town(sheet, ROUNDS + 1, is_interrupted=True)
        finally:
            stop.set()
    sales, median = selling.result(), statistics.median(times)
    print(f"a full count: median {median:.1f} s, longest {max(times):.1f} s")
    print(f"the same after an interruption: {again:.1f} s")
    print(
        f"{len(sales)} sales: median {statistics.median(sales):.3f} s, longest {max(sales):.2f} s"
    )
    if median > COUNT_S_MAX or max(sales) > SALE_S_MAX:
        sys.exit(f"the targets are {COUNT_S_MAX} s for a count, and {SALE_S_MAX} s for a sale")


def measure_stock_at(directory: Path) -> None:
    date, file = (datetime.now(UTC) - timedelta(34)).date().isoformat(), directory / "stock.csv"
    times = [timed("export", "--what=stock", "--to", date, "-o", str(file)) for _ in range(ROUNDS)]
    rows, median = len(file.read_text().splitlines()) - 1, statistics.median(times)
    print(f"{rows} shelves at {date}: median {median:.2f} s, longest {max(times):.2f} s")
    if median > STOCK_AT_S_MAX or rows == 0:
        sys.exit(f"the target is {STOCK_AT_S_MAX} s")


def main() -> None:
    jobs = {"count": measure_count, "stock-at": measure_stock_at}
    if len(sys.argv) != 4 or sys.argv[1] not in jobs:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as directory:
        jobs[sys.argv[1]](Path(directory))


if __name__ == "__main__":
    main()
