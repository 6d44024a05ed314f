"""A site as a shop: its products and orders, and its plugin."""

import json
import os
import uuid
from typing import NamedTuple
from urllib.parse import quote

from gate import Gate
from wordpress import Site

SLUG = "pygmy-for-woocommerce"
STORAGES = ("hpos", "posts")


class Product(NamedTuple):
    id: int
    sku: str


def new_sku():
    """Scenes share the store, so each has SKUs of its own."""
    return f"SKU-{uuid.uuid4().hex[:8].upper()}X"


def properties(sku, stock, **others):
    """Those of a product. With a stock of None, it does not manage its stock."""
    managed = {"manage_stock": stock is not None, "stock_quantity": stock}
    return {"name": sku or "Lamp", "sku": sku, "regular_price": "10"} | managed | others


class Shop(Site):
    def __init__(self, hosting, store, name):
        super().__init__(hosting, name)
        self.store, self.gate = store, Gate(store.url)
        # The products of the present scene, for its audit.
        self.products = []

    def open(self, template, storage):
        """Starts from the dump of a new shop, with a token and without the plugin."""
        self.storage = storage
        has_hpos = "yes" if storage == "hpos" else "no"
        self.load(template, blogname=self.name, woocommerce_custom_orders_table_enabled=has_hpos)
        self.token_file = self.store.create_token(self.name, "shop", "--location", "any")
        return self

    def install_plugin(self):
        if os.path.isdir(plugin := os.environ["PLUGIN"]):
            self.add_plugin("PLUGIN", SLUG)
        else:
            self.wp("plugin", "install", plugin, "--activate")

    def connect(self, *flags, address=None, token_file=None, ca_file=None, check=True):
        return self.wp(
            *("pygmy", "connect", f"--address={address or self.gate.url}", *flags),
            f"--token-file={token_file or self.token_file}",
            f"--ca-file={ca_file or self.store.ca_file}",
            check=check,
        )

    def join(self):
        self.install_plugin()
        self.connect()
        self.wp("pygmy", "adopt")
        return self

    def tick(self, **options):
        """What WP-Cron does each minute."""
        self.php("do_action('pygmy_tick');", **options)

    def status(self):
        return json.loads(self.wp("pygmy", "status", "--format=json").stdout)

    def findings(self, kind):
        return [finding for finding in self.status()["findings"] if finding["kind"] == kind]

    def product(self, stock, sku=None, **others):
        sku = new_sku() if sku is None else sku
        code = "return scene_save(new WC_Product_Simple(), $values);"
        product = Product(self.php(code, values=properties(sku, stock, **others)), sku)
        self.products.append(product)
        return product

    def variable_product(self, parent, *variations):
        """Takes the `properties` of each, and returns the parent and its variations."""
        code = "return scene_variable_product($parent, $variations);"
        ids = self.php(code, parent=parent, variations=variations)
        products = [Product(i, p["sku"]) for i, p in zip(ids, (parent, *variations), strict=True)]
        self.products += products
        return products

    def edit(self, product, death="", **values):
        code = "scene_save(wc_get_product($id), $values);"
        self.php(code, death=death, id=product.id, values=values)

    def stock(self, product):
        return self.php("return wc_get_product($id)->get_stock_quantity();", id=product.id)

    def link(self, product):
        """The plugin's state of a product, such as `shared`, or an empty text."""
        return self.sql(f"SELECT state FROM wp_pygmy_products WHERE product_id = {product.id}")

    def order(self, lines, status="processing"):
        """A clerk's order, of a quantity for each product. Returns its id."""
        pairs = [(product.id, quantity) for product, quantity in lines.items()]
        return self.php("return scene_order($lines, $status);", lines=pairs, status=status)

    def newest_order(self):
        return int(self.sql("SELECT MAX(order_id) FROM wp_woocommerce_order_items"))

    def on_order(self, order, code, **options):
        """Runs a snippet that has the variable `$order`."""
        return self.php(f"$order = wc_get_order($id); {code}", id=order, **options)

    def order_status(self, order):
        return self.on_order(order, "return $order->get_status();")

    def set_status(self, order, status, **options):
        self.on_order(order, "$order->update_status($to, '', true);", to=status, **options)

    def refund(self, order, quantity, *, restock):
        code = "return scene_refund($id, $quantity, $restock);"
        return self.php(code, id=order, quantity=quantity, restock=restock)

    def notes(self, order):
        code = "return array_column(wc_get_order_notes(['order_id' => $id]), 'content');"
        return self.php(code, id=order)

    def payments(self):
        """The order of each payment that a gateway has taken."""
        return [int(line) for line in self.log("payments")]

    def reference(self, order):
        return self.sql(f"SELECT reference FROM wp_pygmy_orders WHERE order_id = {order}")

    def reported(self, order):
        """Quantity, shipped and restocked units in Pygmy, for each SKU that has any."""
        reference, units = self.reference(order), {}
        for line in ((reference and self.store.order(reference)) or {"lines": []})["lines"]:
            numbers = (line["quantity"], line["shipped"], line["restocked"])
            before = units.get(line["sku"], (0, 0, 0))
            units[line["sku"]] = tuple(map(sum, zip(before, numbers, strict=True)))
        return {sku: numbers for sku, numbers in units.items() if any(numbers)}

    def forget_marks(self):
        """Leaves the outbox as it is a few minutes after the last change of an order."""
        self.sql("UPDATE wp_pygmy_orders SET marked_at = marked_at - 300")
        self.skip_waits()
        self.tick()

    def skip_waits(self):
        """Makes the reports and edits due that wait for a later tick."""
        for table in ("orders", "edits"):
            self.sql(f"UPDATE wp_pygmy_{table} SET due_at = 1 WHERE due_at IS NOT NULL")

    def expire_hold(self, order):
        """Leaves Pygmy, the plugin and WooCommerce as they are an hour after the checkout."""
        path = f"/v1/channel-orders/{quote(self.reference(order), safe='')}/hold"
        self.store.ask("PUT", path, {"lines": []}, token=self.name)
        self.sql(f"UPDATE wp_pygmy_orders SET held_until = 0 WHERE order_id = {order}")
        self.on_order(order, "wc_release_stock_for_order($order);")
