"""Stock that a person or another program enters in the shop. No order storage matters here."""

import pytest
from audit import expect
from clerk import Clerk
from customer import buy
from shop import new_sku, properties

IMPORT = """
    require_once WC_ABSPATH . 'includes/import/class-wc-product-csv-importer.php';
    wp_set_current_user(1);
    $mapping = ['SKU' => 'sku', 'Stock' => 'stock_quantity', 'Price' => 'regular_price'];
    $options = ['mapping' => $mapping, 'parse' => true, 'update_existing' => $is_update];
    return (new WC_Product_CSV_Importer($file, $options))->import()['failed'];
"""


@pytest.fixture
def clerk(north):
    return Clerk(north)


def import_row(shop, sku, stock, price, *, is_update):
    file = shop.directory / "products.csv"
    file.write_text(f"SKU,Stock,Price\n{sku},{stock},{price}\n")
    assert shop.php(IMPORT, file=str(file), is_update=is_update) == []


def price(shop, product):
    return shop.php("return wc_get_product($id)->get_regular_price();", id=product.id)


def test_form_books_difference(north, store, clerk):
    """The shop does not know of the till's sale yet, and must not undo it."""
    lamp = north.product(5)
    assert store.sell_at_till(lamp.sku, 2)
    clerk.save_product(lamp, shown=5, stock=15)
    expect(north, lamp, shown=13, on_hand=13)


def test_stale_form_books_nothing(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2})
    clerk.save_product(lamp, shown=5, stock=5)
    expect(north, lamp, shown=3, on_hand=5, committed=2)


def test_equal_edits_are_both_booked(north, store, clerk):
    lamp = north.product(5)
    clerk.save_product(lamp, shown=5, stock=7)
    assert store.sell_at_till(lamp.sku, 2)
    north.tick()
    clerk.save_product(lamp, shown=5, stock=7)
    expect(north, lamp, shown=7, on_hand=7)


def test_rest_books_difference(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2})
    assert clerk.rest("PUT", f"products/{lamp.id}", {"stock_quantity": 1}).is_success
    expect(north, lamp, shown=1, on_hand=3, committed=2)


def test_rest_books_variation(north, clerk):
    shirt, small = north.variable_product(properties(new_sku(), None), properties(new_sku(), 4))
    route = f"products/{shirt.id}/variations/{small.id}"
    assert clerk.rest("PUT", route, {"stock_quantity": 9}).is_success
    expect(north, small, shown=9, on_hand=9)


@pytest.mark.parametrize(("change", "result"), [("set", 2), ("increase", 7), ("decrease", 3)])
def test_bulk_edit_books_difference(north, clerk, change, result):
    lamp = north.product(5)
    clerk.bulk_edit(lamp, change, 2)
    expect(north, lamp, shown=result, on_hand=result)


def test_function_of_other_plugin_books_difference(north):
    lamp = north.product(5)
    north.php("wc_update_product_stock($id, 3, 'increase');", id=lamp.id)
    expect(north, lamp, shown=8, on_hand=8)


def test_quick_edit_books_difference(north, clerk):
    lamp = north.product(5)
    clerk.quick_edit(lamp, shown=5, stock=9)
    expect(north, lamp, shown=9, on_hand=9)


def test_quick_edit_of_price_keeps_sales(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2})
    clerk.quick_edit(lamp, shown=5, stock=5, price=12)
    assert price(north, lamp) == "12"
    expect(north, lamp, shown=3, on_hand=5, committed=2)


def test_stale_quick_edit_is_refused(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2})
    clerk.quick_edit(lamp, shown=5, stock=9)
    expect(north, lamp, shown=3, on_hand=5, committed=2)
    assert lamp.sku in clerk.notices()


def test_old_export_keeps_sales(north):
    lamp = north.product(5)
    buy(north, {lamp: 3})
    import_row(north, lamp.sku, 5, 12, is_update=True)
    assert price(north, lamp) == "12"
    expect(north, lamp, shown=2, on_hand=5, committed=3)


def test_imported_product_brings_its_stock(north, store):
    import_row(north, sku := new_sku(), 5, 12, is_update=False)
    assert store.books(sku).on_hand == 5


def test_form_cannot_remove_held_units(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2}, gateway="bank")
    clerk.save_product(lamp, shown=5, stock=0)
    expect(north, lamp, shown=5, on_hand=5, held=2)
    assert any(lamp.sku in finding["text"] for finding in north.findings("edit"))
    assert lamp.sku in clerk.notices()


def test_rest_cannot_remove_held_units(north, clerk):
    lamp = north.product(5)
    buy(north, {lamp: 2}, gateway="bank")
    reply = clerk.rest("PUT", f"products/{lamp.id}", {"stock_quantity": 0})
    assert reply.status_code == 400
    assert lamp.sku in reply.json()["message"]
    expect(north, lamp, shown=5, on_hand=5, held=2)


def test_form_with_new_sku_keeps_stock(north, store, clerk):
    """The new SKU may mean another item, so the difference has no place yet."""
    lamp = north.product(5)
    renamed = lamp._replace(sku=new_sku())
    clerk.save_product(renamed, shown=5, stock=9)
    expect(north, renamed, shown=5, on_hand=5)
    assert store.item(renamed.sku)["id"] == store.item(lamp.sku)["id"]
    assert "SKU first" in clerk.notices()


def test_rest_with_new_sku_keeps_stock(north, clerk):
    lamp = north.product(5)
    change = {"sku": new_sku(), "stock_quantity": 9}
    assert clerk.rest("PUT", f"products/{lamp.id}", change).status_code == 400
    expect(north, lamp, shown=5, on_hand=5)


def test_comparison_repairs_written_meta(north):
    lamp = north.product(5)
    north.php("update_post_meta($id, '_stock', 50);", id=lamp.id)
    north.wp("pygmy", "compare")
    expect(north, lamp, shown=5, on_hand=5)
    assert str(lamp.id) in [finding["subject"] for finding in north.findings("number")]


def test_edit_follows_item_renamed_in_pygmy(north, store):
    lamp = north.product(5)
    store.ask("PATCH", f"/v1/skus/{lamp.sku}", {"sku": new_sku()})
    north.edit(lamp, stock_quantity=9)
    expect(north, lamp, shown=9, on_hand=9)


def test_edit_needs_no_sku_in_a_path(north):
    lamp = north.product(5, "..")
    north.edit(lamp, stock_quantity=9)
    expect(north, lamp, shown=9, on_hand=9)


def test_edit_of_inactive_item_is_refused(north, store, clerk):
    lamp = north.product(5)
    store.ask("PATCH", f"/v1/skus/{lamp.sku}", {"active": False})
    north.tick()
    clerk.save_product(lamp, shown=0, stock=9)
    expect(north, lamp, shown=0, on_hand=5)
    assert "not for sale" in clerk.notices()


def test_replaced_number_gives_a_notice(north, clerk):
    lamp = north.product(5)
    north.edit(lamp, manage_stock=False)
    clerk.save_product(lamp, shown="", stock=30)
    expect(north, lamp, shown=5, on_hand=5)
    assert "The shop had 30, and Pygmy 5." in clerk.notices()
