#!/usr/bin/env python3
"""Draws docs/cluster.svg: a terminal in which the leader is killed and the store still sells.

    make build && scripts/build/cluster-picture.py

Runs the commands on a new cluster of this checkout. Deletes the data of that cluster before and
after. PYGMY_BIN names another binary, as for scripts/cluster.sh.
"""

import html
import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TITLE = "Terminal: the leader is killed, an item is bought, and the replicas are verified"
# Sizes in pixels. Texts begin at the margin. A character of the fonts below is 0.602 em wide.
FONTS = "DejaVu Sans Mono, Menlo, Consolas, monospace"
FONT_SIZE, LINE_HEIGHT, MARGIN, TOP = 14, 19, 20, 52
PROMPT, TEXT, ALERT = "#9fe0a4", "#d5dae3", "#f0a39d"
# The binary in the picture, and the one that runs.
BUILT = "target/release/pygmy"
BIN = os.environ.get("PYGMY_BIN") or BUILT


def run(command):
    """Runs a command and returns its output."""
    ran = subprocess.run(
        command, shell=True, cwd=ROOT, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )
    if ran.returncode != 0:
        sys.exit(f"cluster-picture: `{command}` failed:\n{ran.stdout}")
    return ran.stdout


def record():
    """Runs the commands and yields the lines of the terminal, each with its colour."""

    def show(command):
        output = run(command.replace(BUILT, BIN))
        lines.append((f"$ {command}", PROMPT))
        lines.extend((line, ALERT if " DOWN " in line else TEXT) for line in output.splitlines())
        lines.append(("", TEXT))
        return output

    lines = []
    killed = re.search(r"killed (\w+)", show("make node-kill NODE=leader"))[1]
    show(f"{BUILT} buy 5")
    show("make cluster-status")
    show(f"make node-up NODE={killed}")
    show(f"{BUILT} verify")
    return lines[:-1]


def draw(lines):
    width = round(2 * MARGIN + max(len(line) for line, _ in lines) * FONT_SIZE * 0.602)
    height = TOP + (len(lines) - 1) * LINE_HEIGHT + MARGIN
    yield (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        f'viewBox="0 0 {width} {height}" role="img" aria-label="{TITLE}">'
    )
    yield '<rect width="100%" height="100%" rx="8" fill="#1b1f27"/>'
    for x, colour in ((20, "#e0645c"), (40, "#e3b04b"), (60, "#62b862")):
        yield f'<circle cx="{x}" cy="18" r="6" fill="{colour}"/>'
    yield f'<g font-family="{FONTS}" font-size="{FONT_SIZE}">'
    for place, (line, colour) in enumerate(lines):
        # Browsers collapse the spaces of the tables unless each text has this style; they do not
        # inherit it from the group.
        yield (
            f'<text x="{MARGIN}" y="{TOP + place * LINE_HEIGHT}" fill="{colour}" '
            f'style="white-space:pre">{html.escape(line, quote=False)}</text>'
        )
    yield "</g></svg>"


run("make cluster-reset cluster-up")
try:
    recorded = record()
finally:
    run("make cluster-reset")
(ROOT / "docs/cluster.svg").write_text("\n".join(draw(recorded)) + "\n", encoding="utf-8")
