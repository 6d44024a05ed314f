"""Web orders, collections and a till want the last coats of a branch, and the leader is killed."""

import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Literal

from pygmy_client import Client, OutOfStock
from secured import Cluster, until
from shop import Shelf, write_table
from week import expect, sums

Kind = Literal["parcel", "collection", "till"]
TOKENS: dict[Kind, str] = {
    "parcel": "--scope channel --channel shop --location any",
    "collection": "--scope channel --channel app --location any",
    "till": "--scope channel --channel counter --location town",
}
COATS = [f"COAT-{size}" for size in range(16)]
FIRST_UNITS = {"main": 1, "town": 3}
# Each kind alone would buy all that it can get.
CUSTOMERS = sum(FIRST_UNITS.values())


class Rush:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.shelves = {name: Shelf() for name in FIRST_UNITS}
        # The kind, the reference and the SKU of each paid order.
        self.paid: list[tuple[Kind, str, str]] = []
        # All kinds ask for a coat at the same moment.
        self.start = threading.Barrier(len(TOKENS))

    def furnish(self) -> None:
        for kind, options in TOKENS.items():
            self.cluster.create_token(kind, options)
        write_table("coats.csv", "SKU,Name,Price,Stock", [(sku, "Coat", 90, 0) for sku in COATS])
        self.cluster.run("owner", "import coats.csv")
        for name, units in FIRST_UNITS.items():
            write_table("note.csv", "SKU,Quantity", [(sku, units) for sku in COATS])
            self.cluster.run("ada", f"receive note.csv --reference coats/{name} --location {name}")
            for sku in COATS:
                self.shelves[name].move(sku, units)

    def buy(self, store: Client, kind: Kind, reference: str, sku: str) -> None:
        if kind == "till" and not self.shelves["town"].units[sku]:
            return
        try:
            store.hold_channel_order(
                reference,
                lines=[{"sku": sku, "quantity": 1}],
                pickup_location=None if kind == "parcel" else "town",
                in_hand=kind == "till",
            )
        except OutOfStock:
            return
        if kind == "till":
            self.hand_over(store, reference, sku, "town")
        else:
            store.report_channel_order(reference, revision=1, lines=[{"sku": sku, "quantity": 1}])
        self.paid.append((kind, reference, sku))

    def hand_over(self, store: Client, reference: str, sku: str, place: str | None) -> None:
        """Without a place, the coat must leave where the order is bound."""
        self.shelves[place or "town"].move(sku, -1)
        store.report_channel_order(
            reference,
            revision=2,
            lines=[
                {"sku": sku, "quantity": 1, "shipped": 1, "location": place}
                if place
                else {"sku": sku, "quantity": 1, "shipped": 1}
            ],
        )

    def serve(self, kind: Kind) -> None:
        try:
            with self.cluster.client(kind) as store:
                for sku in COATS:
                    self.start.wait()
                    for customer in range(CUSTOMERS):
                        self.buy(store, kind, f"{kind}:{sku}:{customer}", sku)
        except Exception:
            self.start.abort()
            raise

    def play(self) -> None:
        print("rush for the last coats", flush=True)
        self.furnish()
        leader = self.cluster.read("owner", "cluster status")["leader"]
        with ThreadPoolExecutor(len(TOKENS)) as threads:
            workers = [threads.submit(self.serve, kind) for kind in TOKENS]
            until(lambda: len(self.paid) > len(COATS) or self.start.broken, "coats are sold")
            self.cluster.kill(leader)
        for worker in workers:
            worker.result()
        self.cluster.start_server(leader)
        self.check_promises()
        self.keep_promises()
        rows = self.cluster.export("stock")
        expect("coats in the books", [row for row in rows if row["sku"] in COATS], [])

    def check_promises(self) -> None:
        sold = Counter(sku for _, _, sku in self.paid)
        expect("sold coats", sold, Counter(dict.fromkeys(COATS, CUSTOMERS)))
        expect("who has got coats", {kind for kind, _, _ in self.paid}, set(TOKENS))
        expect("waiting orders", self.cluster.read("ada", "orders --waiting")["orders"], [])
        orders = self.cluster.read("till", "orders --ready --pickup-location town")["orders"]
        collections = Counter(sku for kind, _, sku in self.paid if kind == "collection")
        lines = [line for order in orders for line in order["lines"]]
        expect("coats to collect", sums(lines, "sku", "quantity"), collections)

    def keep_promises(self) -> None:
        """The parcels leave first, each from a shelf that has a coat beyond the bound ones."""
        with self.cluster.client("parcel") as store:
            for _, reference, sku in (one for one in self.paid if one[0] == "parcel"):
                shelves = next(store.list_items(sku=sku)).get("locations", [])
                spare = (at["location"] for at in shelves if at["on_hand"] > at.get("bound", 0))
                self.hand_over(store, reference, sku, next(spare, "main"))
        with self.cluster.client("collection") as store:
            for _, reference, sku in (one for one in self.paid if one[0] == "collection"):
                self.hand_over(store, reference, sku, None)
