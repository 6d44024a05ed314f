"""After a restore of Pygmy or of the shop, the books agree again."""

import pytest
from audit import expect
from customer import buy


def test_restored_store_gets_lost_work(own_store, new_shop, storage):
    shop = new_shop(storage)
    lamp = shop.product(20)
    old = shop.order({lamp: 1})
    shop.join()
    early, cancelled = buy(shop, {lamp: 2}).order, buy(shop, {lamp: 3}).order
    shop.edit(lamp, stock_quantity=15)
    own_store.back_up()

    shop.set_status(early, "completed")
    shop.set_status(cancelled, "cancelled")
    buy(shop, {lamp: 4})
    shop.edit(lamp, stock_quantity=24)
    mug = shop.product(6)
    shop.set_status(buy(shop, {mug: 1}).order, "completed")
    buy(shop, {mug: 2})
    holder = buy(shop, {lamp: 1}, gateway="bank")
    shop.forget_marks()
    expect(shop, lamp, shown=24, on_hand=29, committed=5, held=1)

    own_store.restore()
    shop.wp("pygmy", "run")
    holder.return_from_bank()
    expect(shop, lamp, shown=23, on_hand=29, committed=6)
    expect(shop, mug, shown=3, on_hand=5, committed=2)
    shop.set_status(old, "completed")
    expect(shop, lamp, shown=23, on_hand=28, committed=5)
    assert shop.status()["problems"] == []


def test_store_restored_from_before_adoption(own_store, new_shop):
    shop = new_shop()
    own_store.create_item("KNOWN", 10)
    own_store.back_up()
    lamp, known = shop.product(10), shop.product(10, "KNOWN")
    order = shop.order({lamp: 2, known: 2})
    shop.join()
    shop.set_status(order, "completed")
    buy(shop, {lamp: 1, known: 1})
    shop.forget_marks()
    own_store.restore()
    shop.wp("pygmy", "run")
    for product in (lamp, known):
        expect(shop, product, shown=7, on_hand=8, committed=1)


def test_checkout_comes_before_restore_is_noticed(own_store, new_shop):
    shop = new_shop().join()
    lamp = shop.product(10)
    own_store.back_up()
    for _ in range(3):
        buy(shop, {lamp: 1})
    shop.forget_marks()
    own_store.restore()
    buy(shop, {lamp: 2})
    shop.wp("pygmy", "run")
    expect(shop, lamp, shown=5, on_hand=10, committed=5)


def test_lost_item_is_asked_for_before_restore_is_noticed(own_store, new_shop):
    """It is created again, unlike an item that the office has deleted."""
    shop = new_shop().join()
    own_store.back_up()
    lamp, deleted = shop.product(10), shop.product(0)
    own_store.call("DELETE", f"/v1/items/{own_store.item(deleted.sku)['id']}")
    order = buy(shop, {lamp: 2}).order
    shop.forget_marks()
    own_store.restore()
    shop.set_status(order, "completed")
    shop.wp("pygmy", "run")
    own_store.await_waiting_sales()
    shop.tick()
    expect(shop, lamp, shown=8, on_hand=8)
    assert own_store.item(deleted.sku) is None


@pytest.mark.parametrize("is_asked_first", [False, True])
def test_lost_code_creates_no_second_item(own_store, new_shop, is_asked_first):
    shop = new_shop().join()
    lamp = shop.product(10)
    shop.set_status(buy(shop, {lamp: 6}).order, "completed")
    own_store.back_up()
    shop.edit(lamp, sku="CORRECTED")
    order = buy(shop, {lamp: 1}).order
    shop.forget_marks()
    own_store.restore()
    if is_asked_first:
        shop.set_status(order, "completed")
    shop.wp("pygmy", "run")
    own_store.await_waiting_sales()
    shop.set_status(order, "completed")
    shop.tick()
    assert own_store.item("CORRECTED")["sku"] == lamp.sku
    expect(shop, lamp, shown=3, on_hand=3)


@pytest.mark.parametrize(
    ("storage", "verdict", "left"), [("hpos", "shipped", 7), ("posts", "cancelled", 10)]
)
def test_restored_shop_settles_lost_order(new_shop, storage, verdict, left):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    backup = shop.dump()
    lost = buy(shop, {lamp: 3}).order
    reference = shop.reference(lost)
    shop.load(backup)

    # The new order gets the number of the lost one, and must not replace it.
    assert buy(shop, {lamp: 1}).order == lost
    expect(shop, lamp, shown=6, on_hand=10, committed=4)
    shop.tick()
    assert [finding["subject"] for finding in shop.findings("lost_order")] == [reference]
    shop.wp("pygmy", "settle", reference, f"--as={verdict}")
    shop.wp("pygmy", "run")
    expect(shop, lamp, shown=left - 1, on_hand=left, committed=1)
    assert shop.findings("lost_order") == []


def test_restored_shop_keeps_later_states(new_shop, storage):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    repeated, overruled = buy(shop, {lamp: 1}).order, buy(shop, {lamp: 2}).order
    backup = shop.dump()
    for order in (repeated, overruled):
        shop.set_status(order, "completed")
    shop.edit(lamp, stock_quantity=12)
    shop.load(backup)

    shop.tick()
    shop.on_order(overruled, "$order->set_customer_note('Ring twice'); $order->save();")
    expect(shop, lamp, shown=12, on_hand=12)
    subjects = {finding["subject"] for finding in shop.findings("later_state")}
    assert subjects == {str(repeated), str(overruled)}

    shop.set_status(repeated, "completed")
    shop.wp("pygmy", "overrule", overruled)
    shop.wp("pygmy", "run")
    expect(shop, lamp, shown=12, on_hand=14, committed=2)
    assert shop.findings("later_state") == []
    shop.refund(repeated, 1, restock=True)
    shop.edit(lamp, stock_quantity=18)
    expect(shop, lamp, shown=18, on_hand=20, committed=2)
