"""The same week with a depot, which ships the parcels, two branches and a van."""

from collections import Counter
from collections.abc import Callable

from rush import Rush
from secured import Cluster
from shop import PRICES, Shelf, Till, WebShop
from week import TOKENS, Week, expect, sums

IS_POOLED = {"town": True, "pier": True, "van": False}
# The pier keeps these units for its window.
SAFETY_STOCK = Counter(LAMP=2)


class BranchWeek(Week):
    counted_location = "--location town"

    @staticmethod
    def furnish(cluster: Cluster) -> dict[str, str]:
        with cluster.client("owner") as store:
            for name, is_pooled in IS_POOLED.items():
                store.put_location(name, pooled=is_pooled)
        return TOKENS | {
            "till-1": "--scope channel --channel town --location town",
            "till-2": "--scope channel --channel pier --location pier",
        }

    def __init__(self, cluster: Cluster, depot: Shelf, web: WebShop) -> None:
        super().__init__(cluster, depot, web)
        self.shelves |= {name: Shelf() for name in IS_POOLED}
        self.till.shelf = self.shelves["town"]
        self.pier = Till("till-2", self.shelves["pier"])
        self.channels["pier"] = self.pier.takings

    def steps(self) -> list[Callable[[], None]]:
        return [self.van_supplies_branches, *super().steps(), self.pier_reports_before_the_driver]

    def play(self) -> None:
        super().play()
        Rush(self.cluster).play()
        self.check_replicas()

    def carry(self, start: str, end: str, units: int) -> None:
        for sku in PRICES:
            self.shelves[start].move(sku, -units)
            self.shelves[end].move(sku, units)

    def book_transfer(self, start: str, end: str, units: int) -> None:
        with self.cluster.client("ada") as store:
            for status in ("booked", "already_booked"):
                report = store.book_transfer(
                    from_=start,
                    to=end,
                    reference="tour-1",
                    lines=[{"sku": sku, "quantity": units} for sku in PRICES],
                )
                expect("a transfer", {line["status"] for line in report["lines"]}, {status})

    def van_supplies_branches(self) -> None:
        for leg in (("main", "van", 60), ("van", "town", 30)):
            self.carry(*leg)
            self.book_transfer(*leg)
        # These sales precede the count in town, which must not cover them.
        self.carry("van", "pier", 20)
        sale = self.pier.sell(self.web.now(), "MUG", 5)
        self.pier.take_back(self.web.now(), "MUG", sale)
        with self.cluster.client("ada") as store:
            for sku, units in SAFETY_STOCK.items():
                store.set_safety_stocks(location="pier", lines=[{"sku": sku, "quantity": units}])

    def pier_reports_before_the_driver(self) -> None:
        upload = self.pier.upload(self.cluster)
        output = upload.communicate()[0]
        assert upload.returncode == 0, output
        rows = self.cluster.export("stock --location pier")
        expect("unbooked units", sums(rows, "sku", "unbooked"), Counter(MUG=4))
        self.book_transfer("van", "pier", 20)

    def kept_back(self) -> Counter[str]:
        return self.shelves["van"].units + SAFETY_STOCK

    def check_stock(self) -> None:
        super().check_stock()
        for name, shelf in self.shelves.items():
            rows = self.cluster.export(f"stock --location {name}")
            expect(f"on hand at {name}", sums(rows, "sku", "on_hand"), shelf.units)
            expect(f"unbooked at {name}", sums(rows, "sku", "unbooked").total(), 0)
            rows = self.cluster.export(f"ledger --location {name}")
            expect(f"the ledger of {name}", sums(rows, "sku", "delta"), shelf.units)

    def check_money(self) -> None:
        super().check_money()
        rows = self.cluster.read("owner", "sales --by location")["rows"]
        booked = {row.get("location", "unshipped"): row["amount_cents"] for row in rows}
        cash = {name: takings.cents.total() for name, takings in self.channels.items()}
        # The web shop's sales count for the depot once their parcels have left.
        cash["unshipped"] = sum(units * PRICES[sku] for _, sku, units in self.web.parcels)
        cash["main"] = cash.pop("web") - cash["unshipped"]
        expect("sales by location", Counter(booked), Counter(cash))
