"""Writes what a release adds to each released crate, for the macros of tests/released-client.

    listing.py JSON_DIRECTORY MODULE_DIRECTORY

scripts/released-api.sh runs it. It prints each item that it cannot list in full.
"""

import contextlib
import re
import sys
import textwrap
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from crates import RELEASED, Export, Json, Workspace, variant
from statements import Statement, entries, of_entry, read
from syntax import PRELUDE, Syntax, Unnameable

COLUMNS_MAX = 100
# The types of these crates may gain fields and variants, unless another crate exports them, too.
GROWING = {"pygmy_raft", "pygmy_storage"}
# Traits that are unstable, hidden, or that no program relies on.
UNLISTED_TRAITS = {
    "ComposeSchema", "Drop", "Freeze", "RefUnwindSafe", "StructuralPartialEq", "TrivialClone",
    "Unpin", "UnsafeUnpin", "UnwindSafe",
}
# The macros, in the order of a listing.
SECTIONS = ["paths", "aliases", "constants", "structs", "enums", "traits", "functions"]


class Listing:
    """The entries for the items of one crate."""

    def __init__(self, workspace: Workspace, name: str) -> None:
        self.workspace, self.name = workspace, name
        self.entries: dict[str, list[str]] = defaultdict(list)
        # The traits of each type, and the functions of each type or module.
        self.traits: dict[str, set[str]] = defaultdict(set)
        self.functions: dict[str, list[str]] = defaultdict(list)
        for key, export in sorted(workspace.exports.items(), key=lambda entry: entry[1].path):
            if export.owner == name and key in workspace.modules:
                modules = ", ".join("::".join(path) for path in export.paths)
                names = ", ".join(sorted(workspace.modules[key]))
                self.entries["paths"].append(f"[{modules}] {{{names}}}")
            elif export.owner == name:
                self.add(export)

    def add(self, export: Export) -> None:
        syntax = Syntax(self.workspace, export.crate)
        kind, content = variant(export.item["inner"])
        path = f"`{export.path}`"
        try:
            if kind in ("struct", "enum"):
                self.add_type(syntax, export)
            elif kind == "trait":
                self.add_trait(syntax, path, content)
            elif kind == "function":
                module = export.path.rpartition("::")[0]
                self.functions[module].append(function(syntax, export.item, []))
            elif kind == "constant":
                self.add_constant(syntax, export.path, content["type"])
            elif kind == "type_alias":
                alias, syntax = instance(syntax, path, content["generics"])
                self.entries["aliases"].append(f"{alias} = {syntax.type(content['type'])};")
        except Unnameable as error:
            print(f"only by name: {export.path}: {error}")

    def add_constant(self, syntax: Syntax, path: str, type: Json) -> None:
        if "array" in type and self.name in GROWING:
            # A list of all variants grows with them.
            type = {"array": type["array"] | {"len": "_"}}
        self.entries["constants"].append(f"{syntax.type(type)} = {path};")

    def add_trait(self, syntax: Syntax, path: str, trait: Json) -> None:
        syntax = syntax.with_names({"Self": "This"})
        for item in syntax.crate.visible(trait["items"]):
            if "function" in item["inner"]:
                try:
                    entry = function(syntax, item, [f"This: {path}"])
                    self.functions[f"<This as {path}>"].append(entry)
                except Unnameable as error:
                    print(f"not listed: {path}::{item['name']}: {error}")

    def add_type(self, syntax: Syntax, export: Export) -> None:
        kind, content = variant(export.item["inner"])
        impls = [item["inner"]["impl"] for item in syntax.crate.visible(content["impls"])]
        impls = [impl for impl in impls if not impl["blanket_impl"] and not impl["is_negative"]]
        for impl in impls:
            if impl["is_synthetic"]:
                # The implementation of an auto trait lacks the bounds of the type.
                self.add_trait_impl(syntax, impl | {"generics": content["generics"]})
            elif impl["trait"]:
                self.add_trait_impl(syntax, impl)
            else:
                self.add_methods(syntax, impl)
        name, syntax = instance(syntax, f"`{export.path}`", content["generics"])
        grows = all(path[0] in GROWING for path in export.paths)
        is_open = grows or "non_exhaustive" in export.item["attrs"]
        syntax = syntax.with_names({"Self": name})
        if kind == "struct":
            listed, is_complete = fields(syntax, content["kind"])
            is_closed = is_complete and not is_open
            if listed or is_closed:
                mode = "closed" if is_closed else "open"
                self.entries["structs"].append(f"{mode} {name} {{{named(listed)}}}")
        else:
            self.add_enum(syntax, name, content, is_open, grows)

    def add_enum(self, syntax: Syntax, name: str, enum: Json, is_open: bool, grows: bool) -> None:
        variants = []
        for item in syntax.crate.visible(enum["variants"]):
            shape = item["inner"]["variant"]["kind"]
            listed, is_complete = fields(syntax, shape)
            grows |= not is_complete or "non_exhaustive" in item["attrs"]
            variants.append((item["name"], variant(shape)[0], listed))
        written = []
        for variant_name, shape, listed in variants:
            if shape == "plain":
                written.append(variant_name)
            elif shape == "tuple" and not grows:
                written.append(f"{variant_name}({', '.join(listed.values())})")
            else:
                written.append(f"{variant_name} {{{named(listed)}}}")
        is_open |= enum["has_stripped_variants"] or len(variants) < len(enum["variants"])
        mode = "growing" if grows else "open" if is_open else "closed"
        self.entries["enums"].append(f"{mode} {name} {{{', '.join(written)}}}")

    def add_trait_impl(self, syntax: Syntax, impl: Json) -> None:
        trait = impl["trait"]["path"].split("::")[-1]
        if trait in UNLISTED_TRAITS:
            return
        syntax = syntax.with_samples(impl["generics"], "'static")
        try:
            owner = syntax.type(impl["for"])
            syntax = syntax.with_names({"Self": owner})
            associated = []
            for item in map(syntax.crate.item, impl["items"]):
                with contextlib.suppress(Unnameable):
                    if content := item["inner"].get("assoc_type"):
                        associated.append(f"{item['name']} = {syntax.type(content['type'])}")
            if trait == "Deserialize" and "'static" not in owner:
                self.traits[owner].add("`serde::de::DeserializeOwned`")
            else:
                self.traits[owner].add(syntax.path(impl["trait"], tuple(associated)))
        except Unnameable as error:
            print(f"not listed: an implementation of {trait}: {error}")

    def add_methods(self, syntax: Syntax, impl: Json) -> None:
        static = syntax.with_samples(impl["generics"], "'static").type(impl["for"])
        syntax = syntax.with_samples(impl["generics"])
        owner = syntax.with_names({"'_": "'this"}).type(impl["for"])
        syntax = syntax.with_names({"Self": owner})
        lifetimes = sorted(set(re.findall(r"'\w+", owner)) - {"'static"})
        for item in syntax.crate.visible(impl["items"]):
            kind, content = variant(item["inner"])
            try:
                if kind == "function":
                    self.functions[f"<{owner}>"].append(function(syntax, item, lifetimes))
                else:
                    self.add_constant(syntax, f"<{static}>::{item['name']}", content["type"])
            except Unnameable as error:
                print(f"not listed: {owner}::{item['name']}: {error}")

    def statements(self) -> Iterator[Statement]:
        for section, listed in self.entries.items():
            for entry in listed:
                yield from of_entry(section, entry)
        for owner, traits in self.traits.items():
            for trait in sorted(traits, key=short_name):
                yield Statement("traits", owner, trait)
        for owner, functions in self.functions.items():
            yield from (Statement("functions", owner, entry) for entry in functions)


def instance(syntax: Syntax, path: str, generics: Json) -> tuple[str, Syntax]:
    """A generic type with samples for its parameters."""
    syntax = syntax.with_samples(generics, "'static")
    arguments = ", ".join(syntax.names[param["name"]] for param in generics["params"])
    return f"{path}<{arguments}>" if arguments else path, syntax


def fields(syntax: Syntax, shape: Json) -> tuple[dict[str, str], bool]:
    """The public fields of a struct or variant, and whether it has no others."""
    kind, content = variant(shape)
    numbers = content if kind == "tuple" else content["fields"] if content else []
    is_complete = None not in numbers if kind == "tuple" else not (
        content and content["has_stripped_fields"]
    )
    listed = {}
    for item in syntax.crate.visible([number for number in numbers if number is not None]):
        try:
            listed[item["name"]] = syntax.type(item["inner"]["struct_field"])
        except Unnameable as error:
            print(f"only by name: the field {item['name']}: {error}")
            listed[item["name"]] = "_"
    return listed, is_complete and len(listed) == len(numbers)


def named(listed: dict[str, str]) -> str:
    return ", ".join(f"{name}: {type}" for name, type in listed.items())


def function(syntax: Syntax, item: Json, outer_parameters: list[str]) -> str:
    """The entry of a function or method."""
    content = item["inner"]["function"]
    inputs, output = content["sig"]["inputs"], content["sig"]["output"]
    parameters = outer_parameters + syntax.parameters(content["generics"])
    types = [syntax.type(type) for _, type in inputs]
    result = syntax.type(output) if output else "()"
    # An elided lifetime of the result is that of `self`, which is an ordinary argument here.
    receiver = inputs[0][1].get("borrowed_ref") if inputs and inputs[0][0] == "self" else None
    if receiver and output and len(re.findall("[&']", "".join(types))) > 1:
        explicit = syntax.with_names({"'_": receiver["lifetime"] or "'s"})
        if explicit.type(output) != result:
            types[0], result = explicit.type(inputs[0][1]), explicit.type(output)
            parameters += [] if receiver["lifetime"] else ["'s"]
    parameters.sort(key=lambda parameter: not parameter.startswith("'"))

    words = ["fn", item["name"]]
    if content["header"]["is_async"]:
        # Whether a generic future is `Send` depends on the caller's types.
        is_generic = any(name[0] != "'" for name in parameters) or "impl " in "".join(types)
        words = ["local"] * is_generic + ["async", *words]
    elif content["header"]["is_const"]:
        words.insert(0, "const")
    names = [
        "this" if name == "self" else name if re.fullmatch(r"[a-z]\w*", name) else f"_{place}"
        for place, (name, _) in enumerate(inputs)
    ]
    generics = f"[{', '.join(parameters)}]" if parameters else ""
    own = [name.split(":")[0] for name in syntax.parameters(content["generics"]) if name[0] != "'"]
    if set(own) - set(re.findall(r"\w+", " ".join([*types, result]))):
        generics += f" ::<{', '.join(own)}>"
    return f"{' '.join(words)}{generics}({named(dict(zip(names, types)))}) -> {result};"


def short_name(path: str) -> str:
    return path.strip("`").rpartition("::")[2] or path


def shorten(text: str) -> tuple[list[str], str]:
    """Imports each path whose last name is unique in the text. Returns the imports and the text."""
    paths = defaultdict(set)
    for path in re.findall("`(.+?)`", text):
        paths[short_name(path)].add(path)
    modules = defaultdict(list)
    for name, (path, *others) in sorted(paths.items()):
        if not others and name not in PRELUDE | {"Result"}:
            modules[path.rpartition("::")[0]].append(name)
            text = text.replace(f"`{path}`", name)
    imports = [
        f"use {module}::{{{', '.join(names)}}};" if names[1:] else f"use {module}::{names[0]};"
        for module, names in sorted(modules.items())
    ]
    return imports, text.replace("`", "")


def wrap(line: str) -> str:
    indent = " " * (len(line) - len(line.lstrip()) + 4)
    return textwrap.fill(line, COLUMNS_MAX, subsequent_indent=indent, break_on_hyphens=False) + "\n"


def write_additions(directory: Path, release: str, crates: dict[str, Iterator[Statement]]) -> None:
    """Writes a module with the statements that the modules beside it lack."""
    stored = directory.parent.glob("*/*.rs")
    known = {statement.key() for file in stored for statement in read(file.read_text())}
    directory.mkdir()
    for name, statements in crates.items():
        added = [statement for statement in statements if statement.key() not in known]
        lines = []
        for section in SECTIONS:
            if listed := [f"    {entry}" for entry in entries(section, added)]:
                lines += ["", f"{section}! {{", *listed, "}"]
        if lines:
            imports, body = shorten("\n".join(lines))
            head = [f"//! What {release} adds to `{name}`.", *(["", *imports] if imports else [])]
            file = directory / f"{name.removeprefix('pygmy_').replace('pygmy', 'program')}.rs"
            file.write_text("".join(map(wrap, [*head, *body.split("\n")])))
    summary = f"//! What {release} adds to the interface. Written by `scripts/released-api.sh`.\n\n"
    declarations = "".join(f"mod {file.stem};\n" for file in sorted(directory.iterdir()))
    (directory / "mod.rs").write_text(summary + declarations)


def main(json_directory: str, module_directory: str) -> None:
    workspace = Workspace(Path(json_directory))
    version = workspace.crates["pygmy"].json["crate_version"]
    crates = {name: Listing(workspace, name).statements() for name in RELEASED}
    write_additions(Path(module_directory), f"version {version}", crates)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
