"""Places an order with a client that openapi-python-client made; for `make clients-check`."""

import sys
import uuid

from shop import Client
from shop.api.items import put_item
from shop.api.orders import get_order, place_order
from shop.models import NewOrder, NewOrderLine, Problem, PutItem

# An EAN, which needs more than 32 bits.
ITEM = 4006381333931


def expect(holds, what):
    """Fails unless the condition holds."""
    if not holds:
        raise SystemExit(f"not true: {what}")


def place(client, quantity):
    """Places an order for some pens."""
    line = NewOrderLine(item=ITEM, quantity=quantity, expected_price_cents=1250)
    order = NewOrder(lines=[line], customer="ada")
    return place_order.sync(client=client, body=order, idempotency_key=str(uuid.uuid4()))


def main(url):
    """Creates an item, orders it and reads the order."""
    client = Client(base_url=url)
    pen = PutItem(title="Pen", topic="Python", price_cents=1250, stock=5)
    created = put_item.sync(ITEM, client=client, body=pen)
    expect(not isinstance(created, Problem), created)

    placed = place(client, 2)
    expect(not isinstance(placed, Problem), placed)
    read = get_order.sync(placed.id, client=client)
    expect(read == placed, "the order is read as it was placed")
    expect(read.total_cents == 2500, "the total is 2500")
    expect(read.lines[0].item == ITEM, "the item keeps its number")
    expect(read.placed_at.year > 2000, "the time is parsed")

    refused = place(client, 1000)
    expect(isinstance(refused, Problem), "there are not enough units")
    expect(refused.code == "out_of_stock" and refused.available == 3, refused)
    print(f"order {placed.id}")


main(sys.argv[1])
