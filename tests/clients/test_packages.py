"""The packages as a developer meets them: installation, READMEs, mocks and the fixtures."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from cluster import BIN, ENVIRONMENT, INSTALLED, PACKAGES, Store
from loopback import ROOT, TIMEOUT_S, send, until

PYTHON = [INSTALLED / "python/bin/python", "-I"]
TSC = [PACKAGES / "typescript/node_modules/.bin/tsc", "--strict", "--skipLibCheck"]
TSC += ["--target", "es2025", "--lib", "es2025", "--types", "node"]
TSC += ["--typeRoots", PACKAGES / "typescript/node_modules/@types"]
# Each program prints the URL of its store, and then follows a line of its input.
FIXTURES = {
    "python": [
        *PYTHON,
        "-uc",
        """
import os
from pygmy_client.testing import TemporaryStore
with TemporaryStore() as node:
    print(node.url)
    if input() == "forget":
        os._exit(0)
print("stopped")
input()
""",
    ],
    "typescript": [
        "node",
        "--input-type=module",
        "--eval",
        """
import { once } from "node:events";
import { startStore } from "pygmy-client/testing";
const node = await startStore();
console.log(node.url);
if (String(await once(process.stdin, "data")) === "stop\\n") {
  await node.stop();
  console.log("stopped");
}
""",
    ],
}


def run(*command: str | Path, cwd: Path, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs a command. Its errors are a part of its output."""
    return subprocess.run(
        command,
        cwd=cwd,
        env={**ENVIRONMENT, "PYGMY_BIN": BIN, **variables},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=2 * TIMEOUT_S,
        check=False,
    )


def output_of(*command: str | Path, cwd: Path, **variables: str) -> str:
    ended = run(*command, cwd=cwd, **variables)
    assert ended.returncode == 0, ended.stdout
    return ended.stdout


def is_listening(url: str) -> bool:
    try:
        send(url, "HEAD", "/livez").close()
    except OSError:
        return False
    return True


def test_python_can_be_mocked() -> None:
    output_of(*PYTHON, "mocks.py", cwd=Path(__file__).parent)


def test_commonjs_project_runs_jest() -> None:
    project = PACKAGES / "commonjs"
    output_of(*TSC, "--module", "node16", "--noEmit", "shop.test.ts", cwd=project)
    output_of(*TSC, "--module", "commonjs", "shop.test.ts", cwd=project)
    output_of("node_modules/.bin/jest", "--no-cache", "--no-watchman", cwd=project)


def test_errors_match_in_both_copies() -> None:
    output_of("node", "copies.mjs", cwd=INSTALLED / "typescript")


def test_unbuilt_checkout_is_not_installed(tmp_path: Path) -> None:
    built = shutil.ignore_patterns("node_modules", "dist")
    source = shutil.copytree(ROOT / "client/typescript", tmp_path / "client", ignore=built)
    (shop := tmp_path / "shop").mkdir()
    (shop / "package.json").write_text("{}")
    ended = run("npm", "install", "--offline", "--ignore-scripts=false", source, cwd=shop)
    assert ended.returncode != 0
    assert "run `npm ci" in ended.stdout


@pytest.mark.parametrize("end", ["stop", "forget", "kill"])
@pytest.mark.parametrize("language", FIXTURES)
def test_fixture_leaves_nothing(language: str, end: str, tmp_path: Path) -> None:
    # The node must not take the configuration of a real store.
    variables = {"PYGMY_BIN": BIN, "TMPDIR": str(tmp_path), "PYGMY_LOG_FORMAT": "invalid"}
    with subprocess.Popen(
        FIXTURES[language],
        cwd=INSTALLED / "typescript",
        env={**ENVIRONMENT, **variables},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as test:
        assert test.stdout
        url = test.stdout.readline().strip()
        assert is_listening(url)
        assert os.listdir(tmp_path)
        if end == "stop":
            print(end, file=test.stdin, flush=True)
            assert (test.stdout.readline(), os.listdir(tmp_path)) == ("stopped\n", [])
        elif end == "forget":
            test.communicate("forget\n", TIMEOUT_S)
        test.kill()
    until(lambda: not os.listdir(tmp_path), "the directory is removed")
    assert not is_listening(url)


@pytest.mark.parametrize(
    ("program", "message"), [("missing", "set PYGMY_BIN"), ("false", "did not start a store")]
)
@pytest.mark.parametrize("language", FIXTURES)
def test_fixture_explains_bad_program(
    language: str, program: str, message: str, tmp_path: Path
) -> None:
    variables = {"PYGMY_BIN": program, "TMPDIR": str(tmp_path)}
    ended = run(*FIXTURES[language], cwd=INSTALLED / "typescript", **variables)
    assert (message in ended.stdout, os.listdir(tmp_path)) == (True, []), ended.stdout


@pytest.mark.parametrize("language", FIXTURES)
def test_readme_prints_its_comments(language: str, tmp_path: Path) -> None:
    # The addresses and the files of the last section are invented.
    text = (ROOT / f"client/{language}/README.md").read_text().partition("\n## TLS")[0]
    code = "".join(re.findall(r"```(?:python|ts)\n(.*?)```", text, re.DOTALL))
    shown = re.findall(r"(?:print|console\.log)\(.*(?:#|//) (.*)", code)
    if language == "python":
        (tmp_path / "readme.py").write_text(code)
        mypy = [sys.executable, "-m", "mypy", "--strict", "--cache-dir", PACKAGES / "mypy"]
        output_of(*mypy, tmp_path / "readme.py", cwd=ROOT, MYPYPATH="client/python/src")
        program = [*PYTHON, tmp_path / "readme.py"]
    else:
        (INSTALLED / "typescript/readme.ts").write_text(code)
        output_of(*TSC, "--module", "nodenext", "readme.ts", cwd=INSTALLED / "typescript")
        program = ["node", INSTALLED / "typescript/readme.ts"]
    with Store(tmp_path) as store:
        store.start_single()
        assert output_of(*program, cwd=tmp_path, PYGMY_URL=store.url).splitlines() == shown
