"""The shop learns of what other systems do to the stock."""

import pytest
from audit import expect
from customer import Customer, browser, buy

from loopback import free_address, until

ROUTE = "/?rest_route=/pygmy/v1/stock"


def is_in_stock(shop, product):
    return shop.php("return wc_get_product($id)->is_in_stock();", id=product.id)


def test_tick_follows_sales_and_deliveries(north, store):
    lamp = north.product(2)
    assert store.sell_at_till(lamp.sku, 2)
    north.tick()
    assert not is_in_stock(north, lamp)
    store.deliver(lamp.sku, 4)
    north.tick()
    assert is_in_stock(north, lamp)
    expect(north, lamp, shown=4, on_hand=4)


def test_hold_of_other_shop_lowers_number(north, south):
    lamp = north.product(5)
    order = buy(south, {south.product(0, lamp.sku): 2}, gateway="bank").order
    north.tick()
    expect(north, lamp, shown=3, on_hand=5, held=2)
    south.set_status(order, "cancelled")
    north.tick()
    expect(north, lamp, shown=5, on_hand=5)


def test_tick_is_scheduled_each_minute(north):
    assert north.php("return wp_get_scheduled_event('pygmy_tick')->interval;") == 60


def test_relay_brings_delivery_without_cron(new_shop, own_store):
    shop = new_shop().join()
    lamp = shop.product(0)
    secret, config = shop.directory / "relay.secret", shop.directory / "relay.toml"
    secret.touch(0o600)
    secret.write_text(shop.wp("pygmy", "secret").stdout)
    config.write_text(f"""
        [relay]
        store = ["{own_store.url}"]
        ca_file = "{own_store.ca_file}"
        token_file = "{own_store.create_token("relay", "catalog")}"
        data_dir = "{shop.directory}/relay"
        listen = "{free_address()}"

        [[relay.receivers]]
        name = "shop"
        url = "{shop.url}{ROUTE}"
        secret_file = "{secret}"
        mode = "stock"
    """)
    own_store.start_relay(config)
    for total in (3, 6):
        own_store.deliver(lamp.sku, 3)
        until(lambda total=total: shop.stock(lamp) == total, "the shop shows the delivery")
    assert Customer(shop, {lamp: 6}).pay().is_accepted
    own_store.kill("relay")


@pytest.mark.parametrize("signature", [None, "v1,AAAA"])
def test_message_without_signature_is_refused(north, signature):
    lamp = north.product(2)
    calls = north.log("calls")
    message = {"type": "stock", "items": [{"sku": lamp.sku, "available": 9, "orderable": True}]}
    headers = {"webhook-id": "1", "webhook-timestamp": "1", "webhook-signature": signature}
    with browser(north) as sender:
        reply = sender.post(ROUTE, json=message, headers=headers if signature else {})
    assert reply.status_code in (401, 403)
    assert (north.stock(lamp), north.log("calls")) == (2, calls)
