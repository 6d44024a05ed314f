"""The suite of all clients; scripts/build/client-libraries.sh runs it with the installed packages.

Each client has a thin program. Its last argument is a JSON object with `urls`, `timeout_s`,
`token`, `ca_file` and `consistency`. It answers each line of JSON on its input with one line:

    do          with             `ok` is
    order       body, key        the order
    prepare     body             the pending write of an order
    resume      a pending write  the order
    checkout    items            the shipped order
    get_order   id               the order
    orders      customer, limit  the numbers of the orders of all pages
    changes     position, until  `ids` of changed orders up to `until`, and the `position` there

A failure has `error`, `code`, `message` and `pending` in place of `ok`. `error` is `refused`, or
else the outcome. The programs for Python and TypeScript also have `method`, `request` and `abort`,
and `evaluate` for an expression with values that JSON lacks.
"""

import contextlib
import json
import select
import socket
import subprocess
import uuid
from pathlib import Path

import pytest

from cluster import INSTALLED, RUST_PROGRAM, Store, pygmy
from loopback import TIMEOUT_S
from proxy import Proxy

PYTHON = [INSTALLED / "python/bin/python", "-I", Path(__file__).with_name("program.py")]
PROGRAMS = {
    "rust": [RUST_PROGRAM],
    "python": [*PYTHON, "blocking"],
    "asyncio": [*PYTHON, "async"],
    "typescript": ["node", INSTALLED / "typescript/program.mjs"],
}


class Program:
    def __init__(self, process):
        self.process = process

    def tell(self, do, **fields):
        print(json.dumps({"do": do, **fields}), file=self.process.stdin, flush=True)

    def reply(self):
        assert select.select([self.process.stdout], [], [], 2 * TIMEOUT_S)[0], "the program hangs"
        return json.loads(self.process.stdout.readline())

    def ask(self, do, **fields):
        self.tell(do, **fields)
        return self.reply()

    def ok(self, do, **fields):
        reply = self.ask(do, **fields)
        assert "ok" in reply, reply
        return reply["ok"]

    def fails(self, error, code, do, **fields):
        reply = self.ask(do, **fields)
        assert (reply.get("error"), reply.get("code")) == (error, code), reply
        return reply


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    with Store(tmp_path_factory.mktemp("cluster")) as store:
        store.start_cluster()
        for number in (1, 2, 3):
            item = {"title": "A book", "topic": "Books", "price_cents": number, "stock": 100_000}
            assert store.call("PUT", f"/v1/items/{number}", item)["id"] == number
        policy = store.call("PUT", "/v1/policy/stock", {"commit_until_shipped": True})
        assert policy["commit_until_shipped"]
        yield store


@pytest.fixture
def store(cluster):
    """The cluster of all tests, with all its nodes."""
    cluster.start_nodes()
    return cluster


@pytest.fixture(scope="session")
def secured(tmp_path_factory):
    """The address of a store with TLS and tokens, and the options of its clients."""
    with Store(tmp_path_factory.mktemp("secured")) as store:
        options = store.start_secured()
        yield store.url, options


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def restored(store, stack, tmp_path):
    """A new store from a backup of the cluster, which keeps running."""
    pygmy("backup", tmp_path / "store.backup", "--url", store.url, "--timeout", TIMEOUT_S)
    restored = stack.enter_context(Store(tmp_path))
    restored.start_restored(tmp_path / "store.backup")
    return restored


@pytest.fixture
def unreachable():
    """An address that refuses connections."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{held.getsockname()[1]}"


@pytest.fixture(params=PROGRAMS)
def language(request):
    return request.param


@pytest.fixture
def client(language, stack):
    """Starts a process with a client of these addresses."""

    def start(*urls, language=language, timeout_s=TIMEOUT_S, env=None, **options):
        options = json.dumps({"urls": urls, "timeout_s": timeout_s, **options})
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        command = [*PROGRAMS[language], options]
        process = stack.enter_context(subprocess.Popen(command, env=env, **pipes))
        stack.callback(process.kill)
        return Program(process)

    return start


@pytest.fixture
def proxy(store, stack):
    """Starts a proxy with these faults; by default, of the facade."""

    def start(script=(), target=store.url, tls=None):
        return stack.enter_context(Proxy(target, script, tls))

    return start


@pytest.fixture
def body():
    """An order of a new customer."""
    return {"lines": [{"item": 1, "quantity": 1}], "customer": uuid.uuid4().hex}
