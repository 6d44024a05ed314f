"""A copy of the shop has the live token, and must stay silent."""

import pytest
from audit import expect
from customer import Customer, buy
from shop import SLUG


@pytest.fixture
def live(new_shop):
    return new_shop().join()


def copy_of(live, new_shop):
    copy = new_shop()
    (copy.content / "plugins" / SLUG).symlink_to(live.content / "plugins" / SLUG)
    copy.load(live.dump())
    copy.token_file.write_text(live.token_file.read_text())
    return copy


def test_copy_makes_no_call(live, new_shop, store):
    lamp, poster = live.product(5), live.product(5, sku="")
    order = buy(live, {lamp: 2}).order
    copy = copy_of(live, new_shop)

    assert copy.status()["is_copy"]
    assert not Customer(copy, {lamp: 1}).pay().is_accepted
    buy(copy, {poster: 1})
    copy.set_status(order, "cancelled")
    copy.edit(lamp, stock_quantity=50)
    mug = copy.product(5)
    copy.tick()
    for command in ("run", "compare", "adopt", "disconnect"):
        copy.wp("pygmy", command, check=False)
    copy.wp("plugin", "uninstall", SLUG, "--deactivate", "--skip-delete")

    assert copy.log("calls") == []
    assert store.item(mug.sku) is None
    expect(live, lamp, shown=3, on_hand=5, committed=2)


@pytest.mark.parametrize("difference", ["address", "database", "prefix", "environment"])
def test_one_difference_makes_a_copy(live, difference):
    lamp, calls = live.product(5), live.log("calls")
    dump = live.dump()
    match difference:
        case "address":
            live.load(dump, siteurl=f"{live.url}/staging")
        case "database":
            live.hosting.load(f"{live.name}_copy", dump)
            live.define(DB_NAME=f"{live.name}_copy")
        case "prefix":
            live.sql(dump.replace("`wp_", "`copy_"))
            live.settings["table_prefix"] = "copy_"
            live.define()
        case "environment":
            live.define(WP_ENVIRONMENT_TYPE="staging")
    live.order({lamp: 1})
    live.tick()
    assert live.status()["is_copy"]
    assert live.log("calls") == calls
    live.products.clear()


def test_copy_forgets_and_sells_its_own_stock(live, new_shop):
    lamp = live.product(5)
    buy(live, {lamp: 1})
    copy = copy_of(live, new_shop)
    copy.wp("pygmy", "forget")
    buy(copy, {lamp: 2})
    assert (copy.stock(lamp), copy.log("calls")) == (2, [])
    assert live.token_file.read_text().strip() not in copy.dump()
    expect(live, lamp, shown=4, on_hand=5, committed=1)


def test_moved_shop_goes_on(live, new_shop):
    lamp = live.product(5)
    order = buy(live, {lamp: 2}).order
    moved = copy_of(live, new_shop)
    moved.products, live.products = live.products, []
    moved.set_status(order, "completed")
    moved.wp("pygmy", "moved")
    moved.tick()
    buy(moved, {lamp: 1})
    expect(moved, lamp, shown=2, on_hand=3, committed=1)
