"""Books the sales of a till or a marketplace, each one once.

docs/recipes/second-channel.md explains it.
"""

import argparse
import csv
import sys

from connection import store
from pygmy_client import PygmyError, ReferenceTaken, Refused
from pygmy_client.types import NewOrderLine


def read_receipts(path: str) -> dict[str, list[NewOrderLine]]:
    receipts: dict[str, list[NewOrderLine]] = {}
    with open(path, newline="", encoding="utf-8-sig") as file:
        for row in csv.DictReader(file, restval=""):
            quantity, cents = int(row["quantity"]), int(row["unit_price_cents"])
            if quantity < 1 or cents < 0 or not row["receipt"]:
                raise ValueError(f"{row} is no sale; book a return with `pygmy return`")
            line = NewOrderLine(sku=row["sku"], quantity=quantity, unit_price_cents=cents)
            receipts.setdefault(row["receipt"], []).append(line)
    return receipts


def report(reference: str, lines: list[NewOrderLine], handed_over: bool) -> str:
    try:
        order = store.place_order(
            lines=lines,
            already_sold=True,
            handed_over=handed_over,
            reference=reference,
            unique_reference=True,
        )
    except ReferenceTaken as error:
        total = sum(line["quantity"] * (line["unit_price_cents"] or 0) for line in lines)
        if (booked := error.problem["order"]) and booked["total_cents"] != total:
            raise  # The receipt has changed, or its number was used again.
        return "was booked before"
    return f"booked as order {order['id']}"


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("channel", help="a name that never changes, such as till-1")
parser.add_argument("file", help="CSV with the columns receipt,sku,quantity,unit_price_cents")
parser.add_argument("--handed-over", action="store_true", help="the customers have the goods")
given = parser.parse_args()
try:
    receipts = read_receipts(given.file)
except (OSError, KeyError, ValueError) as error:
    sys.exit(f"cannot read {given.file}: {error!r}. Nothing was booked; --help has the format")
has_refusals = False
for receipt, lines in receipts.items():
    reference = f"{given.channel}:{receipt}"
    try:
        print(f"{reference}: {report(reference, lines, given.handed_over)}")
    except Refused as error:
        print(f"{reference}: NOT booked: {error}")
        has_refusals = True
    except PygmyError as error:
        sys.exit(f"{reference}: {error}\nReport the whole file again.")
sys.exit(has_refusals)
