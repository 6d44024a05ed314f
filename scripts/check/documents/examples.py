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

# The pages that have an example for each endpoint. They share one store.
REFERENCE = Path("docs/api")
PUBLISHED = "http://127.0.0.1:8080"
WIDTH = 104
TIMEOUT_S = 60
# Fields whose values change with each run.
VOLATILE = {
    "ages_ms", "api", "applied_index", "at", "cancelled_at", "cluster_id", "created_at",
    "current_version", "ended_at", "expires_at", "from", "hash", "index", "instance", "lag",
    "last_heard_ms", "leader", "millis", "next_after", "next_cursor", "node", "peer", "placed_at",
    "records", "returned_at", "state_hash", "term", "Time", "to", "took_ms", "updated_at",
    "date", "shipped_at", "taken_back_at", "version", "health", "samples", "secret",
}
# Endpoints that serve documents themselves.
WITHOUT_EXAMPLE = {"/openapi.json", "/docs", "/docs/{file}", "/ui/", "/ui/{file}"}
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```\n", re.MULTILINE | re.DOTALL)


class Mismatch(Exception):
    """A reply differs from the document."""


def examples(text):
    """Yields each block of requests, with the block of its reply if one follows."""
    blocks = list(BLOCK.finditer(text))
    for place, block in enumerate(blocks):
        if block[1] != "sh" or "curl " not in block[2] or re.search(r"\b(make|pygmy) ", block[2]):
            continue
        after = blocks[place + 1] if place + 1 < len(blocks) else None
        if after and (after[1] == "sh" or text[block.end() : after.start()].strip()):
            after = None
        yield block, after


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


def without_numbers(text):
    """Replaces versions, counts and hashes in a sentence."""
    return re.sub(r"[0-9a-f]{32}|\d+", "0", text)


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
    elif key == "detail":
        if without_numbers(expected) != without_numbers(got):
            raise Mismatch(f"{path}: {got!r}, but the document has {expected!r}")
    elif expected != got:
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


def check(output, after):
    if after is None:
        for line in output.splitlines():
            problem = as_json(line)
            is_problem = isinstance(problem, dict) and "outcome" in problem
            if is_problem and problem.get("status", 0) >= 400:
                raise Mismatch(f"the reply is a problem: {line}")
    elif after[1] == "json":
        compare(json.loads(after[2]), as_json(output))
    else:
        if without_numbers(after[2].strip()) != without_numbers(output.strip()):
            raise Mismatch(f"replies\n{output.strip()}\nbut the document has\n{after[2].strip()}")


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


def uncovered(text, url):
    """Yields the operations of the interface that have no example."""
    document = json.loads(run(f"curl {PUBLISHED}/openapi.json", url))
    made = [request for block, _ in examples(text) for request in requests(block[2])]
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
    for block, after in examples(text):
        line = text[: block.start()].count("\n") + 2
        try:
            output = run(block[2], url)
            if record:
                reply = recorded(output)
                out += [text[done : block.end()], "\n" if reply else "", reply]
                done = (after or block).end()
            else:
                check(output, after)
        except (Mismatch, subprocess.TimeoutExpired) as error:
            failures.append(f"{page}:{line}: {error}")
    return failures, "".join(out) + text[done:]


def main():
    name, url, *options = sys.argv[1:]
    is_reference = Path(name) == REFERENCE
    record = options == ["--record"] and is_reference
    failures, texts = [], {}
    for page in pages(REFERENCE) if is_reference else [Path(name)]:
        failed, texts[page] = run_page(page, page.read_text("utf-8"), url, record)
        failures += failed
    whole = "\n".join(texts.values())
    count = len(list(examples(whole)))
    if is_reference:
        failures += [f"{name}: {operation} has no example" for operation in uncovered(whole, url)]
    if record and not failures:
        for page, text in texts.items():
            page.write_text(text, "utf-8")
    print(*failures, f"{name}: {count} examples, {len(failures)} failures", sep="\n")
    if failures or not count:
        sys.exit(1)


main()
