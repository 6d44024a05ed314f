"""Servers that log into one directory, and that end with their owner."""

import contextlib
import os
import signal
import socket
import subprocess

from loopback import until


class Processes:
    def __init__(self, directory):
        directory.mkdir(parents=True, exist_ok=True)
        self.directory, self.running = directory, {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill(*reversed(self.running))

    def start(self, name, *command):
        """The server gets a process group, so that `kill` also ends its workers."""
        with open(self.directory / f"{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen(
                list(map(str, command)),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def kill(self, *names):
        for name in names:
            process = self.running.pop(name)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def await_port(self, name, address):
        def is_open():
            has_ended = self.running[name].poll() is not None
            assert not has_ended, (self.directory / f"{name}.log").read_text()
            with socket.socket() as probe:
                return probe.connect_ex(split(address)) == 0

        until(is_open, f"{name} listens on {address}")


def split(address):
    host, port = address.split(":")
    return host, int(port)


def run(*command, check=True, **options):
    """Runs a program to its end. If it fails, the error has its output."""
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
    assert not check or result.returncode == 0, f"{result.args}\n{result.stdout}{result.stderr}"
    return result
