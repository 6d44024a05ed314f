"""The scenarios that each client must pass. The store decides: it has each order once."""

import itertools
import json
import socket

import pytest

from loopback import NODES, until
from proxy import answer, lose_reply, lose_request, refuse, replay

FORGOTTEN = "idempotency_key_forgotten"
# The refusal ends the call at once, but says nothing about the first attempt.
LEFT_UNKNOWN = (lose_reply(), refuse(403, "forbidden"))


def place(store, body, count):
    return [store.call("POST", "/v1/orders", body)["id"] for _ in range(count)]


def feed_end(store):
    """Returns a position after all confirmed writes."""
    newest = store.call("POST", "/v1/orders", {"lines": [{"item": 1, "quantity": 1}]})
    return {"cluster": store.call("GET", "/v1/cluster")["cluster_id"], "after": newest["index"]}


def test_lost_replies_book_once(store, proxy, client, body):
    faults = [lose_reply(), refuse(429, "rate_limited"), answer(502), lose_reply()]
    lossy = proxy(faults)
    order = client(lossy.url).ok("order", body=body)
    assert store.orders(body["customer"]) == [order["id"]]
    assert len(set(lossy.writes("Idempotency-Key"))) == 1
    since, *later = lossy.writes("Pygmy-Since")
    assert 0 < int(since) < order["index"]
    assert set(later) == {None}
    assert lossy.writes("Pygmy-Retry-Since") == [None] + [since] * len(later)


def test_key_decides_whether_calls_are_one_write(store, client, body):
    shop, key = client(store.url), body["customer"]
    orders = [shop.ok("order", body=body)["id"] for _ in range(2)]
    orders.append(shop.ok("order", body=body, key=key)["id"])
    assert shop.ok("order", body=body, key=key)["id"] == orders[2]
    assert store.orders(body["customer"]) == orders
    other = {**body, "reference": "other"}
    reply = shop.ask("order", body=other, key=key)
    assert reply["code"] == "idempotency_key_reused"


def test_only_recorded_refusal_settles_lost_attempt(store, proxy, client, body):
    lossy = proxy([refuse(403, "forbidden"), lose_reply(), *LEFT_UNKNOWN])
    shop = client(lossy.url)
    shop.fails("refused", "forbidden", "order", body=body)
    reply = shop.fails("unknown", "forbidden", "order", body=body)
    assert "Nothing was changed" not in reply["message"]
    # The retry of this write is the first attempt that reaches the store.
    lossy.script = iter([lose_request])
    too_many = {**body, "lines": [{"item": 1, "quantity": 1_000_000}]}
    assert shop.fails("refused", "out_of_stock", "order", body=too_many)["pending"] is None
    assert len(store.orders(body["customer"])) == 1


@pytest.mark.parametrize("fault", [lose_reply(), lose_request], ids=["applied", "not_applied"])
def test_unknown_outcome_resumes_in_any_process(store, proxy, client, body, fault):
    lossy = proxy([fault, refuse(401, "unauthenticated")])
    reply = client(lossy.url).fails("unknown", "unauthenticated", "order", body=body)
    order = client(store.url).ok("resume", **reply["pending"])
    assert client(store.url, language="rust").ok("resume", **reply["pending"]) == order
    assert store.orders(body["customer"]) == [order["id"]]


def test_deadline_leaves_outcome_unknown(store, proxy, client, body):
    lossy = proxy(itertools.repeat(lose_request))
    reply = client(lossy.url, timeout_s=1).ask("order", body=body)
    # A stalled machine can use up the time before the first connection.
    assert reply["error"] == "unknown" or not lossy.writes("Idempotency-Key"), reply
    assert len(lossy.writes("Idempotency-Key")) < 8, "the pauses grow"


def test_foreign_replies_prove_nothing(proxy, client, body):
    other = proxy()
    faults = [answer(200, "<html>"), answer(307, Location=f"{other.url}/v1/orders"), answer(404)]
    faults += [answer(200, "{}"), answer(204), answer(403, '{"outcome": "not_applied"}')]
    foreign = proxy([*faults, refuse(500, "internal", "applied")])
    shop = client(foreign.url, token="pygmy_secret")
    for _ in faults:
        assert "pygmy_secret" not in json.dumps(shop.fails("unknown", None, "order", body=body))
    shop.fails("applied", "internal", "order", body=body)
    assert set(foreign.writes("Authorization")) == {"Bearer pygmy_secret"}
    assert other.requests == []


def test_reply_to_another_request_is_discarded(store, proxy, client, body):
    mixing, other = proxy(), {**body, "customer": f"other-{body['customer']}"}
    shop = client(mixing.url)
    foreign = shop.ok("order", body=other)["id"]
    write = mixing.requests[-1]
    orders = []
    # A proxy may remove the request id, or the echo.
    for without in ("x-request-id", "pygmy-echo"):
        mixing.script = iter([replay(write, [without])])
        orders.append(shop.ok("order", body=body)["id"])
    assert store.orders(body["customer"]) == orders

    shop.ok("get_order", id=foreign)
    path, wrong = f"/v1/orders/{orders[0]}", replay(mixing.requests[-1])
    mixing.routes[path] = lambda request: (mixing.routes.clear(), wrong(request))
    assert shop.ok("get_order", id=orders[0])["id"] == orders[0]


def test_cache_may_answer_equal_read(store, proxy, client, body):
    cache, orders = proxy(), place(store, body, 1)
    client(cache.url, language="rust").ok("get_order", id=orders[0])
    cache.routes[f"/v1/orders/{orders[0]}"] = replay(cache.requests[-1])
    assert client(cache.url).ok("get_order", id=orders[0])["id"] == orders[0]


def test_own_key_may_have_earlier_attempts(store, proxy, client, body, unreachable):
    key = body["customer"]
    order = client(store.url).ok("order", body=body, key=key)
    client(unreachable, timeout_s=1).fails("unknown", None, "order", body=body, key=key)
    refusing = proxy([refuse(401, "unauthenticated")])
    shop = client(refusing.url)
    shop.fails("unknown", "unauthenticated", "order", body=body, key=key)
    assert shop.ok("order", body=body, key=key) == order
    # No process can have placed these.
    assert shop.ask("order", body={"lines": []}, key=f"{key}-1")["error"] == "refused"
    too_many = {"lines": [{"item": 1, "quantity": 1_000_000}]}
    shop.fails("refused", "out_of_stock", "order", body=too_many, key=f"{key}-2")


def test_prepared_write_is_booked_once(store, client, body, unreachable):
    cut_off, shop = client(unreachable, timeout_s=1), client(store.url)
    cut_off.fails("not_applied", None, "prepare", body=body)
    pending = shop.ok("prepare", body=body)
    assert store.orders(body["customer"]) == []
    order = client(store.url).ok("resume", **pending)
    assert cut_off.fails("unknown", None, "resume", **pending)["pending"] == pending
    store.forget(pending["key"], body, pending["since"])
    shop.fails("unknown", FORGOTTEN, "resume", **pending)
    assert store.orders(body["customer"]) == [order["id"]]


def test_restored_store_refuses_only_old_writes(store, restored, proxy, client, body):
    address = proxy(LEFT_UNKNOWN)
    shop, idle, preparing = (client(address.url) for _ in range(3))
    pending = shop.fails("unknown", "forbidden", "order", body=body)["pending"]
    prepared = preparing.ok("prepare", body=body)
    restored.pass_index(idle.ok("order", body=body)["index"])
    for url in (restored.url, restored.start_facade("facade", restored.url)):
        address.switch(url)
        shop.fails("unknown", FORGOTTEN, "order", body=body, key=pending["key"])
        for old in (pending, prepared):
            assert shop.fails("unknown", FORGOTTEN, "resume", **old)["pending"] == old
    orders = [one.ok("order", body=body)["id"] for one in (idle, shop)]
    orders.append(shop.ok("resume", **preparing.ok("prepare", body=body))["id"])
    assert restored.orders(body["customer"]) == orders


@pytest.mark.parametrize("language", ["all"])
def test_machine_that_is_off_is_skipped(store, client, body, stack):
    # With a full backlog, the kernel answers no further connection.
    off = stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
    stack.enter_context(socket.create_connection(off.getsockname()))
    urls, [order] = (f"127.0.0.1:{off.getsockname()[1]}", store.url), place(store, body, 1)
    late = {"rust", "python", "asyncio", "typescript"}

    # A loaded machine can miss the deadline, so a client may try again with a new process.
    def are_in_time():
        shops = {name: client(*urls, language=name, timeout_s=5) for name in late}
        for shop in shops.values():
            shop.tell("get_order", id=order)
        late.difference_update(name for name, shop in shops.items() if "ok" in shop.reply())
        return not late

    assert any(are_in_time() for _ in range(5)), late


def test_unreachable_address_is_skipped(store, client, body, unreachable):
    client(unreachable).fails("not_applied", None, "order", body=body)
    order = client(unreachable, store.url).ok("order", body=body)
    assert client(unreachable, store.url).ok("get_order", id=order["id"]) == order
    assert store.orders(body["customer"]) == [order["id"]]


def test_killed_leader_loses_and_doubles_nothing(store, proxy, client, body):
    position, nodes = feed_end(store), [store.urls[name] for name in NODES]
    leader = store.urls.get(store.call("GET", "/v1/cluster")["leader"])
    nodes.sort(key=lambda url: url != leader)
    direct, consumer = client(*nodes), client(*nodes)
    orders = [direct.ok("order", body=body)["id"]]
    assert consumer.ok("changes", position=position, until=orders[0])["ids"] == orders

    # The leader commits the order, and is killed before its reply.
    script = iter([lose_reply(then=store.kill_leader)])
    shop = client(*(proxy(script, url).url for url in nodes))
    orders += [one.ok("order", body=body)["id"] for one in (shop, direct, shop)]
    assert len(store.processes) == len(NODES), "two nodes and the facade are left"
    assert store.orders(body["customer"]) == orders
    assert consumer.ok("changes", position=position, until=orders[-1])["ids"] == orders[1:]


def test_forgotten_key_books_no_second_order(store, proxy, client, body):
    idle, shop = client(store.url), client(proxy(LEFT_UNKNOWN).url)
    idle.ok("order", body=body)
    pending = shop.fails("unknown", "forbidden", "order", body=body)["pending"]
    store.forget(pending["key"], body, pending["since"])

    shop.fails("unknown", FORGOTTEN, "order", body=body, key=pending["key"])
    reply = client(store.url).fails("unknown", FORGOTTEN, "resume", **pending)
    assert reply["pending"] == pending
    assert len(store.orders(body["customer"])) == 2

    # The index of this client is too old for a new write, too. It takes a newer one. Only an
    # election during its first attempt can leave the outcome unknown.
    reply = idle.ask("order", body=body)
    assert reply.get("error") in (None, "unknown"), reply
    assert len(store.orders(body["customer"])) == 2 + ("ok" in reply)


def test_restored_store_is_recognized(store, restored, proxy, client, body):
    # The restored log must end before the indexes that the clients have seen.
    place(store, body, 20)
    position, address = feed_end(store), proxy()
    shop, reader = client(address.url), client(address.url, consistency="session")
    shop.ok("order", body=body)
    # A session is only sure to see its own writes.
    lost = reader.ok("order", body=body)["id"]
    reader.ok("get_order", id=lost)
    consumer = client(address.url)
    consumer.ok("changes", position=position, until=lost)
    address.script = iter(LEFT_UNKNOWN)
    pending = shop.fails("unknown", "forbidden", "order", body=body)["pending"]
    consumer.ok("changes", position=position, until=lost + 1)

    address.switch(restored.url)
    client(address.url).fails("unknown", FORGOTTEN, "resume", **pending)
    assert restored.orders(body["customer"]) == []
    reader.fails("refused", "index_ahead", "get_order", id=lost)
    reader.fails("refused", "not_found", "get_order", id=lost)
    order = shop.ok("order", body=body)
    assert restored.orders(body["customer"]) == [order["id"]]

    # The position of the consumer exists again, with other changes.
    end = feed_end(store)["after"]
    until(lambda: feed_end(restored)["after"] > end, "the restored log is longer")
    consumer.fails("refused", "history_gone", "changes", position=position, until=lost + 2)


def test_addresses_of_two_clusters_are_refused(store, restored, client, body):
    def is_refused():
        before = store.orders(body["customer"])
        reply = client(store.url, restored.url).ask("order", body=body)
        # A client does not compare an address that replies late.
        if reply.get("error") != "refused":
            return False
        assert "several clusters" in reply["message"]
        assert store.orders(body["customer"]) == before
        return True

    until(is_refused, "the addresses are refused")


def test_session_reads_name_own_write(store, proxy, client, body):
    watched = proxy()
    shop = client(watched.url, consistency="session")
    order = shop.ok("order", body=body)
    assert shop.ok("get_order", id=order["id"]) == order
    headers = watched.requests[-1].headers
    assert headers["Pygmy-Consistency"] == "session"
    assert int(headers["Pygmy-Min-Index"]) >= order["index"]


def test_pages_have_each_row_once(store, client, body):
    orders = place(store, body, 5)
    assert client(store.url).ok("orders", customer=body["customer"], limit=2) == orders


def test_guest_sees_no_orders(store, client, body, language):
    place(store, body, 1)
    shop = client(store.url)
    for guest in (None, ""):
        reply = shop.ask("orders", customer=guest, limit=9)
        assert reply == {"ok": []} if language == "rust" else reply.get("error") == "usage"


def test_feed_resumes_in_another_process(store, client, body):
    position, orders = feed_end(store), place(store, body, 2)
    first = client(store.url).ok("changes", position=position, until=orders[-1])
    later = place(store, body, 2)
    second = client(store.url).ok("changes", position=first["position"], until=later[-1])
    assert (first["ids"], second["ids"]) == (orders, later)


def test_checkout_survives_lost_replies(store, proxy, client):
    before = store.call("GET", "/v1/items/3")
    lossy = proxy([lose_reply(), None] * 3)
    order = client(lossy.url).ok("checkout", items=[3, 2])
    assert [line["item"] for line in order["lines"]] == [3, 2]
    assert (order["fulfillment"], len(order["shipments"])) == ("shipped", 1)
    item = store.call("GET", "/v1/items/3")
    assert (item["on_hand"], item["reserved"]) == (before["on_hand"] - 1, 0)


def test_tls_needs_authority_and_token(secured, client, body):
    url, options = secured
    shop = client(url, **options)
    order = shop.ok("order", body=body)
    assert shop.ok("orders", customer=body["customer"], limit=1) == [order["id"]]
    client(url, ca_file=options["ca_file"]).fails("refused", "unauthenticated", "order", body=body)
    reply = client(url, token=options["token"]).fails("not_applied", None, "order", body=body)
    assert "certificate" in reply["message"]
    assert options["token"].strip() not in reply["message"]


def test_authority_means_tls(secured, proxy, client, body, capfd):
    url, options = secured
    client(url.removeprefix("https://"), **options).ok("order", body=body)
    plain = proxy()
    shop = client(plain.url, **options).process
    shop.communicate(json.dumps({"do": "order", "body": body}) + "\n")
    assert "http:// is not encrypted" in capfd.readouterr().err
    assert plain.requests == []


def test_error_page_without_echo_proves_nothing(store, proxy, client, body):
    def error_page(request):
        """nginx requests its page from the store, and removes the echo."""
        lose_reply()(request)
        request.command, request.path = "GET", "/missing.html"
        replay(request, ["pygmy-echo"])(request)

    shop = client(proxy([error_page]).url)
    pending = shop.fails("unknown", "not_found", "order", body=body)["pending"]
    assert [shop.ok("resume", **pending)["id"]] == store.orders(body["customer"])
