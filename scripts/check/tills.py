"""Tills that share receipt numbers, lose their files or their line. tills-check.sh runs this.

Each test has its own two items, with 10 units each, and its own number for the receipt 1001.
"""

import fcntl
import http.client
import json
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count
from pathlib import Path

import pytest
from pygmy_client import Client, ReferenceReused
from pygmy_client.types import ChannelReportLine

RECIPES = Path(__file__).resolve().parents[2] / "examples/recipes"
URL = os.environ["PYGMY_URL"]
WAIT_S = 30
store = Client(URL)
host_numbers = count(1)


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def ip(command: str) -> bytes:
    return subprocess.check_output(["ip", *command.split()])


class Proxy(ThreadingHTTPServer):
    """A public address of the store, with a line that can be cut."""

    def __init__(self) -> None:
        number = next(host_numbers)
        self.host, self.link = f"192.0.2.{number}", f"void{number}"
        # While loopback lacks the address, its packets take this link, whose other end drops them.
        ip(f"link add {self.link} type veth peer name {self.link}-end")
        for link in (self.link, f"{self.link}-end"):
            ip(f"link set {link} addrgenmode none")
            ip(f"link set {link} up")
        ip(f"address add 198.51.100.{number} dev {self.link}")
        ip(f"route add {self.host} dev {self.link}")
        ip(f"neighbour add {self.host} lladdr 02:00:00:00:00:01 dev {self.link}")
        self.connect()
        super().__init__((self.host, 0), Forwarder)
        self.url = f"http://{self.host}:{self.server_address[1]}"
        self.paths: list[str] = []
        # The next requests get these statuses and bodies in place of the store's replies.
        self.failures: list[tuple[int, bytes]] = []
        # The reports of receipts named "old-..." wait for this event, or for the timeout.
        self.backlog_may_pass = threading.Event()
        self.backlog_timeout_s: float | None = None
        self.backlog_may_pass.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self) -> None:
        """Binds without looking up the name of the address."""
        self.socket.bind(self.server_address)
        self.server_address = self.socket.getsockname()

    def connect(self) -> None:
        ip(f"address add {self.host} dev lo")

    def cut(self) -> None:
        ip(f"address del {self.host}/32 dev lo")

    def dropped_packets(self) -> int:
        [link] = json.loads(ip(f"-json -stats link show {self.link}"))
        return int(link["stats64"]["tx"]["packets"])


class Forwarder(BaseHTTPRequestHandler):
    server: Proxy

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.paths.append(self.path)
        if "old-" in self.path:
            self.server.backlog_may_pass.wait(self.server.backlog_timeout_s)
        status, reply = self.server.failures.pop() if self.server.failures else self.forward(body)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_PUT

    def forward(self, body: bytes) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection(URL.removeprefix("http://"))
        headers = {name: value for name, value in self.headers.items() if name != "Host"}
        connection.request(self.command, self.path, body, headers)
        with connection.getresponse() as reply:
            return reply.status, reply.read()


def days_ago(days: int) -> str:
    return (datetime.now(UTC) - timedelta(days=days)).isoformat(timespec="milliseconds")


class Shop:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.suffix = uuid.uuid4().hex[:8]
        self.lamp, self.shade = (
            store.create_item(sku=sku, title=sku, topic="Tills", price_cents=100, stock=10)["id"]
            for sku in self.own("LAMP SHADE").split()
        )

    def own(self, text: str) -> str:
        for name in ("1001", "LAMP", "SHADE"):
            text = text.replace(name, f"{name}-{self.suffix}")
        return text

    def available(self) -> list[int]:
        return [store.get_item(item)["available"] for item in (self.lamp, self.shade)]


class Till:
    def __init__(self, shop: Shop, channel: str = "town") -> None:
        name = uuid.uuid4().hex
        self.shop, self.directory = shop, shop.directory / name
        self.directory.mkdir()
        self.token = shop.directory / f"{name}.token"
        words = f"token create {name} --scope channel --channel {channel} --location any".split()
        self.token.write_bytes(subprocess.check_output([os.environ["PYGMY_BIN"], *words]))
        self.client = Client(URL, token=self.token.read_text())

    def execute(self, words: list[str | Path], exit_code: int, url: str = URL) -> str:
        env = {**os.environ, "PYGMY_URL": url, "PYGMY_TOKEN_FILE": str(self.token)}
        ran = subprocess.run(
            words, cwd=self.directory, env=env, capture_output=True, text=True, timeout=WAIT_S
        )
        assert ran.returncode == exit_code, ran
        return ran.stdout + ran.stderr

    def run(self, command: str, exit_code: int = 0, url: str = URL) -> str:
        php = ["php", "-d", "error_reporting=-1", "-d", "display_errors=1"]
        words = self.shop.own(command).split()
        output = self.execute([*php, RECIPES / "till.php", *words], exit_code, url)
        assert " on line " not in output
        return output

    def run_offline(self, command: str) -> None:
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))
            self.run(command, 3, f"http://127.0.0.1:{deaf.getsockname()[1]}")

    def is_offline(self) -> bool:
        return (self.directory / "till.offline").exists()

    def is_idle(self) -> bool:
        """Whether no process sends in the background."""
        with (self.directory / "till.lock").open() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return False
        return True

    def sell_through_outage(self, proxy: Proxy, receipts: int) -> None:
        """Sells a lamp on each receipt. The line then returns, but the backlog gets stuck."""
        proxy.cut()
        proxy.backlog_may_pass.clear()
        self.run("sell first-1001 SHADE=1", 3, proxy.url)
        for number in range(receipts):
            self.run(f"sell old-{number} LAMP=1", 3, proxy.url)
        proxy.connect()
        until(lambda: any("old-" in path for path in proxy.paths))

    def upload(self, *rows: str, exit_code: int = 0) -> str:
        header = "receipt,time,kind,sku,quantity,unit_price_cents,sale"
        (self.directory / "till.csv").write_text(self.shop.own("\n".join([header, *rows])))
        words = [self.shop.suffix, "till.csv", "--handed-over"]
        return self.execute([sys.executable, RECIPES / "report_sales.py", *words], exit_code)

    def copy(self) -> "Till":
        twin = Till(self.shop)
        shutil.copytree(self.directory, twin.directory, dirs_exist_ok=True)
        return twin

    def edit_book(self, old: str, new: str) -> None:
        book = self.directory / "till.jsonl"
        book.write_text(book.read_text().replace(old, new, 1))

    def sell_as_released(self, sku: str, units: int, revision: int, is_sent: bool) -> None:
        """Sells receipt 1001 as version 0.6.0 does, in this line of its book."""
        receipt, sku, at = self.shop.own("1001"), self.shop.own(sku), days_ago(0)
        lines = [ChannelReportLine(sku=sku, quantity=units, shipped=units, restocked=0)]
        earlier = json.dumps({"receipt": self.directory.name, "lines": [], "at": at}) + "\n"
        row = json.dumps({"receipt": receipt, "lines": lines, "at": at}) + "\n"
        (self.directory / "till.jsonl").write_text(earlier * (revision - 1) + row)
        (self.directory / "till.sent").write_text(str(revision if is_sent else revision - 1))
        if is_sent:
            self.client.report_channel_order(
                f"till:{receipt}", revision=revision, lines=lines, happened_at=at
            )


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[Shop]:
    yield Shop(tmp_path)
    # A till stops sending once its book is gone.
    for book in tmp_path.glob("*/till.jsonl"):
        book.unlink()


@pytest.fixture
def proxy() -> Proxy:
    return Proxy()


@pytest.mark.parametrize("channel", ["town", "port"])
@pytest.mark.parametrize("ahead", [0, 1, None])
def test_two_tills_share_a_number(shop: Shop, channel: str, ahead: int | None) -> None:
    tills = [Till(shop), Till(shop, channel)]
    if ahead is not None:
        tills[ahead].run("sell earlier-1001")
    tills[0].run("sell 1001 LAMP=2")
    tills[1].run("sell 1001 SHADE=1")
    assert shop.available() == [8, 9]


@pytest.mark.parametrize("lost", ["till.*", "till.jsonl"])
def test_reinstalled_till_begins_again(shop: Shop, lost: str) -> None:
    till = Till(shop)
    till.run("sell 1001 LAMP=2")
    for file in till.directory.glob(lost):
        file.unlink()
    till.run_offline("sell 1001 LAMP=2")
    till.run("sync")
    assert shop.available() == [6, 10]


def test_shared_number_holds_no_sold_unit(shop: Shop) -> None:
    Till(shop).run("sell 1001 LAMP=10")
    refusal = Till(shop).run("hold 1001 LAMP=1", 1)
    assert shop.own("LAMP: 1 requested") in refusal
    assert "Take no payment" in refusal


def test_sale_uses_its_hold(shop: Shop) -> None:
    till = Till(shop)
    for command in ("hold 1001 LAMP=1", "hold 1001 LAMP=3", "resend", "sell 1001 LAMP=2"):
        till.run(command)
    assert shop.available() == [7, 10]
    till.run("hold 1001")
    assert shop.available() == [8, 10]


def test_copied_directory_sells_beside_its_source(shop: Shop) -> None:
    till = Till(shop)
    till.run_offline("sell earlier-1001 LAMP=1")
    for one in (till, till.copy()):
        one.run("sell 1001 SHADE=2")
        one.run("resend")
    assert shop.available() == [9, 6]


@pytest.mark.parametrize("units", [1, 2])
def test_restored_directory_overwrites_no_return(shop: Shop, units: int) -> None:
    till = Till(shop)
    till.run("sell 1001 LAMP=5")
    backup = till.copy()
    till.run("return 1001 LAMP=2")
    till.run("sell next-1001 SHADE=1")
    shutil.copytree(backup.directory, till.directory, dirs_exist_ok=True)
    till.run("sell next-1001 SHADE=3")
    assert "that till.jsonl lacks" in till.run(f"return 1001 LAMP={units}", 1)
    assert shop.available() == [7, 6]


@pytest.mark.parametrize("is_sent", [True, False])
def test_released_book_keeps_its_references(shop: Shop, is_sent: bool) -> None:
    till = Till(shop)
    till.sell_as_released("LAMP", 3, 2, is_sent)
    store.change_stock(shop.lamp, set=7, reason="count")
    till.run("return 1001 LAMP=1")
    till.run("resend")
    assert store.get_channel_order(shop.own("till:1001"))["lines"][0]["restocked"] == 1
    assert shop.available() == [8, 10]


@pytest.mark.parametrize(("channel", "line"), [("town", 1), ("town", 2), ("town", 3), ("port", 2)])
def test_released_books_share_a_number(shop: Shop, channel: str, line: int) -> None:
    Till(shop).sell_as_released("LAMP", 2, 2, is_sent=True)
    till = Till(shop, channel)
    till.sell_as_released("SHADE", 1, line, is_sent=False)
    assert shop.own("Receipt 1001 is NOT booked") in till.run("sync", 1)
    till.run("hold 1001 LAMP=1", 1)
    assert shop.available() == [8, 10]
    till.edit_book(shop.own('"1001"'), shop.own('"1001", "reference": "till-2:1001"'))
    till.run("sync")
    assert shop.available() == [8, 9]


def test_refused_report_holds_up_nothing(shop: Shop) -> None:
    till = Till(shop)
    till.run_offline("sell 7 LAMP=2")
    till.edit_book('"at":"20', '"at":"21')
    till.run("hold 8 SHADE=1")
    until((till.directory / "till.refused").exists)
    assert "Receipt 7 is NOT booked" in till.run("sell 8 SHADE=1")
    for _ in range(2):
        assert "Receipt 7 is NOT booked" in till.run("sync", 1)
    assert shop.available() == [10, 9]
    till.edit_book('"at":"21', '"at":"20')
    assert till.run("sync") == ""
    assert shop.available() == [8, 9]


def test_reset_clock_hides_no_sale(shop: Shop) -> None:
    till = Till(shop)
    store.change_stock(shop.lamp, set=9, reason="count")
    till.run_offline("sell 1001 LAMP=2")
    till.edit_book(json.loads((till.directory / "till.jsonl").read_text())["at"], days_ago(9000))
    assert "NOT booked" in till.run("sync", 1)
    assert "NOT booked" in till.run("return 1001 LAMP=1", 1)


def test_damaged_book_takes_no_sale(shop: Shop) -> None:
    till = Till(shop)
    (till.directory / "till.jsonl").write_text('{"receipt":"7","li')
    assert "line 1 of till.jsonl" in till.run("sell 1001 LAMP=1", 1)


def test_report_has_its_time_of_creation(shop: Shop) -> None:
    till = Till(shop)
    till.run("sell 1001 LAMP=1")
    reference = json.loads((till.directory / "till.jsonl").read_text())["reference"]
    with pytest.raises(ReferenceReused):
        till.client.report_channel_order(reference, revision=2, lines=[], created_at=days_ago(1))


def test_sale_and_return_surround_a_count(shop: Shop) -> None:
    """The till takes the report of the sale for sent, as after a restore of the store."""
    till = Till(shop)
    till.run_offline("sell 1001 LAMP=2")
    (till.directory / "till.sent").write_text("1")
    store.change_stock(shop.lamp, set=8, reason="count")
    till.run("return 1001 LAMP=1")
    assert shop.available() == [9, 10]


def test_dated_line_may_be_years_old(shop: Shop) -> None:
    till = Till(shop)
    till.run_offline("sell 1001 LAMP=2")
    till.edit_book(json.loads((till.directory / "till.jsonl").read_text())["at"], days_ago(800))
    sale = json.loads((till.directory / "till.jsonl").read_text())
    sale["lines"][0]["happened_at"] = sale["at"]
    till.client.report_channel_order(sale["reference"], revision=1, lines=sale["lines"])
    store.change_stock(shop.lamp, set=8, reason="count")
    till.run("return 1001 LAMP=1")
    assert shop.available() == [9, 10]


@pytest.mark.parametrize(("kind", "left"), [("sale", 9), ("return", 11)])
def test_upload_names_a_reused_number(shop: Shop, kind: str, left: int) -> None:
    till, then, now = Till(shop), days_ago(30), days_ago(0)
    first = f"1,{then},{kind},LAMP,1,100,"
    till.upload(first)
    for other in (first.replace("LAMP", "SHADE"), first.replace(then, now)):
        assert ":1: NOT booked" in till.upload(other, f"2,{now},sale,SHADE,3,100,", exit_code=1)
    assert ":1: was booked before" in till.upload(first)
    assert shop.available() == [left, 7]


def test_damaged_token_file_is_no_outage(shop: Shop) -> None:
    till = Till(shop)
    till.token.write_text(till.token.read_text() + "a note\n")
    assert "has no token" in till.run("hold 1001 LAMP=1", 1)
    assert not till.is_offline()


def test_outage_costs_one_wait(shop: Shop, proxy: Proxy) -> None:
    till, receipts = Till(shop), 8
    proxy.cut()
    assert "Sell what the customer has in hand" in till.run("hold 0 LAMP=1", 3, proxy.url)
    before = proxy.dropped_packets()
    assert before > 0
    for number in range(receipts):
        assert "Take no payment" not in till.run(f"hold {number} LAMP=1", 3, proxy.url)
        assert "All is saved" in till.run(f"sell {number} LAMP=1", 3, proxy.url)
    # Only the background process tries the line, and none of the 16 commands.
    assert proxy.dropped_packets() - before < receipts
    proxy.connect()
    until(lambda: shop.available() == [10 - receipts, 10])
    until(till.is_idle)
    till.run("hold 1001 LAMP=1", 0, proxy.url)


def test_till_without_backlog_notices_the_line(shop: Shop, proxy: Proxy) -> None:
    till = Till(shop)
    proxy.cut()
    till.run("hold 1001 LAMP=1", 3, proxy.url)
    assert till.is_offline()
    proxy.connect()
    until(lambda: not till.is_offline())
    till.run("hold 1001 LAMP=1", 0, proxy.url)


def test_old_outage_is_forgotten(shop: Shop) -> None:
    """The till was switched off during an outage."""
    till = Till(shop)
    (till.directory / "till.offline").write_text(URL)
    os.utime(till.directory / "till.offline", (0, 0))
    till.run("hold 1001 LAMP=1")


def test_customer_passes_the_backlog(shop: Shop, proxy: Proxy) -> None:
    till = Till(shop)
    till.sell_through_outage(proxy, receipts=5)
    till.run("hold 1001 LAMP=2", 0, proxy.url)
    assert shop.available() == [8, 9]
    till.run("sell 1001 LAMP=2", 0, proxy.url)
    assert shop.available() == [8, 9]
    proxy.backlog_may_pass.set()
    until(till.is_idle)
    assert shop.available() == [3, 9]


def test_return_passes_its_own_report(shop: Shop, proxy: Proxy) -> None:
    """The background process gets a reply with a revision that it has not read yet."""
    till = Till(shop)
    till.sell_through_outage(proxy, receipts=1)
    stuck, proxy.backlog_may_pass = proxy.backlog_may_pass, threading.Event()
    proxy.backlog_may_pass.set()
    till.run("return old-0 LAMP=1", 0, proxy.url)
    stuck.set()
    until(till.is_idle)
    assert till.run("sell 1001 SHADE=1", 0, proxy.url) == ""
    assert shop.available() == [10, 8]


@pytest.mark.parametrize(("units", "exit_code"), [(1, 0), (2, 1)])
def test_hold_counts_unsent_sales(shop: Shop, units: int, exit_code: int) -> None:
    """Of 10 lamps, a web shop has sold 6 and the till 3, so one is free."""
    till = Till(shop)
    lines = [ChannelReportLine(sku=shop.own("LAMP"), quantity=6)]
    store.report_channel_order(shop.own("web:1001"), revision=1, lines=lines)
    till.run_offline("sell 7 LAMP=3")
    till.run(f"hold 1001 LAMP={units}", exit_code)
    until(lambda: shop.available() == [exit_code, 10])


def test_doubtful_hold_leaves_a_long_backlog(shop: Shop, proxy: Proxy) -> None:
    till = Till(shop)
    lines = [ChannelReportLine(sku=shop.own("LAMP"), quantity=4)]
    store.report_channel_order(shop.own("web:1001"), revision=1, lines=lines)
    till.sell_through_outage(proxy, receipts=6)
    proxy.backlog_timeout_s = 0.6
    refusal = till.run("hold 1001 LAMP=1", 1, proxy.url)
    assert "ask again in a moment.\nTake no payment" in refusal
    assert not any("old-5" in path for path in proxy.paths)
    proxy.backlog_may_pass.set()
    until(till.is_idle)
    assert shop.own("LAMP: 1 requested") in till.run("hold 1001 LAMP=1", 1, proxy.url)


def test_lost_reply_refuses_no_hold(shop: Shop) -> None:
    """The store has the sale that the till takes for unsent."""
    till = Till(shop)
    lines = [ChannelReportLine(sku=shop.own("LAMP"), quantity=6)]
    store.report_channel_order(shop.own("web:1001"), revision=1, lines=lines)
    till.run("sell 7 LAMP=3")
    (till.directory / "till.sent").write_text("0")
    till.run("hold 1001 LAMP=1")
    assert shop.available() == [0, 10]


def test_till_outlasts_an_election(shop: Shop, proxy: Proxy) -> None:
    problem = {"code": "leadership_lost", "detail": "The leader changed.", "retryable": True}
    proxy.failures = [(503, json.dumps(problem).encode())] * 3
    Till(shop).run("hold 1001 LAMP=1", 0, proxy.url)
    assert shop.available() == [9, 10]


@pytest.mark.parametrize("dead", ["machine", "node"])
def test_till_moves_to_the_next_address(shop: Shop, proxy: Proxy, dead: str) -> None:
    till, urls = Till(shop), f"{proxy.url}/, {URL}"
    if dead == "machine":
        proxy.cut()
    else:
        proxy.failures = [(502, b"")]
    till.run("hold 1001 LAMP=1", 0, urls)
    if dead == "machine":
        proxy.connect()
    proxy.paths.clear()
    till.run("sell 1001 LAMP=1", 0, urls)
    assert proxy.paths == []
    assert shop.available() == [9, 10]
