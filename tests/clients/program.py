"""The Python clients in the suite: program.py blocking|async OPTIONS. See conftest.py."""

import asyncio
import inspect
import json
import pickle
import sys
from datetime import datetime

import pygmy_client as pygmy


async def result(value):
    return await value if inspect.isawaitable(value) else value


async def each(rows):
    if inspect.isasyncgen(rows):
        async for row in rows:
            yield row
    else:
        for row in rows:
            yield row


class Program:
    def __init__(self, store):
        self.store, self.feed = store, None

    async def order(self, body, key=None):
        return await result(self.store.place_order(key=key, **body))

    async def prepare(self, body):
        return await result(self.store.prepare("POST", "/v1/orders", body=body))

    async def evaluate(self, expression):
        names = {"store": self.store, "asyncio": asyncio, "datetime": datetime}
        return await result(eval(expression, names))

    async def resume(self, **pending):
        return await result(self.store.resume(pending))

    async def checkout(self, items):
        lines = [
            {"item": item["id"], "quantity": 1, "expected_price_cents": item["price_cents"]}
            for item in await result(self.store.get_items(items))
        ]
        held = await result(self.store.reserve(lines=lines))
        order = await result(self.store.confirm(held["id"]))
        return await result(self.store.ship(order["id"]))

    async def get_order(self, id):
        return await result(self.store.get_order(id))

    async def orders(self, customer, **query):
        return [order["id"] async for order in each(self.store.list_orders_of(customer, **query))]

    async def changes(self, position, until, **filters):
        self.feed = self.feed or each(self.store.follow(position, kinds=["order"], **filters))
        ids = []
        while until not in ids:
            page = await anext(self.feed)
            ids += [change["id"] for change in page["changes"]]
        return {"ids": ids, "position": page["position"]}

    async def method(self, name, arguments, fields, if_version, **limit):
        version = {} if if_version is None else {"if_version": if_version}
        named = {"from_" if key == "from" else key: value for key, value in (fields or {}).items()}
        value = getattr(self.store, name)(*arguments, **named, **version, **limit)
        if name.startswith("list_") or name.endswith("_changes"):
            return [row async for row in each(value)]
        return await result(value)

    async def request(self, method, path, **parts):
        return await result(self.store.request(method, path, **parts))

    async def abort(self, body, key):
        """Cancels an order when the next line arrives."""
        call = asyncio.create_task(self.order(body, key))
        await asyncio.to_thread(sys.stdin.readline)
        call.cancel()
        await asyncio.wait([call])


def describe(error):
    error = pickle.loads(pickle.dumps(error))
    is_refused = isinstance(error, pygmy.Refused)
    return {
        "error": "refused" if is_refused else error.outcome,
        "code": error.code,
        "message": f"{error} {error!r}",
        "pending": getattr(error, "pending", None),
        "lines": [line["item"] for line in error.lines] if is_refused else None,
        "sku": error.sku if is_refused else None,
        "skus": [line.get("sku") for line in error.lines] if is_refused else None,
        "class": type(error).__name__,
    }


async def main(form, options):
    client = pygmy.AsyncClient if form == "async" else pygmy.Client
    program = Program(client(**json.loads(options)))
    while line := await asyncio.to_thread(sys.stdin.readline):
        command = json.loads(line)
        try:
            reply = {"ok": await getattr(program, command.pop("do"))(**command)}
        except pygmy.PygmyError as error:
            reply = describe(error)
        except ValueError as error:
            reply = {"error": "usage", "message": str(error)}
        print(json.dumps(reply), flush=True)


asyncio.run(main(*sys.argv[1:]))
