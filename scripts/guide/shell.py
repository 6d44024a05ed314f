"""Runs commands as an operator would, and compares them with those of the guide."""

import os
import re
import subprocess
import time
from pathlib import Path

INDEX = Path("docs/operating/README.md")
# The pages of the guide, in the order of the table in its index.
PAGES = re.findall(r"^\| \[.*?\]\((.*?)\)", INDEX.read_text(), re.MULTILINE)
assert {INDEX.name, *PAGES} == {page.name for page in INDEX.parent.glob("*.md")}, PAGES
GUIDE = "\n".join(INDEX.with_name(page).read_text() for page in PAGES)
BLOCK = re.compile(r"^ *```(\w+)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
# Only a failing check waits this long.
TIMEOUT_S = 90

executed = set()
servers = {}


def block(text):
    """The first block of the guide that has a text."""
    return next(code for _, code in BLOCK.findall(GUIDE) if text in code)


def commands_of(code):
    lines = code.replace("\\\n", " ").splitlines()
    return [" ".join(line.split(" #")[0].split()) for line in lines]


def documented(start):
    """The first command in a block of the guide that starts with a text."""
    return next(command for command in commands_of(block(start)) if command.startswith(start))


def not_executed():
    """The commands of the guide that were not run. One in a sentence may lack its arguments."""
    blocks = [code for kind, code in BLOCK.findall(GUIDE) if kind == "sh"]
    missing = {command for code in blocks for command in commands_of(code)} - executed
    for text in re.findall(r"`((?:pygmy |make cluster-|make node-)[^`]+)`", BLOCK.sub("", GUIDE)):
        pattern = re.escape(" ".join(text.split())).replace("FILE", r"\S+")
        if not any(re.match(pattern + "( |$)", command) for command in executed):
            missing.add(text)
    return sorted(missing)


def attempt(command):
    executed.add(command)
    arguments = ["bash", "-eo", "pipefail", "-c", command]
    options = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True}
    return subprocess.run(arguments, timeout=TIMEOUT_S, check=False, **options)


def run(*commands):
    """Runs commands that must succeed, and returns the output of the last one."""
    for command in commands:
        if command.startswith("export "):
            os.environ.update(word.split("=") for word in command.split()[1:])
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
    executed.add(command)
    with open(f"{name}.log", "a") as log:
        arguments = ["bash", "-c", f"exec {command}"]
        servers[name] = subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stderr=log)


def exit_code(name):
    return servers.pop(name).wait(TIMEOUT_S)


def stop(*names):
    for name in names:
        servers[name].terminate()
        assert exit_code(name) == 0, name


def lose(*names):
    """Kills members, and deletes their data."""
    for name in names:
        servers[name].kill()
        exit_code(name)
        run(f"rm -r {name}-data")
