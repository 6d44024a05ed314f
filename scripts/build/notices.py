#!/usr/bin/env python3
"""Prints the licence notices of the libraries in the program. Their licences require that."""

import json
import re
import subprocess
from pathlib import Path

NOTICE = re.compile(r"(licen[cs]e|copying|copyright|notice|unlicense)(?!.*\.(rs|py|sh)$)", re.I)


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def libraries():
    """The packages that `pygmy` depends on at run time, without those of this repository."""
    host = re.search(r"^host: (.*)$", output("rustc", "-vV"), re.M)[1]
    metadata = json.loads(
        output("cargo", "metadata", "--locked", "--format-version=1", f"--filter-platform={host}")
    )
    packages = {package["id"]: package for package in metadata["packages"]}
    nodes = {node["id"]: node for node in metadata["resolve"]["nodes"]}
    found, pending = set(), [metadata["resolve"]["root"]]
    while pending:
        for dependency in nodes[pending.pop()]["deps"]:
            is_linked = any(kind["kind"] is None for kind in dependency["dep_kinds"])
            if is_linked and dependency["pkg"] not in found:
                found.add(dependency["pkg"])
                pending.append(dependency["pkg"])
    return [packages[key] for key in sorted(found) if packages[key]["source"]]


def main():
    users_of_text = {}
    print("Pygmy contains these libraries. Their source code is at https://crates.io.\n")
    for package in libraries():
        name = f"{package['name']} {package['version']}"
        authors = ", ".join(package["authors"]) or package["repository"] or "its authors"
        print(f"{name}: {package['license'] or 'see below'}; by {authors}")
        # Some have the notices of bundled C code in folders.
        for file in sorted(Path(package["manifest_path"]).parent.rglob("*")):
            if NOTICE.match(file.name) and file.is_file():
                text = file.read_text(errors="replace").strip()
                users_of_text.setdefault(text, {})[name] = None
    for text, users in users_of_text.items():
        print(f"\n{'=' * 100}\n{', '.join(users)}\n\n{text}")


main()
