"""A web shop for test_hosts.py. `GET /CUSTOMER` places an order, and returns it.

As many shops do, it makes its clients and reads its catalog at import.
"""

import asyncio
import json
import os

from pygmy_client import AsyncClient, Client

store = Client(os.environ["STORE"], timeout_s=60)
async_store = AsyncClient(os.environ["STORE"], timeout_s=60)
LINES = [{"item": store.get_item(1)["id"], "quantity": 1}]


def page(order):
    files = len(os.listdir("/proc/self/fd"))
    return json.dumps({"order": order, "pid": os.getpid(), "open_files": files}).encode()


def wsgi(environ, start_response):
    start_response("200 OK", [])
    return [page(store.place_order(lines=LINES, customer=environ["PATH_INFO"][1:]))]


def loop_per_call(environ, start_response):
    start_response("200 OK", [])
    call = async_store.place_order(lines=LINES, customer=environ["PATH_INFO"][1:])
    return [page(asyncio.run(call))]


async def asgi(scope, _receive, send):
    order = await async_store.place_order(lines=LINES, customer=scope["path"][1:])
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": page(order)})
