"""Runs the examples of a document: each ```sh block that calls curl, but neither make nor pygmy.

A ```json or ```text block directly after it is the expected reply to its last request. Of values
that change with each run, only the type is compared. These are errors: a different reply, an
undocumented problem, and in docs/api/ an endpoint without an example.
"""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

from pages import Mismatch, blocks

# The pages that have an example for each endpoint. They share one store.
REFERENCE = Path("docs/api")
PUBLISHED = "http://127.0.0.1:8080"
WIDTH = 104
TIMEOUT_S = 60
NUMBER = re.compile(r"[0-9a-f]{32}|\d+")
# Fields whose values change with each run.
VOLATILE = {
    "ages_ms", "api", "applied_index", "at", "cancelled_at", "cluster_id", "created_at",
    "current_version", "ended_at", "expires_at", "from", "hash", "index", "instance", "lag",
    "last_heard_ms", "leader", "millis", "next_after", "next_cursor", "node", "peer", "placed_at",
    "records", "returned_at", "state_hash", "term", "Time", "to", "took_ms", "updated_at",
    "date", "shipped_at", "taken_back_at", "version", "health", "samples", "secret", "happened_at",
}
# Endpoints that serve documents themselves.
WITHOUT_EXAMPLE = {"/openapi.json", "/docs", "/docs/{file}", "/ui/", "/ui/{file}"}


def examples(page):
    for block in blocks(page, "sh"):
        if "curl " in block.code and not re.search(r"\b(make|pygmy) ", block.code):
            yield block


def run(code, url):
    script = "curl() { command curl --silent --show-error --max-time 20 \"$@\"; echo; }\n"
    script += code.replace(PUBLISHED, url)
    command = ["bash", "-eu", "-c", script]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    # If `sed 6q` ends a feed, curl prints an error but the exit code is 0.
    if ran.returncode != 0:
        raise Mismatch(f"ended with {ran.returncode}: {ran.stderr.strip()}")
    return ran.stdout


def as_json(text):
    try:
        return json.loads(text.strip().splitlines()[-1])
    except (ValueError, IndexError):
        return None


def same_words(expected, got):
    """Compares texts without their versions, counts and hashes."""
    return NUMBER.sub("0", expected) == NUMBER.sub("0", got)


def compare(expected, got, path=""):
    key = path.rsplit("/", 1)[-1]
    if key in VOLATILE:
        if type(expected) is not type(got) and None not in (expected, got):
            raise Mismatch(f"{path}: {got!r} has another type than {expected!r}")
    elif isinstance(expected, dict) and isinstance(got, dict):
        if expected.keys() != got.keys():
            raise Mismatch(f"{path}: has {sorted(got)}, but the document has {sorted(expected)}")
        for name in expected:
            compare(expected[name], got[name], f"{path}/{name}")
    elif isinstance(expected, list) and isinstance(got, list) and len(expected) == len(got):
        for place, (one, other) in enumerate(zip(expected, got)):
            compare(one, other, f"{path}/{place}")
    elif not (same_words(expected, got) if key == "detail" else expected == got):
        raise Mismatch(f"{path}: {got!r}, but the document has {expected!r}")


def pretty(value, indent=0):
    line = json.dumps(value, ensure_ascii=False)
    if len(line) + indent <= WIDTH or not isinstance(value, (dict, list)):
        return line
    pad = " " * (indent + 2)
    if isinstance(value, dict):
        rows = [f"{json.dumps(k)}: {pretty(v, indent + 2)}" for k, v in value.items()]
        start, end = "{", "}"
    else:
        rows = [pretty(v, indent + 2) for v in value]
        start, end = "[", "]"
    return start + "\n" + ",\n".join(pad + row for row in rows) + "\n" + " " * indent + end


def recorded(output):
    value = as_json(output)
    if value is not None and len(output.strip().splitlines()) == 1:
        return f"```json\n{pretty(value)}\n```\n"
    return f"```text\n{output.strip()}\n```\n" if output.strip() else ""


def check(output, block):
    if block.output is None:
        for line in output.splitlines():
            problem = as_json(line)
            is_problem = isinstance(problem, dict) and "outcome" in problem
            if is_problem and problem.get("status", 0) >= 400:
                raise Mismatch(f"the reply is a problem: {line}")
    elif block.output_language == "json":
        compare(json.loads(block.output), as_json(output))
    elif difference := block.difference(output, lambda a, b: same_words(a.strip(), b.strip())):
        raise Mismatch(difference)


def requests(code):
    """Yields the method and the path of each request in a block."""
    for command in re.split(r"\n(?=curl )|\|\s*(?=curl )", code.replace("\\\n", " ")):
        words = shlex.split(command, comments=True)
        if "curl" not in words:
            continue
        words = words[words.index("curl") :]
        url = next(word for word in words if word.startswith(PUBLISHED))
        method = "POST" if {"-d", "--data-binary"} & set(words) else "GET"
        if "-X" in words:
            method = words[words.index("-X") + 1]
        yield method, url[len(PUBLISHED) :].split("?")[0]


def uncovered(shown, url):
    """Yields the operations of the interface that have no example."""
    # A busy machine can exceed the timeout of the first request, which builds the document.
    document = json.loads(run(f"curl --fail --retry 3 {PUBLISHED}/openapi.json", url))
    made = [request for block in shown for request in requests(block.code)]
    for path, item in document["paths"].items():
        pattern = re.compile(re.sub(r"\{\w+\}", "[^/]+", path) + "$")
        for method in item.keys() & {"get", "put", "post", "delete", "patch"}:
            if path not in WITHOUT_EXAMPLE and not any(
                made_method == method.upper() and pattern.match(made_path)
                for made_method, made_path in made
            ):
                yield f"{method.upper()} {path}"


def pages(directory):
    """The index of a directory, and then its pages in the order of the index's table."""
    index = directory / "README.md"
    names = re.findall(r"^\| \[.*?\]\((.*?)\)", index.read_text("utf-8"), re.MULTILINE)
    listed = [index, *(directory / name for name in names)]
    for page in set(directory.glob("*.md")) - set(listed):
        sys.exit(f"{page} is missing from the table in {index}")
    return listed


def run_page(page, text, url, record):
    """Returns the failures of a page, and its text with the recorded replies."""
    failures, out, done = [], [], 0
    for block in examples(page):
        try:
            output = run(block.code, url)
            if record and block.output is not None:
                reply = recorded(output)
                out += [text[done : block.output_span[0]], "\n" if reply else "", reply]
                done = block.output_span[1]
            else:
                check(output, block)
        except (Mismatch, subprocess.TimeoutExpired) as error:
            failures.append(f"{block.place}: {error}")
    return failures, "".join(out) + text[done:]


def main():
    name, url, *options = sys.argv[1:]
    is_reference = Path(name) == REFERENCE
    record = options == ["--record"] and is_reference
    failures, texts = [], {}
    for page in pages(REFERENCE) if is_reference else [Path(name)]:
        failed, texts[page] = run_page(page, page.read_text("utf-8"), url, record)
        failures += failed
    shown = [block for page in texts for block in examples(page)]
    if is_reference:
        failures += [f"{name}: {operation} has no example" for operation in uncovered(shown, url)]
    if record and not failures:
        for page, text in texts.items():
            page.write_text(text, "utf-8")
    print(*failures, f"{name}: {len(shown)} examples, {len(failures)} failures", sep="\n")
    if failures or not shown:
        sys.exit(1)


main()
