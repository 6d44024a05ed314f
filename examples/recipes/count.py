"""Enters the count of one item while orders arrive.

docs/recipes/stock-count.md explains it.
"""

import argparse
import sys

from connection import store
from pygmy_client import PygmyError, VersionMismatch

ATTEMPTS = 200


def enter_count(sku: str, before: int, counted: int) -> None:
    for _ in range(ATTEMPTS):
        if not (item := next(store.list_items(sku=sku), None)):
            sys.exit(f"{sku}: no item has this SKU")
        if item["on_hand"] != before:
            sys.exit(f"{sku}: on hand has moved from {before} to {item['on_hand']}; count again")
        try:
            store.change_stock(item["id"], set=counted, reason="count", if_version=item["version"])
        except VersionMismatch:
            continue  # Probably an order, which does not change what is on the shelf.
        print(f"{sku}: {counted} on hand, a difference of {counted - before:+}")
        return
    sys.exit(f"{sku}: the item changes too often; run this again in a calmer moment")


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("sku")
parser.add_argument("--before", type=int, required=True, help="on_hand before the count began")
parser.add_argument("--counted", type=int, required=True, help="all units, sold or not")
given = parser.parse_args()
try:
    if not store.request("GET", "/v1/policy/stock")["commit_until_shipped"]:
        sys.exit("without the policy commit_until_shipped, this count would sell units twice")
    enter_count(given.sku, given.before, given.counted)
except PygmyError as error:
    sys.exit(f"{given.sku}: {error}\nRun this again.")
