"""PHP is killed in the middle of a request, and the next run of the outbox mends the books."""

import pytest
from audit import expect
from customer import Customer, buy


@pytest.mark.parametrize("way", ["classic", "block"])
@pytest.mark.parametrize(
    "point", ["after-status:processing", "shutdown", "before-call:2", "after-call:2"]
)
def test_paid_order_is_reported_after_kill(shop, way, point):
    lamp = shop.product(5)
    customer = Customer(shop, {lamp: 2}, way)
    with shop.dying(point) as death:
        customer.pay(death=death)
    shop.tick()
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


def test_kill_before_commit_keeps_hold(shop):
    lamp = shop.product(2)
    customer = Customer(shop, {lamp: 2})
    with shop.dying("before-status:processing") as death:
        customer.pay(death=death)
    shop.tick()
    expect(shop, lamp, shown=2, on_hand=2, held=2)
    shop.on_order(shop.payments()[-1], "$order->payment_complete();")
    expect(shop, lamp, shown=0, on_hand=2, committed=2)


@pytest.mark.parametrize("point", ["before-call:1", "after-call:1"])
def test_kill_at_hold_blocks_nothing_after_cancellation(shop, point):
    lamp = shop.product(2)
    customer = Customer(shop, {lamp: 2})
    with shop.dying(point) as death:
        assert customer.pay(death=death).has_died
    shop.set_status(shop.newest_order(), "cancelled")
    expect(shop, lamp, shown=2, on_hand=2)


@pytest.mark.parametrize(
    "point", ["after-status:cancelled", "shutdown", "before-call:1", "after-call:1"]
)
def test_killed_cancellation_is_reported(shop, point):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.forget_marks()
    with shop.dying(point) as death:
        shop.set_status(order, "cancelled", death=death)
    shop.tick()
    expect(shop, lamp, shown=5, on_hand=5)


def test_worker_reads_between_mark_and_write(shop):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.forget_marks()
    cancel = """
        add_action('woocommerce_before_order_object_save', fn () => do_action('pygmy_tick'), 99);
        $order->update_status('cancelled');
    """
    with shop.dying("after-status:cancelled") as death:
        shop.on_order(order, cancel, death=death)
    shop.skip_waits()
    shop.tick()
    expect(shop, lamp, shown=5, on_hand=5)


def test_kill_before_cancellation_changes_nothing(shop):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    with shop.dying("before-status:cancelled") as death:
        shop.set_status(order, "cancelled", death=death)
    shop.tick()
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


@pytest.mark.parametrize("point", ["before-call:1", "after-call:1", "after-call:2"])
def test_killed_stock_edit_is_booked_once(north, point):
    lamp = north.product(5)
    with north.dying(point) as death:
        north.edit(lamp, stock_quantity=8, death=death)
    north.skip_waits()
    north.tick()
    expect(north, lamp, shown=8, on_hand=8)


@pytest.mark.parametrize("point", ["before-call:1", "after-call:1", "after-call:2"])
def test_killed_link_creates_item_once(north, point):
    lamp = north.product(5, status="draft")
    with north.dying(point) as death:
        north.edit(lamp, status="publish", death=death)
    north.tick()
    assert north.link(lamp) == "shared"
    expect(north, lamp, shown=5, on_hand=5)
