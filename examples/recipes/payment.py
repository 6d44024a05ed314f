"""Holds a cart during its payment, and ends each payment with one order or one refund.

docs/recipes/payment.md explains it.
"""

import argparse
import sqlite3
import sys

from connection import store
from pygmy_client import PygmyError, RefundRequired, WrongState

# Takes the place of the shop's database. A payment without an order is to be refunded.
shop = sqlite3.connect("shop.db", isolation_level=None)
shop.execute("CREATE TABLE IF NOT EXISTS payments (id TEXT PRIMARY KEY, order_id INTEGER)")


def hold(checkout: str, sku: str, quantity: int, seconds: int) -> None:
    """Runs when the customer clicks on "Pay"."""
    held = store.reserve(
        lines=[{"sku": sku, "quantity": quantity}],
        reference=checkout,
        ttl_seconds=seconds,
        key=f"hold:{checkout}",
    )
    # A repeated request gets the first reply again, even if the reservation has ended since.
    if store.get_reservation(held["id"])["status"] != "held":
        sys.exit(f"{checkout}: this checkout has ended; take no payment, and begin a new one")
    print(f"{checkout}: ask the customer for {held['total_cents']} cents")


def sell(checkout: str, payment: str) -> int | None:
    """Returns the order of a payment, or None if the payment must be refunded."""
    if order := next(store.list_orders(reference=checkout), None):
        # An earlier call has lost its reply, or the customer has paid twice.
        return order["id"] if order.get("metadata", {}).get("payment") == payment else None
    if not (held := next(store.list_reservations(reference=checkout), None)):
        return None
    try:
        order = store.confirm(
            held["id"], after_expiry=True, metadata={"payment": payment}, key=f"pay:{payment}"
        )
    except (RefundRequired, WrongState):
        return None
    return order["id"]


def paid(checkout: str, payment: str) -> None:
    """Runs each time that the provider reports a payment."""
    query = "SELECT order_id FROM payments WHERE id = ?"
    if not shop.execute(query, [payment]).fetchone():
        decision = [payment, sell(checkout, payment)]
        shop.execute("INSERT OR IGNORE INTO payments VALUES (?, ?)", decision)
    [order] = shop.execute(query, [payment]).fetchone()
    print(f"{payment}: order {order}" if order else f"{payment}: refund it")


parser = argparse.ArgumentParser(description=__doc__)
steps = parser.add_subparsers(dest="step", required=True)
before, after = steps.add_parser("hold"), steps.add_parser("paid")
before.add_argument("checkout")
before.add_argument("sku")
before.add_argument("quantity", type=int)
before.add_argument("--seconds", type=int, default=900)
after.add_argument("checkout")
after.add_argument("payment")
given = parser.parse_args()
try:
    if given.step == "hold":
        hold(given.checkout, given.sku, given.quantity, given.seconds)
    else:
        paid(given.checkout, given.payment)
except PygmyError as error:
    advice = "take no payment" if given.step == "hold" else "not decided, report the payment again"
    sys.exit(f"{error}\n{given.checkout}: {advice}")
