"""Reads rustdoc's JSON of the workspace, and finds each public item with its public paths.

Items with `#[doc(hidden)]` are not part of the interface.
"""

import json
import sys
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Iterator

Json = Any
# The path at which an item is defined, which may be private, and its kind.
Key = tuple[tuple[str, ...], str]

# The version of the JSON that Rust 1.95 writes.
FORMAT_VERSION = 57
# The crates that programs depend on. An item belongs to the first one that exports it.
RELEASED = ["pygmy_client", "pygmy_bench", "pygmy_storage", "pygmy_raft", "pygmy"]


def variant(value: Json) -> tuple[str, Json]:
    """The name and the content of a Rust enum in JSON."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def is_hidden(item: Json) -> bool:
    return {"other": "#[doc(hidden)]"} in item["attrs"]


class Crate:
    """The JSON of one crate. Its ids mean nothing in other crates."""

    def __init__(self, file: Path) -> None:
        self.json = json.loads(file.read_text())
        if (found := self.json["format_version"]) != FORMAT_VERSION:
            sys.exit(f"cannot read {file}: it has format {found}, not {FORMAT_VERSION}")

    def item(self, number: int) -> Json:
        return self.json["index"][str(number)]

    def visible(self, numbers: list[int]) -> list[Json]:
        return [item for item in map(self.item, numbers) if not is_hidden(item)]

    def key(self, number: int) -> Key | None:
        summary = self.json["paths"].get(str(number))
        return summary and (tuple(summary["path"]), summary["kind"])


@dataclass
class Export:
    """A public item."""

    crate: Crate
    item: Json
    owner: str
    paths: list[tuple[str, ...]] = field(default_factory=list)

    @property
    def path(self) -> str:
        """The shortest path in the crate that owns the item."""
        return "::".join(min((path for path in self.paths if path[0] == self.owner), key=len))


class Workspace:
    """The public items of the released crates, including re-exports from other crates."""

    def __init__(self, directory: Path) -> None:
        self.crates = {file.stem: Crate(file) for file in directory.glob("pygmy*.json")}
        self.definitions: dict[Key, tuple[Crate, Json]] = {}
        for crate in self.crates.values():
            for item in crate.json["index"].values():
                if item["crate_id"] == 0 and (key := crate.key(item["id"])):
                    self.definitions[key] = (crate, item)
        self.exports: dict[Key, Export] = {}
        # The names in each module.
        self.modules: dict[Key, set[str]] = defaultdict(set)
        for name in RELEASED:
            self.visit(((name,), "module"), (name,))

    def visit(self, key: Key, path: tuple[str, ...]) -> None:
        crate, item = self.definitions[key]
        self.exports.setdefault(key, Export(crate, item, path[0])).paths.append(path)
        if "module" in item["inner"]:
            for name, child in self.children(crate, item):
                if child in self.definitions and is_hidden(self.definitions[child][1]):
                    continue
                self.modules[key].add(name)
                if child in self.definitions:
                    self.visit(child, (*path, name))

    def children(self, crate: Crate, module: Json) -> Iterator[tuple[str, Key | None]]:
        for child in crate.visible(module["inner"]["module"]["items"]):
            use = child["inner"].get("use")
            if not use:
                yield child["name"], crate.key(child["id"])
            elif use["is_glob"]:
                # A private module has no key.
                key = crate.key(use["id"])
                source = self.definitions[key] if key else (crate, crate.item(use["id"]))
                yield from self.children(*source)
            else:
                yield use["name"], crate.key(use["id"])
