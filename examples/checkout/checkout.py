"""The checkout of a shop: reserves the cart, takes the payment and places the order.

    python3 examples/checkout/checkout.py http://127.0.0.1:8080 ada 5:2:999 7:9:1200

The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
price, in cents, is the one that the customer has seen. Needs Python 3.9 and no packages.
"""

import http.client
import json
import sys
import time
import urllib.error
import urllib.request
import uuid

RESERVATION_S = 900
# One attempt to send a write. A facade replies within 10 s.
ATTEMPT_S = 15
# All attempts to send a write. An election takes a few seconds at most.
WRITE_S = 60


class Refused(Exception):
    """The store refused a write. `problem` has the reason."""

    def __init__(self, problem):
        super().__init__(problem["detail"])
        self.problem = problem


def send(url, key, body):
    """Sends a write once. Returns the reply: whether it is a success, its JSON and its headers."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": key}
    request = urllib.request.Request(url, json.dumps(body).encode(), headers)
    try:
        reply = urllib.request.urlopen(request, timeout=ATTEMPT_S)
    except urllib.error.HTTPError as error:
        reply = error
    with reply:
        return reply.status < 300, json.load(reply), reply.headers


def write(url, key, body):
    """Sends a write until its result is known: always with the same key, so it is applied once."""
    deadline = time.monotonic() + WRITE_S
    pause = 0.1
    is_unknown = False
    while True:
        try:
            is_success, reply, headers = send(url, key, body)
            if is_success:
                return reply
        except (OSError, http.client.HTTPException, ValueError) as error:
            # The connection broke, or the reply is not from the store.
            reply, headers = {"outcome": "unknown", "detail": str(error)}, {}
        # Once an attempt may have been applied, only a recorded refusal holds for all of them.
        is_open = is_unknown and "Pygmy-Recorded" not in headers
        is_unknown = is_open or reply.get("outcome") != "not_applied"
        if not is_unknown and not reply["retryable"]:
            raise Refused(reply)
        reason = reply.get("detail")
        if time.monotonic() > deadline:
            raise TimeoutError(f"No result. Continue with the key {key}: {reason}")
        print(f"Trying again: {reason}", file=sys.stderr)
        time.sleep(max(int(headers.get("Retry-After", 0)), pause))
        pause = min(2 * pause, 2)


def correct(cart, problem):
    """Changes every line of the cart that the store refused."""
    for refused in problem.get("lines", [problem]):
        item, available = refused["item"], refused.get("available", 0)
        if refused["code"] == "price_changed":
            cart[item]["expected_price_cents"] = refused["price_cents"]
            print(f"Item {item} costs {refused['price_cents']} cents now.")
        elif available > 0:
            cart[item]["quantity"] = available
            print(f"Of item {item}, only {available} units are left.")
        else:
            del cart[item]
            print(f"Item {item} is sold out.")


def pay(cents):
    """Takes the place of the payment provider."""
    time.sleep(0.1)
    print(f"Paid {cents} cents.")


def refund(cents):
    """Takes the place of the payment provider."""
    print(f"Refunded {cents} cents.")


def checkout(store, customer, cart):
    """Returns the order, or None if nothing in the cart can be sold."""
    while cart:
        # A click on "Buy" is a new attempt, with new keys. Store the attempt with the cart, so that
        # a restarted program can continue it.
        attempt = uuid.uuid4()
        lines = list(cart.values())
        body = {"lines": lines, "customer": customer, "ttl_seconds": RESERVATION_S}
        try:
            reservation = write(f"{store}/v1/reservations", f"{attempt}-reserve", body)
        except Refused as refused:
            if "item" not in refused.problem:
                raise
            # Here, the customer accepts the corrected cart and clicks again.
            correct(cart, refused.problem)
            continue
        total = reservation["total_cents"]
        pay(total)
        try:
            confirm = f"{store}/v1/reservations/{reservation['id']}/confirm"
            return write(confirm, f"{attempt}-confirm", {})
        except Refused as refused:
            refund(total)
            if refused.problem["code"] != "wrong_state":
                raise
            print("The reservation has expired.")
    return None


def main():
    store, customer, *lines = sys.argv[1:]
    cart = {}
    for line in lines:
        item, quantity, price = map(int, line.split(":"))
        cart[item] = {"item": item, "quantity": quantity, "expected_price_cents": price}
    order = checkout(store, customer, cart)
    print(f"Order {order['id']} is placed." if order else "Nothing in the cart can be sold.")


main()
