"""The real goods and money, and the channels that move them. No amount comes from the store."""

import itertools
import subprocess
import sys
import threading
from collections import Counter, deque
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from secured import POLL_S, ROOT, Cluster, until

PRICES = {"LAMP": 4000, "MUG": 950, "VASE": 2400}
# Bounds the load, so that the web shop sells nothing out.
SALE_PAUSE_S = 0.05
# So many sold parcels always lie on the shelf, also during a count.
BACKLOG = 3


def write_table(name: str, header: str, rows: Iterable[Iterable[object]]) -> None:
    Path(name).write_text("\n".join([header, *(",".join(map(str, row)) for row in rows), ""]))


class Shelf:
    """The units in one place, by SKU. Nothing moves while a thread holds `lock`."""

    def __init__(self) -> None:
        self.units: Counter[str] = Counter()
        self.lock = threading.RLock()

    def move(self, sku: str, units: int) -> None:
        with self.lock:
            self.units[sku] += units
            assert self.units[sku] >= 0, f"the shelf has too few units of {sku}"


class Takings:
    """The units and the cash of one channel, by SKU."""

    def __init__(self) -> None:
        self.sold: Counter[str] = Counter()
        self.returned: Counter[str] = Counter()
        self.cents: Counter[str] = Counter()


class WebShop:
    """Sells in one thread and ships in another, until it is closed."""

    def __init__(self, cluster: Cluster, shelf: Shelf) -> None:
        self.cluster, self.shelf, self.takings = cluster, shelf, Takings()
        # The order, the SKU and the units of each parcel that has not left.
        self.parcels: deque[tuple[int, str, int]] = deque()
        self.shipped = 0
        self.sale_times: list[datetime] = []
        self.closing = threading.Event()
        threads = ThreadPoolExecutor(2)
        self.workers = [threads.submit(self.sell), threads.submit(self.ship)]

    def sell(self) -> None:
        with self.cluster.client("web") as store:
            for units, sku in itertools.cycle(itertools.product((1, 2), PRICES)):
                if self.closing.wait(SALE_PAUSE_S):
                    return
                order = store.confirm(store.reserve(lines=[{"sku": sku, "quantity": units}])["id"])
                self.takings.sold[sku] += units
                self.takings.cents[sku] += units * PRICES[sku]
                self.parcels.append((order["id"], sku, units))
                self.sale_times.append(datetime.fromisoformat(order["placed_at"]))

    def ship(self) -> None:
        with self.cluster.client("packer") as store:
            while not self.closing.wait(POLL_S):
                if len(self.parcels) > BACKLOG:
                    with self.shelf.lock:
                        order, sku, units = self.parcels.popleft()
                        store.ship(order)
                        self.shelf.move(sku, -units)
                        self.shipped += 1

    def is_open(self) -> bool:
        """Raises the error of a thread that has failed."""
        for worker in self.workers:
            if worker.done():
                worker.result()
        return not self.closing.is_set()

    def await_parcels(self) -> None:
        """Waits until a further parcel of each item has left."""
        goal = self.shipped + len(PRICES)
        until(lambda: self.is_open() and self.shipped >= goal, "parcels leave")

    def now(self) -> datetime:
        """Returns a time after all earlier writes, and not after any later one.

        It is that of a sale, because milliseconds matter here, and log time may differ from the
        clock by some. The next sale may have been decided already, so it does not count.
        """
        times, first = self.sale_times, len(self.sale_times) + 1
        until(lambda: self.is_open() and len(set(times[first:])) > 1, "the web shop sells")
        return times[-1]

    def close(self) -> None:
        self.closing.set()
        for worker in self.workers:
            worker.result()


class Till:
    """Serves customers without the store, and uploads all its receipts as one file."""

    def __init__(self, name: str, shelf: Shelf) -> None:
        self.name, self.shelf, self.takings = name, shelf, Takings()
        self.rows: list[tuple[object, ...]] = []
        # The time and the signed amount of each receipt.
        self.payments: list[tuple[datetime, int]] = []

    def sell(self, at: datetime, sku: str, units: int) -> int:
        self.shelf.move(sku, -units)
        self.takings.sold[sku] += units
        return self.print_receipt(at, "sale", (sku, units, PRICES[sku]), None)

    def take_back(self, at: datetime, sku: str, sale: int | None) -> None:
        self.shelf.move(sku, 1)
        self.takings.returned[sku] += 1
        self.print_receipt(at, "return", (sku, 1, PRICES[sku]), sale)

    def refund(self, at: datetime, sku: str, cents: int, sale: int) -> None:
        self.print_receipt(at, "refund", (sku, 1, cents), sale)

    def print_receipt(
        self, at: datetime, kind: str, line: tuple[str, int, int], sale: int | None
    ) -> int:
        sku, units, price = line
        cents = units * price * (1 if kind == "sale" else -1)
        self.takings.cents[sku] += cents
        self.payments.append((at, cents))
        self.rows.append((len(self.rows) + 1, at.isoformat(), kind, *line, sale or ""))
        return len(self.rows)

    def upload(self, cluster: Cluster) -> subprocess.Popen[str]:
        """Starts the program of the recipe, which prints a line for each receipt."""
        file, program = f"{self.name}.csv", ROOT / "examples/recipes/report_sales.py"
        write_table(file, "receipt,time,kind,sku,quantity,unit_price_cents,sale", self.rows)
        return subprocess.Popen(
            [sys.executable, program, self.name, file, "--handed-over"],
            env=cluster.environment(self.name),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
