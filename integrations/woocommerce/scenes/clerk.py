"""A person who is logged in, and uses the forms and the REST API of WooCommerce."""

import re
from urllib.parse import urlencode

from customer import browser, plain
from wordpress import ADMIN, PASSWORD


class Clerk:
    def __init__(self, shop):
        self.shop, self.http = shop, browser(shop)
        assert self.http.post("/wp-login.php", data={"log": ADMIN, "pwd": PASSWORD}).is_redirect

    def nonce(self, action):
        return self.shop.php("return wp_create_nonce($action);", client=self.http, action=action)

    def send(self, method, url, **options):
        reply = self.http.request(method, url, **options)
        self.shop.hosting.await_idle()
        assert reply.status_code < 500, reply.text
        return reply

    def page(self, path="edit.php?post_type=product"):
        return self.send("GET", f"/wp-admin/{path}", follow_redirects=True).text

    def notices(self):
        """The text of the notices above the list of products."""
        return plain(
            " ".join(re.findall(r'<div class="notice[^>]*>(.*?)</div>', self.page(), re.S))
        )

    def rest(self, method, route, body):
        headers = {"X-WP-Nonce": self.nonce("wp_rest")}
        url = f"/index.php?rest_route=/wc/v3/{route}"
        return self.send(method, url, json=body, headers=headers)

    def ajax(self, action, **form):
        reply = self.send("POST", "/wp-admin/admin-ajax.php", data={"action": action, **form})
        assert reply.is_success, reply.text
        return reply

    def quick_edit(self, product, *, shown, stock, price=10):
        """The list has shown the number `shown`, and the clerk leaves `stock` in the field."""
        return self.ajax(
            "inline-save",
            post_ID=product.id,
            post_type="product",
            post_view="list",
            screen="edit-product",
            _status="publish",
            _inline_edit=self.nonce("inlineeditnonce"),
            woocommerce_quick_edit=1,
            woocommerce_quick_edit_nonce=self.nonce("woocommerce_quick_edit_nonce"),
            _regular_price=price,
            _manage_stock=1,
            _stock=stock,
            pygmy_shown_stock=shown,
        )

    def bulk_edit(self, product, change, stock):
        form = {
            "post[]": product.id,
            "post_type": "product",
            "action": "edit",
            "bulk_edit": "Update",
            "_status": -1,
            "_wpnonce": self.nonce("bulk-posts"),
            "woocommerce_bulk_edit": 1,
            "woocommerce_quick_edit_nonce": self.nonce("woocommerce_quick_edit_nonce"),
            "change_stock": {"set": 1, "increase": 2, "decrease": 3}[change],
            "_stock": stock,
        }
        assert self.send("GET", "/wp-admin/edit.php", params=form).is_redirect

    def save_product(self, product, *, shown, stock):
        """The form of a simple product."""
        form = {
            "action": "editpost",
            "post_ID": product.id,
            "post_type": "product",
            "post_status": "publish",
            "_wpnonce": self.nonce(f"update-post_{product.id}"),
            "woocommerce_meta_nonce": self.nonce("woocommerce_save_data"),
            "product-type": "simple",
            "_sku": product.sku,
            "_regular_price": 10,
            "_manage_stock": "yes",
            "_backorders": "no",
            "_stock": stock,
            "_original_stock": shown,
        }
        assert self.send("POST", "/wp-admin/post.php", data=form).is_redirect

    def duplicate(self, product):
        """Returns the id of the copy."""
        nonce = self.nonce(f"woocommerce-duplicate-product_{product.id}")
        query = {"action": "duplicate_product", "post": product.id, "_wpnonce": nonce}
        reply = self.send("GET", "/wp-admin/edit.php", params={"post_type": "product", **query})
        return int(reply.next_request.url.params["post"])

    def _edit_lines(self, action, order, **form):
        nonce = self.nonce("order-item")
        reply = self.ajax(f"woocommerce_{action}", order_id=order, security=nonce, **form)
        assert reply.json()["success"], reply.text

    def _first_line(self, order):
        return self.shop.on_order(order, "return array_key_first($order->get_items());")

    def add_line(self, order, product, quantity):
        line = {"data[0][id]": product.id, "data[0][qty]": quantity}
        self._edit_lines("add_order_item", order, **line)

    def change_first_line(self, order, quantity):
        line = self._first_line(order)
        fields = {"order_item_id[]": line, f"order_item_qty[{line}]": quantity}
        fields |= {f"line_{sum}[{line}]": 10 * quantity for sum in ("total", "subtotal")}
        self._edit_lines("save_order_items", order, items=urlencode(fields))

    def remove_first_line(self, order):
        self._edit_lines("remove_order_item", order, order_item_ids=self._first_line(order))
