"""Reports the orders in the export of a marketplace. docs/recipes/second-channel.md explains it."""

import argparse
import csv
import sys
from collections import defaultdict
from datetime import UTC, datetime, timedelta

from connection import store
from pygmy_client import PygmyError, Refused
from pygmy_client.types import ChannelOrder, ChannelReportLine

COLUMNS = ["order", "created_at", "updated_at", "sku", "quantity", "shipped_at"]
CLOCK_ERROR = timedelta(minutes=5)
Row = dict[str, str]


def time_of(row: Row, column: str) -> datetime:
    time = datetime.fromisoformat(row[column])
    if time.tzinfo is None or time > datetime.now(UTC) + CLOCK_ERROR:
        raise ValueError(f"{column} is {row[column]}, but must have an offset and be in the past")
    return time


def line_of(row: Row) -> ChannelReportLine:
    line = ChannelReportLine(sku=row["sku"], quantity=int(row["quantity"]))
    if row["shipped_at"]:
        if line["quantity"] == 0:
            raise ValueError(f"{row['sku']} has left, so it must keep its quantity")
        line["shipped"] = line["quantity"]
        line["happened_at"] = time_of(row, "shipped_at")
    return line


def report(reference: str, rows: list[Row]) -> str:
    revisions = {int(time_of(row, "updated_at").timestamp() * 1000) for row in rows}
    if len(revisions) > 1:
        raise ValueError("the file has several states of this order; report each export alone")
    revision, lines = revisions.pop(), [line_of(row) for row in rows if row["sku"]]
    created_at = time_of(rows[0], "created_at")
    stored = store.report_channel_order(
        reference, revision=revision, created_at=created_at, lines=lines
    )
    if stored["status"] == "superseded":
        return "ignored, because a later state is booked"
    return describe(stored)


def describe(stored: ChannelOrder) -> str:
    short = [line for line in stored["lines"] if line["waiting"]]
    notes = [f"{line['waiting']} {line['sku']} missing" for line in short]
    return ", ".join(["booked", *notes, *(f"{sku} is unknown" for sku in stored["unknown_skus"])])


def read_orders(path: str) -> dict[str, list[Row]]:
    orders = defaultdict(list)
    with open(path, newline="", encoding="utf-8-sig") as file:
        rows = csv.DictReader(file, restval="")
        if not set(COLUMNS) <= set(rows.fieldnames or []):
            raise ValueError(f"the header must have {','.join(COLUMNS)}, with commas")
        for cells in rows:
            row = {column: cells[column].strip() for column in COLUMNS}
            if row["order"]:
                orders[row["order"]].append(row)
            elif any(row.values()):
                raise ValueError(f"line {rows.line_num} has no order")
    return orders


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("name", help="a name of the marketplace that never changes")
parser.add_argument("file", help=f"CSV with the columns {','.join(COLUMNS)}")
given = parser.parse_args()
try:
    exported = read_orders(given.file)
except (OSError, ValueError, csv.Error) as error:
    sys.exit(f"cannot read {given.file}: {error}. Nothing was reported")
has_refusals = False
for number, order_rows in exported.items():
    name = f"{given.name}:{number}"
    try:
        print(f"{name}: {report(name, order_rows)}", flush=True)
    except (Refused, ValueError) as error:
        print(f"{name}: NOT booked: {error}")
        has_refusals = True
    except PygmyError as error:
        sys.exit(f"{name}: {error}\nReport the whole file again.")
sys.exit(has_refusals)
