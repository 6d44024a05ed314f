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
