"""A shop that connects again books none of its orders twice, however it has left."""

import json

import pytest
from audit import expect
from clerk import Clerk
from customer import buy
from shop import SLUG

WAYS_TO_LEAVE = ("disconnect", "forget", "delete", "delete_in_outage")


def leave(shop, way):
    """Ends with an active plugin that has no connection."""
    deletion = ("plugin", "uninstall", SLUG, "--deactivate")
    match way:
        case "delete":
            shop.wp(*deletion)
        case "delete_in_outage":
            with shop.gate.outage():
                shop.wp(*deletion)
        case _:
            shop.wp("pygmy", way)
            return
    shop.install_plugin()


def rejoin(shop):
    shop.connect()
    shop.wp("pygmy", "adopt")


def look_again(shop):
    """The tick of a minute later."""
    shop.sql("UPDATE wp_pygmy_earlier SET due_at = 0")
    shop.tick()


def test_shop_joins_again(new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    shop.set_status(buy(shop, {lamp: 2}).order, "completed")
    leave(shop, "disconnect")
    rejoin(shop)
    buy(shop, {lamp: 1})
    expect(shop, lamp, shown=7, on_hand=8, committed=1)
    assert shop.status()["findings"] == []


@pytest.mark.parametrize("way", WAYS_TO_LEAVE)
def test_open_orders_are_booked_once(new_shop, storage, way):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    orders = [buy(shop, {lamp: units}).order for units in (3, 2, 1)]
    leave(shop, way)
    shop.set_status(orders[2], "completed")
    shop.connect()
    (previewed,) = json.loads(shop.wp("pygmy", "preview", "--format=json").stdout)
    shop.wp("pygmy", "adopt")
    expect(shop, lamp, shown=4, on_hand=9, committed=5)
    assert shop.status()["findings"] == []
    assert previewed["new_stock"] == "4"

    leave(shop, way)
    rejoin(shop)
    shop.set_status(orders[0], "completed")
    shop.set_status(orders[1], "cancelled")
    shop.wp("pygmy", "compare")
    expect(shop, lamp, shown=6, on_hand=6)


@pytest.mark.parametrize("way", ["disconnect", "forget"])
def test_count_in_between_stays(new_shop, store, way):
    shop = new_shop().join()
    lamp = shop.product(10)
    buy(shop, {lamp: 3})
    shipped_meanwhile = buy(shop, {lamp: 1}).order
    leave(shop, way)
    shop.set_status(shipped_meanwhile, "completed")
    store.count(lamp.sku, 9)
    rejoin(shop)
    expect(shop, lamp, shown=6, on_hand=9, committed=3)


def test_person_frees_order_that_was_cancelled_meanwhile(new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 3}).order
    reference = shop.reference(order)
    leave(shop, "forget")
    shop.set_status(order, "cancelled")
    rejoin(shop)
    expect(shop, lamp, shown=7, on_hand=10, committed=3)
    assert [finding["subject"] for finding in shop.findings("lost_order")] == [reference]


@pytest.mark.parametrize("is_shared_again", [False, True])
def test_line_stays_booked_until_its_product_is_shared(new_shop, store, is_shared_again):
    shop = new_shop().join()
    lamp, mug = shop.product(10), shop.product(10)
    order = buy(shop, {lamp: 3, mug: 2}).order
    leave(shop, "forget")
    shop.edit(mug, status="draft")
    rejoin(shop)
    assert [store.books(product.sku) for product in (lamp, mug)] == [(10, 3, 0), (10, 2, 0)]
    if is_shared_again:
        shop.edit(mug, status="publish")
        shop.tick()
        expect(shop, mug, shown=8, on_hand=10, committed=2)
    shop.set_status(order, "completed")
    look_again(shop)
    assert [store.books(product.sku) for product in (lamp, mug)] == [(7, 0, 0), (8, 0, 0)]


def test_shop_restored_from_before_the_plugin(new_shop, storage):
    """Its next order gets the number of a lost one, whose parcel must stay shipped."""
    shop = new_shop(storage)
    lamp = shop.product(10)
    buy(shop, {lamp: 2})
    shop.install_plugin()
    backup = shop.dump()
    rejoin(shop)
    lost = buy(shop, {lamp: 3}).order
    shop.set_status(lost, "completed")
    shop.load(backup)
    assert buy(shop, {lamp: 1}).order == lost
    rejoin(shop)
    expect(shop, lamp, shown=4, on_hand=7, committed=3)


def test_order_of_clerks_form_is_recognized(new_shop):
    """As a post, such an order has lines before it has a key."""
    shop = new_shop("posts").join()
    lamp = shop.product(10)
    code = "return wp_insert_post(['post_type' => 'shop_order', 'post_status' => 'wc-pending']);"
    order = shop.php(code)
    clerk = Clerk(shop)
    clerk.add_line(order, lamp, 1)
    clerk.change_first_line(order, 2)
    shop.set_status(order, "processing")
    leave(shop, "delete")
    rejoin(shop)
    expect(shop, lamp, shown=8, on_hand=10, committed=2)


def test_other_name_is_refused_while_orders_are_open(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 3}).order
    leave(shop, "delete")
    token = store.create_token(f"{shop.name}-new", "shop", "--location", "any")
    assert f"--channel {shop.name}”" in shop.connect(token_file=token, check=False).stderr
    shop.set_status(order, "completed")
    shop.connect(token_file=token)
