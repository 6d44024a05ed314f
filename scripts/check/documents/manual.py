"""Runs the commands of the tutorial, the concepts and the recipes, and compares their output.

    scripts/check/documents/manual.py PROGRAM [PAGE]...

Each page runs in one shell, with a directory, a network and pids of its own, so that it can use
the default ports and leaves no process behind. These are the rules for a page:

- Each command of a ```sh block must succeed, unless its comment begins with "exits with N".
- A ```text or ```json block directly after it has its output. A line "..." stands for any lines.
  Times, versions and log indexes are not compared.
- A ```python block must be a part of a program in examples/recipes or examples/web-shop.
- The recipe for a web shop stands alone, so its first block is its set-up, and has the network.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from pages import Block, Mismatch, blocks

ROOT = Path(__file__).resolve().parents[3]
# It installs the client from the network, and leaves the shell in a directory with the programs.
SETUP = ROOT / "docs/recipes/README.md"
WEB_SHOP = ROOT / "docs/recipes/web-shop.md"
PATTERNS = ("docs/start.md", "docs/concepts/*.md", "docs/recipes/*.md", "docs/api/receipts.md")
REFUSED = re.compile(r"^(.*?) +# exits with (\d+).*", re.MULTILINE)
TIME = re.compile(r"\d{4}-\d\d-\d\d([T ][\d:.]+Z)?")
VOLATILE_COLUMNS = ("version", "index")
END_OF_BLOCK = "<end of block>\n"
TIMEOUT_S = 300


def stable_lines(output: str) -> list[str]:
    """Returns the lines without the borders of tables, and without what changes with each run."""
    lines: list[str] = []
    header: list[str] = []
    for line in TIME.sub("TIME", output).splitlines():
        if line.startswith("│"):
            cells = [cell.strip() for cell in line.strip("│").split("┆")]
            header = header or cells
            named = zip(header, cells, strict=True)
            lines.append("|".join(cell for name, cell in named if name not in VOLATILE_COLUMNS))
        elif line.startswith(("┌", "└")):
            header = []
        elif not line.startswith("╞"):
            lines.append(line)
    return lines


def matches(shown: str, output: str) -> bool:
    parts = ("(.*\n)*" if line == "..." else re.escape(line) + "\n" for line in stable_lines(shown))
    return bool(re.fullmatch("".join(parts), "".join(f"{line}\n" for line in stable_lines(output))))


def run(steps: list[Block], directory: Path, launcher: list[str]) -> str:
    """Runs the blocks in one shell, and returns the output of the last one."""
    script = "".join(
        REFUSED.sub(r"status=0; \1 || status=$?; test $status = \2", step.code)
        + f"printf '{END_OF_BLOCK}'\n"
        for step in steps
    )
    ran = subprocess.run(
        [*launcher, "bash", "-eo", "pipefail", "-c", script],
        cwd=directory,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        timeout=TIMEOUT_S,
        check=False,
    )
    *outputs, rest = ran.stdout.split(END_OF_BLOCK)
    failures = [
        f"{step.place}: {difference}"
        for step, output in zip(steps, outputs, strict=False)
        if (difference := step.difference(output, matches))
    ]
    if len(outputs) < len(steps):
        failures.append(f"{steps[len(outputs)].place}: a command has a wrong exit code\n{rest}")
    if failures:
        raise Mismatch("\n".join(failures))
    return outputs[-1]


def set_up(program: Path, scratch: Path) -> Path:
    """Follows the set-up of the recipes in a stand-in for a checkout, and returns its directory."""
    (scratch / "target/release").mkdir(parents=True)
    (scratch / "target/release/pygmy").symlink_to(program)
    for name in ("client/python", "examples"):
        shutil.copytree(ROOT / name, scratch / name)
    for name in [name for name in os.environ if name.startswith("PYGMY_")]:
        del os.environ[name]
    os.environ["TMPDIR"] = str(scratch)
    os.environ["PIP_CONSTRAINT"] = str(ROOT / "scripts/requirements/web-shop.txt")
    report = Block(str(SETUP), 'pwd; echo "$PATH"\n')
    directory, os.environ["PATH"] = run([*blocks(SETUP, "sh"), report], scratch, []).splitlines()
    # On a machine that has joined a cluster, commands would take their address from there.
    os.environ["PYGMY_DIR"] = str(scratch / "no-machine")
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    return Path(directory)


def set_up_alone(step: Block, checkout: Path) -> tuple[Path, Block]:
    """Runs a page's own set-up, and returns its directory and a block that restores its PATH."""
    report = Block(step.place, 'pwd; echo "$PATH"\n')
    directory, path = run([step, report], checkout, []).splitlines()
    return Path(directory), Block(step.place, f"PATH={shlex.quote(path)}\n")


def check(page: Path, prepared: Path) -> int:
    """Returns the number of blocks that have run."""
    files = [*prepared.glob("*.py"), *ROOT.glob("examples/web-shop/shop/*.py")]
    programs = [file.read_text("utf-8") for file in files]
    for excerpt in blocks(page, "python"):
        if not any(excerpt.code in program for program in programs):
            raise Mismatch(f"{excerpt.place}: no program in examples has this code")
    if not (steps := list(blocks(page, "sh"))):
        raise Mismatch(f"{page} has no commands")
    if page == WEB_SHOP:
        directory, steps[0] = set_up_alone(steps[0], prepared.parent)
    else:
        directory = prepared.with_name(page.stem)
        shutil.copytree(prepared, directory, ignore=shutil.ignore_patterns("venv"))
    launcher = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    launcher += ["--map-root-user"] if os.geteuid() else []
    run([Block(str(page), "ip link set lo up\n"), *steps], directory, launcher)
    return len(steps)


def main() -> None:
    program, *pages = (Path(argument).resolve() for argument in sys.argv[1:])
    pages = pages or [page for pattern in PATTERNS for page in sorted(ROOT.glob(pattern))]
    has_failed = False
    with tempfile.TemporaryDirectory() as scratch:
        prepared = set_up(program, Path(scratch))
        for page in (page for page in pages if page.name != "README.md"):
            try:
                print(f"{os.path.relpath(page)}: {check(page, prepared)} blocks passed", flush=True)
            except Mismatch as error:
                print(error, flush=True)
                has_failed = True
    sys.exit(has_failed)


main()
