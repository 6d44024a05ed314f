"""What the tests of a shop do with mocks. test_packages.py runs this with the installed client."""

# ruff: noqa: PT027

import unittest
from unittest import mock

import pygmy_client
from pygmy_client import AsyncClient, Client, NotFound, OutOfStock, PygmyError, Refused


class Mocks(unittest.IsolatedAsyncioTestCase):
    def test_mock_accepts_correct_calls(self) -> None:
        store = mock.create_autospec(Client, instance=True)
        store.hold_channel_order("web:1", lines=[], timeout_s=1)
        store.hold_channel_order.assert_called_once_with("web:1", lines=[], timeout_s=1)
        store.get_stock(["LAMP"])
        store.stock_changes()
        store.list_orders(from_="2026-01-01", customer="ada")

    def test_mock_refuses_wrong_calls(self) -> None:
        for kind in (Client, AsyncClient):
            store = mock.create_autospec(kind, instance=True)
            with self.assertRaisesRegex(TypeError, "reference"):
                store.hold_channel_order(lines=[])
            with self.assertRaisesRegex(TypeError, "revision"):
                store.report_channel_order("web:1", lines=[])
            with self.assertRaisesRegex(TypeError, "created"):
                store.hold_channel_order("web:1", lines=[], created="today")

    async def test_asynchronous_mock_is_awaited(self) -> None:
        store = mock.create_autospec(AsyncClient, instance=True)
        store.get_stock.return_value = {}
        assert await store.get_stock(["LAMP"]) == {}

    def test_errors_need_only_message(self) -> None:
        for kind in vars(pygmy_client).values():
            if isinstance(kind, type) and issubclass(kind, PygmyError):
                assert str(kind("x")) == "x"
        plain, named = OutOfStock("x"), OutOfStock("x", sku="LAMP")
        assert (plain.code, plain.sku, plain.lines) == ("out_of_stock", None, [])
        assert (named.sku, [line["sku"] for line in named.lines]) == ("LAMP", ["LAMP"])
        assert (NotFound("x").code, Refused("x").code) == ("not_found", "refused")


unittest.main()
