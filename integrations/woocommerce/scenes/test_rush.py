"""24 buyers in two shops, and a till, want the last 10 units."""

import shutil
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from audit import expect
from customer import Customer
from shop import STORAGES, new_sku

from loopback import until

UNITS, BUYERS, TILL_BUYERS = 10, 24, 3


def rush(shops, disturb=lambda: None):
    """The till and `disturb` begin when the first buyer holds a unit."""
    store, sku = shops[0].store, new_sku()
    store.create_item(sku, UNITS)
    products = {shop: shop.product(UNITS, sku) for shop in shops}
    ways = ("classic", "classic", "block", "block", "express", "express")
    customers = [
        Customer(shop := shops[n % 2], {products[shop]: 1}, ways[n % len(ways)])
        for n in range(BUYERS)
    ]
    start = threading.Barrier(BUYERS)

    def pay(customer):
        start.wait()
        return customer.pay()

    with shops[0].hosting.crowd(), ThreadPoolExecutor(BUYERS) as pool:
        outcomes = pool.map(pay, customers)
        until(lambda: store.item(sku)["available"] < UNITS, "a buyer holds a unit")
        disturb()
        at_till = sum(store.sell_at_till(sku) for _ in range(TILL_BUYERS))
        outcomes = list(outcomes)

    paid = [c for c, outcome in zip(customers, outcomes, strict=True) if outcome.is_accepted]
    refusals = [outcome.message for outcome in outcomes if not outcome.is_accepted]
    assert len(paid) + at_till == UNITS, refusals
    assert all(refusals)
    for customer in customers:
        assert customer.shop.payments().count(customer.order) == (customer in paid)
    for shop in shops:
        shop.tick()
    for shop in shops:
        shop.tick()
        expect(shop, products[shop], shown=0, on_hand=len(paid), committed=len(paid))


def test_rush_sells_exactly_the_stock(north, south):
    rush([north, south])


def test_rush_survives_killed_leader(north, south, store):
    killed = []
    try:
        rush([north, south], lambda: killed.append(store.kill_leader()))
    finally:
        for name in killed:
            store.start_node(name)


def test_rush_at_nodes_survives_killed_leader(own_store, new_shop):
    """Without a facade, the plugin itself must find another address."""
    shops = [new_shop(storage).join() for storage in STORAGES]
    nodes = [own_store.leader(), *own_store.followers()]
    for shop in shops:
        shop.connect(address=",".join(own_store.urls[node] for node in nodes))
    rush(shops, own_store.kill_leader)


@pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server")
def test_rush_with_redis(new_shop):
    shops = [new_shop(storage) for storage in STORAGES]
    for shop in shops:
        shop.use_redis()
        shop.join()
    rush(shops)
