"""The hold before each way to pay, and what becomes of it."""

import pytest
from audit import expect
from customer import WAYS, Customer, browser, buy

each_way = pytest.mark.parametrize("way", WAYS)
each_checkout = pytest.mark.parametrize("way", ["classic", "block"])


@each_way
def test_payment_commits_units(shop, way):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}, way).order
    expect(shop, lamp, shown=3, on_hand=5, committed=2)
    assert shop.reference(order).startswith(f"{shop.name}:{order}-")
    shop.set_status(order, "completed")
    expect(shop, lamp, shown=3, on_hand=3)


@each_way
def test_till_has_taken_last_unit(shop, store, way):
    lamp = shop.product(1)
    customer, payments = Customer(shop, {lamp: 1}, way), shop.payments()
    assert store.sell_at_till(lamp.sku)
    outcome = customer.pay()
    assert not outcome.is_accepted
    assert lamp.sku in outcome.message
    assert shop.payments() == payments
    expect(shop, lamp, shown=0, on_hand=0)


@each_checkout
def test_refused_cart_holds_nothing(shop, store, way):
    lamp, mug = shop.product(1), shop.product(1)
    customer = Customer(shop, {mug: 1, lamp: 1}, way)
    assert store.sell_at_till(lamp.sku)
    assert not customer.pay().is_accepted
    expect(shop, mug, shown=1, on_hand=1)
    buy(shop, {mug: 1})


@each_way
def test_declined_card_frees_unit_until_retry(shop, way):
    lamp = shop.product(1)
    customer = Customer(shop, {lamp: 1}, way)
    assert "declined" in customer.pay("declined").message
    expect(shop, lamp, shown=1, on_hand=1)
    # WooCommerce 9.4 refuses to renew its own reservation within the same second.
    shop.sql("UPDATE wp_wc_reserved_stock SET expires = expires - INTERVAL 1 SECOND")
    assert customer.pay("bank").is_accepted
    expect(shop, lamp, shown=1, on_hand=1, held=1)
    customer.return_from_bank()
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_checkout
def test_own_holds_count_once(shop, way):
    lamp = shop.product(4)
    for _ in range(2):
        buy(shop, {lamp: 1}, way, "bank")
    shop.tick()
    expect(shop, lamp, shown=4, on_hand=4, held=2)
    buy(shop, {lamp: 2}, way)
    expect(shop, lamp, shown=2, on_hand=4, committed=2, held=2)


@each_way
def test_hold_keeps_unit_from_till(shop, store, way):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, way, "bank")
    shop.tick()
    assert not store.sell_at_till(lamp.sku)
    customer.return_from_bank()
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_checkout
def test_holder_of_last_unit_pays_again(shop, way):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, way, "bank")
    shop.tick()
    # WooCommerce refuses to renew its own reservation within the same second.
    shop.sql("UPDATE wp_wc_reserved_stock SET expires = expires - INTERVAL 1 SECOND")
    assert customer.pay().is_accepted
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


def test_second_order_leaves_first_hold(shop):
    """Back from the bank, the customer changes the cart, so WooCommerce opens another order."""
    lamp = shop.product(5)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    first = customer.order
    assert customer.add(lamp)
    assert customer.pay().order != first
    held = int(shop.order_status(first) == "pending")
    expect(shop, lamp, shown=3, on_hand=5, committed=2, held=held)


@each_checkout
def test_cancelled_unpaid_order_frees_units(shop, way):
    lamp = shop.product(2)
    order = buy(shop, {lamp: 2}, way, "bank").order
    shop.set_status(order, "cancelled")
    expect(shop, lamp, shown=2, on_hand=2)


@pytest.mark.parametrize(("minutes", "seconds"), [("60", 3600), ("10080", 86_400)])
def test_hold_lasts_as_long_as_woocommerce_holds(north, store, minutes, seconds):
    """Pygmy refuses a hold for more than a day."""
    lamp = north.product(1)
    setting = "update_option('woocommerce_hold_stock_minutes', $minutes);"
    north.php(setting, minutes=minutes)
    try:
        order = buy(north, {lamp: 1}, gateway="bank").order
    finally:
        north.php(setting, minutes="60")
    assert store.seconds_held(north.reference(order)) == pytest.approx(seconds, abs=300)


def test_late_payment_holds_again(shop):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    shop.expire_hold(customer.order)
    customer.return_from_bank()
    assert shop.order_status(customer.order) == "processing"
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@pytest.mark.parametrize("status", ["pending", "cancelled"])
def test_late_payment_leaves_other_hold_alone(shop, store, status):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    shop.expire_hold(customer.order)
    shop.set_status(customer.order, status)
    assert store.hold_at_till(lamp.sku)
    customer.return_from_bank()
    shop.tick()
    assert shop.order_status(customer.order) == "on-hold"
    assert any("Pygmy" in note for note in shop.notes(customer.order))
    assert shop.reported(customer.order) == {}
    expect(shop, lamp, shown=0, on_hand=1, held=1)

    store.deliver(lamp.sku, 1)
    shop.set_status(customer.order, "processing")
    expect(shop, lamp, shown=0, on_hand=2, committed=1, held=1)


def test_cancelled_late_payment_books_nothing(shop, store):
    lamp = shop.product(1)
    customer = buy(shop, {lamp: 1}, gateway="bank")
    shop.expire_hold(customer.order)
    assert store.sell_at_till(lamp.sku)
    customer.return_from_bank()
    shop.set_status(customer.order, "cancelled")
    expect(shop, lamp, shown=0, on_hand=0)


@each_checkout
def test_failed_bank_transfer_frees_units(shop, way):
    lamp = shop.product(3)
    order = buy(shop, {lamp: 2}, way, "bacs").order
    expect(shop, lamp, shown=1, on_hand=3, committed=2)
    shop.set_status(order, "failed")
    expect(shop, lamp, shown=3, on_hand=3)


def test_received_bank_transfer_commits_once(shop):
    lamp = shop.product(2)
    order = buy(shop, {lamp: 2}, gateway="bacs").order
    shop.on_order(order, "$order->payment_complete();")
    assert shop.order_status(order) == "processing"
    expect(shop, lamp, shown=0, on_hand=2, committed=2)


def test_free_order_needs_hold(shop, store):
    sample = shop.product(2, regular_price="0")
    late = Customer(shop, {sample: 1})
    buy(shop, {sample: 1})
    assert store.sell_at_till(sample.sku)
    assert not late.pay().is_accepted
    expect(shop, sample, shown=0, on_hand=1, committed=1)


def test_back_orders_stay_in_their_shop(north, south):
    lamp = north.product(1, backorders="yes")
    same_lamp = south.product(1, lamp.sku)
    customer = Customer(south, {same_lamp: 1})
    buy(north, {lamp: 3})
    expect(north, lamp, shown=-2, on_hand=1, committed=3)
    assert not customer.pay().is_accepted
    assert not customer.add(same_lamp)


def test_browsing_makes_no_call(north):
    lamp = north.product(3)
    calls = north.log("calls")
    with browser(north) as visitor:
        for page in ("/", "/?post_type=product", f"/?p={lamp.id}"):
            assert visitor.get(page, follow_redirects=True).is_success
    customer = Customer(north, {lamp: 1})
    for page in north.php("return [wc_get_cart_url(), wc_get_checkout_url()];"):
        assert customer.http.get(page).is_success
    north.hosting.await_idle()
    assert north.log("calls") == calls


@each_checkout
def test_checkout_waits_for_one_call(shop, way):
    """PHP dies before its second call, and the customer has the reply nevertheless."""
    lamp = shop.product(3)
    customer = Customer(shop, {lamp: 1}, way)
    with shop.dying("before-call:2") as death:
        assert customer.pay(death=death).is_accepted
    shop.tick()
    expect(shop, lamp, shown=2, on_hand=3, committed=1)
