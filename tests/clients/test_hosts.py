"""The clients in the servers that host a shop, and behind nginx."""

import itertools
import json
import os
import signal
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from cluster import INSTALLED, pygmy
from loopback import TIMEOUT_S, free_address, send, until
from proxy import lose_reply

PYTHON = INSTALLED / "python/bin/python"
GUNICORN = [PYTHON, "-m", "gunicorn", "--no-control-socket", "--preload", "-b", "127.0.0.1:PORT"]
UVICORN = [PYTHON, "-m", "uvicorn", "--lifespan=off", "--host=127.0.0.1", "--port=PORT"]
# The command of each host, and the workers that must have sold.
HOSTS = {
    "gunicorn": ([*GUNICORN, "--workers=4", "shop:wsgi"], 2),
    "loop_per_call": ([*GUNICORN, "--threads=2", "shop:loop_per_call"], 1),
    "uvicorn": ([*UVICORN, "shop:asgi"], 1),
    "node_cluster": (["node", INSTALLED / "typescript/shop.mjs", "PORT"], 2),
}
CUSTOMERS = 60
AT_ONCE = 6
# The `error_page` below each path.
ERROR_PAGES = {
    "static": "@static",
    "missing": "/pages/missing.html",
    "ok": "=200 /pages/sorry.json",
    "redirect": "http://127.0.0.1:PORT/pages/sorry.json",
    "of-store": "= /static/missing.html",
}
NGINX = """
daemon off; master_process off; pid nginx.pid; events {}
http {
    access_log off;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .;
    uwsgi_temp_path .; scgi_temp_path .;
    server {
        listen 127.0.0.1:PORT;
        root .;
        proxy_set_header X-Request-Id $request_id;
        location @static { try_files /pages/sorry.json =404; }
        LOCATIONS
    }
}
"""
FORK = """
import os, sys
from pygmy_client import Client

store = Client(sys.argv[1], timeout_s=60)
store.get_item(1)
if os.fork() == 0:
    inherited = set(os.listdir("/proc/self/fd"))
    store.get_item(1)
    has_own_connection = set(os.listdir("/proc/self/fd")) > inherited
    store.close()
    os._exit(0 if has_own_connection else 1)
assert os.wait()[1] == 0, "the child has used the connection of its parent"
store.get_item(1)
"""
ABANDONED_LOOPS = """
import asyncio, gc, os, sys
from pygmy_client import AsyncClient

store, kept = AsyncClient(sys.argv[1], timeout_s=60), asyncio.new_event_loop()
kept.run_until_complete(store.get_item(1))
for _ in range(100):
    asyncio.new_event_loop().run_until_complete(store.get_item(1))
gc.collect()
assert len(os.listdir("/proc/self/fd")) < 200, "the client keeps each loop"
kept.run_until_complete(store.get_item(1))
"""


@pytest.fixture
def port():
    return free_address().split(":")[1]


@pytest.fixture
def serve(stack, port):
    """Starts a server with its workers, and returns its URL."""

    def start(command, **options):
        command = [str(part).replace("PORT", port) for part in command]
        server = stack.enter_context(subprocess.Popen(command, process_group=0, **options))
        stack.callback(os.killpg, server.pid, signal.SIGKILL)

        def is_listening():
            assert server.poll() is None, "the server has ended"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", int(port))) == 0

        until(is_listening, "the server listens")
        return f"http://127.0.0.1:{port}"

    return start


@pytest.fixture
def nginx(serve, port, proxy, tmp_path):
    """The URL of nginx, and the proxy between it and the store."""
    lossy = proxy()
    locations = "".join(
        f"location /{name}/ {{ proxy_pass {lossy.url}/; error_page 502 504 {page}; }}"
        for name, page in ERROR_PAGES.items()
    )
    (tmp_path / "pages").mkdir()
    (tmp_path / "pages/sorry.json").write_text('{"message": "Sorry"}')
    (tmp_path / "conf").write_text(NGINX.replace("LOCATIONS", locations).replace("PORT", port))
    return serve(["nginx", "-p", tmp_path, "-c", "conf", "-e", "stderr"]), lossy


@pytest.mark.parametrize("host", HOSTS)
def test_each_customer_gets_own_order(store, serve, body, host):
    command, workers = HOSTS[host]
    url = serve(command, env={**os.environ, "STORE": store.url}, cwd=Path(__file__).parent)
    customers, pids = (f"{body['customer']}-{number}" for number in itertools.count()), set()

    def buy(customer):
        with send(url, "GET", f"/{customer}") as reply:
            assert reply.status == 200
            page = json.load(reply)
        assert store.orders(customer) == [page["order"]["id"]]
        assert page.get("open_files", 0) < CUSTOMERS, "no call leaves a connection behind"
        return page["pid"]

    def have_workers_sold():
        with ThreadPoolExecutor(AT_ONCE) as pool:
            pids.update(pool.map(buy, itertools.islice(customers, CUSTOMERS)))
        return len(pids) >= workers

    until(have_workers_sold, "several workers have sold")


def test_forked_child_opens_own_connection(store):
    subprocess.run([PYTHON, "-I", "-c", FORK, store.url], check=True, timeout=TIMEOUT_S)


def test_abandoned_loops_are_freed(store):
    subprocess.run([PYTHON, "-I", "-c", ABANDONED_LOOPS, store.url], check=True, timeout=TIMEOUT_S)


def test_error_pages_prove_nothing(store, nginx, client, body):
    (url, lossy), orders = nginx, []
    shops = {name: client(f"{url}/{name}") for name in ERROR_PAGES}
    for name, shop in shops.items():
        lossy.script = iter([lose_reply()])
        if name == "of-store":
            # The store's 404 for the page is the reply to another request, so the client retries.
            orders.append(shop.ok("order", body=body)["id"])
        else:
            pending = shop.fails("unknown", None, "order", body=body)["pending"]
            orders.append(shop.ok("resume", **pending)["id"])
    assert store.orders(body["customer"]) == orders


def test_error_pages_leave_command_unknown(nginx):
    url, lossy = nginx
    for name in ERROR_PAGES.keys() - {"of-store"}:
        lossy.script = iter([lose_reply()])
        assert pygmy("buy", 1, "--url", f"{url}/{name}", check=False).returncode == 4, name
