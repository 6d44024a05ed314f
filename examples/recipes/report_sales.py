"""Books the sales, returns and refunds of a till or a marketplace, each one once.

docs/api/receipts.md explains it.
"""

import argparse
import csv
import sys
from dataclasses import dataclass, field
from typing import TypedDict

from connection import store
from pygmy_client import PygmyError, ReferenceReused, ReferenceTaken, Refused
from pygmy_client.types import NewOrderLine, Order, ReturnedLine

COLUMNS = "receipt,time,kind,sku,quantity,unit_price_cents,sale"


class Fact(TypedDict):
    reference: str
    happened_at: str


@dataclass
class Receipt:
    reference: str
    time: str
    kind: str
    # The reference of the sale that a return or a refund belongs to; empty if it is unknown.
    sale: str
    lines: list[NewOrderLine] = field(default_factory=list, compare=False)
    cents: int = field(default=0, compare=False)


def read_receipts(path: str, till: str) -> list[Receipt]:
    receipts: dict[str, Receipt] = {}
    with open(path, newline="", encoding="utf-8-sig") as file:
        for row in csv.DictReader(file, restval=""):
            if not any(row.values()):
                continue
            if "receipt" not in row:
                raise ValueError(f"the header must be {COLUMNS}, with commas")
            quantity, cents = int(row["quantity"]), int(row["unit_price_cents"])
            if quantity < 1 or cents < 0 or not row["receipt"]:
                raise ValueError(f"{row} needs a receipt, units, and a price without a sign")
            if row["kind"] not in ("sale", "return", "refund"):
                raise ValueError(f"{row} is no sale, return or refund")
            sale = f"{till}:{row['sale']}" if row.get("sale") else ""
            head = Receipt(f"{till}:{row['receipt']}", row["time"], row["kind"], sale)
            if (receipt := receipts.setdefault(head.reference, head)) != head:
                raise ValueError(f"{row} differs from its receipt in time, kind or sale")
            receipt.lines.append(
                {"sku": row["sku"], "quantity": quantity, "unit_price_cents": cents}
            )
            receipt.cents += quantity * cents
    return list(receipts.values())


def find(reference: str) -> Order:
    for order in store.list_orders(reference=reference) if reference else ():
        return order
    raise ValueError(f"this token sees no sale with the reference {reference!r}")


def book(receipt: Receipt, handed_over: bool) -> None:
    fact = Fact(reference=receipt.reference, happened_at=receipt.time)
    lines, cents = receipt.lines, receipt.cents
    units = [ReturnedLine(sku=line["sku"], quantity=line["quantity"]) for line in lines]
    if receipt.kind == "sale":
        store.place_order(lines=lines, already_sold=True, handed_over=handed_over, **fact)
    elif receipt.kind == "refund":
        store.refund_order(find(receipt.sale)["id"], lines=units, refund_cents=cents, **fact)
    elif receipt.sale:
        order = find(receipt.sale)["id"]
        store.return_order(order, lines=units, restock=True, refund_cents=cents, **fact)
    else:
        store.return_without_order(lines=units, restock=True, refund_cents=cents, **fact)


def booked_amounts(receipt: Receipt) -> list[int]:
    if receipt.kind == "sale":
        return [find(receipt.reference)["total_cents"]]
    if not receipt.sale:
        return [find(receipt.reference).get("refunded_cents") or 0]
    refunds = find(receipt.sale).get("returns", [])
    return [one["refund_cents"] for one in refunds if one.get("reference") == receipt.reference]


def report(receipt: Receipt, handed_over: bool) -> str:
    try:
        book(receipt, handed_over)
    except ReferenceReused:
        raise ValueError("its number was booked with other units or another time") from None
    except ReferenceTaken:
        if receipt.cents not in booked_amounts(receipt):
            raise ValueError("its number was booked with another amount") from None
        return "was booked before"
    return "booked"


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("till", help="a name that never changes, such as till-1")
parser.add_argument("file", help=f"CSV with the columns {COLUMNS}")
parser.add_argument("--handed-over", action="store_true", help="the customers have the goods")
given = parser.parse_args()
try:
    receipts = read_receipts(given.file, given.till)
except (OSError, KeyError, ValueError) as error:
    sys.exit(f"cannot read {given.file}: {error!r}. Nothing was booked; --help has the format")
has_refusals = False
for receipt in receipts:
    try:
        print(f"{receipt.reference}: {report(receipt, given.handed_over)}", flush=True)
    except (Refused, ValueError) as error:
        print(f"{receipt.reference}: NOT booked: {error}")
        has_refusals = True
    except PygmyError as error:
        sys.exit(f"{receipt.reference}: {error}\nReport the whole file again.")
sys.exit(has_refusals)
