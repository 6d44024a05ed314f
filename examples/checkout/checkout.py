"""The checkout of a shop: reserves the cart, takes the payment and places the order.

    python3 examples/checkout/checkout.py http://127.0.0.1:8080 ada 5:2:999 7:9:1200

The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
price, in cents, is the one that the customer has seen. Needs the package of client/python.
"""

import json
import sys
import time

from pygmy_client import Client, OutcomeUnknown, Refused, WrongState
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


def checkout(store: Client, customer: str, cart: dict[int, NewOrderLine]) -> Order | None:
    """Returns the order, or None if nothing in the cart can be sold."""
    while cart:
        try:
            held = store.reserve(lines=list(cart.values()), customer=customer, ttl_seconds=900)
        except Refused as error:
            if not error.lines:
                raise
            # Here, the customer accepts the corrected cart and clicks again.
            for line in error.lines:
                correct(cart, line)
            continue
        pay(held["total_cents"])
        try:
            return store.confirm(held["id"])
        except Refused as error:
            print(f"Refunded {held['total_cents']} cents.")
            if not isinstance(error, WrongState):
                raise
            print("The reservation has expired.")
    return None


url, customer, *lines = sys.argv[1:]
cart: dict[int, NewOrderLine] = {}
for item, quantity, price in (map(int, line.split(":")) for line in lines):
    cart[item] = {"item": item, "quantity": quantity, "expected_price_cents": price}
try:
    order = checkout(Client(url, timeout_s=60), customer, cart)
except OutcomeUnknown as error:
    # Refund nothing yet: a shop stores this with the cart, and passes it to `resume` later.
    sys.exit(f"No result yet: {json.dumps(error.pending)}")
print(f"Order {order['id']} is placed." if order else "Nothing in the cart can be sold.")
