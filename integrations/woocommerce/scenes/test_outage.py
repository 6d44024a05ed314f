"""The shop cannot reach Pygmy."""

import pytest
from audit import expect
from clerk import Clerk
from customer import WAYS, Customer, buy
from gate import Gate

REFUSAL_S = 3


@pytest.mark.parametrize("way", WAYS)
def test_closed_port_refuses_checkout(shop, way):
    refuse_and_recover(shop, way, "closed")


@pytest.mark.parametrize("way", ["classic", "block"])
def test_hanging_port_refuses_checkout(north, way):
    refuse_and_recover(north, way, "hanging")


def refuse_and_recover(shop, way, kind):
    lamp = shop.product(1)
    customer, payments = Customer(shop, {lamp: 1}, way), shop.payments()
    with shop.gate.outage(kind):
        outcome = customer.pay()
    assert not outcome.is_accepted
    assert outcome.message
    assert outcome.seconds < REFUSAL_S
    assert shop.payments() == payments
    outcome = customer.pay()
    assert outcome.is_accepted, outcome
    shop.tick()
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


def test_hold_without_reply_is_released(shop):
    """Pygmy grants the hold, but the shop never learns that."""
    lamp = shop.product(1)
    customer = Customer(shop, {lamp: 1})
    with shop.gate.outage("mute"):
        assert not customer.pay().is_accepted
    shop.tick()
    expect(shop, lamp, shown=1, on_hand=1)


def test_hold_without_majority_blocks_nothing(own_store, new_shop):
    shop = new_shop().join()
    lamp = shop.product(1)
    customer = Customer(shop, {lamp: 1})
    followers = own_store.followers()
    own_store.kill(*followers)
    outcome = customer.pay()
    assert not outcome.is_accepted
    assert outcome.seconds < REFUSAL_S
    own_store.start_node(followers[0])
    own_store.books(lamp.sku)
    shop.tick()
    expect(shop, lamp, shown=1, on_hand=1)


def test_holders_pay_and_clerks_ship(shop):
    lamp = shop.product(5)
    holder, paid = buy(shop, {lamp: 1}, gateway="bank"), buy(shop, {lamp: 2}).order
    with shop.gate.outage():
        holder.return_from_bank()
        shop.set_status(paid, "completed")
        shop.tick()
        assert shop.order_status(holder.order) == "processing"
        assert shop.stock(lamp) == 2
        status = shop.status()
        assert status["waiting_reports"] >= 2
        assert status["fault"]
    shop.tick()
    expect(shop, lamp, shown=2, on_hand=3, committed=1)
    status = shop.status()
    assert (status["waiting_reports"], bool(status["fault"])) == (0, False)


def test_holder_does_not_wait_for_report(north):
    lamp = north.product(1)
    holder = buy(north, {lamp: 1}, gateway="bank")
    with north.gate.outage("hanging"):
        assert holder.return_from_bank() < 1.5
    north.tick()
    expect(north, lamp, shown=0, on_hand=1, committed=1)


def test_own_goods_sell_during_outage(shop):
    poster, voucher = shop.product(3, sku=""), shop.product(None)
    with shop.gate.outage():
        buy(shop, {poster: 1, voucher: 1})
    assert shop.stock(poster) == 2


@pytest.mark.parametrize("is_gone", [False, True])
def test_late_payment_waits_for_pygmy(shop, store, is_gone):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    shop.expire_hold(customer.order)
    with shop.gate.outage():
        customer.return_from_bank()
        assert shop.order_status(customer.order) == "on-hold"
        assert not is_gone or store.hold_at_till(lamp.sku)
    shop.tick()
    assert shop.order_status(customer.order) == ("on-hold" if is_gone else "processing")
    expect(shop, lamp, shown=0, on_hand=1, committed=int(not is_gone), held=int(is_gone))


def test_stock_edit_is_booked_after_outage(north, store):
    lamp = north.product(5)
    with north.gate.outage():
        Clerk(north).save_product(lamp, shown=5, stock=8)
        assert north.stock(lamp) == 8
        assert north.status()["waiting_edits"] == 1
        assert store.sell_at_till(lamp.sku)
    north.tick()
    expect(north, lamp, shown=7, on_hand=7)


def test_new_product_is_linked_after_outage(north):
    with north.gate.outage():
        lamp = north.product(5)
    north.tick()
    expect(north, lamp, shown=5, on_hand=5)


def test_late_report_respects_count(north, store):
    """The parcel has left before the count, so its report must not lower the shelf again."""
    lamp = north.product(5)
    order = buy(north, {lamp: 2}).order
    with north.gate.outage():
        north.set_status(order, "completed")
        store.count(lamp.sku, 3)
    north.tick()
    expect(north, lamp, shown=3, on_hand=3)


def test_owner_sells_on_and_reports_later(new_shop, storage):
    shop = new_shop(storage).join()
    shop.connect("--sell-on")
    lamp = shop.product(5)
    with shop.gate.outage():
        orders = [buy(shop, {lamp: 1}, way).order for way in ("classic", "block")]
        assert [shop.order_status(order) for order in orders] == ["processing"] * 2
        assert shop.stock(lamp) == 3
    shop.tick()
    expect(shop, lamp, shown=3, on_hand=5, committed=2)
    customer = Customer(shop, {lamp: 1})
    assert shop.store.sell_at_till(lamp.sku, 3)
    assert not customer.pay().is_accepted


@pytest.mark.parametrize("kind", ["closed", "hanging"])
def test_second_address_sells_and_is_remembered(new_shop, store, kind):
    shop = new_shop().join()
    shop.connect(address=f"{shop.gate.url},{Gate(store.url).url}")
    lamp = shop.product(5)
    with shop.gate.outage(kind):
        buy(shop, {lamp: 1})
        calls = len(shop.log("calls"))
        buy(shop, {lamp: 1})
    assert not [call for call in shop.log("calls")[calls:] if shop.gate.url in call]
    expect(shop, lamp, shown=3, on_hand=5, committed=2)
