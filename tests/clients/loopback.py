"""Addresses, requests and configurations on loopback, for this suite and for scripts/.

`loopback.py DIRECTORY` runs `write_profile`, and prints the URL of the facade.
"""

import http.client
import random
import re
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlsplit

# Bounds each wait. Only a failing test reaches it.
TIMEOUT_S = 60
POLL_S = 0.02
NODES = ("node1", "node2", "node3")
ROOT = Path(__file__).parents[2]
# As in tests/harness/src/ports.rs, a UDP socket on the first port of a block reserves the block.
PORT_BLOCKS = range(10_000, 27_000, 32)


def until(condition, what):
    """Returns the first true result of a condition."""
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, f"not within {TIMEOUT_S} s: {what}"
        time.sleep(POLL_S)
    return result


def _free_ports() -> Iterator[int]:
    with ExitStack() as reservations:
        for first in random.sample(PORT_BLOCKS, len(PORT_BLOCKS)):
            reservation = reservations.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            if not _binds(reservation, first):
                continue
            for port in range(first, first + PORT_BLOCKS.step):
                with socket.socket() as probe:
                    is_free = _binds(probe, port)
                if is_free:
                    yield port


def _binds(candidate: socket.socket, port: int) -> bool:
    try:
        candidate.bind(("127.0.0.1", port))
    except OSError:
        return False
    return True


_ports, _ports_lock = _free_ports(), threading.Lock()


def free_address() -> str:
    """An address that no other test and no outgoing connection takes, even while it is unused."""
    with _ports_lock:
        return f"127.0.0.1:{next(_ports)}"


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
