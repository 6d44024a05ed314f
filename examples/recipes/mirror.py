"""Keeps a copy of the available units in a database, by following the change feed.

docs/recipes/sync.md explains it.
"""

import argparse
import sqlite3
import sys
import time

from connection import store
from pygmy_client import HistoryGone, NotFound, Position, Unavailable
from pygmy_client.types import Item

copy = sqlite3.connect("mirror.db")
copy.execute("CREATE TABLE IF NOT EXISTS stock (id INTEGER PRIMARY KEY, sku TEXT, available INT)")
copy.execute("CREATE TABLE IF NOT EXISTS position (id INTEGER PRIMARY KEY, cluster TEXT, at INT)")


def save_item(item: Item) -> None:
    row = [item["id"], item.get("sku"), item["available"]]
    copy.execute("REPLACE INTO stock VALUES (?, ?, ?)", row)


def save_position(position: Position) -> None:
    copy.execute("REPLACE INTO position VALUES (1, :cluster, :after)", position)


def copy_all() -> None:
    print("copying all items")
    position = store.position()
    with copy:
        copy.execute("DELETE FROM stock")
        for item in store.list_items(limit=1000):
            save_item(item)
        save_position(position)


def copy_changes(position: Position) -> None:
    page = next(store.follow(position, kinds=["item"]))
    with copy:
        for number in {change["id"] for change in page["changes"]}:
            try:
                save_item(store.get_item(number))
            except NotFound:
                copy.execute("DELETE FROM stock WHERE id = ?", [number])
        save_position(page["position"])


def present() -> Position:
    """Returns a position after all confirmed writes, which only a linearizable read can tell."""
    store.request("GET", "/v1/policy")
    return Position(after=store.session_index, cluster=store.position()["cluster"])


def follow(until: Position | None) -> None:
    while True:
        if not (row := copy.execute("SELECT cluster, at FROM position").fetchone()):
            copy_all()
        elif until and row[0] == until["cluster"] and row[1] >= until["after"]:
            return
        else:
            try:
                copy_changes(Position(cluster=row[0], after=row[1]))
            except HistoryGone:
                copy_all()


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--once", action="store_true", help="catch up, print the copy, and end")
once = parser.parse_args().once
while True:
    try:
        follow(present() if once else None)
        break
    except Unavailable as error:
        if once:
            sys.exit(f"cannot catch up: {error}")
        print(f"trying again: {error}", file=sys.stderr)
        time.sleep(1)
for sku, available in copy.execute("SELECT sku, available FROM stock ORDER BY id"):
    print(sku, available)
