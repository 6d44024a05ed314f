"""The requests of customers, of the payment provider and of the warehouse."""

from contextlib import suppress

from django.db import transaction
from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.utils import timezone
from django.views.decorators.http import require_POST
from pygmy_client import PygmyError, Refused, Unavailable

from .catalog import PRODUCTS, lines_of
from .models import Order
from .stock import store

# The states from which an order can reach each state.
EARLIER_STATES = {"paid": ["unpaid"], "shipped": ["paid"], "cancelled": ["unpaid", "paid"]}


def listing(request: HttpRequest) -> JsonResponse:
    offered = dict.fromkeys(PRODUCTS, True)
    # Begin Pygmy
    with suppress(Unavailable):
        found = store.get_stock(sku for parts in PRODUCTS.values() for sku in parts)
        for name, parts in PRODUCTS.items():
            offered[name] = all(found[sku]["max_quantity"] >= parts[sku] for sku in parts)
    # End Pygmy
    return JsonResponse(offered)


@require_POST
def create_order(request: HttpRequest) -> JsonResponse:
    cart = request.POST.getlist("product")
    if not cart or not PRODUCTS.keys() >= set(cart):
        return JsonResponse({"error": "unknown_product"}, status=400)
    return JsonResponse({"order": Order.objects.create(lines=lines_of(cart)).id})


@require_POST
def checkout(request: HttpRequest, number: int) -> JsonResponse:
    order = get_object_or_404(Order, id=number, state="unpaid")
    # Begin Pygmy
    try:
        store.hold_channel_order(f"webshop:{order.key}", lines=order.lines, revision=order.revision)
    except Refused as error:
        return JsonResponse({"error": error.code, "sku": error.sku}, status=409)
    except PygmyError:
        return JsonResponse({"error": "try_again"}, status=503)
    # End Pygmy
    return JsonResponse({"pay_at": f"/orders/{order.id}/paid"})


@require_POST
@transaction.atomic
def change_state(request: HttpRequest, number: int, state: str) -> JsonResponse:
    locked = Order.objects.select_for_update()
    order = get_object_or_404(locked, id=number, state__in=EARLIER_STATES.get(state, []))
    order.state = state
    if state == "shipped":
        order.shipped_at = timezone.now()
    order.save()
    return JsonResponse({"state": state})
