"""A running shop joins the stock."""

import itertools
import json
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from audit import expect
from customer import WAYS, Customer, buy
from shop import new_sku, properties
from store import await_next_second


def prepare(shop):
    shop.install_plugin()
    shop.connect()


def test_preview_changes_nothing(new_shop, store):
    shop = new_shop()
    store.create_item(sku := new_sku(), 7)
    known, new, poster = shop.product(3, sku), shop.product(5), shop.product(2, sku="")
    prepare(shop)
    preview = json.dumps(json.loads(shop.wp("pygmy", "preview", "--format=json").stdout))
    assert known.sku in preview
    assert new.sku in preview
    assert [shop.link(product) for product in (known, new, poster)] == ["known", "new", "no_sku"]
    assert shop.status()["mode"] == "preview"
    buy(shop, {known: 1, new: 1})
    shop.tick()
    expect(shop, known, shown=2, on_hand=7)
    assert store.item(new.sku) is None


def test_adoption_brings_stock_and_open_orders(new_shop, storage, store):
    shop = new_shop(storage)
    store.create_item(sku := new_sku(), 20)
    lamp, known, owed = shop.product(20), shop.product(9, sku), shop.product(1, backorders="yes")
    _, small = shop.variable_product(properties(new_sku(), None), properties(new_sku(), 4))
    shipped = shop.order({lamp: 3}, "completed")
    paid = buy(shop, {lamp: 4, known: 2, small: 1, owed: 3}).order
    shop.refund(paid, 1, restock=True)
    transfer = buy(shop, {lamp: 2}, gateway="bacs").order
    at_bank = buy(shop, {lamp: 1}, gateway="bank")
    shop.set_status(buy(shop, {lamp: 5}).order, "cancelled")

    shop.join()
    assert shop.status()["mode"] == "connected"
    at_bank.return_from_bank()
    for _ in range(2):
        expect(shop, lamp, shown=11, on_hand=17, committed=6)
        expect(shop, known, shown=18, on_hand=20, committed=2)
        expect(shop, small, shown=3, on_hand=4, committed=1)
        expect(shop, owed, shown=-2, on_hand=1, committed=3)
        shop.wp("pygmy", "adopt")

    shop.set_status(paid, "completed")
    shop.set_status(transfer, "cancelled")
    expect(shop, lamp, shown=13, on_hand=14, committed=1)
    shop.on_order(shipped, "$order->set_customer_note('Ring twice'); $order->save();")
    expect(shop, lamp, shown=13, on_hand=14, committed=1)
    shop.refund(shipped, 2, restock=True)
    expect(shop, lamp, shown=15, on_hand=16, committed=1)


def test_adoption_while_customers_buy(new_shop, storage):
    shop = new_shop(storage)
    lamps = [shop.product(500)]
    for _ in range(2):
        shop.variable_product(properties("", None), *[properties(new_sku(), 3) for _ in range(60)])
        lamps.append(shop.product(500))
    for lamp in lamps:
        shop.order({lamp: 1})
    prepare(shop)
    is_adopted = threading.Event()

    def trade(way):
        """Counts the orders of each status, which have one unit of each lamp."""
        units, is_last = Counter(), False
        statuses = itertools.cycle(["processing", "completed", "cancelled"])
        while not is_last:
            is_last, status = is_adopted.is_set(), next(statuses)
            shop.set_status(buy(shop, dict.fromkeys(lamps, 1), way).order, status)
            units[status] += 1
        return units

    with shop.hosting.crowd(), ThreadPoolExecutor() as pool:
        traders = pool.map(trade, ["classic", "block", "classic"])
        try:
            shop.wp("pygmy", "adopt")
        finally:
            is_adopted.set()
        units = sum(traders, Counter(processing=1))
    shop.tick()
    on_hand, committed = 500 - units["completed"], units["processing"]
    for lamp in lamps:
        expect(shop, lamp, shown=on_hand - committed, on_hand=on_hand, committed=committed)


def test_killed_adoption_books_nothing_twice(new_shop, storage, store):
    """Each attempt dies a little later than the one before, and a customer buys in between."""
    shop = new_shop(storage)
    store.create_item(sku := new_sku(), 100)
    lamp, known = shop.product(100), shop.product(100, sku)
    for _ in range(3):
        shop.order({lamp: 1, known: 1})
    prepare(shop)
    sold = 3
    for attempt in range(2, 60):
        death = f"{('before', 'after')[attempt % 2]}-call:{attempt // 2}"
        if shop.wp("pygmy", "adopt", death=death).returncode == 0:
            break
        with shop.gate.outage():
            shop.order({lamp: 1, known: 1})
        sold += 1
    assert len(shop.log("deaths")) > 3
    shop.tick()
    for product in (lamp, known):
        expect(shop, product, shown=100 - sold, on_hand=100, committed=sold)


def test_adoption_goes_on_after_outage(new_shop):
    shop = new_shop()
    lamp = shop.product(5)
    shop.order({lamp: 2})
    prepare(shop)
    with shop.gate.outage():
        assert shop.wp("pygmy", "adopt", check=False).returncode != 0
    shop.wp("pygmy", "adopt")
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


def test_order_that_is_shipped_before_its_link_is_booked(new_shop, storage, store):
    shop = new_shop(storage)
    store.create_item(sku := new_sku(), 5)
    lamp = shop.product(5, sku)
    order = shop.order({lamp: 1})
    prepare(shop)
    with shop.gate.outage():
        shop.wp("pygmy", "adopt", check=False)
        shop.set_status(order, "completed")
        shop.order({lamp: 2}, "completed")
    shop.tick()
    expect(shop, lamp, shown=2, on_hand=2)


def begin_adoption(shop):
    """Presses the button, after which no background work runs."""
    shop.php("Pygmy\\Woo\\Sync\\Connection::adopt();")


@pytest.mark.parametrize("way", WAYS)
def test_checkout_links_its_products_first(new_shop, store, way):
    """The preview is out of date: another shop has created the item since, and has sold from it."""
    shop = new_shop()
    known, new = shop.product(5), shop.product(5)
    shop.order({known: 2, new: 1})
    prepare(shop)
    shop.wp("pygmy", "preview")
    store.create_item(known.sku, 3)
    greedy, modest = Customer(shop, {known: 2}, way), Customer(shop, {known: 1, new: 1}, way)
    begin_adoption(shop)
    assert "not have enough" in greedy.pay().message
    assert modest.pay().is_accepted
    expect(shop, known, shown=0, on_hand=3, committed=3)
    expect(shop, new, shown=3, on_hand=5, committed=2)


def test_checkout_that_finds_a_doubt_is_refused(new_shop, store):
    shop = new_shop()
    store.create_item(sku := new_sku(), 3)
    store.ask("PATCH", f"/v1/skus/{sku}", {"sku": new_sku()})
    customer = Customer(shop, {shop.product(5, sku): 1})
    prepare(shop)
    begin_adoption(shop)
    assert "cannot be ordered" in customer.pay().message


@pytest.mark.parametrize("kind", ["closed", "hanging"])
def test_outage_during_adoption_sells_nothing_unlinked(new_shop, store, kind):
    shop = new_shop()
    store.create_item(sku := new_sku(), 3)
    lamp, poster = shop.product(5, sku), shop.product(5, sku="")
    at_bank = buy(shop, {lamp: 1}, gateway="bank")
    prepare(shop)
    begin_adoption(shop)
    with shop.gate.outage(kind):
        assert "cannot check our stock" in Customer(shop, {lamp: 1}).pay().message
        buy(shop, {poster: 1})
        at_bank.return_from_bank()
        assert shop.order_status(at_bank.order) == "on-hold"
    shop.tick()
    assert shop.order_status(at_bank.order) == "processing"
    expect(shop, lamp, shown=2, on_hand=3, committed=1)


def test_shop_that_sells_on_needs_no_link(new_shop, store):
    shop = new_shop()
    store.create_item(sku := new_sku(), 3)
    lamp = shop.product(5, sku)
    shop.install_plugin()
    shop.connect("--sell-on")
    begin_adoption(shop)
    with shop.gate.outage():
        buy(shop, {lamp: 1})
    shop.tick()
    expect(shop, lamp, shown=2, on_hand=3, committed=1)


@pytest.mark.parametrize("status", ["completed", "refunded"])
def test_units_that_leave_after_the_preview_are_booked(new_shop, storage, store, status):
    shop = new_shop(storage)
    store.create_item(sku := new_sku(), 10)
    lamp = shop.product(11, sku)
    before, after = shop.order({lamp: 1}), shop.order({lamp: 2})
    shop.set_status(before, status)
    await_next_second()
    prepare(shop)
    shop.wp("pygmy", "preview")
    shop.set_status(after, status)
    await_next_second()
    shop.wp("pygmy", "adopt")
    expect(shop, lamp, shown=8, on_hand=8)


def test_new_preview_forgets_no_parcel(new_shop, store):
    """The mug is counted after its parcel has left."""
    shop = new_shop()
    lamp, mug = shop.product(10), shop.product(10)
    for product in (lamp, mug):
        store.create_item(product.sku, 10)
    order = shop.order({lamp: 2, mug: 2})
    prepare(shop)
    shop.wp("pygmy", "preview")
    shop.set_status(order, "completed")
    await_next_second()
    store.count(mug.sku, 8)
    shop.wp("pygmy", "preview")
    shop.wp("pygmy", "adopt")
    for product in (lamp, mug):
        expect(shop, product, shown=8, on_hand=8)
