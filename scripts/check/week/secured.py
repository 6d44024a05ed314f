"""Three nodes and a facade with TLS and tokens, whose files are in the working directory."""

import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from pygmy_client import Client

ROOT = Path(__file__).resolve().parents[3]
NODES = ("node1", "node2", "node3")
CA_FILE = "certs/ca.pem"
# Bounds each wait. Only a failing check reaches it.
TIMEOUT_S = 90
POLL_S = 0.01
# The exit code of `pygmy` if the store cannot reply now, and nothing was changed.
UNAVAILABLE = 3


def until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, f"not within {TIMEOUT_S} s: {what}"
        time.sleep(POLL_S)


def secure(name: str, section: str, **further: object) -> None:
    """Gives a section of a server's configuration its certificate, and further keys."""
    keys = {"tls_cert_file": f"certs/{name}.pem", "tls_key_file": f"certs/{name}.key", **further}
    lines = "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
    file, heading = Path(f"{name}.toml"), f"\n[{section}]\n"
    file.write_text(file.read_text().replace(heading, heading + lines))


class Cluster:
    def __init__(self, program: Path) -> None:
        self.program = program
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        profile = [sys.executable, f"{ROOT}/tests/clients/loopback.py", os.getcwd()]
        self.url = subprocess.check_output(profile, text=True).strip().replace("http:", "https:")

    def start(self) -> None:
        self.run(None, "certs init")
        for node in NODES:
            self.run(None, f"certs issue {node} --host 127.0.0.1")
            secure(node, "api", require_token=True)
            secure(node, "peer", tls_ca_file=CA_FILE)
            self.start_server(node)
        for name, scope in (("owner", "admin"), ("facade", "read")):
            member = f"--config node1.toml --ca-file {CA_FILE} --timeout {TIMEOUT_S}"
            self.create_token(name, f"--scope {scope} {member}", actor=None)
        self.run(None, "certs issue facade --facade --host 127.0.0.1")
        secure("facade", "facade", nodes_ca_file=CA_FILE, token_file="facade.token")
        self.start_server("facade")
        self.run("owner", "wait")

    def start_server(self, name: str) -> None:
        kind = "serve" if name in NODES else "facade"
        with open(f"{name}.log", "a") as log:
            self.servers[name] = subprocess.Popen(
                [self.program, kind, "--config", f"{name}.toml"],
                env=self.environment(None),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def kill(self, name: str) -> None:
        with self.servers.pop(name) as server:
            server.kill()

    def close(self) -> None:
        for name in list(self.servers):
            self.kill(name)

    def create_token(self, name: str, options: str, actor: str | None = "owner") -> None:
        Path(f"{name}.token").write_text(self.run(actor, f"token create {name} {options}"))

    def environment(self, actor: str | None) -> dict[str, str]:
        """Returns the variables of a program that uses the token with this name."""
        own = {"PYGMY_DIR": "no-machine"}
        if actor:
            own.update(PYGMY_URL=self.url, PYGMY_CA_FILE=CA_FILE, PYGMY_TOKEN_FILE=f"{actor}.token")
        return {key: text for key, text in os.environ.items() if not key.startswith("PYGMY_")} | own

    def client(self, actor: str) -> Client:
        token = Path(f"{actor}.token").read_text()
        return Client(self.url, token=token, ca_file=CA_FILE, timeout_s=TIMEOUT_S)

    def run(self, actor: str | None, command: str, refusal: str = "") -> str:
        """Runs `pygmy`, which must succeed, or else fail with the text `refusal`."""
        options = ["--timeout", str(TIMEOUT_S)] if actor else []
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            ran = subprocess.run(
                [self.program, *shlex.split(command), *options],
                env=self.environment(actor),
                capture_output=True,
                text=True,
                check=False,
            )
            if ran.returncode != UNAVAILABLE or time.monotonic() > deadline:
                break
        assert bool(ran.returncode) == bool(refusal), ran
        assert refusal in ran.stderr, ran
        return ran.stdout

    def read(self, actor: str, command: str) -> Any:
        return json.loads(self.run(actor, f"{command} --json"))

    def export(self, what: str) -> list[Any]:
        text = self.run("owner", f"export --format ndjson --what {what}")
        return [json.loads(line) for line in text.splitlines()]
