"""Faults of the shop in examples/web-shop, and of its store. web-shop-check.sh runs this.

Each test has its own three nodes and its own shop, on the default ports.
"""

import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

import httpx
import pytest
from pygmy_client import Client

SOURCE = Path(__file__).resolve().parents[2] / "examples/web-shop/shop"
DJANGO = [sys.executable, "-m", "django"]
SHELF = {"LAMP": 10, "BULB": 30}
SOLD_OUT = {"lamp": False, "bulb": True, "set": False}
GLUE = re.compile(r"^ *# Begin Pygmy\n(.*?)^ *# End Pygmy\n", re.MULTILINE | re.DOTALL)
NO_CODE = re.compile(r'\s*(#.*|""".*""")?')
DIE_AT_THE_CONFIRMATION = """
import os
from django.db.models import QuerySet
QuerySet.update = lambda *_, **__: os.kill(os.getpid(), 9)
"""
# Only a failing check waits this long.
TIMEOUT_S = 60


def pygmy(command):
    words = [os.environ["PYGMY_BIN"], *command.split()]
    return subprocess.check_output(words, text=True, timeout=TIMEOUT_S).strip()


def until(holds):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := holds()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    return result


def query(statement):
    with closing(sqlite3.connect("shop.db")) as database:
        return database.execute(statement).fetchall()


class Shop:
    def __init__(self):
        self.http = httpx.Client(base_url="http://127.0.0.1:8000", timeout=TIMEOUT_S)

    def start(self):
        self.server = subprocess.Popen([*DJANGO, "runserver", "--noreload", "127.0.0.1:8000"])
        until(self.answers)

    def answers(self):
        assert self.server.poll() is None
        with suppress(httpx.ConnectError):
            return self.http.get("/").is_success

    def kill(self):
        self.server.kill()
        self.server.wait()

    def run(self, code, exit_code=0):
        words = [*DJANGO, "shell", "-v0", "-c", f"from shop.stock import *\n{code}"]
        ran = subprocess.run(words, stdout=subprocess.PIPE, text=True, timeout=TIMEOUT_S)
        assert ran.returncode == exit_code
        return ran.stdout

    def compare(self):
        return set(self.run("print(*compare())").split())

    def post(self, number, step):
        return self.http.post(f"/orders/{number}/{step}").status_code

    def order(self, product, *steps):
        number = self.http.post("/orders", data={"product": product}).json()["order"]
        for step in steps:
            assert self.post(number, step) == 200
        return number

    def reference(self, number):
        return "webshop:" + self.run(f"print(Order.objects.get(id={number}).key)").strip()

    def stock_by_orders(self):
        units = {state: Counter() for state in ("unpaid", "paid", "shipped", "cancelled")}
        for state, lines in query("SELECT state, lines FROM shop_order"):
            units[state].update({line["sku"]: line["quantity"] for line in json.loads(lines)})
        return {
            sku: {
                "on_hand": first - units["shipped"][sku],
                "committed": units["paid"][sku],
                "reserved": units["unpaid"][sku],
            }
            for sku, first in SHELF.items()
        }

    def stock_in_pygmy(self):
        with Client(os.environ["PYGMY_URL"]) as store:
            items = store.get_items_by_sku(list(SHELF))
        fields = ("on_hand", "committed", "reserved")
        return {item["sku"]: {name: item.get(name, 0) for name in fields} for item in items}

    def assert_stock_differs(self):
        assert self.stock_in_pygmy() != self.stock_by_orders()

    def send_and_assert_agreement(self):
        self.run("send_outbox()")
        assert self.stock_in_pygmy() == self.stock_by_orders()
        assert self.compare() == set()
        outbox = "SELECT id FROM shop_order WHERE state != 'unpaid' AND reported < revision"
        assert query(outbox) == []


@pytest.fixture
def shop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pygmy("up")
    token = pygmy("token create webshop --scope shop --location any")
    with Client(os.environ["PYGMY_URL"], token=token) as store:
        item = {"title": "Goods", "topic": "Home", "price_cents": 100}
        store.create_items({**item, "sku": sku, "stock": units} for sku, units in SHELF.items())
    monkeypatch.setenv("SHOP_TOKEN", token)
    subprocess.run([*DJANGO, "migrate", "--run-syncdb"], check=True)
    shop = Shop()
    shop.start()
    yield shop
    shop.kill()
    shop.http.close()
    pygmy("down --delete")


def test_glue_has_under_40_lines():
    """Counts the marked lines, without imports, comments and empty lines."""
    lines = []
    for file in set(SOURCE.glob("*.py")) - {SOURCE / "tests.py"}:
        text = file.read_text()
        glue = "".join(GLUE.findall(text)).splitlines()
        lines += [line for line in glue if not NO_CODE.fullmatch(line)]
        assert not re.search(r"store\.|revision|reported|\.key\b", GLUE.sub("", text)), file
    print(f"the glue has {len(lines)} lines")
    assert 0 < len(lines) < 40


def test_shop_passes_its_own_tests(tmp_path, monkeypatch):
    monkeypatch.setenv("SHOP_TOKEN", "unused")
    ran = subprocess.run([*DJANGO, "test", "shop"], cwd=tmp_path, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    assert re.search(r"Ran [1-9]", ran.stderr)


def test_killed_shop_loses_no_report(shop):
    shop.order("set", "checkout", "paid", "shipped")
    shop.order("lamp", "checkout", "paid")
    shop.order("set", "checkout", "cancelled")
    shop.order("bulb", "checkout")
    shop.kill()
    shop.assert_stock_differs()
    shop.run(DIE_AT_THE_CONFIRMATION + "send_outbox()", -signal.SIGKILL)
    assert shop.stock_in_pygmy()["LAMP"]["on_hand"] == 9
    shop.start()
    shop.send_and_assert_agreement()


def test_killed_leader_oversells_nothing(shop):
    """The leader dies while 14 customers want 10 lamps."""

    def buy(customer):
        if customer == 5:
            pygmy("kill leader")
            is_killed.set()
        elif customer > 7:
            assert is_killed.wait(TIMEOUT_S)
        number = shop.order("set")
        state = until(lambda: {200: "paid", 409: "cancelled"}.get(shop.post(number, "checkout")))
        assert shop.post(number, state) == 200
        return state

    is_killed = threading.Event()
    with ThreadPoolExecutor(4) as pool:
        assert Counter(pool.map(buy, range(14))) == {"paid": 10, "cancelled": 4}
    shop.send_and_assert_agreement()
    until(lambda: shop.http.get("/").json() == SOLD_OUT)


def test_outage_stops_only_the_checkout(shop):
    numbers = [shop.order("lamp", "checkout") for _ in range(SHELF["LAMP"])]
    pygmy("kill node1")
    pygmy("kill node2")
    until(lambda: shop.http.get("/").json() == SOLD_OUT)
    waiting = shop.order("bulb")
    assert shop.post(waiting, "checkout") == 503
    pygmy("down")
    listing = shop.http.get("/")
    assert listing.json() == dict.fromkeys(SOLD_OUT, True)
    assert listing.elapsed.total_seconds() < 4
    assert shop.post(numbers[0], "paid") == 200
    shop.run("send_outbox()")
    pygmy("up")
    assert shop.post(waiting, "checkout") == 200
    shop.assert_stock_differs()
    shop.send_and_assert_agreement()


def test_restored_shop_finds_its_losses(shop):
    changed = shop.order("set", "checkout", "paid")
    shop.order("bulb", "checkout", "paid")
    shutil.copy("shop.db", "backup.db")
    assert shop.post(changed, "shipped") == 200
    lost = shop.order("lamp", "checkout", "paid")
    references = [shop.reference(number) for number in (changed, lost)]
    shop.send_and_assert_agreement()
    shop.kill()
    shutil.copy("backup.db", "shop.db")
    shop.start()
    assert shop.order("bulb", "checkout", "paid") == lost
    shop.run("send_outbox()")
    shop.assert_stock_differs()
    assert shop.compare() == set(references)

    assert shop.post(changed, "shipped") == 200
    key, lines = references[1].removeprefix("webshop:"), [{"sku": "LAMP", "quantity": 1}]
    shop.run(f"Order.objects.create(key={key!r}, state='paid', lines={lines})")
    shop.send_and_assert_agreement()


def test_restored_store_gets_the_orders_again(shop):
    changed, cancelled = (shop.order("set", "checkout", "paid") for _ in range(2))
    shop.run("send_outbox()")
    pygmy("backup store.backup")
    assert shop.post(changed, "shipped") == shop.post(cancelled, "cancelled") == 200
    shop.order("lamp", "checkout", "paid")
    shop.order("bulb", "checkout", "cancelled")
    shop.send_and_assert_agreement()
    pygmy("down --delete")
    pygmy("up --restore store.backup")
    shop.run("send_outbox()")
    shop.assert_stock_differs()
    assert shop.compare() == set()
    shop.send_and_assert_agreement()
