"""The connection to Pygmy, and the two jobs that keep its stock in line with the orders."""

import logging
import os

from django.db.models import F
from pygmy_client import Client, PygmyError

from .models import Order

# Begin Pygmy
store = Client(os.environ["PYGMY_URL"], token=os.environ["SHOP_TOKEN"], timeout_s=5)


def send_outbox() -> None:
    for order in Order.objects.exclude(state="unpaid").filter(reported__lt=F("revision")):
        lines = [] if order.state == "cancelled" else order.lines
        if order.state == "shipped":
            lines = [dict(x, shipped=x["quantity"], happened_at=order.shipped_at) for x in lines]
        try:
            reply = store.report_channel_order(
                f"webshop:{order.key}", lines=lines, revision=order.revision, end_hold=True
            )
            Order.objects.filter(id=order.id).update(reported=order.revision)
            if reply["status"] != "booked":
                logging.warning("order %s is %s", order.id, reply["status"])
        except PygmyError as error:
            logging.error("order %s stays in the outbox: %s", order.id, error)


def compare() -> list[str]:
    """Puts what Pygmy has lost into the outbox, and returns what the shop has lost."""
    pages = store.channel_order_changes()
    theirs = {order["reference"]: order["revision"] for page in pages for order in page["orders"]}
    ours = {f"webshop:{order.key}": order for order in Order.objects.all()}
    behind = [order.id for name, order in ours.items() if theirs.get(name, 0) < order.reported]
    Order.objects.filter(id__in=behind).update(reported=0)
    return [name for name in theirs if name not in ours or ours[name].revision < theirs[name]]


# End Pygmy
