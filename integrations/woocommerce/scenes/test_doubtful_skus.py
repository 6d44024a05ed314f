"""No product sells a stock of its own beside an item that may have the same goods."""

import json

import pytest
from audit import expect
from customer import WAYS, Customer, buy
from shop import new_sku, properties
from store import await_next_second


def rename(store, sku):
    """Makes a SKU a former one, and returns the new one."""
    store.ask("PATCH", f"/v1/skus/{sku}", {"sku": (present := new_sku())})
    return present


def test_sku_in_other_capitals_shares_the_item(north, store):
    stem = new_sku()
    store.create_item(sku := f"{stem}-Lamp-Red", 7)
    lamp = north.product(3, sku.upper())
    assert store.item(lamp.sku) is None
    buy(north, {lamp: 1})
    north.edit(lamp, stock_quantity=8)
    north.wp("pygmy", "compare")
    assert (north.stock(lamp), store.books(sku)) == (8, (9, 1, 0))


def test_sku_of_several_items_is_blocked(north, store):
    stem = new_sku()
    store.create_item(f"{stem}-ab", 7)
    other = {"sku": f"{stem}-AB", "title": "Other", "topic": "Scenes", "price_cents": 1, "stock": 5}
    store.ask("POST", "/v1/items?take=true", other)
    lamp = north.product(3, f"{stem}-Ab")
    assert not Customer(north, {}).add(lamp)
    north.order({lamp: 2})
    assert [store.books(f"{stem}-{end}").committed for end in ("ab", "AB")] == [2, 2]
    north.edit(lamp, sku=other["sku"])
    buy(north, {lamp: 1})
    assert (north.stock(lamp), store.books(other["sku"])) == (2, (5, 3, 0))
    assert store.books(f"{stem}-ab") == (7, 0, 0)


@pytest.mark.parametrize("way", WAYS)
def test_former_sku_is_not_sold(north, store, way):
    store.create_item(sku := new_sku(), 7)
    present = rename(store, sku)
    lamp = north.product(3, sku="")
    customer, payments = Customer(north, {lamp: 1}, way), north.payments()
    north.edit(lamp, sku=sku)
    assert not customer.pay().is_accepted
    assert north.payments() == payments
    north.edit(lamp, sku=present)
    buy(north, {lamp: 1})
    assert (north.stock(lamp), store.books(present)) == (6, (7, 1, 0))


def test_preview_names_blocked_product_and_still_sells_it(new_shop, store):
    shop = new_shop()
    store.create_item(sku := new_sku(), 7)
    present = rename(store, sku)
    variations = properties(sku, 3), properties(present, 3)
    _, old, new = shop.variable_product(properties(new_sku(), None), *variations)
    shop.install_plugin()
    shop.connect()
    preview = json.loads(shop.wp("pygmy", "preview", "--format=json").stdout)
    assert [(row["sku"], row["state"]) for row in preview] == [(sku, "blocked"), (present, "known")]
    buy(shop, {old: 1})

    shop.wp("pygmy", "adopt")
    assert not Customer(shop, {}).add(old)
    buy(shop, {new: 1})
    assert shop.status()["problems"] == ["Products that are not sold until you correct them: 1."]

    item = {"sku": sku, "title": "Other", "topic": "Scenes", "price_cents": 1, "stock": 3}
    store.ask("POST", "/v1/items?take=true", item)
    shop.tick()
    buy(shop, {old: 1})
    expect(shop, old, shown=1, on_hand=3, committed=2)


def test_second_product_of_new_item_is_blocked(new_shop, store):
    """WooCommerce refuses such a SKU in its forms, but not in imports by SQL."""
    shop = new_shop()
    first, second = shop.product(5), shop.product(5)
    shop.php("update_post_meta($id, '_sku', $sku);", id=second.id, sku=first.sku.lower())
    shop.join()
    assert store.item(first.sku.lower()) is None
    assert [shop.link(product) for product in (first, second)] == ["shared", "blocked"]


def test_code_in_other_capitals_is_no_link(north, store):
    item = store.create_item(new_sku(), 40)
    store.ask("POST", f"/v1/items/{item['id']}/codes", {"codes": [code := new_sku()]})
    lamp = north.product(2, code.lower())
    assert (north.link(lamp), north.stock(lamp)) == ("blocked", 2)


def blocked_lamp(shop, store):
    """A shop joins with an open order of 2. Returns its lamp, that order, and the item's SKU."""
    store.create_item(sku := new_sku(), 10)
    present = rename(store, sku)
    lamp = shop.product(11, sku)
    shop.set_status(buy(shop, {lamp: 1}).order, "completed")
    order = buy(shop, {lamp: 2}).order
    await_next_second()
    return lamp, order, present


def test_orders_of_blocked_product_keep_their_units(new_shop, storage, store):
    shop = new_shop(storage)
    lamp, order, present = blocked_lamp(shop, store)
    at_bank = buy(shop, {lamp: 4}, gateway="bank")
    shop.join()
    assert store.books(present) == (10, 2, 0)
    at_bank.return_from_bank()
    shop.set_status(order, "completed")
    shop.order({lamp: 1}, "completed")
    shop.set_status(shop.order({lamp: 1}), "cancelled")
    shop.edit(lamp, status="draft")
    shop.tick()
    assert store.books(present) == (10, 7, 0)
    shop.edit(lamp, sku=present, status="publish")
    expect(shop, lamp, shown=3, on_hand=7, committed=4)


@pytest.mark.parametrize("has_item", [True, False])
def test_wrong_candidate_gets_its_units_back(new_shop, store, has_item):
    """The count in between shows that the parcel has never left the wrong item's shelf."""
    shop = new_shop()
    lamp, order, wrong = blocked_lamp(shop, store)
    shop.join()
    shop.order({lamp: 1})
    shop.set_status(order, "completed")
    assert store.books(wrong) == (10, 3, 0)
    store.count(wrong, 10)
    lamp = lamp._replace(sku=new_sku())
    if has_item:
        await_next_second()
        store.create_item(lamp.sku, 8)
    shop.edit(lamp, sku=lamp.sku)
    shop.tick()
    expect(shop, lamp, shown=7, on_hand=8, committed=1)
    assert store.books(wrong) == (10, 0, 0)


@pytest.mark.parametrize("end", [{"status": "trash"}, {"manage_stock": False}])
def test_orders_outlast_their_blocked_product(new_shop, store, end):
    shop = new_shop()
    store.create_item(sku := new_sku(), 10)
    present = rename(store, sku)
    _, lamp = shop.variable_product(properties("", None), properties(sku, 10))
    shipped, paid = shop.order({lamp: 1}), shop.order({lamp: 2})
    shop.join()
    shop.set_status(shipped, "completed")
    shop.edit(lamp, **end)
    shop.tick()
    assert store.books(present) == (9, 2, 0)
    shop.set_status(paid, "completed")
    assert store.books(present) == (7, 0, 0)


@pytest.mark.parametrize("detour", ["none", "empty", "typo"])
@pytest.mark.parametrize("status", ["completed", "refunded"])
def test_correction_books_the_units_that_have_left(new_shop, store, status, detour):
    shop = new_shop()
    lamp, order, present = blocked_lamp(shop, store)
    shop.join()
    shop.set_status(order, status)
    await_next_second()
    sku = {"none": lamp.sku, "empty": "", "typo": f"{present}Y"}[detour]
    shop.edit(lamp, sku=sku)
    shop.tick()
    if detour != "typo":
        assert (shop.link(lamp), store.books(present)) == ("blocked", (10, 2, 0))
    shop.edit(lamp, sku=present)
    shop.tick()
    assert (shop.stock(lamp), store.books(present)) == (8, (8, 0, 0))


def test_late_payment_of_blocked_product_needs_units(new_shop, store):
    shop = new_shop()
    lamp, _, present = blocked_lamp(shop, store)
    at_bank = buy(shop, {lamp: 4}, gateway="bank")
    shop.join()
    store.count(present, 5)
    at_bank.return_from_bank()
    assert (shop.order_status(at_bank.order), store.books(present)) == ("on-hold", (5, 2, 0))


def test_product_waits_until_its_item_is_counted(north, store):
    store.create_item(sku := new_sku(), 0)
    store.ask("PATCH", f"/v1/skus/{sku}", {"track_stock": False})
    lamp = north.product(5, sku)
    north.order({lamp: 3})
    assert not Customer(north, {}).add(lamp)
    store.ask("PATCH", f"/v1/skus/{sku}", {"track_stock": True})
    store.count(sku, 5)
    north.tick()
    expect(north, lamp, shown=2, on_hand=5, committed=3)


def test_product_of_an_outage_is_not_sold_before_its_link(shop, store):
    """Without WP-Cron, the first attempt after the outage links it."""
    store.create_item(sku := new_sku(), 3)
    with shop.gate.outage():
        lamp = shop.product(5, sku)
        shop.order({lamp: 2}, "completed")
        customer = Customer(shop, {lamp: 1})
        assert not customer.pay().is_accepted
    assert customer.pay().is_accepted
    expect(shop, lamp, shown=0, on_hand=1, committed=1)
