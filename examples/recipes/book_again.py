"""Books the orders again that a restore has lost, each one once.

docs/recipes/lost-orders.md explains it.
"""

import argparse
import json
import sys
from collections.abc import Mapping
from typing import Any

from connection import store
from pygmy_client import NotFound, PygmyError, ReferenceTaken, Refused
from pygmy_client.types import Order

OF_LINE = ("quantity", "unit_price_cents", "discount_cents", "tax_cents")
OF_ORDER = ("customer", "discount_cents", "shipping_cents", "tax_cents", "tax_included")


def fields(record: Mapping[str, object], *names: str) -> Any:
    return {name: record[name] for name in names if name in record}


def restored(order: Order) -> Order | None:
    """Returns the order as the store has it. Its number alone may belong to a new one."""
    try:
        found = store.get_order(order["id"])
    except NotFound:
        return None
    return found if found["placed_at"] == order["placed_at"] else None


def progress(order: Order) -> tuple[str, dict[str, int]]:
    """Returns what changes of goods and money leave, without their times."""
    changes = fields(order, "additions", "returns", "shipments")
    return order["status"], {name: len(entries) for name, entries in changes.items()}


def release_hold(lost: Order) -> None:
    """Ends the reservation of the order, if the restore has brought it back."""
    if "reservation" in lost:
        for held in store.list_reservations(status="held", **fields(lost, "reference")):
            if held["id"] == lost["reservation"] and held["created_at"] <= lost["placed_at"]:
                store.release(held["id"])


def sell_again(lost: Order) -> Order:
    """Returns the new order, also if an earlier run has placed it."""
    former = f"{lost['id']} of {lost['placed_at']}"
    try:
        return store.place_order(
            lines=[fields(x, "sku" if "sku" in x else "item", *OF_LINE) for x in lost["lines"]],
            separate_lines=True,
            expected_total_cents=lost["total_cents"],
            already_sold=True,
            handed_over="fulfillment" not in lost,
            reference=lost.get("reference") or f"lost:{former}",
            metadata={**lost.get("metadata", {}), "lost_order": former},
            happened_at=lost.get("happened_at") or lost["placed_at"],
            **fields(lost, "channel", "location", *OF_ORDER),
        )
    except ReferenceTaken as error:
        booked = error.problem["order"]
        if not booked or booked.get("metadata", {}).get("lost_order") != former:
            raise
        return booked


def book_again(lost: Order) -> int:
    order = sell_again(lost)
    parcels = [one for one in lost.get("shipments", []) if not one.get("taken_back_at")]
    if order.get("fulfillment") in ("ready", "waiting"):
        for parcel in parcels[len(order.get("shipments", [])) :]:
            store.ship(
                order["id"],
                lines=[fields(line, "line", "quantity") for line in parcel["lines"]],
                happened_at=parcel.get("happened_at") or parcel["shipped_at"],
                unique_reference=False,
                **fields(parcel, "reference", "location"),
            )
    return order["id"]


def is_plain(lost: Order) -> bool:
    """Returns whether a sale and its shipments have the same effect as the lost order."""
    return lost["status"] == "placed" and not (lost.get("returns") or lost.get("imported"))


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("file", help="from `pygmy export --what orders --format ndjson`")
path = parser.parse_args().file
try:
    with open(path, encoding="utf-8-sig") as file:
        orders: list[Order] = [json.loads(line) for line in file if line.strip()]
except (OSError, ValueError) as error:
    sys.exit(f"cannot read {path}: {error!r}. Nothing was booked; --help has the format")
left = []
for order in orders:
    try:
        if kept := restored(order):
            if progress(kept) != progress(order):
                left.append(f"order {order['id']}: it exists, so repeat only its later changes")
            else:
                print(f"order {order['id']} was not lost", flush=True)
            continue
        release_hold(order)
        if order.get("stock_only"):
            left.append(f"order {order['id']}: a channel order; its system must report it again")
        elif is_plain(order):
            print(f"order {order['id']} is now order {book_again(order)}", flush=True)
        else:
            left.append(f"order {order['id']}: cancelled, refunded or imported")
    except Refused as error:
        left.append(f"order {order['id']}: {error}")
    except PygmyError as error:
        sys.exit(f"order {order['id']}: {error}\nRun this again.")
if left:
    sys.exit("\n".join(["NOT booked:", *left]))
