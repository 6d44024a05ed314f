"""Which products are shared, and under which SKU."""

import pytest
from audit import expect
from clerk import Clerk
from customer import Customer, buy
from shop import Product, new_sku, properties


def test_known_sku_takes_number_of_pygmy(north, store):
    store.create_item(sku := new_sku(), 7)
    expect(north, north.product(99, sku), shown=7, on_hand=7)


def test_draft_is_linked_when_published(north, store):
    lamp = north.product(5, status="draft")
    assert store.item(lamp.sku) is None
    north.edit(lamp, status="private")
    expect(north, lamp, shown=5, on_hand=5)


@pytest.mark.parametrize("mark", [",", "%2C", " / ", "ü", "+#?", "'"])
def test_sku_may_have_any_characters(north, mark):
    lamp = north.product(5, f"{new_sku()}{mark}1")
    buy(north, {lamp: 2})
    north.edit(lamp, stock_quantity=4)
    north.wp("pygmy", "compare")
    expect(north, lamp, shown=4, on_hand=6, committed=2)


def test_sku_may_be_a_number(north):
    lamp = north.product(5, "4711")
    buy(north, {lamp: 2})
    expect(north, lamp, shown=3, on_hand=5, committed=2)


def test_variation_with_stock_is_its_own_item(shop, store):
    variations = properties(new_sku(), 4), properties(new_sku(), 6)
    shirt, small, large = shop.variable_product(properties(new_sku(), None), *variations)
    buy(shop, {small: 1, large: 2})
    expect(shop, small, shown=3, on_hand=4, committed=1)
    expect(shop, large, shown=4, on_hand=6, committed=2)
    assert store.item(shirt.sku) is None


def test_variations_share_stock_of_parent(shop, store):
    variations = properties(new_sku(), None), properties("", None)
    shirt, small, large = shop.variable_product(properties(new_sku(), 5), *variations)
    buy(shop, {small: 1, large: 2})
    expect(shop, shirt, shown=2, on_hand=5, committed=3)
    assert store.item(small.sku) is None


def test_variation_does_not_inherit_sku(north):
    shirt, small = north.variable_product(properties(new_sku(), 5), properties("", 3))
    buy(north, {small: 2})
    assert north.stock(small) == 1
    expect(north, shirt, shown=5, on_hand=5)


def test_order_reports_only_shared_goods(shop):
    lamp, poster, voucher = shop.product(5), shop.product(3, sku=""), shop.product(None)
    order = buy(shop, {lamp: 1, poster: 1, voucher: 1}).order
    assert shop.reported(order) == {lamp.sku: (1, 0, 0)}
    assert shop.stock(poster) == 2


def test_product_with_open_order_gets_sku(shop):
    poster = shop.product(5, sku="")
    order = buy(shop, {poster: 2}).order
    poster = Product(poster.id, new_sku())
    shop.edit(poster, sku=poster.sku)
    shop.tick()
    expect(shop, poster, shown=3, on_hand=5, committed=2)
    shop.set_status(order, "completed")
    expect(shop, poster, shown=3, on_hand=3)


def test_changed_sku_becomes_code(shop, store):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.edit(lamp, sku=(sku := new_sku()))
    assert store.item(sku)["id"] == store.item(lamp.sku)["id"]
    buy(shop, {lamp: 1})
    shop.set_status(order, "completed")
    expect(shop, lamp, shown=2, on_hand=3, committed=1)


def test_deleted_product_keeps_its_sale(shop, store):
    lamp = shop.product(5)
    order = buy(shop, {lamp: 2}).order
    shop.php("wc_get_product($id)->delete(true);", id=lamp.id)
    shop.set_status(order, "completed")
    assert store.books(lamp.sku) == (3, 0, 0)


def test_product_without_managed_stock_leaves(north):
    lamp = north.product(1)
    north.edit(lamp, manage_stock=False)
    buy(north, {lamp: 3})
    expect(north, lamp, shown=None, on_hand=1)


def test_duplicate_is_not_linked(north, store):
    stem = new_sku()
    lamp = north.product(5, f"{stem}-7")
    copy = Product(Clerk(north).duplicate(lamp), "")
    north.edit(copy, status="publish")
    assert north.link(copy) != "shared"
    assert store.item(f"{stem}-8") is None
    buy(north, {copy: 1})
    expect(north, lamp, shown=5, on_hand=5)


def test_item_that_is_not_for_sale_is_refused(north, store):
    lamp = north.product(5)
    customer = Customer(north, {lamp: 1})
    store.ask("PATCH", f"/v1/items/{store.item(lamp.sku)['id']}", {"active": False})
    assert lamp.sku in customer.pay().message
    expect(north, lamp, shown=0, on_hand=5)


def test_open_line_stays_with_parent_of_variation(shop):
    shirt, small = shop.variable_product(properties(new_sku(), 10), properties(new_sku(), None))
    order = buy(shop, {small: 2}).order
    shop.edit(small, manage_stock=True, stock_quantity=4)
    shop.set_status(order, "completed")
    expect(shop, shirt, shown=8, on_hand=8)
    expect(shop, small, shown=4, on_hand=4)


def test_item_that_is_no_longer_counted_is_listed(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(5)
    store.ask("PATCH", f"/v1/skus/{lamp.sku}", {"track_stock": False})
    shop.tick()
    shop.products.clear()
    (listed,) = shop.status()["unshared_products"]
    assert "does not count" in listed["reason"]


def test_token_books_at_its_location(own_store, new_shop):
    own_store.pygmy("location", "set", "town")
    shop = new_shop()
    flags = ("--channel", shop.name, "--location", "town")
    shop.install_plugin()
    shop.connect(token_file=own_store.create_token("town", "shop", *flags))
    shop.wp("pygmy", "adopt")
    lamp = shop.product(5)
    order = buy(shop, {lamp: 3}).order
    shop.set_status(order, "completed")
    shop.refund(order, 1, restock=True)
    shop.edit(lamp, stock_quantity=7)
    shelves = {
        shelf["location"]: shelf["on_hand"] for shelf in own_store.item(lamp.sku)["locations"]
    }
    assert (shelves["town"], sum(shelves.values())) == (7, 7)


def test_product_with_a_long_sku_sells_its_own_stock(north):
    lamp = north.product(5, new_sku() + "L" * 200)
    buy(north, {lamp: 1})
    assert (north.link(lamp), north.stock(lamp)) == ("refused", 4)
    north.edit(lamp, sku="")
