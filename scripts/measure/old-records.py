#!/usr/bin/env python3
"""Measures how long requests for old records delay the sales of a single node.

    scripts/measure/old-records.py PROGRAM [CHUNKS]

Fills a node with CHUNKS (500) thousands of imported orders, and as many orders with keys. Then it
sends each kind of request for records from all over the history, while a client buys. It prints the
duration of the requests, with their retries, and the longest sale beside them.
"""

import json
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import date, timedelta
from http.client import HTTPConnection
from pathlib import Path

ADDRESS = "127.0.0.1:27201"
CHUNK_ROWS = 1000
REFUND = {"refund_cents": 1}
Json = dict[str, object]


def start(path: str, body: object, key: str | None = None, method: str = "POST") -> HTTPConnection:
    connection = HTTPConnection(ADDRESS, timeout=120)
    headers = {"Content-Type": "application/json", **({"Idempotency-Key": key} if key else {})}
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    return connection


def send(path: str, body: object, key: str | None = None, method: str = "POST") -> bytes:
    """Repeats a request while the node has no time for it."""
    while True:
        reply = start(path, body, key, method).getresponse()
        text = reply.read()
        if reply.status < 300:
            return text
        if reply.status < 503:
            raise RuntimeError(f"{path}: {reply.status} {text!r}")
        time.sleep(0.1)


def past_order(row: int, title: str) -> Json:
    """An order of four lines. Half are cancelled, and Ada has one in 250."""
    at = f"{date(2001, 1, 1) + timedelta(days=row // 200)}T12:00:00Z"
    line = {"quantity": 1, "unit_price_cents": 899}
    return {
        "number": str(row),
        "placed_at": at,
        "customer": f"customer {row}" if row % 250 else "ada",
        "lines": [{**line, "title": f"{title} {(row * 4 + n) % 9973}"} for n in range(4)],
        "refunds": [] if row % 2 else [{"at": at, "cancels": True, "reason": "late"}],
    }


def order(quantity: int = 1) -> Json:
    return {"lines": [{"item": 1, "quantity": quantity}]}


def batch(rows: range, is_atomic: bool, quantity: int = 1) -> bytes:
    orders = [{**order(quantity), "idempotency_key": f"key-{row}"} for row in rows]
    return send("/v1/orders/batch", {"atomic": is_atomic, "orders": orders})


def import_orders(rows: range, title: str = "Book") -> bytes:
    orders = [past_order(row, title) for row in rows]
    return send("/v1/orders/import", {"orders": orders}, str(rows[0]))


def thousands(first: int, end: int) -> list[range]:
    return [range(row, row + CHUNK_ROWS) for row in range(first, end, CHUNK_ROWS)]


def fill(rows: int) -> None:
    item = {"title": "Raft", "topic": "Misc", "price_cents": 100, "stock": 1 << 30}
    send("/v1/items/1", item, method="PUT")
    for part in thousands(0, rows):
        import_orders(part)
    for part in thousands(0, rows):
        batch(part, True)


def refund_concurrently(orders: range) -> None:
    for connection in [start(f"/v1/orders/{order}/return", REFUND) for order in orders]:
        connection.getresponse().read()


def erase() -> None:
    body: Json = {"customer": "ada", "unshipped": True}
    while cursor := json.loads(send("/v1/customers/erase", body))["next_cursor"]:
        body["cursor"] = cursor


def import_during_purge(rows: int) -> None:
    send("/v1/cluster/purge", None)
    while b"rewriting" not in send("/v1/cluster/purge", None, method="GET"):
        time.sleep(0.05)
    for part in thousands(rows, rows + 20 * CHUNK_ROWS):
        import_orders(part, "A long title. " * 25)


def measure(name: str, requests: Callable[[], object]) -> None:
    sales: list[float] = []
    has_ended = threading.Event()

    def buy() -> None:
        while not has_ended.is_set():
            began = time.monotonic()
            send("/v1/orders", order())
            sales.append(time.monotonic() - began)
            time.sleep(0.002)

    buyer = threading.Thread(target=buy, daemon=True)
    buyer.start()
    began = time.monotonic()
    requests()
    seconds = time.monotonic() - began
    has_ended.set()
    buyer.join()
    print(f"{name:32}{seconds * 1e3:8.0f} ms, longest sale {max(sales) * 1e3:6.0f} ms", flush=True)


def measure_all(rows: int) -> None:
    spread = range(7, rows, CHUNK_ROWS)
    measure("nothing", lambda: time.sleep(1))
    measure("retry with an old key", lambda: send("/v1/orders", order(), "key-1"))
    measure("refund", lambda: send("/v1/orders/2/return", REFUND))
    measure("concurrent refunds", lambda: refund_concurrently(range(4, rows, CHUNK_ROWS)))
    measure("atomic batch with old keys", lambda: batch(spread, True))
    measure("other batch with old keys", lambda: batch(spread, False))
    measure("batch that 16 old keys refuse", lambda: batch(spread[:16], True, 2))
    measure("erasure", erase)
    measure("second import", lambda: import_orders(spread))
    measure("import during a purge", lambda: import_during_purge(rows))


@contextmanager
def node(program: str, data: Path) -> Iterator[None]:
    options = ["--data", str(data), "--listen", ADDRESS, "--set", "api.body_limit_bytes=2000000"]
    process = subprocess.Popen([program, "serve", "--single", *options], stderr=subprocess.DEVNULL)
    try:
        subprocess.run([program, "wait", "--url", ADDRESS, "--timeout", "120"], check=True)
        yield
    finally:
        process.terminate()
        process.wait()


def main(program: str, chunks: str = "500") -> None:
    rows = int(chunks) * CHUNK_ROWS
    with tempfile.TemporaryDirectory() as directory:
        # After a start, only the newest records are in memory.
        for step in (fill, measure_all):
            with node(program, Path(directory) / "data"):
                step(rows)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
