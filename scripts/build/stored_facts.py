"""The records of feature level 15, for scripts/build/store-level.py.

They are written twice: early, so that they leave memory, and after the last snapshot, so that a
node which rebuilds its state decodes their commands from the log.
"""

import json
import subprocess
import urllib.error
import urllib.request
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# Parts of a problem that differ between requests, or may differ between versions.
UNSTABLE = ("request_id", "instance", "title", "detail", "errors")


def units(item: int, quantity: int, **fields: object) -> list[object]:
    return [{"sku": f"S-{item}", "quantity": quantity, **fields}]


def hours_ago(hours: int) -> str:
    return (datetime.now(UTC) - timedelta(hours=hours)).isoformat(timespec="seconds")


class Facts:
    """Writes to a running node, and remembers the requests that the tests repeat."""

    def __init__(self, program: Path, directory: Path, url: str) -> None:
        self.program, self.directory, self.url = program, directory, url
        self.writes: dict[str, dict[str, Any]] = {}
        self.reads = ["/v1/locations", "/v1/sales?from=2018-01-01&by=channel,location"]

    def send(self, line: str, body: object, headers: dict[str, str], status: int = 200) -> Any:
        method, path = line.split()
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", **headers}
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        try:
            reply = OPENER.open(request, timeout=60)
        except urllib.error.HTTPError as error:
            reply = error
        with reply:
            content = json.loads(reply.read() or "null")
        if reply.status != status:
            raise OSError(f"{line}: {reply.status} in place of {status}: {content}")
        if status >= 400:
            return {name: value for name, value in content.items() if name not in UNSTABLE}
        return content

    def get(self, path: str) -> Any:
        return self.send(f"GET {path}", None, {})

    def write(self, line: str, body: object, status: int = 200) -> Any:
        key = f"fact-{len(self.writes)}"
        self.writes[key] = {"request": line, "body": body, "status": status}
        return self.send(line, body, {"Idempotency-Key": key}, status)

    def token(self, *arguments: str) -> str:
        command = [str(self.program), "token", *arguments, "--config", "node1.toml"]
        return subprocess.check_output(command, cwd=self.directory, text=True).strip()

    def book(self, place: str, item: int) -> None:
        """Opens a branch, and books each kind of fact for four items from this one on."""
        self.send("PUT /v1/policy/stock", {"commit_until_shipped": True}, {})
        start = self.write(f"PATCH /v1/items/{item}", {"reorder_point": 2000})["version"]
        self.write(f"PUT /v1/locations/{place}", {"pooled": True, "title": f"{place} street"})
        self.write(f"PUT /v1/locations/{place}-van", {"pooled": False})
        self.move_stock(place, item)
        self.sell_at_till(place, item)
        self.edit_order(place, item)
        self.report_order(place, item + 2)
        self.write(f"PATCH /v1/items/{item + 3}", {"sku": f"R-{item + 3}"})
        self.reads += [
            f"/v1/changes?after={start - 1}&limit=200",
            f"/v1/items/{item}/ledger?limit=1000",
            f"/v1/items/{item}/ledger?location={place}",
            f"/v1/orders?channel={place}",
        ]

    def move_stock(self, place: str, item: int) -> None:
        note = {"reference": place, "location": place, "happened_at": hours_ago(9)}
        self.write("POST /v1/deliveries", {**note, "lines": units(item, 9) + units(item + 2, 5)})
        self.write("POST /v1/deliveries", {**note, "lines": units(item, 8)}, 409)
        count = {**note, "happened_at": hours_ago(5), "lines": units(item, 7)}
        self.write("POST /v1/counts", count)
        transfer = {"from": "main", "to": f"{place}-van", "reference": place}
        self.write("POST /v1/transfers", {**transfer, "lines": units(item, 5000)}, 409)
        self.write("POST /v1/transfers", {**transfer, "lines": units(item, 3)})
        self.write("POST /v1/safety-stocks", {"location": place, "lines": units(item, 1)})
        loss = {**note, "delta": -1, "reason": "damaged", "unique_reference": True}
        for status in (200, 409):
            self.write(f"POST /v1/items/{item}/stock", loss, status)
        self.write(f"DELETE /v1/locations/{place}", None, 409)

    def sell_at_till(self, place: str, item: int) -> None:
        token = self.token(
            "create", place, "--scope", "channel", "--channel", place, "--location", place
        )
        once = {"reference": f"{place}:1", "unique_reference": True}
        sale = {**once, "lines": units(item, 2), "already_sold": True, "handed_over": True}
        late = {**sale, "happened_at": hours_ago(7)}
        order = self.send("POST /v1/orders", late, {"Authorization": f"Bearer {token}"}, 201)
        here = {"channel": place, "location": place}
        self.write("POST /v1/orders", {**late, **here}, 409)
        back = {**once, "lines": units(item, 1), "restock": True, "location": place}
        for hours, status in ((8, 422), (2, 200)):
            returned = {**back, "happened_at": hours_ago(hours)}
            self.write(f"POST /v1/orders/{order['id']}/return", returned, status)
        self.write("POST /v1/returns", {**back, **here, "refund_cents": 90}, 201)

    def edit_order(self, place: str, item: int) -> None:
        cart = {"lines": units(item, 4), "channel": place}
        hold = self.write("POST /v1/reservations", cart, 201)
        order = self.write(f"POST /v1/reservations/{hold['id']}/confirm", {}, 201)
        post, once = f"POST /v1/orders/{order['id']}", {"reference": "1", "unique_reference": True}
        swap = {"remove": units(item, 1), "add": units(item + 1, 1), "shipping_cents": 20}
        self.write(f"{post}/edit", {**swap, **once})
        self.write(f"{post}/cancel", {"lines": units(item, 1), "refund_cents": 50})
        parcel = self.write(f"{post}/ship", {"lines": units(item, 1), "location": place, **once})
        self.write(f"{post}/unship", {"shipment": parcel["version"]})
        self.write(f"{post}/ship", {"lines": units(item, 1)})
        self.write(f"{post}/cancel", {"reference": "2", "unique_reference": True})

    def report_order(self, place: str, item: int) -> None:
        path = f"/v1/channel-orders/{place}:X7"
        self.write(f"PUT {path}/hold", {"lines": units(item, 4), "ttl_seconds": 86400})
        self.write(f"PUT {path}", {"revision": 1, "lines": units(item, 3)})
        self.write(f"PUT {path}", {"revision": 1, "lines": units(item, 2)}, 409)
        lines = units(item, 3, shipped=3, restocked=1, location=place)
        self.write(f"PUT {path}", {"revision": 2, "lines": lines + units(999, 1)})
        self.write(f"PUT {path}/hold", {"lines": []})
        self.write(f"PUT {path}-old", {"revision": 1, "lines": lines, "baseline": True})
        self.reads.append(path)

    def close_locations(self, place: str) -> None:
        self.token("revoke", place)
        for name in (place, f"{place}-van"):
            items = self.get(f"/v1/items?location={name}")["items"]
            lines = [{"item": item["id"], "quantity": 0} for item in items]
            self.write("POST /v1/counts", {"location": name, "reference": "last", "lines": lines})
            self.write(f"DELETE /v1/locations/{name}", None, 204)
        self.send("PUT /v1/policy/stock", {"commit_until_shipped": False}, {})

    def finish(self) -> dict[str, object]:
        """Books the late facts. Returns documents for `expected/`."""
        self.book("late", 20)
        for key, write in self.writes.items():
            headers = {"Idempotency-Key": key}
            write["reply"] = self.send(write["request"], write["body"], headers, write["status"])
        reads = {path: self.get(path) for path in self.reads}
        for page in reads.values():
            # The end of the feed moves with each start.
            page.pop("next_after", None)
        return {
            "writes": self.writes,
            "reads": reads,
            "tokens": json.loads(self.token("list", "--json")),
        }
