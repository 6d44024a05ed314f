"""The time limit of one call. The clients of these tests have a limit of a minute."""

import signal
import socket
import time
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

import pytest

from cluster import Store
from commands import method
from loopback import NODES, until

Start = Callable[..., Any]
LANGUAGES = ("python", "asyncio", "typescript")
# Leaves time to a loaded machine, and is less than one attempt gets without a limit.
LATE_S = 8
STOCK = method("get_stock", ["NONE"])
HOLD = method("hold_channel_order", "web:limit", lines=[], timeout_s=2)
REPORT = method("report_channel_order", "web:limit", lines=[], revision=1, timeout_s=2)

# The fixture `client` would repeat each test for each language.
pytestmark = pytest.mark.parametrize("language", ["all"])


def ask_all(shops: list[Any], *commands: dict[str, Any]) -> list[str]:
    """Gives each command to all shops at once, and returns `ok` or the error of each call."""
    for shop in shops:
        shop.ok(**method("get_stock", []))
    results = []
    for command in commands:
        began = time.monotonic()
        for shop in shops:
            shop.tell(**command)
        results += [shop.reply().get("error", "ok") for shop in shops]
        assert time.monotonic() - began < LATE_S
    return results


def start_all(client: Start, *urls: str, **options: str) -> list[Any]:
    return [client(*urls, language=language, **options) for language in LANGUAGES]


def test_limit_ends_call_to_dead_addresses(
    client: Start, unreachable: str, stack: ExitStack
) -> None:
    listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    silent = f"http://127.0.0.1:{listener.getsockname()[1]}"
    shops = start_all(client, silent, unreachable, silent)
    assert ask_all(shops, STOCK) == ["not_applied"] * 3
    assert set(ask_all(shops, {**REPORT, "timeout_s": 0.5})) <= {"not_applied", "unknown"}


@pytest.mark.parametrize("command", [STOCK, HOLD], ids=["stock", "hold"])
def test_limit_leaves_time_after_frozen_node(
    store: Store, client: Start, stack: ExitStack, command: dict[str, Any]
) -> None:
    leader = until(lambda: store.call("GET", "/v1/cluster")["leader"], "a leader exists")
    frozen = next(name for name in NODES if name != leader)
    store.processes[frozen].send_signal(signal.SIGSTOP)
    stack.callback(store.processes[frozen].send_signal, signal.SIGCONT)
    urls = (store.urls[frozen], store.urls[leader])
    # A loaded machine can miss the limit, so new processes may try again.
    assert any(ask_all(start_all(client, *urls), command) == ["ok"] * 3 for _ in range(5))


def test_only_stale_stock_needs_no_majority(store: Store, client: Start) -> None:
    for name in NODES[:2]:
        store.kill(name)
    shops = start_all(client, *(store.urls[name] for name in NODES))
    assert any(ask_all(shops, STOCK) == ["ok"] * 3 for _ in range(5))
    assert set(ask_all(shops, {**HOLD, "timeout_s": 0.5})) <= {"not_applied", "unknown"}
    strict = start_all(client, store.urls[NODES[2]], consistency="linearizable")
    assert ask_all(strict, {**STOCK, "timeout_s": 0.5}) == ["not_applied"] * 3
