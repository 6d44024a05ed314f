"""A customer, who pays through the shop's own routes."""

import html
import re
import ssl
from typing import NamedTuple

import httpx

from loopback import TIMEOUT_S

# The last two pay for an order that exists, and the others for a cart.
WAYS = ("classic", "block", "express", "pay_page", "pay_api")
# The shops have no TLS, and loading the system's authorities for each customer is slow.
NO_AUTHORITIES = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


class Outcome(NamedTuple):
    is_accepted: bool
    order: int | None
    message: str
    seconds: float
    has_died: bool


def browser(shop):
    options = {"timeout": TIMEOUT_S, "trust_env": False, "verify": NO_AUTHORITIES}
    return httpx.Client(base_url=shop.url, **options)


def plain(markup):
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", markup)).split())


class Customer:
    """Has chosen a quantity of each product, and is one click away from the payment."""

    def __init__(self, shop, lines, way="classic", order=None):
        self.shop, self.way, self.order, self.http = shop, way, order, browser(shop)
        if way.startswith("pay_"):
            self.order = order or shop.order(lines, "pending")
        else:
            for product, quantity in lines.items():
                assert self.add(product, quantity), f"the cart has refused {product}"
        self._load_form()

    def _load_form(self):
        self.form = self.shop.php(
            """
            $order = wc_get_order($id ?? 0);
            return [
                'classic' => wp_create_nonce('woocommerce-process_checkout'),
                'pay_page' => wp_create_nonce('woocommerce-pay'),
                'api' => wp_create_nonce('wc_store_api'),
                'address' => SCENE_ADDRESS,
                'url' => $order ? $order->get_checkout_payment_url() : null,
                'key' => $order ? $order->get_order_key() : null,
            ];
            """,
            client=self.http,
            id=self.order,
        )

    def add(self, product, quantity=1):
        """Returns whether the cart has taken the units."""
        line = {"product_id": product.id, "quantity": quantity}
        return "error" not in self.http.post("/?wc-ajax=add_to_cart", data=line).json()

    def pay(self, gateway="card", death=""):
        """The gateways are `card`, `declined`, `bank`, and WooCommerce's `bacs` and `cod`."""
        self.http.headers["X-Scene-Death"] = death
        reply = getattr(self, f"_send_{self.way}")(gateway)
        del self.http.headers["X-Scene-Death"]
        self.shop.hosting.await_idle()
        has_died = reply.status_code == 502
        assert death or not has_died, self.shop.log("debug")
        is_accepted, message = (False, "") if has_died else self._read(reply)
        seconds = reply.elapsed.total_seconds()
        return Outcome(is_accepted, self.order, plain(message), seconds, has_died)

    def return_from_bank(self):
        """Returns how many seconds the customer has waited."""
        reply = self.http.get(f"/?wc-api=scene_bank&order={self.order}")
        self.shop.hosting.await_idle()
        assert reply.is_redirect, reply.text
        return reply.elapsed.total_seconds()

    def _read(self, reply):
        if self.way == "pay_page":
            notice = re.search(
                r'(is-error|woocommerce-error)"[^>]*>(.*?)</(div|ul)>', reply.text, re.S
            )
            # The first attempt starts a session, which changes the nonce.
            self._load_form()
            return reply.is_redirect, notice[2] if notice else ""
        body = reply.json()
        self.order = body.get("order_id") or self.order
        result = body.get("result") or body.get("payment_result", {}).get("payment_status")
        return result == "success", body.get("messages") or body.get("message", "")

    def _send_classic(self, gateway):
        form = {f"billing_{name}": value for name, value in self.form["address"].items()}
        form |= {"payment_method": gateway, "_wpnonce": self.form["classic"]}
        return self.http.post("/?wc-ajax=checkout", data=form)

    def _send_express(self, gateway):
        return self.http.post("/?wc-ajax=scene_express", data={"payment_method": gateway})

    def _send_pay_page(self, gateway):
        form = {"woocommerce_pay": 1, "payment_method": gateway, "_wpnonce": self.form["pay_page"]}
        return self.http.post(self.form["url"], data=form)

    def _send_block(self, gateway, route="checkout", **more):
        address = self.form["address"]
        body = {"billing_address": address, "shipping_address": address, "payment_method": gateway}
        url, headers = f"/?rest_route=/wc/store/v1/{route}", {"Nonce": self.form["api"]}
        return self.http.post(url, json=body | more, headers=headers)

    def _send_pay_api(self, gateway):
        proof = {"key": self.form["key"], "billing_email": self.form["address"]["email"]}
        return self._send_block(gateway, f"checkout/{self.order}", **proof)


def buy(shop, lines, way="classic", gateway="card"):
    """A checkout that must be accepted. Returns the customer, who has the `order`."""
    customer = Customer(shop, lines, way)
    outcome = customer.pay(gateway)
    assert outcome.is_accepted, outcome
    return customer
