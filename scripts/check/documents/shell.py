"""Runs commands as an operator would, and compares them with those of the guide."""

import os
import re
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

from pages import BLOCK, blocks

INDEX = Path("docs/operating/README.md")
# The pages of the guide. The index must link to each.
PAGES = sorted(set(re.findall(r"\]\(([\w-]+\.md)", INDEX.read_text())))
assert {INDEX.name, *PAGES} == {page.name for page in INDEX.parent.glob("*.md")}, PAGES
# Their commands need other programs or set-ups: tests/e2e and other checks cover them.
CHECKED_ELSEWHERE = {
    "containers.md", "monitoring.md", "production.md", "tls.md", "tokens.md", "tuning.md"
}
CHECKED = [INDEX.with_name(page) for page in PAGES if page not in CHECKED_ELSEWHERE]
CODE = [block.code for page in CHECKED for block in blocks(page)]
SHELL_CODE = [block.code for page in CHECKED for block in blocks(page, "sh")]
PROSE = "\n".join(BLOCK.sub("", page.read_text()) for page in CHECKED)
# Only a failing check waits this long.
TIMEOUT_S = 90

executed = set()
servers = {}
# The process that holds the network namespace of each machine, by the last part of its address.
namespaces = {}
# The machine on which commands run; the last one counts. None is the machine of the scenario.
logins = [None]
ROOT = []


def directory_of(number):
    """Where a machine has its files. Its commands run there."""
    return ROOT[0] / f"home{number}/.local/state/pygmy"


def boot(number):
    """Creates a machine at 10.0.0.NUMBER, with its own network and home directory."""
    holder = subprocess.Popen(
        ["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdout=subprocess.PIPE
    )
    holder.stdout.readline()
    namespaces[number] = holder
    directory_of(number).mkdir(parents=True)
    with on(None):
        run(f"ip link add lan{number} up master lan type veth peer name eth0 netns {holder.pid}")
    with on(number):
        run("ip link set lo up", f"ip address add 10.0.0.{number}/24 dev eth0")
        run("ip link set eth0 up", "ip route add default via 10.0.0.254")


@contextmanager
def on(number):
    if number is not None and number not in namespaces:
        boot(number)
    logins.append(number)
    try:
        yield
    finally:
        logins.pop()


def process(command):
    """The arguments of `subprocess` for a command on the current machine."""
    executed.add(command)
    arguments = ["bash", "-eo", "pipefail", "-c", command]
    number = logins[-1]
    if number is None:
        return {"args": arguments, "stdin": subprocess.DEVNULL}
    return {
        "args": ["nsenter", f"--net=/proc/{namespaces[number].pid}/ns/net", *arguments],
        "stdin": subprocess.DEVNULL,
        "cwd": directory_of(number),
        "env": {**os.environ, "HOME": str(ROOT[0] / f"home{number}")},
    }


def block(text):
    """The first block of the guide that has a text."""
    return next(code for code in CODE if text in code)


def commands_of(code):
    lines = code.replace("\\\n", " ").splitlines()
    return [" ".join(line.split(" #")[0].split()) for line in lines]


def documented(text):
    """The shortest command in the blocks of the guide that has a text."""
    commands = [command for code in CODE for command in commands_of(code)]
    return min((command for command in commands if text in command), key=len)


def not_executed():
    """The commands of the guide that were not run. One in a sentence may lack its arguments."""
    shown = {re.sub(r"(pygmy-join-2/)\S+", r"\1...", command) for command in executed}
    missing = {command for code in SHELL_CODE for command in commands_of(code)} - shown
    for text in re.findall(r"`((?:pygmy |make cluster-|make node-)[^`]+)`", PROSE):
        pattern = re.escape(" ".join(text.split()))
        pattern = re.sub("FILE|ID", r"\\S+", pattern)
        if not any(re.match(pattern + "( |$)", command) for command in executed):
            missing.add(text)
    return sorted(missing)


def attempt(command):
    options = {"capture_output": True, "text": True, "timeout": TIMEOUT_S}
    return subprocess.run(**process(command), check=False, **options)


def run(*commands):
    """Runs commands that must succeed, and returns the output of the last one."""
    for command in commands:
        ran = attempt(command)
        assert ran.returncode == 0, ran
    return ran.stdout


def run_block(text):
    run(*commands_of(block(text)))


def until(command, holds=lambda output: True):
    """Repeats a command until it succeeds with the expected output."""
    deadline = time.monotonic() + TIMEOUT_S
    while (ran := attempt(command)).returncode != 0 or not holds(ran.stdout):
        assert time.monotonic() < deadline, ran
        time.sleep(0.2)


def start(name, command):
    """Starts a server. bash executes a single command in its own place."""
    with open(ROOT[0] / f"{name}.log", "a") as log:
        servers[name] = subprocess.Popen(**process(command), stdout=log, stderr=log)


def printed(name, pattern):
    """Waits until a server has printed a text, and returns its last match."""
    deadline = time.monotonic() + TIMEOUT_S
    while not (found := re.findall(pattern, (ROOT[0] / f"{name}.log").read_text())):
        assert time.monotonic() < deadline and servers[name].poll() is None, (name, pattern)
        time.sleep(0.1)
    return found[-1]


def exit_code(name):
    return servers.pop(name).wait(TIMEOUT_S)


def stop(*names):
    for name in names:
        servers[name].terminate()
        assert exit_code(name) == 0, name


def kill(*names):
    for name in names:
        servers[name].kill()
        exit_code(name)
