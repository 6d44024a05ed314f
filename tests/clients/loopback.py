"""Addresses, requests and configurations on loopback, for this suite and for scripts/.

`loopback.py DIRECTORY` runs `write_profile`, and prints the URL of the facade.
"""

import http.client
import random
import re
import socket
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

# Bounds each wait. Only a failing test reaches it.
TIMEOUT_S = 60
POLL_S = 0.02
NODES = ("node1", "node2", "node3")
ROOT = Path(__file__).parents[2]
_used_ports = set()


def until(condition, what):
    """Returns the first true result of a condition."""
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, f"not within {TIMEOUT_S} s: {what}"
        time.sleep(POLL_S)
    return result


def free_address():
    """The port is below the ephemeral ones, so no connection takes it while its server restarts."""
    while True:
        port = random.randrange(10_000, 32_000)
        with socket.socket() as candidate:
            try:
                candidate.bind(("127.0.0.1", port))
            except OSError:
                continue
        if port not in _used_ports:
            _used_ports.add(port)
            return f"127.0.0.1:{port}"


def send(url, method, path, body=None, headers=()):
    """Sends one request, and returns the reply before its body."""
    connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT_S)
    connection.request(method, path, body, {**dict(headers), "Connection": "close"})
    return connection.getresponse()


def write_profile(directory):
    """Writes the files of the profile "cluster" with free ports. Returns the URLs by name."""
    addresses, urls = {}, {}

    def replace(match):
        return addresses.setdefault(match[0], free_address())

    for name, port in zip((*NODES, "facade"), (8101, 8102, 8103, 8080), strict=True):
        text = (ROOT / f"config/cluster/{name}.toml").read_text()
        text = re.sub(r"127\.0\.0\.1:\d+", replace, text).replace("run/", f"{directory}/")
        (directory / f"{name}.toml").write_text(text)
        urls[name] = "http://" + addresses[f"127.0.0.1:{port}"]
    return urls


if __name__ == "__main__":
    print(write_profile(Path(sys.argv[1]))["facade"])
