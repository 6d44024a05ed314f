"""Keeps a list of the orders to ship: a consumer of the change feed.

    python3 examples/feed/feed.py to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101

The arguments are the file of the list, and addresses of one store: facades or nodes. When one
fails, the client continues at the next. Needs the package of client/python.

The file has the list and the position in the feed, and both are replaced in one step. So each
change is handled once, even if the program is killed. With a database, write both in one
transaction. The list does not follow shipments, and has no imported past orders.
"""

import json
import os
import sys
from pathlib import Path

from pygmy_client import Client, HistoryGone, Position, Unavailable


def save(file: Path, position: Position, to_ship: list[int]) -> None:
    """Replaces the file in one step."""
    state = {"cluster": position["cluster"], "position": position["after"], "to_ship": to_ship}
    with open(f"{file}.new", "w", encoding="utf-8") as text:
        json.dump(state, text)
        text.flush()
        os.fsync(text.fileno())
    os.replace(f"{file}.new", file)


def read_all(store: Client, file: Path) -> None:
    """Makes the list from the orders up to a position. The feed has the later ones."""
    print("Reading all orders.")
    position = store.position()
    placed = store.list_orders(status="placed", limit=1000)
    orders = (one for one in placed if not one.get("imported"))
    save(file, position, [one["id"] for one in orders if one["index"] <= position["after"]])


def follow(store: Client, file: Path) -> None:
    """Updates the list until a request fails."""
    state = json.loads(file.read_text(encoding="utf-8"))
    to_ship = state["to_ship"]
    position = Position(cluster=state["cluster"], after=state["position"])
    for page in store.follow(position, kinds=["order"]):
        for change in page["changes"]:
            if change["what"] == "created":
                to_ship.append(change["id"])
            elif change["what"] == "cancelled" and change["id"] in to_ship:
                to_ship.remove(change["id"])
        save(file, page["position"], to_ship)


file, store = Path(sys.argv[1]), Client(sys.argv[2:])
while True:
    try:
        if not file.exists():
            read_all(store, file)
        follow(store, file)
    except HistoryGone:
        # The position is older than the history, or the store was restored.
        file.unlink()
    except Unavailable as error:
        print(error, file=sys.stderr)
