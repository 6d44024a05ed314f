"""An owner follows the README in Chromium. With RECORD=1, this also makes the README's pictures."""

import os
import shutil
import threading
from contextlib import contextmanager
from pathlib import Path

import pytest
from audit import expect
from customer import buy
from playwright.sync_api import expect as see
from playwright.sync_api import sync_playwright
from test_rush import rush
from wordpress import ADMIN, PASSWORD

from loopback import TIMEOUT_S

CHROMIUM = shutil.which("chromium-headless-shell") or shutil.which("chromium")
PICTURES = Path(__file__).parents[1] / "pictures"
MARKUP = "Lamp <img src=x>"

pytestmark = pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")


@contextmanager
def owner(shop):
    """A page on which the shop's owner has logged in."""
    see.set_options(timeout=TIMEOUT_S * 1000)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM)
        page = browser.new_page(base_url=shop.url, viewport={"width": 1100, "height": 800})
        page.set_default_timeout(TIMEOUT_S * 1000)
        page.route(lambda url: not url.startswith(shop.url), lambda route: route.abort())
        login = {"log": ADMIN, "pwd": PASSWORD}
        assert page.request.post("/wp-login.php", form=login, max_redirects=0).status == 302
        yield page
        browser.close()
    shop.hosting.await_idle()


@contextmanager
def customers(shop, product):
    """Customers buy one unit each for as long as the block runs. Yields their orders."""
    orders, is_closed = [], threading.Event()

    def sell():
        while not is_closed.is_set():
            orders.append(buy(shop, {product: 1}).order)

    seller = threading.Thread(target=sell)
    with shop.hosting.crowd():
        seller.start()
        try:
            yield orders
            assert seller.is_alive(), "a checkout has failed"
        finally:
            is_closed.set()
            seller.join()


def record(page, name, last):
    """Pictures the plugin's page down to an element."""
    if os.environ.get("RECORD"):
        top, end = page.locator(".pygmy").bounding_box(), last.bounding_box()
        clip = {"x": top["x"] - 15, "y": top["y"], "width": top["width"] + 30}
        clip["height"] = end["y"] + end["height"] - top["y"] + 15
        page.screenshot(path=PICTURES / f"{name}.png", clip=clip, full_page=True)


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def test_owner_connects_a_selling_shop(own_store, new_shop):
    shop, other = new_shop(), new_shop("posts").join()
    own_store.create_item("LAMP", 20, "Desk lamp")
    lamp = shop.product(12, "LAMP", name="Desk lamp")
    mug = shop.product(500, "MUG", name="Enamel mug")
    shop.product(5, "", name="Poster")
    buy(shop, {lamp: 2})
    token = shop.token_file.read_text()

    with owner(shop) as page, customers(shop, mug) as orders:
        page.goto("/wp-admin/plugin-install.php?tab=upload")
        page.locator("#pluginzip").set_input_files(os.environ["PLUGIN"])
        press(page, "Install Now")
        page.get_by_role("link", name="Activate Plugin").click()
        page.locator("[data-slug^=pygmy]").get_by_role("link", name="Settings").click()

        page.get_by_label("Addresses").fill(shop.gate.url)
        page.get_by_label("Token").fill(token)
        press(page, "Test and save")
        see(page.get_by_text("is not accepted")).to_be_visible()
        page.get_by_label("Token").fill(token)
        page.get_by_label("Certificate").fill(own_store.ca_file.read_text())
        press(page, "Test and save")

        share = page.get_by_role("button", name="Share the stock")
        see(page.get_by_role("row", name="Desk lamp LAMP 10 2 Desk lamp 20 18")).to_be_visible()
        see(page.get_by_role("heading", name="New to Pygmy (1)")).to_be_visible()
        see(page.get_by_role("heading", name="Without a SKU (1)")).to_be_visible()
        assert own_store.item("MUG") is None
        record(page, "preview", share)
        share.click()

        see(page.get_by_role("row", name="Shared products 2")).to_be_visible()
        differed = page.get_by_role("row", name="Desk lamp The shop had 10, and Pygmy 18.")
        see(differed).to_be_visible()
        record(page, "status", differed)
        assert token.strip() not in page.content()
        page.goto("/wp-admin/options.php")
        assert token.strip() not in page.content()

    shop.tick()
    expect(shop, mug, shown=500 - len(orders), on_hand=500, committed=len(orders))
    expect(shop, lamp, shown=18, on_hand=20, committed=2)
    rush([shop, other], own_store.kill_leader)


def test_owner_sees_what_is_booked_and_what_fails(shop):
    product = shop.product(5, name=MARKUP)
    order = buy(shop, {product: 2}).order
    with owner(shop) as page:
        page.goto(shop.on_order(order, "return $order->get_edit_order_url();"))
        see(page.locator("#pygmy-order")).to_contain_text(f"{product.sku}: 2 sold, 0 shipped")

        shop.php("update_post_meta($id, '_stock', 40);", id=product.id)
        page.goto("/wp-admin/admin.php?page=pygmy")
        press(page, "Compare all now")
        see(page.get_by_text("The shop had 40, and Pygmy 3.")).to_be_visible()
        assert page.locator(".pygmy img").count() == 0

        with shop.gate.outage("closed"):
            shop.set_status(order, "completed")
            shop.sql(
                "UPDATE wp_options SET option_value = JSON_SET(option_value, '$.since', 1) "
                "WHERE option_name = 'pygmy_fault'"
            )
            page.reload()
            see(page.get_by_role("row", name="Waiting reports 1")).to_be_visible()
            page.goto("/wp-admin/edit.php?post_type=product")
            see(page.get_by_text("Pygmy does not answer at")).to_be_visible()
            health = shop.php(
                "return apply_filters('site_status_tests', [])['direct']['pygmy']['test']();"
            )
            assert health["status"] == "critical"
        shop.tick()
        page.reload()
        see(page.get_by_text("Pygmy does not answer at")).to_be_hidden()


def test_quick_edit_sends_the_shown_stock(north, store):
    product = north.product(5)

    def quick_edit(page, field, value):
        row = page.locator(f"#post-{product.id}")
        row.hover()
        row.locator(".editinline").click()
        form = page.locator(f"#edit-{product.id}")
        form.locator(f"[name={field}]").fill(value)
        form.get_by_role("button", name="Update").click()
        form.wait_for(state="detached")

    with owner(north) as page:
        page.goto(f"/wp-admin/edit.php?post_type=product&s={product.sku}")
        assert store.sell_at_till(product.sku, 2)
        north.tick()
        quick_edit(page, "_regular_price", "12")
        expect(north, product, shown=3, on_hand=3)
        quick_edit(page, "_stock", "9")
    expect(north, product, shown=9, on_hand=9)
