"""Without the plugin, the shop sells its own stock."""

import pytest
from audit import expect
from customer import buy
from shop import SLUG

REMOVALS = {
    "disconnect": ("pygmy", "disconnect"),
    "delete": ("plugin", "uninstall", SLUG, "--deactivate"),
}


@pytest.mark.parametrize("removal", REMOVALS)
def test_removal_leaves_selling_shop(new_shop, storage, removal):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    paid, holder = buy(shop, {lamp: 2}).order, buy(shop, {lamp: 1}, gateway="bank")
    shop.wp(*REMOVALS[removal])
    expect(shop, lamp, shown=8, on_hand=8)
    assert shop.token_file.read_text().strip() not in shop.dump()

    calls = shop.log("calls")
    holder.return_from_bank()
    buy(shop, {lamp: 3})
    shop.set_status(paid, "cancelled")
    expect(shop, lamp, shown=6, on_hand=8)
    assert shop.log("calls") == calls


@pytest.mark.parametrize("removes_all", [False, True])
def test_deletion_leaves_only_the_kept_tables(new_shop, removes_all):
    """Also while Pygmy is unreachable."""
    shop = new_shop().join()
    lamp = shop.product(10)
    buy(shop, {lamp: 2})
    shop.define(WC_REMOVE_ALL_DATA=removes_all)
    with shop.gate.outage():
        shop.wp(*REMOVALS["delete"])
    buy(shop, {lamp: 1})
    assert shop.stock(lamp) == 7
    left = shop.sql(
        "SHOW TABLES LIKE '%pygmy%'; "
        "SELECT option_name FROM wp_options WHERE option_name LIKE '%pygmy%'"
    ).split()
    assert [name for name in left if removes_all or "pygmy_kept" not in name] == []
    assert not shop.php("return wp_next_scheduled('pygmy_tick');")


def test_reactivated_plugin_reports_what_it_missed(new_shop, storage):
    shop = new_shop(storage).join()
    lamp = shop.product(10)
    order = buy(shop, {lamp: 2}).order
    shop.forget_marks()
    shop.wp("plugin", "deactivate", SLUG)
    shop.set_status(order, "completed")
    buy(shop, {lamp: 3})
    shop.wp("plugin", "activate", SLUG)
    shop.wp("pygmy", "run")
    expect(shop, lamp, shown=5, on_hand=8, committed=3)
