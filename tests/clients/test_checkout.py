"""The programs of examples/checkout: after each fault, a payment has an order or a refund."""

import subprocess
import threading

import pytest

from cluster import INSTALLED, RUST_PROGRAM
from loopback import ROOT, TIMEOUT_S, until
from proxy import Proxy, answer, lose_reply, refuse, replay

EXAMPLES = {
    "rust": [RUST_PROGRAM.with_name("checkout")],
    "python": [INSTALLED / "python/bin/python", "-Iu", ROOT / "examples/checkout/checkout.py"],
    "typescript": ["node", INSTALLED / "typescript/checkout.ts"],
}


class Checkout:
    """A running example."""

    def __init__(self, process, log):
        self.process, self.log = process, log

    def result(self):
        """Returns the number of payments and of refunds."""
        assert self.process.wait(TIMEOUT_S) == 0, self.log.read_text()
        return tuple(self.log.read_text().count(word) for word in ("Paid ", "Refunded "))


@pytest.fixture(params=EXAMPLES)
def checkout(request, stack, body, tmp_path):
    def start(url):
        command, log = [*EXAMPLES[request.param], url, body["customer"], "1:1:1"], tmp_path / "log"
        with log.open("w") as file:
            process = stack.enter_context(subprocess.Popen(command, stdout=file, stderr=file))
        stack.callback(process.kill)
        return Checkout(process, log)

    return start


def confirmations(*faults):
    """Returns the script of a proxy with these faults for confirmations only."""
    left = list(faults)

    def fault(request):
        return left.pop(0)(request) if left and "confirm" in request.path else request.relay()

    return iter(lambda: fault, None)


def test_unknown_outcome_ends_with_order(store, proxy, checkout, body):
    lossy = proxy(confirmations(lose_reply(), answer(405), refuse(500, "internal", "applied")))
    assert checkout(lossy.url).result() == (1, 0)
    assert len(store.orders(body["customer"])) == 1


def test_absent_store_ends_with_order(store, proxy, checkout, body, stack):
    address, has_left = proxy(), threading.Event()

    def leave(request):
        address.shutdown()
        address.socket.close()
        has_left.set()
        answer(405)(request)

    def has_found_nobody():
        return shop.log.read_text().count("Trying again") > 1 or shop.process.poll()

    address.script = confirmations(leave)
    shop = checkout(address.url)
    assert has_left.wait(TIMEOUT_S)
    until(has_found_nobody, "the next call fails, too")
    stack.enter_context(Proxy(store.url, (), port=address.server_port))
    assert shop.result() == (1, 0)
    assert len(store.orders(body["customer"])) == 1


def test_ended_reservation_is_refunded(store, proxy, checkout, body):
    def release(request):
        store.call("DELETE", request.path.removesuffix("/confirm"))

    assert checkout(proxy(confirmations(release)).url).result() == (2, 1)
    assert len(store.orders(body["customer"])) == 1


def test_restore_is_refunded(restored, proxy, checkout, body):
    other, taken = {**body, "customer": "bob"}, []

    def restore(request):
        """Another customer gets the number of the reservation."""
        held = restored.call("POST", "/v1/reservations", other)["id"]
        taken.append(request.path == f"/v1/reservations/{held}/confirm")
        restored.pass_index(int(request.server.writes("Pygmy-Since")[0]) + 5)
        request.server.switch(restored.url)

    assert checkout(proxy(confirmations(restore)).url).result() == (2, 1)
    assert (taken, restored.orders("bob")) == ([True], [])
    assert len(restored.orders(body["customer"])) == 1


def test_restore_before_prepare_sells_own_cart(restored, proxy, checkout, body):
    def restore(request):
        """Another customer gets the number of the reservation."""
        reserved = replay(request)
        restored.call("POST", "/v1/reservations", {**body, "customer": "bob"})
        request.server.target = restored.url
        reserved(request)

    assert checkout(proxy([restore]).url).result() == (1, 0)
    assert restored.orders("bob") == []
    assert len(restored.orders(body["customer"])) == 1
