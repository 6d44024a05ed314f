"""What clerks do to orders."""

import pytest
from audit import expect
from clerk import Clerk
from customer import buy


def test_order_beyond_stock_waits(shop):
    lamp = shop.product(3)
    order = shop.order({lamp: 5})
    expect(shop, lamp, shown=-2, on_hand=3, committed=5)
    assert any("Pygmy" in note and "wait" in note for note in shop.notes(order))


@pytest.mark.parametrize("payment", [{"status": "processing"}, {"set_paid": True}], ids=str)
def test_order_by_rest_is_reported(shop, payment):
    lamp = shop.product(3)
    order = {"line_items": [{"product_id": lamp.id, "quantity": 2}], **payment}
    assert Clerk(shop).rest("POST", "orders", order).status_code == 201
    expect(shop, lamp, shown=1, on_hand=3, committed=2)


def test_order_by_rest_beyond_stock_waits(shop):
    lamp = shop.product(3)
    order = {"line_items": [{"product_id": lamp.id, "quantity": 5}], "status": "processing"}
    assert Clerk(shop).rest("POST", "orders", order).status_code == 201
    expect(shop, lamp, shown=-2, on_hand=3, committed=5)


def test_edited_lines_book_the_difference(shop):
    lamp, mug, clerk = shop.product(9), shop.product(9), Clerk(shop)
    order = buy(shop, {lamp: 2}, gateway="bacs").order
    for quantity in (5, 1):
        clerk.change_first_line(order, quantity)
        expect(shop, lamp, shown=9 - quantity, on_hand=9, committed=quantity)
    clerk.add_line(order, mug, 3)
    expect(shop, mug, shown=6, on_hand=9, committed=3)
    clerk.remove_first_line(order)
    expect(shop, lamp, shown=9, on_hand=9)
    assert shop.reported(order) == {mug.sku: (3, 0, 0)}


def test_line_added_without_save_is_reported(shop):
    lamp, mug = shop.product(9), shop.product(9)
    order = shop.order({lamp: 1})
    shop.on_order(order, "$order->add_product(wc_get_product($mug), 2);", mug=mug.id)
    expect(shop, mug, shown=7, on_hand=9, committed=2)


@pytest.mark.parametrize(
    ("status", "restock", "numbers"),
    [
        ("processing", True, {"shown": 7, "on_hand": 10, "committed": 3}),
        ("processing", False, {"shown": 6, "on_hand": 9, "committed": 3}),
        ("completed", True, {"shown": 7, "on_hand": 7}),
        ("completed", False, {"shown": 6, "on_hand": 6}),
    ],
)
def test_refund_frees_unit_only_with_restock(shop, status, restock, numbers):
    lamp = shop.product(10)
    order = buy(shop, {lamp: 4}).order
    shop.set_status(order, status)
    shop.refund(order, 1, restock=restock)
    expect(shop, lamp, **numbers)
    shop.set_status(order, "completed")
    expect(shop, lamp, shown=numbers["shown"], on_hand=numbers["shown"])


@pytest.mark.parametrize("restock", [True, False])
def test_full_refund_frees_units_only_with_restock(shop, restock):
    lamp = shop.product(10)
    order = buy(shop, {lamp: 4}).order
    shop.refund(order, 4, restock=restock)
    assert shop.order_status(order) == "refunded"
    left = 10 if restock else 6
    expect(shop, lamp, shown=left, on_hand=left)


@pytest.mark.parametrize("restock", [True, False])
def test_deleted_refund_frees_nothing(shop, restock):
    lamp, clerk = shop.product(10), Clerk(shop)
    order = buy(shop, {lamp: 4}).order
    refund = shop.refund(order, 1, restock=restock)
    shown = shop.stock(lamp)
    clerk.ajax("woocommerce_delete_refund", refund_id=refund, security=clerk.nonce("order-item"))
    assert shop.stock(lamp) == shop.store.item(lamp.sku)["available"] == shown


def test_cancelled_order_is_paid_again(shop):
    lamp = shop.product(3)
    order = buy(shop, {lamp: 2}).order
    shop.set_status(order, "cancelled")
    expect(shop, lamp, shown=3, on_hand=3)
    shop.set_status(order, "processing")
    expect(shop, lamp, shown=1, on_hand=3, committed=2)


@pytest.mark.parametrize("steps", [["trash"], ["delete"], ["trash", "delete"]], ids="-".join)
def test_removed_paid_order_stays_sold(shop, steps):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    for step in steps:
        shop.on_order(order, "$order->delete($for_ever);", for_ever=step == "delete")
        expect(shop, lamp, shown=3, on_hand=3)


def test_order_returns_from_trash(shop):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.on_order(order, "$order->delete();")
    shop.on_order(order, "$order->untrash();")
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


@pytest.mark.parametrize("function", ["wp_trash_post", "wp_delete_post"])
def test_removed_post_stays_sold(south, function):
    lamp = south.product(5)
    south.php(f"{function}($id);", id=buy(south, {lamp: 2}).order)
    expect(south, lamp, shown=3, on_hand=3)


def test_deleted_unpaid_order_frees_units(shop):
    lamp = shop.product(5)
    shop.on_order(buy(shop, {lamp: 2}, gateway="bank").order, "$order->delete(true);")
    expect(shop, lamp, shown=5, on_hand=5)


def test_custom_status_follows_stock_flag(shop):
    lamp = shop.product(5)
    paid, unpaid = buy(shop, {lamp: 2}).order, shop.order({lamp: 1}, "pending")
    for order in (paid, unpaid):
        shop.set_status(order, "packing")
        assert shop.order_status(order) == "packing"
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


def test_edited_date_keeps_reference(shop):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.on_order(order, "$order->set_date_created('2020-02-02'); $order->save();")
    shop.set_status(order, "completed")
    expect(shop, lamp, shown=3, on_hand=3)
