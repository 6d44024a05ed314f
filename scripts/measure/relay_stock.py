#!/usr/bin/env python3
"""Times how soon a receiver that takes 200 ms a call has stored a sell-out.

    scripts/measure/relay_stock.py URL [PYGMY]

The store at URL must be empty, as after `pygmy up`. PYGMY is the binary that runs the relay.
Fails if a sell-out takes over 2 s, the load is not reached, or the receiver's stock stays wrong.
docs/stock-webhooks.md has the results.
"""

import base64
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

ITEMS, CHECKOUTS_PER_S, SELL_OUTS, IMPORTS = 10_000, 100, 120, 6
RUN_S, CALL_S, TARGET_S = 30, 0.2, 2.0

stock: dict[str, int] = {}
sold_out_at: dict[str, float] = {}


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        time.sleep(CALL_S)
        for item in message["items"]:
            stock[item["sku"]] = item["available"]
            if not item["orderable"]:
                sold_out_at.setdefault(item["sku"], time.monotonic())
        self.send_response_only(204)
        self.end_headers()


def call(path: str, body: object = None) -> Any:
    is_file = isinstance(body, str)
    data = None if body is None else (str(body) if is_file else json.dumps(body)).encode()
    headers = {"Content-Type": "text/csv" if is_file else "application/json"}
    request = urllib.request.Request(f"{sys.argv[1]}/v1/{path}", data, headers)
    with urllib.request.urlopen(request, timeout=60) as reply:
        return json.load(reply)


def check_out(number: int) -> float:
    items = [(number * 3 + line) * 7 % (ITEMS - SELL_OUTS) for line in range(3)]
    hold = call("reservations", {"lines": [{"sku": f"S{n}", "quantity": 1} for n in items]})
    call(f"reservations/{hold['id']}/confirm", {})
    return time.monotonic()


def import_prices(number: int) -> float:
    call("import", "sku,price_cents\n" + "".join(f"S{n},{number + 1}\n" for n in range(ITEMS)))
    return time.monotonic()


def sell_out(number: int) -> float:
    """Sells an item at the end of the first pass, and returns the time before the request."""
    start = time.monotonic()
    call("orders", {"lines": [{"sku": f"S{ITEMS - 1 - number}", "quantity": 100}]})
    return start


def spread(work: Callable[[int], float], count: int) -> list[float]:
    """Starts the calls at even intervals, however long each takes."""
    start, calls = time.monotonic(), []
    with ThreadPoolExecutor(32) as pool:
        for number in range(count):
            time.sleep(max(0, start + RUN_S * number / count - time.monotonic()))
            calls.append(pool.submit(work, number))
    return [each.result() for each in calls]


def await_true(what: str, is_true: Callable[[], bool]) -> None:
    end = time.monotonic() + 90
    while not is_true():
        if time.monotonic() > end:
            sys.exit(f"timed out before {what}")
        time.sleep(0.1)


def measure() -> None:
    await_true("the first call", lambda: bool(stock))
    start = time.monotonic()
    with ThreadPoolExecutor(3) as pool:
        works = [check_out, import_prices, sell_out]
        checkouts, _, sales = pool.map(spread, works, [CHECKOUTS_PER_S * RUN_S, IMPORTS, SELL_OUTS])
    pages = [call("items?limit=1000")]
    while cursor := pages[-1]["next_cursor"]:
        pages.append(call(f"items?limit=1000&cursor={cursor}"))
    expected = {item["sku"]: item["available"] for page in pages for item in page["items"]}
    await_true("the receiver had the stock of the store", lambda: stock == expected)
    delays = [sold_out_at[f"S{ITEMS - 1 - n}"] - sold for n, sold in enumerate(sales)]
    rate, median = len(checkouts) / (max(checkouts) - start), statistics.median(delays)
    print(f"{rate:.0f} checkouts a second, {IMPORTS} imports of {ITEMS} prices")
    print(f"{SELL_OUTS} sell-outs: median {median:.2f} s, longest {max(delays):.2f} s")
    if max(delays) > TARGET_S or rate < 0.95 * CHECKOUTS_PER_S:
        sys.exit(f"the target is {TARGET_S} s at {CHECKOUTS_PER_S} checkouts a second")


def main() -> None:
    if call("items?limit=1")["items"]:
        sys.exit("the store has items; name an empty one")
    rows = "".join(f"S{n},Lamp {n},Lamps,1000,100\n" for n in range(ITEMS))
    call("import", f"sku,title,topic,price_cents,stock\n{rows}")
    shop = HTTPServer(("127.0.0.1", 0), Shop)
    threading.Thread(target=shop.serve_forever, daemon=True).start()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with tempfile.TemporaryDirectory() as directory:
        secret, config = Path(directory, "secret"), Path(directory, "relay.toml")
        secret.write_bytes(b"whsec_" + base64.b64encode(os.urandom(32)))
        config.write_text(
            f"[relay]\nstore = ['{sys.argv[1]}']\ndata_dir = '{directory}/data'\n"
            f"listen = '127.0.0.1:{port}'\n[[relay.receivers]]\nname = 'shop'\nmode = 'stock'\n"
            f"url = 'http://127.0.0.1:{shop.server_port}'\nsecret_file = '{secret}'\n"
        )
        binary = sys.argv[2] if len(sys.argv) > 2 else "target/release/pygmy"
        with subprocess.Popen([binary, "relay", "--config", config]) as relay:
            try:
                measure()
            finally:
                relay.terminate()


if __name__ == "__main__":
    main()
