"""Reports the orders in the export of a marketplace. docs/recipes/second-channel.md explains it."""

import argparse
import csv
import sys
from collections import defaultdict
from datetime import datetime

from connection import store
from pygmy_client import PygmyError, Refused
from pygmy_client.types import ChannelOrder, ChannelReportLine

COLUMNS = ["order", "updated_at", "sku", "quantity", "shipped_at"]
Row = dict[str, str]


def report(reference: str, rows: list[Row]) -> ChannelOrder:
    lines: list[ChannelReportLine] = []
    for row in rows:
        line = ChannelReportLine(sku=row["sku"], quantity=int(row["quantity"]))
        if row["shipped_at"]:
            line["shipped"], line["happened_at"] = line["quantity"], row["shipped_at"]
        lines.append(line)
    updated = max(datetime.fromisoformat(row["updated_at"]) for row in rows)
    revision = int(updated.timestamp() * 1000)
    return store.report_channel_order(reference, revision=revision, lines=lines)


def read_orders(path: str) -> dict[str, list[Row]]:
    orders = defaultdict(list)
    with open(path, newline="", encoding="utf-8-sig") as file:
        rows = csv.DictReader(file, restval="")
        if not set(COLUMNS) <= set(rows.fieldnames or []):
            raise ValueError(f"the header must have {','.join(COLUMNS)}, with commas")
        for row in rows:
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
        booked = report(name, order_rows)
    except (Refused, ValueError) as error:
        print(f"{name}: NOT booked: {error}")
        has_refusals = True
        continue
    except PygmyError as error:
        sys.exit(f"{name}: {error}\nReport the whole file again.")
    short = [line for line in booked["lines"] if line["waiting"]]
    notes = [f"{line['waiting']} {line['sku']} missing" for line in short]
    notes += [f"{sku} is unknown" for sku in booked["unknown_skus"]]
    print(f"{name}: {', '.join(['booked', *notes])}", flush=True)
sys.exit(has_refusals)
