#!/usr/bin/env python3
"""Fills a single node of some build, and stores its data for tests/released.

    scripts/build/store-level.py PROGRAM [--draft | --archive]

Writes tests/released/level-N.tar.zst, where N is the feature level of the program. The store has
the kinds of records of that level. `--draft` is for the first builds of levels 9 and 10, and writes
level-N-draft.tar.zst. `--archive` writes archive-N.tar.zst, which has an archive of the log in
place of the data directory and the backup: a base of the empty store, and all writes as segments.
Needs tar and zstd.
"""

import json
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from stored_branches import BranchFacts
from stored_facts import Facts
from stored_office import OfficeFacts

API, PEER = "127.0.0.1:27101", "127.0.0.1:27111"
CONFIG = f"""
[node]
name = "node1"
data_dir = "node1/data"
[api]
listen = "{API}"
[peer]
listen = "{PEER}"
[cluster]
name = "stored"
secret = "only for tests on loopback"
[[cluster.members]]
name = "node1"
id = 1
api = "{API}"
peer = "{PEER}"
roles = ["catalog", "order"]
[storage]
checkpoint_interval_ms = 200
snapshot_entries = 300
keep_log_entries = 10
"""
# The files of `expected/`. Those with a field are lists, whose pages are joined.
LISTS = {
    "items": ("/v1/items", "items"),
    "orders": ("/v1/orders", "orders"),
    "reservations": ("/v1/reservations", "reservations"),
    "ledger-4": ("/v1/items/4/ledger", "rows"),
}
DOCUMENTS = {
    "policy": "/v1/policy",
    "prices-1": "/v1/items/1/prices",
    "changes": "/v1/changes?limit=1000&after=0",
}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(method: str, path: str, body: object = None, key: str | None = None) -> Any:
    """The reply to a request that must succeed."""
    headers = {"Content-Type": "application/json", **({"Idempotency-Key": key} if key else {})}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://{API}{path}", data, headers, method=method)
    try:
        with OPENER.open(request, timeout=60) as reply:
            return json.loads(reply.read() or "null")
    except urllib.error.HTTPError as error:
        raise OSError(f"{method} {path}: {error.code} {error.read().decode()}") from error


def await_level() -> int:
    """Waits until the node serves at its highest feature level, and returns that."""
    deadline = time.monotonic() + 60
    while True:
        try:
            call("GET", "/v1/items")
            # A new cluster of the first builds with levels begins at level 1.
            return int(call("POST", "/v1/cluster/level", {})["level"])
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def order(number: int) -> dict[str, object]:
    lines = [{"item": number % 40 + 1, "quantity": 2}]
    return {"lines": lines, "customer": f"c{number % 100}", "reference": f"web-{number}"}


def past_orders(year: int, marks_credit_notes: bool) -> list[object]:
    """Sales with up to two returns, and a credit note."""
    at = f"{year}-05-02T09:30:00Z"
    line = {"sku": "OLD-1", "title": "Paxos in Verse", "quantity": 2, "unit_price_cents": 9}
    returned = {"at": at, "lines": [{"line": 0, "quantity": 1}]}
    sale = {"placed_at": at, "lines": [line]}
    sales = [
        {**sale, "number": f"{year}-{n}", "customer": f"c{70 + n}", "refunds": [returned] * (n % 3)}
        for n in range(21)
    ]
    note = {
        "number": f"{year}-note",
        "placed_at": at,
        "lines": [{**line, "unit_price_cents": 0}],
        "refunds": [{**returned, "refund_cents": 5}],
        **({"credit_note": True} if marks_credit_notes else {}),
    }
    return [note, *sales]


def share_stock() -> None:
    """Writes the records of level 14."""
    call("PUT", "/v1/policy/stock", {"commit_until_shipped": True})
    call("PATCH", "/v1/skus/S-29", {"track_stock": False, "requires_shipping": True})
    lines = [{"item": 29, "quantity": 2}, {"item": 31, "quantity": 2}]
    placed = call("POST", "/v1/orders", {"lines": lines, "shipping_cents": 490})
    path, one = f"/v1/orders/{placed['id']}", [{"line": 1, "quantity": 1}]
    call("POST", f"{path}/unship", {"shipment": call("POST", f"{path}/ship", {})["version"]})
    call("POST", f"{path}/cancel", {"lines": one, "refund_cents": 0})
    call("POST", f"{path}/refund", {"lines": one, "shipping": True, "reference": "re-1"})
    till = {"already_sold": True, "handed_over": True, "reference": "t-1", "unique_reference": True}
    call("POST", "/v1/orders", {"lines": [{"item": 31, "quantity": 1000}], **till})
    call("POST", "/v1/reservations/4/confirm", {"after_expiry": True, "metadata": {"paid": "yes"}})
    call("PUT", "/v1/policy/stock", {"commit_until_shipped": False})


def fill(level: int, imports: list[list[object]], facts: Facts | None) -> dict[str, object]:
    """Writes the records. Returns some orders with their idempotency keys."""
    if level >= 4:
        call("PUT", "/v1/policy/currency", {"currency": "EUR"})
    if level >= 17:
        call("PUT", "/v1/policy/stock", {"commit_until_shipped": False})
    for item in [*range(1, 41), 800]:
        title = f"Book {item} " + "über Größe " * (60 if item > 30 else 1)
        fields = {"title": title, "topic": "T", "price_cents": 100 + item}
        fields |= {"sku": f"S-{item}"} if level >= 3 else {}
        call("PUT", f"/v1/items/{item}", {**fields, "stock": 6 if item == 800 else 1000})
    metadata = {"metadata": {"binding": "soft"}} if level >= 4 else {}
    call("PATCH", "/v1/items/1", {"price_cents": 111, **metadata})
    # Their pages have each title once from level 6 on.
    for cart in range(40):
        lines = [{"item": item, "quantity": 1} for item in range(31, 41)]
        call("POST", "/v1/reservations", {"lines": lines, "ttl_seconds": 86400}, f"cart-{cart}")
    call("POST", "/v1/reservations/2/confirm", {})
    call("DELETE", "/v1/reservations/3")
    keys: dict[str, object] = {}

    def place(number: int) -> None:
        placed = call("POST", "/v1/orders", order(number), f"key-{number}")
        keys[f"key-{number}"] = {"body": order(number), "status": 201, "order": placed["id"]}

    for number in range(1, 30):
        place(number)
    call("POST", "/v1/orders/3/cancel", {"reason": "late"})
    if level >= 4:
        returned = {"lines": [{"item": 4, "quantity": 1}], "restock": True, "reason": "torn"}
        call("POST", "/v1/orders/4/return", returned)
    del keys["key-2"]
    if level >= 8:
        call("POST", "/v1/orders/5/return", {"refund_cents": 10})
    if imports:
        call("POST", "/v1/orders/import", {"orders": imports[0]})
    if facts:
        facts.book("early", 10)
        facts.close_locations("early")
    # So many that the first orders, their amendments and their keys leave memory.
    for first in range(100, 5600, 500):
        orders = [{**order(n), "idempotency_key": f"key-{n}"} for n in range(first, first + 500)]
        call("POST", "/v1/orders/batch", {"atomic": True, "orders": orders})
    if level >= 4:
        whole = {"metadata": False, "reasons": False, "unshipped": True} if level >= 17 else {}
        call("POST", "/v1/customers/erase", {"customer": "c77", "reference": True, **whole})
    if level >= 8:
        call("PUT", "/v1/policy/stock", {"commit_until_shipped": True})
        for units in (1, 2):
            placed = call("POST", "/v1/orders", order(6000))
            shipped = {"lines": [{"item": 1, "quantity": units}], "reference": "DE-4711"}
            call("POST", f"/v1/orders/{placed['id']}/ship", shipped)
        call("PUT", "/v1/policy/stock", {"commit_until_shipped": False})
    if imports:
        call("POST", "/v1/orders/import", {"orders": imports[1]})
    if level >= 13:
        # A sale, and then its refund, which becomes a credit note.
        sale: Any = past_orders(2020, True)[2]
        for past in ({**sale, "refunds": []}, sale):
            body = {"orders": [past], "numbers_repeat": True}
            call("POST", "/v1/orders/import", body, f"past-{len(past['refunds'])}")
    if level >= 14:
        share_stock()
    for number in range(7000, 7020):
        place(number)
    return keys


def read_list(path: str, field: str) -> list[object]:
    rows: list[object] = []
    cursor = ""
    while True:
        page = call("GET", f"{path}?limit=1000{cursor}")
        rows += page[field]
        if not page["next_cursor"]:
            return rows
        cursor = f"&cursor={page['next_cursor']}"


def await_archived() -> None:
    """Waits until the archive has all entries that the node has applied."""
    applied = call("GET", "/v1/cluster")["members"][0]["applied_index"]
    deadline = time.monotonic() + 60
    while (call("GET", "/v1/cluster").get("archive", {}).get("restorable_index") or 0) < applied:
        if time.monotonic() > deadline:
            raise TimeoutError(f"the archive has not reached index {applied} within 60 s")
        time.sleep(0.1)


def record(program: Path, directory: Path, is_draft: bool, is_archive: bool) -> int:
    """Fills the running node, and writes `expected/`. Returns its level."""
    level = await_level()
    if is_archive:
        (directory / "archive").mkdir()
        settings = {"archive_to": str(directory / "archive"), "encrypt_to": []}
        call("PATCH", "/v1/cluster/settings", settings)
        await_archived()
    years = [2018, 2019] if level >= 9 else []
    kind = OfficeFacts if level >= 17 else BranchFacts if level >= 16 else Facts
    facts = kind(program, directory, f"http://{API}") if level >= 15 else None
    imports = [past_orders(year, level > 9 or not is_draft) for year in years]
    expected: dict[str, object] = {
        "level": max(level, 16),
        "keys": fill(level, imports, facts),
        "imports": [past_orders(year, True) for year in years],
    }
    token = ["token", "create", "web", "--scope", "order", "--config", "node1.toml"]
    if level >= 4:
        subprocess.run([program, *token], cwd=directory, check=True, stdout=subprocess.DEVNULL)
    else:
        # With this document, the test would erase a customer, which these levels cannot.
        del expected["imports"]
    # A change of the settings would begin a new base, and a restore would skip the segments.
    if level >= 10 and not is_draft and not is_archive:
        call("PATCH", "/v1/cluster/settings", {"keep_days": 7})
        expected["settings"] = call("GET", "/v1/cluster/settings")
    while not list(directory.glob("node1/data/files/snapshot-*[0-9]")):
        call("POST", "/v1/items/40/stock", {"delta": 1, "reason": "received"})
    if facts:
        expected |= facts.finish()
    lists = {**LISTS, **({"journal": ("/v1/journal", "rows")} if level >= 8 else {})}
    documents: dict[str, object] = {
        **expected,
        **{name: read_list(path, field) for name, (path, field) in lists.items()},
        **{name: call("GET", path) for name, path in DOCUMENTS.items()},
    }
    (directory / "expected").mkdir()
    for name, document in documents.items():
        (directory / "expected" / f"{name}.json").write_text(json.dumps(document))
    if is_archive:
        await_archived()
    backup = ["backup", "store.backup", "--url", f"http://{API}"]
    subprocess.run([program, *backup], cwd=directory, check=True)
    # The node is killed, so its last entries may be in the log only.
    return level


def main(program: Path, is_draft: bool, is_archive: bool) -> None:
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        (directory / "node1.toml").write_text(CONFIG)
        node = subprocess.Popen([program, "serve", "--config", "node1.toml"], cwd=directory)
        try:
            level = record(program, directory, is_draft, is_archive)
        finally:
            node.kill()
            node.wait()
        file = f"level-{level}{'-draft' if is_draft else ''}.tar.zst"
        content = ["expected", "node1", "store.backup"]
        if is_archive:
            file, content = f"archive-{level}.tar.zst", ["archive", "expected"]
        archive = Path(__file__).resolve().parents[2] / "tests/released" / file
        pack = ["tar", "--sort=name", "--use-compress-program=zstd -19 --long=27", "-cf"]
        subprocess.run([*pack, archive, *content], cwd=directory, check=True)
        print(f"wrote {archive} at {time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())}")


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--draft"], ["--archive"]):
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), "--draft" in sys.argv, "--archive" in sys.argv)
