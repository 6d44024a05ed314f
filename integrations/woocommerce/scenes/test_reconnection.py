"""A shop that connects again books none of its orders twice, however it has left."""

import pytest
from audit import expect
from clerk import Clerk
from customer import Customer, buy
from shop import SLUG, new_sku, properties
from store import await_next_second
from test_copies import copy_of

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


@pytest.mark.parametrize("way", WAYS_TO_LEAVE)
def test_orders_are_booked_once(new_shop, storage, way):
    shop = new_shop(storage).join()
    lamp = shop.product(100)
    stays, ships, drops, refunds, goes = (buy(shop, {lamp: n}).order for n in (1, 2, 4, 8, 16))
    leave(shop, way)
    shop.set_status(ships, "completed")
    shop.set_status(drops, "cancelled")
    shop.refund(refunds, 8, restock=True)
    shop.on_order(goes, "$order->delete(true);")
    shop.set_status(buy(shop, {lamp: 32}).order, "completed")
    mug = shop.product(5)
    buy(shop, {mug: 1})
    rejoin(shop)
    expect(shop, lamp, shown=49, on_hand=50, committed=1)
    expect(shop, mug, shown=4, on_hand=5, committed=1)
    assert shop.status()["findings"] == []

    leave(shop, way)
    rejoin(shop)
    shop.set_status(stays, "completed")
    shop.set_status(drops, "processing")
    shop.wp("pygmy", "compare")
    expect(shop, lamp, shown=45, on_hand=49, committed=4)


@pytest.mark.parametrize("way", ["disconnect", "forget"])
def test_count_in_between_stays(new_shop, store, storage, way):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    shop.refund(buy(shop, {lamp: 4}).order, 1, restock=False)
    shipped_meanwhile = buy(shop, {lamp: 1}).order
    leave(shop, way)
    shop.set_status(shipped_meanwhile, "completed")
    store.count(lamp.sku, 8)
    rejoin(shop)
    expect(shop, lamp, shown=5, on_hand=8, committed=3)


@pytest.mark.parametrize("way", ["disconnect", "forget"])
def test_customer_at_bank_gets_last_unit(new_shop, way):
    shop = new_shop().join()
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    leave(shop, way)
    rejoin(shop)
    customer.return_from_bank()
    assert shop.order_status(customer.order) == "processing"
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@pytest.mark.parametrize("is_deactivated", [False, True])
def test_checkout_brings_back_no_unit_of_the_meantime(new_shop, is_deactivated):
    shop = new_shop().join()
    lamp = shop.product(10)
    shop.wp(*(("plugin", "deactivate", SLUG) if is_deactivated else ("pygmy", "disconnect")))
    shop.set_status(buy(shop, {lamp: 8}).order, "completed")
    if is_deactivated:
        shop.wp("plugin", "activate", SLUG)
    else:
        shop.connect()
        shop.wp("pygmy", "adopt", death="before-call:1")
    buy(shop, {lamp: 1})
    assert shop.stock(lamp) == 1
    shop.tick()
    expect(shop, lamp, shown=1, on_hand=2, committed=1)


def test_sales_of_new_and_removed_records_are_booked(new_shop, storage, store):
    shop = new_shop(storage).join()
    store.create_item(sku := new_sku(), 10)
    lamp = shop.product(10)
    _, small = shop.variable_product(properties(new_sku(), None), properties(new_sku(), 10))
    leave(shop, "disconnect")
    new = shop.product(10, sku)
    shop.set_status(buy(shop, {new: 4, small: 3}).order, "completed")
    shop.php("wc_get_product($id)->delete(true);", id=small.id)
    shop.set_status(trashed := buy(shop, {lamp: 2}).order, "completed")
    shop.on_order(trashed, "$order->delete();")
    rejoin(shop)
    assert [store.books(one.sku).on_hand for one in (new, small, lamp)] == [6, 7, 8]


def test_refunds_keep_their_times(new_shop, storage, store):
    """The counts have seen the parcel of the one order, and the return of the other."""
    shop = new_shop(storage).join()
    lamp, mug = shop.product(10), shop.product(10)
    written_off, returned = buy(shop, {lamp: 3}).order, buy(shop, {mug: 3}).order
    shop.set_status(returned, "completed")
    leave(shop, "disconnect")
    shop.set_status(written_off, "completed")
    await_next_second()
    shop.refund(returned, 1, restock=True)
    store.count(lamp.sku, 7)
    store.count(mug.sku, 8)
    shop.refund(written_off, 3, restock=False)
    shop.on_order(returned, "$order->set_billing_phone('1'); $order->save();")
    rejoin(shop)
    expect(shop, lamp, shown=7, on_hand=7)
    expect(shop, mug, shown=8, on_hand=8)


def test_other_name_would_lose_sales_of_the_meantime(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(10)
    leave(shop, "delete")
    shop.set_status(buy(shop, {lamp: 5}).order, "completed")
    token = store.create_token(f"{shop.name}-2", "shop", "--location", "any")
    assert f"--channel {shop.name}”" in shop.connect(token_file=token, check=False).stderr
    assert f"--channel {shop.name}”" in Clerk(shop).page("admin.php?page=pygmy")


def test_old_order_is_cancelled_and_opened_again(new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 3}).order
    for status in ("completed", "cancelled", "processing"):
        shop.set_status(order, status)
        leave(shop, "disconnect")
        rejoin(shop)
    expect(shop, lamp, shown=7, on_hand=10, committed=3)


def test_stock_that_was_entered_in_between_is_listed(new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    buy(shop, {lamp: 3})
    leave(shop, "disconnect")
    shop.edit(lamp, stock_quantity=20)
    rejoin(shop)
    assert [one["text"] for one in shop.findings("number")] == ["The shop had 20, and Pygmy 7."]


def test_product_keeps_its_renamed_item(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(10)
    store.ask("PATCH", f"/v1/skus/{lamp.sku}", {"sku": new_sku()})
    leave(shop, "delete")
    rejoin(shop)
    buy(shop, {lamp: 1})
    expect(shop, lamp, shown=9, on_hand=10, committed=1)


def test_unfinished_disconnection_is_taken_back(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(10)
    buy(shop, {lamp: 3})
    shop.wp("pygmy", "disconnect", death="after-call:1")
    assert store.books(lamp.sku) == (7, 0, 0)
    store.count(lamp.sku, 10)
    shop.skip_waits()
    shop.tick()
    expect(shop, lamp, shown=7, on_hand=10, committed=3)


def test_shop_is_restored_to_its_first_connection(new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 3}).order
    backup = shop.dump()
    leave(shop, "delete")
    rejoin(shop)
    shop.load(backup)
    shop.tick()
    shop.set_status(order, "completed")
    expect(shop, lamp, shown=7, on_hand=7)


def test_shop_from_before_the_plugin_lists_its_earlier_orders(new_shop):
    shop = new_shop()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 2}).order
    shop.install_plugin()
    backup = shop.dump()
    rejoin(shop)
    reference = shop.reference(order)
    shop.load(backup)
    rejoin(shop)
    assert [finding["subject"] for finding in shop.findings("lost_order")] == [reference]
    shop.wp("pygmy", "settle", reference, "--as=cancelled")
    expect(shop, lamp, shown=8, on_hand=10, committed=2)


@pytest.mark.parametrize("is_restored_in_between", [False, True])
def test_restored_store_gets_work_of_first_connection(own_store, new_shop, is_restored_in_between):
    shop = new_shop().join()
    lamp = shop.product(10)
    buy(shop, {lamp: 1})
    own_store.back_up()
    mug = shop.product(5)
    shop.set_status(buy(shop, {lamp: 4, mug: 1}).order, "completed")
    leave(shop, "disconnect")
    if is_restored_in_between:
        own_store.restore()
    rejoin(shop)
    if not is_restored_in_between:
        own_store.restore()
        shop.wp("pygmy", "run")
    own_store.await_waiting_sales()
    shop.tick()
    expect(shop, lamp, shown=5, on_hand=6, committed=1)
    expect(shop, mug, shown=4, on_hand=4)


def test_other_store_gets_only_the_present(store, own_store, new_shop):
    """The shop has tried Pygmy with another store, under the same name."""
    shop = new_shop()
    shop.install_plugin()
    trial = store.create_token(shop.name, "shop", "--location", "any")
    shop.connect(address=store.url, token_file=trial, ca_file=store.ca_file)
    shop.wp("pygmy", "adopt")
    lamp = shop.product(10)
    shop.set_status(buy(shop, {lamp: 4}).order, "completed")
    buy(shop, {lamp: 1})
    leave(shop, "disconnect")
    rejoin(shop)
    expect(shop, lamp, shown=5, on_hand=6, committed=1)
    assert shop.sql("SHOW TABLES LIKE '%pygmy_kept%'") == ""


def test_shop_sells_its_own_stock_until_it_shares_again(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(2)
    leave(shop, "disconnect")
    shop.connect()
    assert "goes on where it has stopped" in Clerk(shop).page("admin.php?page=pygmy")
    assert Customer(shop, {lamp: 1}).pay().is_accepted
    shop.tick()
    expect(shop, lamp, shown=1, on_hand=2)


def test_other_name_is_refused_while_orders_are_open(new_shop, store):
    live = new_shop().join()
    lamp = live.product(10)
    order = buy(live, {lamp: 3}).order
    copy = copy_of(live, new_shop)
    copy.wp("pygmy", "forget")
    token = store.create_token(f"{copy.name}-own", "shop", "--location", "any")
    assert f"--channel {live.name}”" in copy.connect(token_file=token, check=False).stderr
    copy.on_order(order, "$order->delete(true);")
    copy.connect(token_file=token)
    copy.wp("pygmy", "adopt")
    expect(copy, lamp, shown=7, on_hand=10, committed=3)
