"""Real stores for the suite, and requests to them that use none of the clients under test."""

import http.client
import json
import os
import subprocess
import uuid
from pathlib import Path
from urllib.parse import urlsplit

from loopback import NODES, ROOT, TIMEOUT_S, free_address, send, until, write_profile

BIN = os.path.abspath(os.environ["PYGMY_BIN"])
INSTALLED = Path(os.environ["CLIENTS_DIR"])
PACKAGES = Path(os.environ["PACKAGES_DIR"])
RUST_PROGRAM = Path(os.environ["RUST_PROGRAM"]).absolute()
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("PYGMY_")}


def pygmy(*arguments, check=True):
    """Runs a command. Its errors go to the output of the test."""
    command = [BIN, *map(str, arguments)]
    return subprocess.run(command, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True, check=check)


class Store:
    """The processes of one store, with their files in a directory."""

    def __init__(self, directory):
        self.directory, self.processes, self.urls, self.url = directory, {}, {}, None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in list(self.processes):
            self.kill(name)

    def start(self, name, *arguments):
        with open(self.directory / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                [BIN, *arguments], env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def start_cluster(self):
        """Three nodes and a facade."""
        self.urls = write_profile(self.directory)
        self.url = self.urls["facade"]
        self.start("facade", "facade", "--config", self.directory / "facade.toml")
        self.start_nodes()

    def start_nodes(self):
        """Starts the nodes that do not run, and waits until each one has caught up."""
        for name in set(NODES) - set(self.processes):
            named = ("--set", f"api.allowed_hosts={name}.test")
            self.start(name, "serve", "--config", self.directory / f"{name}.toml", *named)
        for url in self.urls.values():
            self.call("GET", "/v1/policy", url=url)

    def start_restored(self, backup):
        """Gives the lost numbers again, which is the worst case for a client."""
        pygmy("restore", "--single", "--data", self.directory / "data", "--skip-orders", 0, backup)
        self.start_single()

    def start_single(self) -> None:
        data, address = self.directory / "data", free_address()
        self.start("single", "serve", "--single", "--data", data, "--listen", address)
        self.url = f"http://{address}"
        self.call("GET", "/v1/policy")

    def start_facade(self, name, seed):
        """Starts a facade of the node at a URL, and returns its URL."""
        address, file = free_address(), self.directory / f"{name}.toml"
        file.write_text(f'[facade]\nlisten = "{address}"\nseeds = ["{urlsplit(seed).netloc}"]\n')
        self.start(name, "facade", "--config", file)
        self.call("GET", "/v1/policy", url=f"http://{address}")
        return f"http://{address}"

    def pass_index(self, index):
        """Sells until the log is longer than an index."""
        sale = {"lines": [{"item": 1, "quantity": 1}]}
        until(lambda: self.call("POST", "/v1/orders", sale)["index"] > index, "the log is longer")

    def start_secured(self):
        """One member with TLS and tokens. Returns the options of a client."""
        files, address = self.directory / "node", free_address()
        addresses = ("--address", "127.0.0.1", "--api", address, "--peer", free_address())
        self.start("secured", "cluster", "init", "--dir", files, *addresses)
        self.url = f"https://{address}"
        ca, token = files / "node-credentials/ca.pem", files / "node-credentials/token"
        access = ("--url", self.url, "--ca-file", ca, "--token-file", token, "--timeout", TIMEOUT_S)
        # The member writes the file of its token before the store accepts it.
        until(lambda: pygmy("token", "list", *access, check=False).returncode == 0, "a valid token")
        pygmy("load", ROOT / "config/catalog.csv", *access)
        secret = pygmy("token", "create", "web", "--scope", "order", *access).stdout
        return {"token": secret, "ca_file": str(ca)}

    def kill_leader(self):
        leader = until(lambda: self.call("GET", "/v1/cluster")["leader"], "a leader exists")
        self.kill(leader)

    def call(self, method, path, body=None, url=None, headers=()):
        """Returns the body of the first final reply."""
        own = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        headers = {**(own if method != "GET" else {}), **dict(headers)}

        def attempt():
            try:
                text = None if body is None else json.dumps(body)
                with send(url or self.url, method, path, text, headers) as reply:
                    return reply.status < 500 and [json.load(reply)]
            except (OSError, http.client.HTTPException):
                return None

        return until(attempt, f"a reply to {method} {path}")[0]

    def orders(self, customer):
        page = self.call("GET", f"/v1/orders?limit=1000&customer={customer}")
        assert page["next_cursor"] is None
        return [order["id"] for order in page["orders"]]

    def forget(self, key, body, since):
        """Lets the store forget a key, and all older ones."""
        policy = self.call("GET", "/v1/policy")
        retry = {"Idempotency-Key": key, "Pygmy-Retry-Since": str(since)}

        def is_forgotten():
            assert self.call("PUT", "/v1/policy", {**policy, "key_limit": 1})["key_limit"] == 1
            reply = self.call("POST", "/v1/orders", body, headers=retry)
            return reply.get("code") == "idempotency_key_forgotten"

        until(is_forgotten, "the key is forgotten")
        assert self.call("PUT", "/v1/policy", policy)["key_limit"] == policy["key_limit"]
