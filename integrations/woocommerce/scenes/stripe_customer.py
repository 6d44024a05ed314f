"""A customer who pays by card. It sends what the scripts of the Stripe plugin would send."""

import httpx
from customer import Customer
from stripe_api import THREE_D_SECURE, signed_event

# The Stripe plugin leaves most webhooks to Action Scheduler, for two minutes later.
RUN_DEFERRED_WEBHOOKS = """
    $query = ['hook' => 'wc_stripe_deferred_webhook', 'status' => 'pending'];
    foreach (as_get_scheduled_actions($query, 'ids') as $id) {
        ActionScheduler::runner()->process_action($id);
    }
"""


def send_webhook(shop, kind, subject):
    body, headers = signed_event(kind, subject)
    reply = shop.hosting.http.post(f"{shop.url}/?wc-api=wc_stripe", content=body, headers=headers)
    assert reply.status_code == 200, reply.text
    shop.hosting.await_idle()
    shop.php(RUN_DEFERRED_WEBHOOKS)


class StripeCustomer(Customer):
    """`pay` takes one of the stand-in's cards in place of a gateway."""

    def __init__(self, shop, api, lines, way):
        super().__init__(shop, lines, way)
        self.api = api

    def open_challenge(self):
        """Places the order, and waits in the bank's dialogue for 3-D Secure."""
        outcome = self.pay(THREE_D_SECURE)
        assert outcome.is_accepted, outcome
        self.intent = self.api.newest_intent()
        assert self.intent["status"] == "requires_action"

    def pass_challenge(self, messenger):
        """The shop hears of it by a `webhook`, the customer's `return`, or the page's `script`.

        Only the classic checkout names the address for the return.
        """
        self.api.approve(self.intent)
        getattr(self, f"_tell_by_{messenger}")()
        self.shop.hosting.await_idle()

    def _tell_by_webhook(self):
        is_captured = self.intent["status"] == "succeeded"
        kind = "succeeded" if is_captured else "amount_capturable_updated"
        send_webhook(self.shop, f"payment_intent.{kind}", self.intent)

    def _tell_by_return(self):
        id, secret = self.intent["id"], self.intent["client_secret"]
        proof = {"payment_intent": id, "payment_intent_client_secret": secret}
        url = httpx.URL(self.return_url).copy_merge_params(proof)
        assert self.http.get(url).is_success

    def _tell_by_script(self):
        code = "return wp_create_nonce('wc_stripe_update_order_status_nonce');"
        form = {"order_id": self.order, "intent_id": self.intent["id"]}
        form["_ajax_nonce"] = self.shop.php(code, client=self.http)
        reply = self.http.post("/?wc-ajax=wc_stripe_update_order_status", data=form)
        assert reply.json()["success"], reply.text

    def _send_classic(self, card):
        form = {f"billing_{name}": value for name, value in self.form["address"].items()}
        form |= _fields(card) | {"_wpnonce": self.form["classic"]}
        reply = self.http.post("/?wc-ajax=checkout", data=form)
        self.return_url = reply.json().get("stripe_confirm_return_url")
        return reply

    def _send_pay_page(self, card):
        form = _fields(card) | {"woocommerce_pay": 1, "_wpnonce": self.form["pay_page"]}
        return self.http.post(self.form["url"], data=form)

    def _send_block(self, card, route="checkout", **more):
        data = [{"key": key, "value": value} for key, value in _fields(card).items()]
        return super()._send_block("stripe", route, payment_data=data, **more)


def _fields(card):
    return {"payment_method": "stripe", "wc-stripe-payment-method": card}
