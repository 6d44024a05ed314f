"""What the clients for Python and TypeScript have beyond the scenarios of all clients."""

import json
import ssl
import threading
import tomllib

import pytest

from cluster import pygmy
from commands import method
from loopback import ROOT, TIMEOUT_S, until
from proxy import answer, break_tls, lose_reply, refuse


@pytest.fixture(params=["python", "asyncio", "typescript"])
def language(request):
    return request.param


def test_methods_reach_their_routes(store, client, body):
    shop, customer = client(store.url), body["customer"]
    sku = f"{customer},50%"

    def call(*arguments, **fields):
        return shop.ok(**method(*arguments, **fields))

    item = call("create_item", title="New", topic=customer, price_cents=5, stock=1, sku=sku)["id"]
    assert call("patch_item", item, price_cents=7)["price_cents"] == 7
    assert call("patch_item_by_sku", sku, title="Newer")["title"] == "Newer"
    assert call("change_stock", item, delta=9, reason="received")["stock"] == 10
    found = [call("get_item", item)]
    assert call("get_items_by_sku", [sku]) == found
    assert call("list_items", topic=customer, in_stock=True) == found
    assert call("get_items", []) == []

    lines = [{"item": item, "quantity": 2}]
    held = call("reserve", lines=lines, customer=customer)
    extended = call("extend", held["id"], ttl_seconds=3000, if_version=held["version"])
    assert call("get_reservation", held["id"]) == extended
    shop.fails("refused", "version_mismatch", **method("release", held["id"], if_version=1))
    assert [call("release", held["id"])] == call("list_reservations", customer=customer)

    first, second = (call("place_order", lines=lines, customer=customer) for _ in range(2))
    assert call("cancel_order", first["id"], reason="late")["status"] == "cancelled"
    call("ship", second["id"], reference="DE-1")
    assert len(call("return_order", second["id"], lines=lines, restock=True)["returns"]) == 1
    rows = call("list_journal", limit=2, **{"from": first["placed_at"]})
    assert [row["kind"] for row in rows[-4:]] == ["sale", "sale", "cancellation", "return"]


def test_goods_and_money_move_separately(store, client):
    shop = client(store.url)

    def call(*arguments, **fields):
        return shop.ok(**method(*arguments, **fields))

    order = call("place_order", lines=[{"item": 3, "quantity": 3}], shipping_cents=50)["id"]
    one = [{"line": 0, "quantity": 1}]
    assert call("cancel_order", order, lines=one, refund_cents=0)["lines"][0]["cancelled"] == 1
    assert call("refund_order", order, lines=one, shipping=True)["refunded_cents"] == 53
    shipment = call("ship", order, reference="DE-1")["shipments"][0]["index"]
    for name, fields in [("unship", {"shipment": shipment}), ("refund_order", {"lines": one})]:
        shop.fails("refused", "version_mismatch", **method(name, order, if_version=1, **fields))
    assert call("unship", order, shipment=shipment)["lines"][0]["to_ship"] == 2


def test_order_grows(store, client):
    shop, lines = client(store.url), [{"item": 3, "quantity": 1}]
    order = shop.ok(**method("place_order", lines=lines))["id"]
    stale = method("edit_order", order, add=lines, if_version=1)
    shop.fails("refused", "version_mismatch", **stale)
    assert len(shop.ok(**method("edit_order", order, add=lines))["lines"]) == 2


def test_channel_order_is_held_and_reported(store, client, body):
    shop, sku = client(store.url), body["customer"]
    reference, lines = f"web:{sku}/50%", [{"sku": sku, "quantity": 2}]
    shop.ok(**method("create_item", title="Tea", topic=sku, price_cents=5, stock=2, sku=sku))
    held = shop.ok(**method("hold_channel_order", reference, lines=lines))
    assert held["reservation"]["reference"] == reference
    booked = shop.ok(**method("report_channel_order", reference, revision=1, lines=lines))
    del booked["status"], booked["stock"]
    assert shop.ok(**method("get_channel_order", reference)) == booked
    other = method("report_channel_order", reference, revision=1, lines=[])
    shop.fails("refused", "revision_conflict", **other)


def test_facts_are_booked_once_and_reported(store, client, body):
    shop, name = client(store.url), body["customer"]

    def call(*arguments, **fields):
        return shop.ok(**method(*arguments, **fields))

    def units(quantity):
        return {"lines": [{"sku": name, "quantity": quantity}], "reference": name}

    item = call("create_item", title="Tea", topic=name, price_cents=5, stock=0, sku=name)["id"]
    for dry_run, status in [(True, "booked"), (False, "booked"), (False, "already_booked")]:
        [line] = call("book_delivery", **units(12), dry_run=dry_run)["lines"]
        assert (line["status"], line["on_hand"]) == (status, 12)
    again = {"delta": 12, "reason": "received", "reference": name, "unique_reference": True}
    shop.fails("refused", "reference_taken", **method("change_stock", item, **again))

    sale = call("place_order", **units(3), channel=name, already_sold=True, handed_over=True)
    assert call("list_orders", channel=name) == [sale]
    assert call("list_orders", channel=name, actor="till") == []
    for dry_run in (True, False):
        report = call("book_count", **units(11), happened_at=sale["placed_at"], dry_run=dry_run)
        assert [(line["difference"], line["on_hand"]) for line in report["lines"]] == [(-1, 8)]

    back = {**units(1), "restock": True, "refund_cents": 4, "unique_reference": True}
    assert call("return_without_order", **back, channel=name)["refunded_cents"] == 4
    shop.fails("refused", "reference_taken", **method("return_without_order", **back, channel=name))
    [row] = call("list_sales", channel=name, by="item,channel")
    assert (row["sku"], row["sold"], row["returned"], row["available"]) == (name, 3, 1, 9)
    assert call("get_sales", channel=name)["totals"][0]["amount_cents"] == 11


def test_stock_moves_between_locations(store, client, body):
    shop, name = client(store.url), body["customer"]

    def call(*arguments, **fields):
        return shop.ok(**method(*arguments, **fields))

    def units(quantity):
        return [{"sku": name, "quantity": quantity}]

    call("put_location", name, pooled=True)
    assert [one["name"] for one in call("list_locations")] == ["main", name]
    call("create_item", title="Tea", topic=name, price_cents=5, stock=9, sku=name)
    transfer = {"from": "main", "to": name, "reference": name, "lines": units(3)}
    for dry_run, status in [(True, "booked"), (False, "booked"), (False, "already_booked")]:
        [line] = call("book_transfer", **transfer, dry_run=dry_run)["lines"]
        assert (line["status"], line["on_hand"]) == (status, 6)
    [paper] = call("list_transfers", reference=name)
    assert (paper["status"], paper["to"], paper["units"]) == ("booked", [name], 3)
    assert call("list_counts", location=name) == call("list_deliveries", location=name) == []
    item = call("add_item_codes", line["item"], codes=[f"{name}-code"])
    assert call("list_items", code=f"{name}-code") == [item]
    for dry_run, available in [(True, 9), (False, 7)]:
        call("set_safety_stocks", location=name, lines=units(2), dry_run=dry_run)
        assert [item["available"] for item in call("list_items", location=name)] == [available]
    shop.fails("refused", "wrong_state", **method("delete_location", name))

    sale = call("place_order", lines=units(3), location=name, already_sold=True, handed_over=True)
    assert call("list_orders", location=name) == [sale]
    assert [row["order"] for row in call("list_journal", location=name)] == [sale["id"]]
    [row] = call("list_sales", location=name, by="location")
    assert (row["location"], row["sold"]) == (name, 3)
    position = {**call("position"), "after": sale["version"] - 1}
    later = call("place_order", **body)["id"]
    feed = shop.ok("changes", position=position, until=sale["id"], location=name)
    assert later not in feed["ids"]
    assert call("delete_location", name) is None


def test_reorder_point_is_set_and_removed(store, client, body):
    shop, topic = client(store.url), body["customer"]
    fields = {"title": "Tea", "topic": topic, "price_cents": 5, "stock": 0, "reorder_point": 0}
    item = shop.ok(**method("create_item", **fields))
    low = method("list_items", topic=topic, reorder=True)
    assert shop.ok(**low) == [item]
    shop.ok(**method("patch_item", item["id"], reorder_point=None))
    assert shop.ok(**low) == []


def test_sale_at_till_takes_held_unit(store, client, body, language):
    shop, name = client(store.url), body["customer"]

    def call(*arguments, **fields):
        return shop.ok(**method(*arguments, **fields))

    item = call("create_item", title="Last", topic="Books", price_cents=1, stock=1)["id"]
    lines = [{"item": item, "quantity": 1}]
    expired = call("reserve", lines=lines, ttl_seconds=1)["id"]
    until(lambda: call("get_reservation", expired)["status"] == "expired", "the expiry")
    held = call("reserve", lines=lines, reference=name)
    assert call("list_reservations", reference=name) == [held]
    assert call("list_reservations", short=True) == []

    sale = {"lines": lines, "reference": name, "unique_reference": True, "already_sold": True}
    call("place_order", **sale, handed_over=True)
    again = shop.fails("refused", "reference_taken", **method("place_order", **sale))
    assert [one["id"] for one in call("list_reservations", short=True)] == [held["id"]]
    call("release", held["id"])

    confirm = method("confirm", expired, after_expiry=True)
    late = shop.fails("refused", "refund_required", **confirm)
    assert late["lines"] == [item]
    if language != "typescript":
        assert (again["class"], late["class"]) == ("ReferenceTaken", "RefundRequired")


def test_refused_lines_keep_old_hold(store, client, body, language):
    shop = client(store.url)
    limited = {"title": "Rare", "topic": "Books", "price_cents": 1, "stock": 9, "customer_limit": 2}
    item = shop.ok(**method("create_item", **limited))["id"]
    held = shop.ok(**method("reserve", **body))["id"]

    def replace(quantity):
        return method("replace_lines", held, lines=[{"item": item, "quantity": quantity}])

    replaced = shop.ok(**replace(2))
    assert [line["item"] for line in replaced["lines"]] == [item]
    reply = shop.fails("refused", "customer_limit_exceeded", **replace(3))
    assert reply["lines"] == [item]
    assert language == "typescript" or reply["class"] == "CustomerLimitExceeded"
    assert shop.ok(**method("get_reservation", held)) == replaced


def test_refusal_lists_its_lines(store, client, language):
    shop = client(store.url)
    short = {"item": 1, "quantity": 1_000_000}
    dearer = {"item": 2, "quantity": 1, "expected_price_cents": 1}
    one = shop.fails("refused", "out_of_stock", "order", body={"lines": [short]})
    both = shop.fails("refused", "price_changed", "order", body={"lines": [dearer, short]})
    assert (one["lines"], both["lines"]) == ([1], [2, 1])
    if language != "typescript":
        assert (one["class"], both["class"]) == ("OutOfStock", "PriceChanged")


def test_request_reaches_other_routes(store, client, body):
    shop, customer = client(store.url), body["customer"]
    assert shop.ok("request", method="GET", path="/v1/policy/stock")["commit_until_shipped"]
    batch = {"orders": [{**body, "idempotency_key": customer}]}
    for _ in range(2):
        shop.ok("request", method="POST", path="/v1/orders/batch", body=batch)
    page = shop.ok("request", method="GET", path="/v1/orders", query={"customer": customer})
    assert len(page["orders"]) == 1
    item = store.call("POST", "/v1/items", {"title": "Old", "topic": "Books", "price_cents": 1})
    assert shop.ok("request", method="DELETE", path=f"/v1/items/{item['id']}") is None


def test_unsafe_requests_are_not_sent(proxy, client, body):
    watched = proxy()
    shop = client(watched.url)
    for path in ("/buy/1/", "@localhost/v1/orders", "/v1/cluster/members"):
        shop.fails("usage", None, "request", method="POST", path=path)
    shop.fails("usage", None, "order", body=body, key="")
    pending = {"method": "POST", "path": "/v1/orders", "body": body, "if_version": None}
    shop.fails("usage", None, "resume", **pending, key=None, since=1)
    shop.fails("usage", None, "resume", **pending, key="k", since=None)
    assert watched.requests == []


def test_resume_keeps_version(store, proxy, client):
    held = store.call("POST", "/v1/reservations", {"lines": [{"item": 1, "quantity": 1}]})
    shop = client(proxy([lose_reply(), refuse(403, "forbidden")]).url)
    confirm = method("confirm", held["id"], if_version=held["version"], reference="r")
    pending = shop.fails("unknown", "forbidden", **confirm)["pending"]
    assert pending["if_version"] == held["version"]
    for other in ("python", "typescript"):
        order = client(store.url, language=other).ok("resume", **pending)
        assert order["reservation"] == held["id"]


def test_foreign_position_is_refused(store, client):
    shop = client(store.url)
    position = shop.ok(**method("position"))
    assert position["cluster"] == store.call("GET", "/v1/cluster")["cluster_id"]
    for wrong in ({**position, "cluster": "other"}, {**position, "after": 10**9}):
        client(store.url).fails("refused", "history_gone", "changes", position=wrong, until=0)


def test_feed_leaves_replica_without_leader(store, proxy, client, body):
    cut_off = proxy()
    consumer = client(cut_off.url, store.url)
    position = consumer.ok(**method("position"))
    page = json.dumps({"changes": [], "next_after": position["after"]})
    cut_off.routes["/v1/changes"] = answer(200, page, **{"Pygmy-Cluster-Id": position["cluster"]})
    cut_off.routes["/clusterz"] = answer(503)
    order = store.call("POST", "/v1/orders", body)
    consumer.ok("changes", position=position, until=order["id"])


@pytest.mark.parametrize("language", ["asyncio", "typescript"])
def test_cancelled_write_is_remembered(store, proxy, client, body):
    is_decided, is_cancelled, key = threading.Event(), threading.Event(), body["customer"]
    slow = proxy([lose_reply(then=lambda: (is_decided.set(), is_cancelled.wait(TIMEOUT_S)))])
    shop = client(slow.url)
    shop.tell("abort", body=body, key=key)
    assert is_decided.wait(TIMEOUT_S)
    # asyncio reports the cancellation, and TypeScript the outcome.
    assert shop.ask("now").get("error") in (None, "unknown")
    is_cancelled.set()
    assert [shop.ok("order", body=body, key=key)["id"]] == store.orders(body["customer"])
    assert slow.writes("Pygmy-Retry-Since")[-1] == slow.writes("Pygmy-Since")[0]


def test_packages_have_version_of_workspace():
    cargo = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]
    python = tomllib.loads((ROOT / "client/python/pyproject.toml").read_text())["project"]
    npm = json.loads((ROOT / "client/typescript/package.json").read_text())
    assert cargo["version"] == python["version"] == npm["version"]


def test_broken_tls_leaves_outcome_unknown(store, proxy, client, body, tmp_path):
    pygmy("certs", "init", "--dir", tmp_path)
    pygmy("certs", "issue", "proxy", "--dir", tmp_path, "--host", "127.0.0.1")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "proxy.pem", tmp_path / "proxy.key")
    broken = proxy([break_tls, refuse(403, "forbidden")], tls=tls)
    shop = client(broken.url, ca_file=str(tmp_path / "ca.pem"))
    pending = shop.fails("unknown", "forbidden", "order", body=body)["pending"]
    assert [shop.ok("resume", **pending)["id"]] == store.orders(body["customer"])


BAD_PYTHON = [
    "store.return_order(1, refund_cents=float('nan'))",
    "store.return_order(1, refund_cents=4.9)",
    "store.prepare('POST', '/v1/orders/1/return', body={'refund_cents': float('inf')})",
    "store.cancel_order(1, if_version=float('nan'))",
    "store.cancel_order(None)",
    "store.get_order('')",
    "store.get_order('.')",
    "store.get_items([None])",
    "store.get_items_by_sku([None])",
    "store.get_stock([None])",
    "store.get_stock('LAMP')",
    "store.get_stock(['LAMP'], timeout_s=0)",
    "store.hold_channel_order('web:1', lines=[], created_at=datetime(2026, 1, 1))",
    "store.report_channel_order('web:1', lines=[], revision=datetime(2026, 1, 1))",
    "store.get_sales(from_=datetime(2026, 1, 1))",
    "store.request('GET', '/v1/orders', query={'reference': float('nan')})",
    "store.request('GET', '/v1/orders', query={'customer': None})",
]
BAD_TYPESCRIPT = [
    "store.returnOrder(1, { refund_cents: Number('4,90') })",
    "store.returnOrder(1, { refund_cents: 4.9 })",
    "store.returnOrder(1, { refund_cents: () => 490 })",
    "store.placeOrder({ lines: [{ item: 1, quantity: 1, expected_price_cents: NaN }] })",
    "store.placeOrder({ lines: [{ item: 2 ** 53, quantity: 1 }] })",
    "store.patchItem(1, { customer_limit: Infinity })",
    "store.patchItem(1, { metadata: new Map([['a', 'b']]) })",
    "store.patchItem(1, { metadata: { due: new Date('soon') } })",
    "store.confirm(1, Promise.resolve({ expected_total_cents: 5 }))",
    "store.prepare('POST', '/v1/orders/1/return', { body: { refund_cents: NaN } })",
    "store.cancelOrder(1, {}, { ifVersion: NaN })",
    "store.cancelOrder(1, {}, { key: NaN })",
    "store.cancelOrder(undefined)",
    "store.getOrder('')",
    "store.getOrder('.')",
    "store.getItems([undefined])",
    "store.getStock([undefined])",
    "store.getStock('LAMP')",
    "store.getStock(['LAMP'], { timeoutMs: 0 })",
    "store.reportChannelOrder('web:1', { lines: [], revision: new Date('soon') })",
    "store.getSales({ from: new Date('soon') })",
    "store.listOrdersOf({}).next()",
    "store.listOrders({ reference: NaN }).next()",
    "store.listOrders({ customer: undefined }).next()",
    "store.listReservations({ reference: null }).next()",
    "store.request('GET', '/v1/orders', { query: { customer: undefined } })",
]


def test_bad_values_are_not_sent(proxy, client, language):
    watched = proxy()
    shop = client(watched.url)
    for expression in BAD_TYPESCRIPT if language == "typescript" else BAD_PYTHON:
        assert shop.ask("evaluate", expression=expression).get("error") == "usage", expression
    shop.fails("usage", None, "changes", position={"cluster": "c", "after": None}, until=0)
    assert watched.requests == []


@pytest.mark.parametrize("name", ["list_orders", "list_reservations"])
def test_missing_customer_lists_nothing(proxy, client, name):
    watched = proxy()
    arguments = {"name": name, "arguments": [], "fields": {"customer": None}, "if_version": None}
    assert client(watched.url).ask("method", **arguments).get("error") == "usage"
    assert watched.requests == []


@pytest.mark.parametrize("language", ["asyncio", "typescript"])
def test_concurrent_resumes_keep_their_dates(store, proxy, client, body, language):
    new, watched = client(store.url).ok("prepare", body=body), proxy()
    old = {**new, "cluster": "1" * 32}
    # The calls overlap while they compare the addresses.
    shop = client(watched.url, watched.url)
    if language == "typescript":
        both = f"Promise.allSettled({json.dumps([old, new])}.map((one) => store.resume(one)))"
    else:
        both = f"asyncio.gather(*map(store.resume, {[old, new]}))"
    shop.ask("evaluate", expression=both)
    assert old["cluster"] in watched.writes("Pygmy-Since-Cluster")


def test_unknown_route_is_refused(store, client):
    client(store.url).fails("refused", "not_found", "request", method="POST", path="/v1/missing")
