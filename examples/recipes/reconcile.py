"""Compares the journal of a period with the statement of a payment provider.

docs/recipes/month-end.md explains it.
"""

import argparse
import csv
import sys
from collections import Counter

from connection import store
from pygmy_client import PygmyError


def read_journal(start: str, end: str, zone: str) -> Counter[str]:
    """Returns the sum of sales and refunds for each reference."""
    booked: Counter[str] = Counter()
    for row in store.list_journal(from_=start, to=end, time_zone=zone, limit=1000):
        order = store.get_order(row["order"])
        booked[order.get("reference") or f"order {order['id']}"] += row["amount_cents"]
    return booked


def read_statement(path: str) -> Counter[str]:
    paid: Counter[str] = Counter()
    with open(path, newline="", encoding="utf-8-sig") as file:
        for row in csv.DictReader(file, restval=""):
            paid[row["reference"]] += int(row["amount_cents"])
    return paid


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("statement", help="CSV with the columns reference,amount_cents")
parser.add_argument("--from", dest="start", required=True, help="the first day")
parser.add_argument("--to", dest="end", required=True, help="the day after the last one")
parser.add_argument("--time-zone", default="", help="by default that of the store")
given = parser.parse_args()
try:
    paid = read_statement(given.statement)
except (OSError, KeyError, ValueError) as error:
    sys.exit(f"cannot read {given.statement}: {error!r}; --help has the format")
try:
    booked = read_journal(given.start, given.end, given.time_zone)
except PygmyError as error:
    sys.exit(f"cannot read the journal: {error}")
print(f"booked {booked.total()} cents, paid {paid.total()} cents")
different = sorted(name for name in {*booked, *paid} if booked[name] != paid[name])
for name in different:
    print(f"{name}: booked {booked[name]}, paid {paid[name]}")
sys.exit(bool(different))
