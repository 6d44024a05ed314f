"""The shop's own tests, each against a real node."""

from unittest import mock

from django.test import TestCase
from pygmy_client import Client, Unavailable
from pygmy_client.testing import TemporaryStore

from . import stock, views
from .models import Order

ITEMS = [
    {"sku": "LAMP", "title": "Lamp", "topic": "Home", "price_cents": 4900, "stock": 2},
    {"sku": "BULB", "title": "Bulb", "topic": "Home", "price_cents": 300, "stock": 3},
]


class ShopTest(TestCase):
    def setUp(self):
        node = self.enterContext(TemporaryStore())
        for module in (stock, views):
            self.enterContext(mock.patch.object(module, "store", node.client))
        node.client.create_items(ITEMS)

    def test_cancellation_frees_the_hold(self):
        number = self.order("set", then=["checkout"])
        assert self.available() == {"LAMP": 1, "BULB": 1}
        self.client.post(f"/orders/{number}/cancelled")
        stock.send_outbox()
        assert self.available() == {"LAMP": 2, "BULB": 3}

    def test_unpaid_order_keeps_its_hold(self):
        Order.objects.get(id=self.order("lamp", then=["checkout"])).save()
        stock.send_outbox()
        assert self.available()["LAMP"] == 1

    def test_bundle_needs_all_parts(self):
        self.order("bulb", "bulb", then=["checkout"])
        assert self.client.get("/").json() == {"lamp": True, "bulb": True, "set": False}
        refusal = self.client.post(f"/orders/{self.order('set')}/checkout")
        assert refusal.json() == {"error": "out_of_stock", "sku": "BULB"}

    def test_change_during_a_report_is_sent(self):
        number = self.order("lamp", then=["checkout", "paid"])
        report = stock.store.report_channel_order

        def cancel_and_report(*args, **kwargs):
            self.client.post(f"/orders/{number}/cancelled")
            return report(*args, **kwargs)

        with mock.patch.object(stock, "store", mock.Mock(report_channel_order=cancel_and_report)):
            stock.send_outbox()
        assert self.available()["LAMP"] == 1
        stock.send_outbox()
        assert self.available()["LAMP"] == 2

    def test_refused_report_holds_up_no_other(self):
        Order.objects.create(state="paid", lines=[{"sku": "BULB", "quantity": -1}])
        self.order("lamp", then=["paid"])
        with self.assertLogs(level="ERROR"):
            stock.send_outbox()
        assert self.available()["LAMP"] == 1

    def test_oversold_order_is_logged(self):
        self.order("lamp", "lamp", "lamp", then=["paid"])
        with self.assertLogs(level="WARNING") as logs:
            stock.send_outbox()
        assert "booked_in_part" in logs.output[0]

    def test_listing_survives_an_outage(self):
        store = mock.create_autospec(Client, instance=True)
        store.get_stock.side_effect = Unavailable("down")
        with mock.patch.object(views, "store", store):
            assert self.client.get("/").json() == {"lamp": True, "bulb": True, "set": True}

    def order(self, *cart, then=()):
        number = self.client.post("/orders", {"product": cart}).json()["order"]
        for step in then:
            assert self.client.post(f"/orders/{number}/{step}").status_code == 200
        return number

    def available(self):
        found = stock.store.get_stock(["LAMP", "BULB"])
        return {sku: line["available"] for sku, line in found.items()}
