"""A cluster of three nodes and a facade, with TLS and tokens, and the till that sells from it."""

import os
import shutil
import ssl
import time
import uuid
from datetime import UTC, datetime
from typing import NamedTuple
from urllib.parse import quote

import httpx
from processes import Processes, run

from loopback import NODES, TIMEOUT_S, until, write_profile

BIN = os.environ["PYGMY_BIN"]


class Books(NamedTuple):
    """The numbers of an item."""

    on_hand: int
    committed: int = 0
    held: int = 0


def await_next_second():
    """The times of a shop are in whole seconds."""
    second = int(time.time())
    until(lambda: time.time() >= second + 1, "the next second has begun")


class Store(Processes):
    def open(self):
        plain = write_profile(self.directory)
        self.urls = {name: url.replace("http:", "https:") for name, url in plain.items()}
        self.url, self.ca_file = self.urls["facade"], self.directory / "certs/ca.pem"
        run(BIN, "certs", "init", "--dir", self.ca_file.parent)
        for name in self.urls:
            run(BIN, "certs", "issue", name, "--host", "127.0.0.1", "--dir", self.ca_file.parent)
        for name in NODES:
            self._secure(name, "api", "require_token = true")
            self._secure(name, "peer", f"tls_ca_file = '{self.ca_file}'")
            self.start_node(name)
        self.create_token("admin", "admin")
        self.create_token("till", "channel", "--channel", "till")
        token = f"token_file = '{self.create_token('facade', 'read')}'"
        self._secure("facade", "facade", f"nodes_ca_file = '{self.ca_file}'", token)
        trust = ssl.create_default_context(cafile=self.ca_file)
        self.http = httpx.Client(verify=trust, timeout=TIMEOUT_S, trust_env=False)
        self._start_facade()
        return self

    def _secure(self, name, section, *lines):
        file, stem = self.directory / f"{name}.toml", self.ca_file.parent / name
        keys = (f"tls_cert_file = '{stem}.pem'", f"tls_key_file = '{stem}.key'", *lines)
        head = f"\n[{section}]\n"
        file.write_text(file.read_text().replace(head, head + "\n".join(keys) + "\n"))

    def _start_facade(self):
        self.start("facade", BIN, "facade", "--config", self.directory / "facade.toml")
        self.pygmy("wait", "--quiet")

    def start_node(self, name, *flags):
        self.start(name, BIN, "serve", "--config", self.directory / f"{name}.toml", *flags)

    def start_relay(self, config):
        self.start("relay", BIN, "relay", "--config", config)

    def token_file(self, name):
        return self.directory / f"{name}.token"

    def create_token(self, name, scope, *flags):
        """Returns the file of the new token."""
        node = ("--config", self.directory / "node1.toml", "--ca-file", self.ca_file)
        command = ("token", "create", name, "--scope", scope, *flags, "--timeout", TIMEOUT_S)
        secret = run(BIN, *command, *node).stdout
        self.token_file(name).touch(0o600)
        self.token_file(name).write_text(secret)
        return self.token_file(name)

    def command(self):
        """The program `pygmy` with the administrator's access."""
        access = (f"PYGMY_URL={self.url}", f"PYGMY_CA_FILE={self.ca_file}")
        return ["env", *access, f"PYGMY_TOKEN_FILE={self.token_file('admin')}", BIN]

    def pygmy(self, *arguments):
        return run(*self.command(), *arguments, "--timeout", TIMEOUT_S).stdout

    def call(self, method, path, body=None, token="admin"):
        """Returns the first final reply."""
        headers = {"Authorization": f"Bearer {self.token_file(token).read_text().strip()}"}
        if method == "GET" and path != "/v1/cluster":
            path += ("&" if "?" in path else "?") + "consistency=linearizable"
        elif method == "PATCH":
            headers["Content-Type"] = "application/merge-patch+json"
        elif method == "POST":
            headers["Idempotency-Key"] = str(uuid.uuid4())

        def attempt():
            try:
                reply = self.http.request(method, self.url + path, json=body, headers=headers)
            except httpx.TransportError:
                return None
            return reply.status_code < 500 and reply

        return until(attempt, f"a reply to {method} {path}")

    def ask(self, method, path, body=None, token="admin"):
        """Returns the body of a call that must succeed."""
        reply = self.call(method, path, body, token)
        assert reply.is_success, f"{method} {path}: {reply.text}"
        return reply.json()

    def create_item(self, sku, stock, title=None):
        item = {"sku": sku, "title": title or sku, "topic": "Scenes", "price_cents": 1000}
        return self.ask("POST", "/v1/items", item | {"stock": stock})

    def item(self, text):
        """The item that a SKU or a code sells, or None."""
        items = self.ask("GET", f"/v1/items?code={quote(text, safe='')}")["items"]
        return items[0] if items else None

    def books(self, sku):
        item = self.item(sku)
        assert item, f"Pygmy has no item {sku}"
        return Books(item["on_hand"], item["committed"], item["reserved"])

    def order(self, reference):
        """The last report of an order, or None."""
        reply = self.call("GET", f"/v1/channel-orders/{quote(reference, safe='')}")
        return None if reply.status_code == 404 else reply.json()

    def seconds_held(self, reference):
        """How much longer the hold of an order lasts."""
        page = self.ask("GET", f"/v1/reservations?reference={quote(reference, safe='')}")
        (hold,) = page["reservations"]
        return datetime.fromisoformat(hold["expires_at"]).timestamp() - time.time()

    def deliver(self, sku, quantity):
        delivery = {"delta": quantity, "reason": "received"}
        self.ask("POST", f"/v1/skus/{quote(sku, safe='')}/stock", delivery)

    def count(self, sku, quantity):
        """Counts the shelf in a later second than all that has happened so far."""
        await_next_second()
        count = {"set": quantity, "reason": "count", "happened_at": datetime.now(UTC).isoformat()}
        self.ask("POST", f"/v1/skus/{quote(sku, safe='')}/stock", count)

    def hold_at_till(self, sku, quantity=1):
        """Returns the path of the till's order, or None if the units are gone."""
        path = f"/v1/channel-orders/till:{uuid.uuid4()}"
        hold = {"lines": [{"sku": sku, "quantity": quantity}]}
        reply = self.call("PUT", f"{path}/hold", hold, token="till")
        assert reply.is_success or reply.json()["code"] == "out_of_stock", reply.text
        return path if reply.is_success else None

    def sell_at_till(self, sku, quantity=1):
        """Returns whether the till got the units."""
        if path := self.hold_at_till(sku, quantity):
            lines = [{"sku": sku, "quantity": quantity, "shipped": quantity}]
            self.ask("PUT", path, {"revision": 1, "lines": lines}, token="till")
        return bool(path)

    def await_waiting_sales(self):
        """The store books the sales of an unknown SKU soon after it has got the item."""
        path = "/v1/orders?unknown_sku=*"
        until(lambda: not self.ask("GET", path)["orders"], "the waiting sales are booked")

    def leader(self):
        return until(lambda: self.ask("GET", "/v1/cluster")["leader"], "a leader exists")

    def followers(self):
        return sorted(set(NODES) - {self.leader()})

    def kill_leader(self):
        """Returns its name, for `start_node`."""
        leader = self.leader()
        self.kill(leader)
        return leader

    def back_up(self):
        self.pygmy("backup", self.directory / "store.backup", "--force")

    def restore(self):
        """Replaces the cluster by a new one with the data of `back_up`."""
        self.kill("facade", *NODES)
        for name in NODES:
            shutil.rmtree(self.directory / name / "data")
        config = self.directory / "node1.toml"
        run(BIN, "restore", "--config", config, self.directory / "store.backup")
        self.start_node("node1")
        for name in NODES[1:]:
            self.start_node(name, "--join")
        self._start_facade()
