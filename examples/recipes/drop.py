"""Plays a crowd that wants a limited item. Each customer tries twice at once.

docs/recipes/drop.md explains it.
"""

import argparse
from concurrent.futures import ThreadPoolExecutor

from connection import store
from pygmy_client import CustomerLimitExceeded, NotForSale, OutOfStock


def try_to_buy(sku: str, customer: str) -> bool:
    try:
        held = store.reserve(
            lines=[{"sku": sku, "quantity": 1}], customer=customer, ttl_seconds=120
        )
    except (NotForSale, OutOfStock, CustomerLimitExceeded):
        return False
    # Only a customer who holds a unit gets to the payment, which a shop takes here.
    store.confirm(held["id"])
    return True


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("sku")
parser.add_argument("customers", type=int)
given = parser.parse_args()
crowd = [f"customer-{attempt // 2}" for attempt in range(2 * given.customers)]
with ThreadPoolExecutor(16) as pool:
    results = pool.map(lambda customer: try_to_buy(given.sku, customer), crowd)
buyers = [customer for customer, has_bought in zip(crowd, results, strict=True) if has_bought]
print(f"{len(crowd)} attempts, {len(buyers)} units sold to {len(set(buyers))} customers")
