"""The checkout of a shop: reserves the cart, takes the payment and places the order.

    python3 examples/checkout/checkout.py http://127.0.0.1:8080 ada 5:2:999 7:9:1200

The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
price, in cents, is the one that the customer has seen. Needs the package of client/python.
"""

import sys
import time
import uuid

from pygmy_client import Client, OutcomeUnknown, PendingWrite, PygmyError, Refused
from pygmy_client.types import LineProblem, NewOrderLine, Order


def correct(cart: dict[int, NewOrderLine], refused: LineProblem) -> None:
    """Changes a line of the cart that the store refused."""
    item = refused["item"]
    if refused["code"] == "price_changed":
        cart[item]["expected_price_cents"] = refused["price_cents"]
        print(f"Item {item} costs {refused['price_cents']} cents now.")
    elif available := refused.get("available"):
        cart[item]["quantity"] = available
        print(f"Of item {item}, only {available} units are left.")
    else:
        del cart[item]
        print(f"Item {item} is sold out.")


def pay(cents: int) -> None:
    """Takes the place of the payment provider."""
    time.sleep(0.1)
    print(f"Paid {cents} cents.")


def refund(cents: int) -> None:
    """Takes the place of the payment provider."""
    print(f"Refunded {cents} cents.")


def settle(store: Client, pending: PendingWrite) -> Order | None:
    """Returns the order of a paid cart, or None if there will be none. An error decides nothing."""
    try:
        order: Order = store.resume(pending)
    except PygmyError as error:
        if isinstance(error, OutcomeUnknown) and not error.is_key_forgotten:
            raise
        # No retry can change the result, as after a refusal or a restore.
        return next(store.list_orders(reference=pending["key"]), None)
    return order


def checkout(store: Client, customer: str, cart: dict[int, NewOrderLine]) -> Order | None:
    """Returns the order, or None if nothing in the cart can be sold."""
    while cart:
        # Each click on "Buy" has its own reference, which is also the key of its confirmation.
        reference = uuid.uuid4().hex
        try:
            held = store.reserve(
                lines=list(cart.values()), customer=customer, reference=reference, ttl_seconds=900
            )
        except Refused as error:
            if not error.lines:
                raise
            # Here, the customer accepts the corrected cart and clicks again.
            for line in error.lines:
                correct(cart, line)
            continue
        # A shop stores this with the cart, and settles it after a restart.
        pending = store.prepare("POST", f"/v1/reservations/{held['id']}/confirm", key=reference)
        # A restore before `prepare` may have given the number to another customer.
        if store.get_reservation(held["id"]).get("reference") != reference:
            continue
        pay(held["total_cents"])
        # The customer has paid, so only the answer of the store ends the wait.
        while True:
            try:
                if order := settle(store, pending):
                    return order
                break
            except PygmyError as error:
                print(f"Trying again: {error}", file=sys.stderr)
                time.sleep(1)
        refund(held["total_cents"])
        print("The reservation has expired.")
    return None


url, customer, *lines = sys.argv[1:]
cart: dict[int, NewOrderLine] = {}
for item, quantity, price in (map(int, line.split(":")) for line in lines):
    cart[item] = {"item": item, "quantity": quantity, "expected_price_cents": price}
try:
    order = checkout(Client(url, timeout_s=60), customer, cart)
except PygmyError as error:
    sys.exit(f"The checkout failed before the payment: {error}")
print(f"Order {order['id']} is placed." if order else "Nothing in the cart can be sold.")
