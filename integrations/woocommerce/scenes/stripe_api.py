"""A stand-in for the part of Stripe's API that the Stripe plugin needs for cards."""

import hmac
import json
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlsplit

from processes import split

from loopback import free_address

WEBHOOK_SECRET = "whsec_for_loopback_only"
# The ids of payment methods, which Stripe's script would get for the cards.
GOOD, DECLINED, THREE_D_SECURE, SUSPECT = "pm_good", "pm_declined", "pm_secure", "pm_suspect"
CARD = {"brand": "visa", "last4": "4242", "exp_month": 12, "exp_year": 2099, "funding": "credit"}
ACCOUNT = {"id": "acct_scenes", "object": "account", "country": "US", "default_currency": "usd"}


def new_id(prefix):
    return f"{prefix}_{uuid.uuid4().hex}"


def error(status, message, **details):
    return status, {"error": {"type": "invalid_request_error", "message": message} | details}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        path = urlsplit(self.path).path.split("/")[2:]
        status, reply = self.server.answer(self.command, path, dict(parse_qsl(form)))
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


class StripeApi(HTTPServer):
    def __init__(self):
        address = free_address()
        super().__init__(split(address), Handler)
        self.url = f"http://{address}"
        self.intents, self.charges = {}, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def answer(self, method, path, form):
        match method, *path:
            case "GET", "account":
                return 200, ACCOUNT
            case _, "customers", *known:
                return 200, {"id": known[0] if known else new_id("cus"), "data": []}
            case _, "payment_methods", id:
                return 200, {"id": id, "object": "payment_method", "type": "card", "card": CARD}
            case "POST", "payment_intents":
                return self._confirm(self._create_intent(form), form)
            case "POST", "payment_intents", id, "confirm":
                return self._confirm(self.intents[id], form)
            case "POST", "payment_intents", id, "capture":
                return 200, self.capture(self.intents[id])
            case "POST", "payment_intents", id, "cancel":
                return 200, self._cancel(self.intents[id])
            case _, "payment_intents", id:
                return 200, self.intents[id]
            case "GET", "charges", id:
                return 200, self.charges[id]
            case "POST", "refunds":
                charge = self.charges[form["charge"]]
                return 200, self._refund(charge, int(form.get("amount", charge["amount"])))
        return error(404, f"The stand-in lacks {method} {'/'.join(path)}.")

    def _create_intent(self, form):
        id, prefix = new_id("pi"), "metadata["
        metadata = {k[len(prefix) : -1]: v for k, v in form.items() if k.startswith(prefix)}
        self.intents[id] = {
            "id": id,
            "object": "payment_intent",
            "client_secret": f"{id}_secret_scenes",
            "amount": int(form["amount"]),
            "currency": form["currency"],
            "capture_method": form["capture_method"],
            "payment_method_types": ["card"],
            "metadata": metadata,
            "latest_charge": None,
        }
        return self.intents[id]

    def _confirm(self, intent, form):
        intent |= {"payment_method": form["payment_method"], "last_payment_error": None}
        if intent["payment_method"] == DECLINED:
            reason = self.decline(intent)["last_payment_error"]
            return error(402, payment_intent=intent, **reason)
        if intent["payment_method"] == THREE_D_SECURE:
            intent |= {"status": "requires_action", "next_action": {"type": "use_stripe_sdk"}}
            return 200, intent
        return 200, self.approve(intent)

    def decline(self, intent):
        reason = {"type": "card_error", "code": "card_declined", "message": "It was declined."}
        intent |= {"status": "requires_payment_method", "last_payment_error": reason}
        return intent

    def approve(self, intent):
        """The bank agrees to the payment."""
        id, is_suspect = new_id("ch"), intent["payment_method"] == SUSPECT
        self.charges[id] = {
            "id": id,
            "object": "charge",
            "status": "succeeded",
            "captured": False,
            "amount_refunded": 0,
            "refunds": {"data": []},
            "payment_intent": intent["id"],
            "payment_method_details": {"type": "card", "card": CARD},
            "outcome": {"type": "manual_review" if is_suspect else "authorized"},
        } | {key: intent[key] for key in ("amount", "currency", "metadata")}
        intent |= {"status": "requires_capture", "latest_charge": id, "next_action": None}
        return intent if intent["capture_method"] == "manual" else self.capture(intent)

    def capture(self, intent):
        self.charge(intent).update(captured=True, amount_captured=intent["amount"])
        intent |= {"status": "succeeded", "amount_received": intent["amount"]}
        return intent

    def _cancel(self, intent):
        self._refund(self.charge(intent), intent["amount"])
        intent["status"] = "canceled"
        return intent

    def _refund(self, charge, amount):
        refund = {"id": new_id("re"), "object": "refund", "amount": amount, "status": "succeeded"}
        charge["refunds"]["data"].append(refund)
        charge["amount_refunded"] += amount
        charge["refunded"] = charge["amount_refunded"] == charge["amount"]
        return refund

    def charge(self, intent):
        return self.charges[intent["latest_charge"]]

    def newest_intent(self):
        return next(reversed(self.intents.values()))


def signed_event(kind, subject):
    """The body and the headers of a webhook."""
    now = int(time.time())
    event = {"id": new_id("evt"), "type": kind, "created": now, "data": {"object": subject}}
    body = json.dumps(event)
    signature = hmac.new(WEBHOOK_SECRET.encode(), f"{now}.{body}".encode(), "sha256").hexdigest()
    return body, {"Stripe-Signature": f"t={now},v1={signature}", "Content-Type": "application/json"}
