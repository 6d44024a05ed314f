"""The calls of a shop in Python and TypeScript."""

import uuid
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from cluster import Store
from commands import method
from loopback import TIMEOUT_S
from proxy import Proxy

Start = Callable[..., Any]
pytestmark = pytest.mark.parametrize("language", ["python", "asyncio", "typescript"])


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    """A store of its own, so that the items of these tests slow no backup of the others."""
    with Store(tmp_path_factory.mktemp("shop")) as store:
        store.start_single()
        yield store


def item(sku: str, **fields: object) -> dict[str, object]:
    return {"sku": sku, "title": "Lamp", "topic": "Home", "price_cents": 5, "stock": 3, **fields}


@pytest.fixture
def sku(node: Store) -> str:
    """A new item with 3 units, whose SKU needs escapes."""
    return str(node.call("POST", "/v1/items", item(f"{uuid.uuid4().hex},5%2C +ü"))["sku"])


def test_stock_has_line_for_each_sku(node: Store, client: Start, sku: str) -> None:
    short, long = [f"{n}" for n in range(450)], [f"{n:ü>30}" for n in range(100)]
    with Proxy(node.url, ()) as watched:
        shop = client(watched.url)
        assert (shop.ok(**method("get_stock", [])), watched.requests) == ({}, [])
        stock = shop.ok(**method("get_stock", [*short, *long, sku, sku], timeout_s=TIMEOUT_S))
    assert stock.keys() == {*short, *long, sku}
    assert all(line["sku"] == text for text, line in stock.items())
    assert [text for text, line in stock.items() if line["orderable"]] == [sku]
    assert max(len(request.path) for request in watched.requests) < 8000


def test_empty_sku_is_unknown(node: Store, client: Start, sku: str) -> None:
    shop = client(node.url)
    for skus in ([""], ["", sku], [sku, ""]):
        stock = shop.ok(**method("get_stock", skus, timeout_s=TIMEOUT_S))
        assert {text: line["orderable"] for text, line in stock.items()} == {
            text: text == sku for text in skus
        }


def test_new_items_are_listed_in_pages(node: Store, client: Start, sku: str) -> None:
    shop = client(node.url)
    since = shop.ok(**method("stock_changes", None))[-1]["next_since"]
    skus = [f"{sku[:32]}-{n}" for n in range(1001)]
    results = shop.ok(**method("create_items", [*map(item, skus), item(sku), item("X", title="")]))
    assert [result["sku"] for result in results] == [*skus, sku, "X"]
    assert [result["status"] for result in results[-3:]] == ["created", "exists", "refused"]

    pages = shop.ok(**method("stock_changes", since))
    assert len(pages) > 1
    assert sorted(line["sku"] for page in pages for line in page["items"]) == sorted(skus)
    [caught_up] = shop.ok(**method("stock_changes", pages[-1]["next_since"]))
    assert caught_up["items"] == []


def test_large_items_are_split_by_bytes(node: Store, client: Start) -> None:
    items = [item(f"large-{n}", title="x" * 100_000) for n in range(24)]
    results = client(node.url).ok(**method("create_items", items))
    assert [result["status"] for result in results] == ["refused"] * 24


def test_report_ends_hold_and_is_listed(node: Store, client: Start, sku: str) -> None:
    shop, reference = client(node.url), f"web:{sku[:32]}"
    since = shop.ok(**method("channel_order_changes", None))[-1]["next_since"]

    def report(revision: int, quantity: int) -> Any:
        fields = {"revision": revision, "lines": [{"sku": sku, "quantity": quantity}]}
        return shop.ok(**method("report_channel_order", reference, **fields, end_hold=True))

    lines = [{"sku": sku, "quantity": 3}]
    shop.ok(**method("hold_channel_order", reference, lines=lines, revision=1))
    booked = report(3, 1)
    assert (booked["status"], booked["stock"]["items"][0]["available"]) == ("booked", 2)
    assert (report(2, 2)["status"], report(4, 9)["status"]) == ("superseded", "booked_in_part")
    pages = shop.ok(**method("channel_order_changes", since))
    [order] = [order for page in pages for order in page["orders"]]
    assert (order["reference"], order["revision"]) == (reference, 4)


def test_refusal_names_sku(node: Store, client: Start, sku: str) -> None:
    shop = client(node.url)

    def hold(text: str) -> dict[str, Any]:
        return method("hold_channel_order", "web:refused", lines=[{"sku": text, "quantity": 4}])

    short = shop.fails("refused", "out_of_stock", **hold(sku))
    assert (short["sku"], short["skus"]) == (sku, [sku])
    assert shop.fails("refused", "not_found", **hold("NONE"))["sku"] == "NONE"


def test_times_are_native(node: Store, client: Start, sku: str, language: str) -> None:
    shop, reference = client(node.url), f"web:{sku[:32]}"
    line = f"'sku': '{sku}', 'quantity': 1"
    if language == "typescript":
        time, microseconds = "new Date('2025-06-01T12:00:00.123+02:00')", 1748772000123000
        fields = f"created_at: {time}, revision: {time}"
        shipped = f"[{{{line}, shipped: 1, happened_at: new Date()}}]"
        hold = f"store.holdChannelOrder('{reference}', {{lines: [{{{line}}}], {fields}}})"
        report = f"store.reportChannelOrder('{reference}', {{lines: {shipped}, {fields}}})"
        sales = f"store.getSales({{from: {time}, to: new Date()}})"
    else:
        time = "datetime.fromisoformat('2025-06-01T12:00:00.123457+02:00')"
        fields, microseconds = f"created_at={time}, revision={time}", 1748772000123457
        shipped = f"[{{{line}, 'shipped': 1, 'happened_at': datetime.now().astimezone()}}]"
        hold = f"store.hold_channel_order('{reference}', lines=[{{{line}}}], {fields})"
        report = f"store.report_channel_order('{reference}', lines={shipped}, {fields})"
        sales = f"store.get_sales(from_={time}, to=datetime.now().astimezone())"
    shop.ok("evaluate", expression=hold)
    order = shop.ok("evaluate", expression=report)
    assert (order["created_at"], order["revision"]) == ("2025-06-01T10:00:00.123Z", microseconds)
    shop.ok("evaluate", expression=sales)
