"""The products of the shop."""

from collections import Counter
from collections.abc import Iterable

# The units of each SKU that a product consists of.
PRODUCTS = {
    "lamp": {"LAMP": 1},
    "bulb": {"BULB": 1},
    "set": {"LAMP": 1, "BULB": 2},
}


def lines_of(cart: Iterable[str]) -> list[dict[str, str | int]]:
    """Returns what the warehouse packs for these products."""
    units: Counter[str] = Counter()
    for product in cart:
        units.update(PRODUCTS[product])
    return [{"sku": sku, "quantity": quantity} for sku, quantity in units.items()]
