"""Books the deliveries, transfers, losses and counts again that a restore has lost, each one once.

docs/recipes/lost-orders.md explains it.
"""

import argparse
import json
import sys
from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any

from connection import store
from pygmy_client import NotFound, PygmyError, Refused

Row = dict[str, Any]
FIRST_STOCK = "lost:first stock"


def read(path: str, field: str) -> list[Row]:
    """Returns the rows of an export, each of which must have this field."""
    try:
        with open(path, encoding="utf-8-sig") as file:
            rows = [json.loads(line) for line in file if line.strip()]
        if not all(isinstance(row, dict) and field in row for row in rows):
            raise ValueError(f"a row has no {field}")
    except (OSError, ValueError) as error:
        sys.exit(f"cannot read {path}: {error}. Nothing was booked; --help has the format")
    return rows


def fact(row: Row) -> Row:
    """Returns what a row reports. A count has its number, because its difference can change."""
    return {
        **({"set": row["counted"]} if "counted" in row else {"delta": row["delta"]}),
        "reason": "received" if row["reason"] == "restock" else row["reason"],
        "location": row.get("location") or "main",
        "happened_at": row.get("happened_at") or row["at"],
        "reference": row.get("reference"),
    }


def booked_since(item: int, time: str) -> Iterator[Row]:
    query: Row = {"sales": False}
    while True:
        page = store.request("GET", f"/v1/items/{item}/ledger", query=query)
        for row in page["rows"]:
            if row["at"] < time:
                return
            yield row
        if not page.get("next_cursor"):
            return
        query["cursor"] = page["next_cursor"]


def is_channel_order(reference: str) -> bool:
    try:
        return reference in lost_channel_orders or bool(store.get_channel_order(reference))
    except NotFound:
        return False


def entered(rows: list[Row]) -> Iterator[Row]:
    """Leaves out the rows of orders, and the ends of transfers. Marks the corrections of counts."""
    moving = {row["index"] for row in rows if row["reason"] != "count"}
    for row in rows:
        row["is_derived"] = is_difference(row) and row["index"] in moving
        if not (row.get("order") or (row["reason"] == "transfer" and row["delta"] > 0)):
            yield row


def is_difference(row: Row) -> bool:
    return row["reason"] == "count" and "counted" not in row


def doubt(row: Row) -> str | None:
    """Returns why only a person can repeat a row."""
    reason, reference = row["reason"], row.get("reference")
    if is_difference(row):
        return "the counted number is unknown, so count this shelf"
    if reason in ("transfer", "returned") and reference and is_channel_order(reference):
        return f"if a clerk has entered it, and no report of {reference}, change its `reference`"
    return None


def spot(row: Row) -> tuple[str, str]:
    return fact(row)["location"], fact(row)["happened_at"]


def book(item: int, row: Row) -> None:
    change = fact(row)
    if row["reason"] == "transfer":
        store.book_transfer(
            from_=change["location"],
            to=row["other_location"],
            lines=[{"item": item, "quantity": -row["delta"]}],
            happened_at=change["happened_at"],
            reference=change["reference"],
            unique_reference=False,
        )
    else:
        note = {"note": row["note"]} if "note" in row else {}
        store.change_stock(item, unique_reference=False, **change, **note)


def move_again(name: str, rows: list[Row]) -> Iterator[str]:
    """Books the rows of one item that its ledger lacks, and yields what is left."""
    sku, number = rows[0].get("sku"), rows[0]["item"]
    if any(row["reason"] == "deleted" or row["item"] != number for row in rows):
        yield f"{name}: it was deleted; if it is for sale again, count it on each shelf"
        return
    items = store.get_items_by_sku([sku]) if sku else store.get_items([number])
    # A new item can have the number of a lost one.
    if not items or (not sku and items[0]["created_at"] > rows[0]["at"]):
        yield f"{name}: no such item; create it with the stock 0, and give its rows its `sku`"
        return
    item, since = items[0]["id"], min(row["at"] for row in rows)
    known = list(booked_since(item, since))
    booked = Counter(str(fact(row)) for row in known)
    for row in rows:
        # A first stock is no arrival, so even a count from before the item's creation has seen it.
        if row.get("first_stock") and row["at"] < items[0]["created_at"]:
            if any(one.get("reference") == FIRST_STOCK for one in known):
                continue
            earliest = datetime.fromisoformat(min(fact(one)["happened_at"] for one in rows))
            row["happened_at"] = (earliest - timedelta(seconds=1)).isoformat()
            row["reference"] = FIRST_STOCK
        change = fact(row)
        booked[str(change)] -= 1
        if booked[str(change)] >= 0 or row["is_derived"]:
            continue
        text = f"{name}: {row['reason']} {change.get('set', row['delta'])} at {change['location']}"
        if reason := doubt(row):
            yield f"{text}, index {row['index']}: {reason}"
            continue
        try:
            book(item, row)
            print(text, flush=True)
        except Refused as error:
            yield f"{text}, index {row['index']}: {error}"
    # A change of the stock that agrees with the books has no row, but its corrections show it.
    if counts := {spot(row) for row in rows if row["is_derived"]}:
        for location, time in counts - {spot(row) for row in booked_since(item, since)}:
            yield f"{name}: the count of {time} at {location} is lost, so count this shelf"


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("ledger", help="from `pygmy export --what ledger --format ndjson`")
parser.add_argument("orders", help="from `pygmy export --what orders --format ndjson`")
paths = parser.parse_args()
by_item = defaultdict(list)
for row in read(paths.ledger, "delta"):
    if row["reason"] == "transfer" and "other_location" not in row:
        sys.exit(f"{paths.ledger} is from version 0.6.0. Export it again, from the drill")
    by_item[row.get("sku") or f"item {row['item']}"].append(row)
orders = read(paths.orders, "lines")
lost_channel_orders = {order["reference"] for order in orders if order.get("stock_only")}
left: list[str] = []
for name, rows in by_item.items():
    try:
        if facts := list(entered(rows)):
            left += move_again(name, facts)
    except PygmyError as error:
        sys.exit(f"{name}: {error}\nRun this again.")
if left:
    sys.exit("\n".join(["NOT booked:", *left]))
