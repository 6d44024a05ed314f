"""Plays a shop's week while its web shop sells, and compares the books with shelf and cash.

The staff uses the command line, and the till the program of its recipe.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from datetime import datetime, timedelta
from typing import Any

from secured import Cluster, until
from shop import PRICES, Shelf, Takings, Till, WebShop, write_table

TOKENS = {
    "web": "--scope checkout --channel web",
    "packer": "--scope order --location any",
    "till-1": "--scope channel --channel town",
    "ada": "--scope stock",
    "ben": "--scope stock",
}
FIRST_STOCK = 5000
# The vases fall below theirs during the week.
REORDER_POINTS = {"LAMP": 10, "MUG": 10, "VASE": FIRST_STOCK - 10}
DELIVERY = [("LAMP", 12), ("MUG", 24), ("LAMP", 6)]
RECEIVE = "receive delivery.csv --reference DN-4711"
# Only the count can tell the store of these units.
STOLEN = Counter(MUG=2)


def expect(what: str, booked: object, real: object) -> None:
    assert booked == real, f"{what}: the store has {booked}, but right is {real}"


def sums(rows: Iterable[Any], key: str, field: str) -> Counter[str]:
    total: Counter[str] = Counter()
    for row in rows:
        total[row[key]] += row[field]
    return total


def open_shop(cluster: Cluster, week: type["Week"]) -> Shelf:
    cluster.run("owner", "policy set currency=EUR")
    for name, options in week.furnish(cluster).items():
        cluster.create_token(name, options)
    shelf, rows = Shelf(), []
    for sku, cents in PRICES.items():
        shelf.move(sku, FIRST_STOCK)
        rows.append((sku, sku.title(), f"{cents / 100:.2f}", FIRST_STOCK, REORDER_POINTS[sku]))
    write_table("catalog.csv", "SKU,Name,Price,Stock,Reorder at", rows)
    cluster.run("owner", "import catalog.csv")
    expect("items to reorder", cluster.read("ada", "items --reorder")["items"], [])
    return shelf


class Week:
    # The option that names the shelf of the till in a count.
    counted_location = ""

    @staticmethod
    def furnish(cluster: Cluster) -> dict[str, str]:
        """Creates the locations, and returns the options of each token."""
        return TOKENS

    def __init__(self, cluster: Cluster, shelf: Shelf, web: WebShop) -> None:
        self.cluster, self.shelf, self.web = cluster, shelf, web
        self.shelves = {"main": shelf}
        self.till = Till("till-1", shelf)
        self.channels: dict[str, Takings] = {"web": web.takings, "town": self.till.takings}

    def steps(self) -> list[Callable[[], None]]:
        return [
            self.delivery_arrives,
            self.till_is_offline,
            self.count_is_entered_late,
            self.leader_dies_during_upload,
            self.files_come_again,
            self.till_sees_only_its_channel,
        ]

    def play(self) -> None:
        for step in self.steps():
            print(step.__name__.replace("_", " "), flush=True)
            step()
            self.web.await_parcels()
        self.web.close()
        self.check_stock()
        self.check_losses()
        self.check_money()
        self.check_replicas()

    def book_sheet(self, actor: str, command: str, status: str) -> None:
        lines = self.cluster.read(actor, command)["lines"]
        expect(command, {line["status"] for line in lines}, {status})

    def delivery_arrives(self) -> None:
        for sku, units in DELIVERY:
            self.shelf.move(sku, units)
        rows = [(sku, "Name at the supplier", "1.00", units) for sku, units in DELIVERY]
        write_table("delivery.csv", "SKU,Name,Price,Quantity", rows)
        self.book_sheet("ada", RECEIVE, "booked")
        self.book_sheet("ben", RECEIVE, "already_booked")

    def serve_customers(self, at: datetime, sku: str) -> None:
        sale = self.till.sell(at, sku, 7)
        self.till.take_back(at, sku, sale)
        self.till.take_back(at, sku, sale)
        self.till.take_back(at, sku, None)
        self.till.refund(at, sku, 150, sale)

    def till_is_offline(self) -> None:
        now = self.web.now()
        for hours, sku in zip((24, 12, 1), PRICES, strict=True):
            self.serve_customers(now - timedelta(hours=hours), sku)
        for sku, units in STOLEN.items():
            self.till.shelf.move(sku, -units)

    def count_is_entered_late(self) -> None:
        with self.till.shelf.lock:
            counted_at = self.web.now()
            rows = [(sku, FIRST_STOCK, units) for sku, units in self.till.shelf.units.items()]
        write_table("count.csv", "SKU,On hand,Counted", rows)
        self.web.await_parcels()
        self.serve_customers(self.web.now(), "LAMP")
        self.vases_break()
        count = f"count count.csv --happened-at {counted_at.isoformat()} {self.counted_location}"
        for status in ("booked", "already_booked"):
            self.book_sheet("ada", count, status)

    def vases_break(self) -> None:
        self.shelf.move("VASE", -3)
        command = "stock sku:VASE --delta -3 --reason damaged --reference fall --location main"
        self.cluster.run("ben", command)
        self.cluster.run("ben", command, refusal="reference")

    def leader_dies_during_upload(self) -> None:
        leader = self.cluster.read("owner", "cluster status")["leader"]
        with self.till.upload(self.cluster) as upload:
            assert upload.stdout
            output = upload.stdout.readline()
            self.cluster.kill(leader)
            output += upload.stdout.read()
        # On a busy machine, the election can outlast the timeout of the program.
        if "Report the whole file again" in output:
            self.web.await_parcels()
            upload = self.till.upload(self.cluster)
            output = upload.communicate()[0]
        assert upload.returncode == 0, output
        self.web.await_parcels()
        self.cluster.start_server(leader)

    def files_come_again(self) -> None:
        output = self.till.upload(self.cluster).communicate()[0]
        assert output.count("was booked before") == len(self.till.rows), output
        self.book_sheet("ada", RECEIVE, "already_booked")

    def till_sees_only_its_channel(self) -> None:
        orders = self.cluster.read("till-1", "orders")["orders"]
        expect("the till's orders", {order["channel"] for order in orders}, {"town"})
        self.cluster.run("till-1", "refund 1 1.00", refusal="no order 1")
        self.cluster.run("till-1", "export --what orders", refusal="scope")

    def kept_back(self) -> Counter[str]:
        """Returns the unsold units that the web shop must not offer."""
        return Counter()

    def check_stock(self) -> None:
        committed: Counter[str] = Counter()
        for _, sku, units in self.web.parcels:
            committed[sku] += units
        on_hand = sum((shelf.units for shelf in self.shelves.values()), Counter[str]())
        unsold = on_hand - committed
        items = self.cluster.read("ada", "items")["items"]
        expect("on hand", sums(items, "sku", "on_hand"), on_hand)
        expect("committed", sums(items, "sku", "committed"), committed)
        expect("available", sums(items, "sku", "available"), unsold - self.kept_back())
        expect("the ledger", sums(self.cluster.export("ledger"), "sku", "delta"), unsold)
        expect("titles", [item["title"] for item in items], [sku.title() for sku in PRICES])
        low = self.cluster.read("ada", "items --reorder")["items"]
        expect("items to reorder", [item["sku"] for item in low], ["VASE"])

    def check_losses(self) -> None:
        """A count hides earlier mistakes from the shelf, but not from its own differences."""
        ledger = self.cluster.export("ledger")
        differences = sums((row for row in ledger if row["reason"] == "count"), "sku", "delta")
        stolen = Counter({sku: -units for sku, units in STOLEN.items()})
        expect("the differences of the count", differences, stolen)
        rows = self.cluster.read("owner", "ledger sku:VASE --actor ben")["rows"]
        taken = [(row["actor"], row["delta"], row["reason"]) for row in rows]
        expect("who took three vases", taken, [("ben", -3, "damaged")])

    def check_money(self) -> None:
        journal = self.cluster.export("journal")
        cash = {channel: takings.cents.total() for channel, takings in self.channels.items()}
        expect("the journal", sums(journal, "channel", "amount_cents"), cash)
        own = [row for row in journal if row["actor"] == self.till.name]
        dated = [(datetime.fromisoformat(row["happened_at"]), row["amount_cents"]) for row in own]
        expect("the till's receipts", dated, self.till.payments)
        report = self.cluster.read("owner", "sales --by item,channel")["rows"]
        for channel, takings in self.channels.items():
            rows = [row for row in report if row["channel"] == channel]
            booked = [sums(rows, "sku", field) for field in ("sold", "returned", "amount_cents")]
            expect(f"sales of {channel}", booked, [takings.sold, takings.returned, takings.cents])
        days: Counter[str] = Counter()
        for at, cents in self.till.payments:
            days[at.date().isoformat()] += cents
        rows = self.cluster.read("owner", "sales --by day --channel town --time-zone UTC")["rows"]
        expect("the till's days", sums(rows, "date", "amount_cents"), days)

    def check_replicas(self) -> None:
        def has_caught_up() -> bool:
            members = self.cluster.read("owner", "cluster status")["members"]
            return all(member.get("lag") == 0 for member in members)

        until(has_caught_up, "the killed node catches up")
        self.cluster.run("owner", "verify")
