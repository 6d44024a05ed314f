"""The programs for a restore rebuild the shelves of random days. tills-check.sh runs this.

A second item stands for the restored store: it gets the exported rows of the first one.
"""

import json
import os
import random
import subprocess
import sys
import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from pygmy_client import Client

RECIPES = Path(__file__).resolve().parents[2] / "examples/recipes"
PLACES = ["main", "town", "van"]
store = Client(os.environ["PYGMY_URL"])


def ago(seconds: int) -> str:
    return (datetime.now(UTC) - timedelta(seconds=seconds)).isoformat()


def create(sku: str, stock: int) -> int:
    return store.create_item(sku=sku, title=sku, topic="Lost", price_cents=100, stock=stock)["id"]


def shelves(number: int) -> dict[str, int]:
    item = store.get_item(number)
    all_shelves: list[Any] = item.get("locations") or [{**item, "location": "main"}]
    return {one["location"]: one["on_hand"] - one.get("unbooked", 0) for one in all_shelves}


def play(dice: random.Random, item: int, sku: str, places: list[str]) -> dict[str, Any]:
    """Enters facts, most of them late. Returns the last report of the channel order `sku`."""
    sale: dict[str, Any] = {"already_sold": True, "happened_at": ago(9000)}
    order = store.place_order(lines=[{"item": item, "quantity": 70}], **sale)["id"]
    report: dict[str, Any] = {"revision": 1, "lines": []}
    for step in range(20):
        at, units = dice.choice(places), dice.randint(1, 3)
        time = ago((20 - step) * 100 + dice.choice([0, 250, 750]))
        when: dict[str, Any] = {"location": at, "happened_at": time}
        lines: list[Any] = [{"item": item, "quantity": units}]
        match dice.randrange(7):
            case 0:
                store.change_stock(item, set=9 * units, reason="count", **when)
            case 1:
                reason: Any = dice.choice(["damaged", "correction"])
                loss: dict[str, Any] = {"reference": "note", "unique_reference": False}
                store.change_stock(item, delta=-units, reason=reason, **loss, **when)
            case 2 if at != "main":
                paper = f"T-{step}"
                store.book_transfer(
                    from_="main", to=at, lines=lines, reference=paper, happened_at=time
                )
            case 3:
                store.ship(order, lines=lines, **when)
            case 4:
                store.place_order(lines=lines, already_sold=True, handed_over=True, **when)
            case 5:
                line = {"sku": sku, "quantity": units, "shipped": units, **when}
                report = {"revision": step + 1, "lines": [line]}
                store.report_channel_order(sku, **report)
            case _:
                store.change_stock(item, delta=units, reason="received", **when)
    return report


def export(what: str, directory: Path, old: str, new: str) -> Path:
    command = [os.environ["PYGMY_BIN"], "export", "--what", what, "--format", "ndjson"]
    lines = subprocess.check_output(command, text=True).splitlines()
    rows = [json.loads(line.replace(old, new)) for line in lines if old in line]
    lost = [{**row, "id": row["id"] + 10**6} if "id" in row else row for row in rows]
    (directory / what).write_text("\n".join(map(json.dumps, lost)))
    return directory / what


def run(program: str, *files: Path) -> subprocess.CompletedProcess[str]:
    command: list[str | Path] = [sys.executable, RECIPES / program, *files]
    return subprocess.run(command, capture_output=True, text=True)


@pytest.mark.parametrize("seed", range(int(os.environ.get("PYGMY_STORIES", "5"))))
def test_lost_day_leaves_equal_shelves(tmp_path: Path, seed: int) -> None:
    store.request("PUT", "/v1/policy/stock", body={"commit_until_shipped": True})
    for name in PLACES[1:]:
        store.put_location(name, pooled=name != "van")
    old, new = uuid.uuid4().hex, uuid.uuid4().hex
    lost = create(old, 99)
    report = play(random.Random(seed), lost, old, PLACES if seed % 4 else PLACES[:1])
    ledger, orders = (export(what, tmp_path, old, new) for what in ("ledger", "orders"))
    assert "no such item" in run("move_again.py", ledger, orders).stderr
    restored = create(new, 0)
    for is_first in (True, False):
        moved = run("move_again.py", ledger, orders)
        assert bool(moved.stdout) == is_first
        assert all("no report of" in line for line in moved.stderr.splitlines()[1:])
        run("book_again.py", orders)
        store.report_channel_order(new, **json.loads(json.dumps(report).replace(old, new)))
        assert shelves(restored) == shelves(lost)


@pytest.mark.parametrize("advice", ["a clerk", "is lost", "is unknown", "was deleted"])
def test_doubtful_row_is_named(tmp_path: Path, advice: str) -> None:
    old, new = uuid.uuid4().hex, uuid.uuid4().hex
    lost = create(old, 5)
    match advice:
        case "a clerk":
            store.report_channel_order(old, revision=1, lines=[{"sku": old, "quantity": 1}])
            store.change_stock(lost, delta=1, reason="returned", reference=old)
        case "is lost":
            store.change_stock(lost, set=5, reason="count")
            store.change_stock(lost, delta=4, reason="received", happened_at=ago(60))
        case "is unknown":
            store.change_stock(lost, delta=-1, reason="count")
        case _:
            store.request("DELETE", f"/v1/items/{lost}")
            create(old, 6)
    files = [export(what, tmp_path, old, new) for what in ("ledger", "orders")]
    create(new, 0)
    moved = run("move_again.py", *files)
    assert (moved.returncode, advice in moved.stderr) == (1, True), moved
