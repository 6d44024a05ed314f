"""A hold waits for what Pygmy lacks of the shop. WP-Cron does not run in these scenes."""

import pytest
from audit import expect
from customer import Customer, buy
from shop import SLUG, new_sku


def leave(shop, way):
    shop.wp(*(("pygmy", "disconnect") if way == "disconnect" else ("plugin", "deactivate", SLUG)))


def come_back(shop, way):
    if way == "disconnect":
        shop.connect()
        shop.php("Pygmy\\Woo\\Sync\\Connection::adopt();")
    else:
        shop.wp("plugin", "activate", SLUG)


@pytest.mark.parametrize("change", ["order", "edit"])
def test_change_of_an_outage_comes_before_a_hold(shop, store, change):
    lamp = shop.product(5)
    with shop.gate.outage():
        shop.order({lamp: 3}) if change == "order" else shop.edit(lamp, stock_quantity=2)
    assert store.sell_at_till(lamp.sku)
    assert "not have enough" in Customer(shop, {lamp: 2}).pay().message
    buy(shop, {lamp: 1})
    assert shop.stock(lamp) == 0


@pytest.mark.parametrize("way", ["disconnect", "deactivate"])
def test_sale_of_the_meantime_comes_before_a_hold(new_shop, storage, store, way):
    shop = new_shop(storage).join()
    lamp = shop.product(5)
    leave(shop, way)
    buy(shop, {lamp: 3})
    assert store.sell_at_till(lamp.sku)
    come_back(shop, way)
    assert "not have enough" in Customer(shop, {lamp: 2}).pay().message
    buy(shop, {lamp: 1})
    expect(shop, lamp, shown=0, on_hand=4, committed=4)


@pytest.mark.parametrize("way", ["disconnect", "deactivate"])
def test_product_of_the_meantime_needs_a_hold(new_shop, store, way):
    shop = new_shop().join()
    shop.product(1)
    named, poster = shop.product(5, sku=""), shop.product(5, sku="")
    leave(shop, way)
    store.create_item(sku := new_sku(), 0)
    shop.edit(named, sku=sku)
    store.create_item(sku := new_sku(), 0)
    new = shop.product(5, sku)
    come_back(shop, way)
    with shop.gate.outage():
        assert "cannot check our stock" in Customer(shop, {new: 1}).pay().message
        buy(shop, {poster: 1})
    for customer in [Customer(shop, {product: 1}) for product in (named, new)]:
        assert not customer.pay().is_accepted


def test_customer_with_a_hold_needs_no_backlog(shop):
    lamp = shop.product(5)
    holder = buy(shop, {lamp: 1}, gateway="bank")
    with shop.gate.outage():
        shop.order({lamp: 1})
        holder.return_from_bank()
    assert shop.order_status(holder.order) == "processing"
    shop.tick()


def test_restore_is_noticed_by_a_hold(own_store, new_shop):
    shop = new_shop().join()
    lamp = shop.product(6)
    own_store.back_up()
    buy(shop, {lamp: 3})
    shop.forget_marks()
    own_store.restore()
    shop.order({lamp: 1})
    assert shop.stock(lamp) == 2
    assert own_store.sell_at_till(lamp.sku)
    assert "not have enough" in Customer(shop, {lamp: 2}).pay().message
    buy(shop, {lamp: 1})
    expect(shop, lamp, shown=0, on_hand=5, committed=5)


SLOW_CALLS = "<?php add_action('http_api_debug', fn () => usleep(1_000_000));"


@pytest.mark.parametrize("flags", [(), ("--sell-on",)])
def test_long_backlog_is_cut_short(new_shop, store, flags):
    """Each call takes a second. The till has the last units, so a shop that sells on must ask."""
    shop = new_shop().join()
    shop.connect(*flags)
    lamp = shop.product(20)
    with shop.gate.outage():
        for _ in range(15):
            shop.order({lamp: 1})
    assert store.sell_at_till(lamp.sku, 20)
    customer, slow = Customer(shop, {lamp: 1}), shop.content / "mu-plugins/slow-calls.php"
    slow.write_text(SLOW_CALLS)
    message = customer.pay().message
    slow.unlink()
    assert ("not have enough" if flags else "cannot check our stock") in message
