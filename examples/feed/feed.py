"""Keeps a list of the orders to ship: a consumer of the change feed.

    python3 examples/feed/feed.py to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101

The arguments are the file of the list, and addresses of one store: facades or nodes. When one
fails, the program continues at the next. Needs Python 3.9 and no packages.

The file has the list and the position in the feed, and both are replaced in one step. So each
change is handled once, even if the program is killed. With a database, write both in one
transaction.
"""

import http.client
import itertools
import json
import os
import sys
import time
import urllib.error
import urllib.request


def get(url):
    """Returns the body and the headers of a reply."""
    with urllib.request.urlopen(url, timeout=20) as reply:
        return reply.read(), reply.headers


def load(file):
    """Returns the state of the last run, if there was one."""
    try:
        with open(file, encoding="utf-8") as text:
            return json.load(text)
    except FileNotFoundError:
        return {"cluster": None, "position": 0, "to_ship": []}


def save(file, state):
    """Replaces the file in one step."""
    with open(f"{file}.new", "w", encoding="utf-8") as text:
        json.dump(state, text)
        text.flush()
        os.fsync(text.fileno())
    os.replace(f"{file}.new", file)


def read_all(store, cluster):
    """Makes the list from all orders. The feed continues after the log index of this reply."""
    print("Reading all orders.")
    body, headers = get(f"{store}/v1/export?what=orders&format=ndjson")
    orders = map(json.loads, body.splitlines())
    to_ship = [order["id"] for order in orders if order["status"] == "placed"]
    return {"cluster": cluster, "position": int(headers["Pygmy-Index"]), "to_ship": to_ship}


def handle(change, to_ship):
    """Updates the list."""
    if change["what"] == "created":
        to_ship.append(change["id"])
    elif change["what"] == "cancelled" and change["id"] in to_ship:
        to_ship.remove(change["id"])


def follow(store, file):
    """Follows the feed until a request fails."""
    state = load(file)
    cluster = json.loads(get(f"{store}/v1/cluster")[0])["cluster_id"]
    # A restored store has a new id, and may have other changes at the same position.
    if state["cluster"] != cluster:
        state = read_all(store, cluster)
        save(file, state)
    while True:
        # Without a change, the reply comes after 10 s.
        url = f"{store}/v1/changes?kinds=order&wait_ms=10000&after={state['position']}"
        try:
            page = json.loads(get(url)[0])
        except urllib.error.HTTPError as error:
            # The position is older than the history, or past the end of a restored store.
            if json.load(error)["code"] not in ("history_gone", "index_ahead"):
                raise
            state = read_all(store, cluster)
        else:
            for change in page["changes"]:
                handle(change, state["to_ship"])
            state["position"] = page["next_after"]
        save(file, state)


def main():
    file, *stores = sys.argv[1:]
    for store in itertools.cycle(stores):
        try:
            follow(store, file)
        except (OSError, http.client.HTTPException, ValueError) as error:
            print(f"{store}: {error}", file=sys.stderr)
            time.sleep(1)


main()
