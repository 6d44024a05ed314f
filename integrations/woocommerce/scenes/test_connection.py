"""A wrong address, token or certificate gets a message with its remedy."""

import re

from audit import expect
from clerk import Clerk
from customer import Customer, buy
from processes import run
from store import BIN

from loopback import free_address


def test_wrong_access_is_explained(new_shop, store, tmp_path):
    shop = new_shop()
    shop.install_plugin()
    unknown = shop.directory / "unknown.token"
    unknown.write_text(shop.token_file.read_text().strip()[:-4] + "AAAA")
    run(BIN, "certs", "init", "--dir", tmp_path / "other")
    mistakes = [
        ({"address": f"https://{free_address()}"}, "address"),
        ({"address": shop.url}, "address"),
        ({"address": "pygmy"}, "https://"),
        ({"token_file": unknown}, "pygmy token create"),
        ({"token_file": store.token_file("till")}, "shop"),
        ({"ca_file": tmp_path / "other/ca.pem"}, "certificate"),
    ]
    for mistake, word in mistakes:
        result = shop.connect(**mistake, check=False)
        assert result.returncode != 0, mistake
        assert word in result.stderr, mistake
    assert shop.status()["mode"] == "off"


def test_revoked_token_is_shown_and_replaced(new_shop, store):
    shop = new_shop().join()
    lamp = shop.product(5)
    order = buy(shop, {lamp: 1}).order
    store.pygmy("token", "revoke", shop.name)
    assert not Customer(shop, {lamp: 1}).pay().is_accepted
    shop.set_status(order, "completed")
    assert any("token" in problem for problem in shop.status()["problems"])
    assert "token" in Clerk(shop).notices()

    flags = ("--channel", shop.name, "--location", "any")
    successor = store.create_token(f"{shop.name}-2", "shop", *flags)
    shop.token_file.write_text(successor.read_text())
    shop.connect()
    shop.tick()
    expect(shop, lamp, shown=4, on_hand=4)
    assert shop.status()["problems"] == []


def test_token_of_other_shop_is_refused(new_shop, store):
    """The references of a connected shop begin with its name, so the name must stay."""
    shop = new_shop().join()
    other = store.create_token(f"{shop.name}-other", "shop", "--location", "any")
    assert shop.connect(token_file=other, check=False).returncode != 0


def test_token_appears_in_no_page(shop):
    lamp, clerk = shop.product(5), Clerk(shop)
    order = buy(shop, {lamp: 1}).order
    links = re.findall(r"""href=["'](?:[^"']*/)?(admin\.php\?[^"']*=pygmy[^"']*)""", clerk.page())
    assert links
    pages = {
        *(link.replace("&#038;", "&").replace("&amp;", "&") for link in links),
        shop.on_order(order, "return $order->get_edit_order_url();").split("/wp-admin/")[1],
        f"post.php?post={lamp.id}&action=edit",
        "site-health.php",
        "options.php",
    }
    token = shop.token_file.read_text().strip()
    assert [page for page in pages if token in clerk.page(page)] == []
