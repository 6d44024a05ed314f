"""A real store for the tests of a shop."""

import os
import shutil
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack, suppress
from typing import Self

import httpx

from ._client import Client

__all__ = ["TemporaryStore"]

_START_S = 60
_POLL_S = 0.01
# Runs a command until its own input has a line or ends, and then removes the directory $0. The
# input ends with the process of the test, so not even a killed test leaves anything behind.
_SUPERVISOR = """
exec 3<&0
"$@" & node=$!
{ read -r _ <&3; kill -KILL $node; } & reader=$!
wait $node
kill $reader 2>/dev/null
wait
rm -rf "$0"
"""


class TemporaryStore:
    """An empty store of one node on loopback, which lives as long as its `with` block.

    The program is that of the variable `PYGMY_BIN`, or else `pygmy` on the `PATH`.
    """

    url: str
    client: Client
    """A client without a token, which may do everything."""

    def __enter__(self) -> Self:
        program, address = _find_program(), _free_address()
        self.url = f"http://{address}"
        with ExitStack() as stack:
            log = stack.enter_context(tempfile.TemporaryFile("a+", errors="replace"))
            directory = tempfile.mkdtemp(prefix="pygmy-")
            serve = [program, "serve", "--single", "--data", "data", "--listen", address]
            supervisor = subprocess.Popen(
                ["/bin/sh", "-c", _SUPERVISOR, directory, *serve],
                cwd=directory,
                # The variables of a real store would configure this one.
                env={name: os.environ[name] for name in os.environ if name[:6] != "PYGMY_"},
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                # Ctrl-C must not end the supervisor before it has cleaned up.
                start_new_session=True,
            )
            # A line, because a forked process may keep the input open.
            stack.callback(supervisor.communicate, b"\n")
            if not _becomes_ready(self.url, supervisor):
                log.seek(0)
                raise RuntimeError(f"{program} did not start a store. Its output:\n{log.read()}")
            self.client = stack.enter_context(Client(self.url))
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()


def _find_program() -> str:
    name = os.environ.get("PYGMY_BIN") or "pygmy"
    if (program := shutil.which(name)) is None:
        raise FileNotFoundError(
            f"cannot start a store: the program {name} is missing; "
            "put pygmy on the PATH, or set PYGMY_BIN to its file"
        )
    return os.path.abspath(program)


def _free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return f"127.0.0.1:{probe.getsockname()[1]}"


def _becomes_ready(url: str, supervisor: subprocess.Popen[bytes]) -> bool:
    deadline = time.monotonic() + _START_S
    with httpx.Client(trust_env=False, verify=False) as http:
        while supervisor.poll() is None and time.monotonic() < deadline:
            with suppress(httpx.RequestError):
                if http.get(f"{url}/readyz").is_success:
                    return True
            time.sleep(_POLL_S)
    return False
