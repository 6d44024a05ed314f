"""Writes the types and bounds of rustdoc's JSON as Rust, with paths that a program can use.

A path stands between backticks, so that a listing can import it and shorten it.
"""

from dataclasses import dataclass, field, replace

from crates import Crate, Json, Workspace, variant

# Libraries that tests/released-client depends on, and that export their types at the root.
LIBRARIES = {
    "anyhow", "axum", "bytes", "clap", "http", "ipnet", "reqwest", "serde", "serde_json", "utoipa",
}
# The library that re-exports a crate.
FACADES = {"clap_builder": "clap", "serde_core": "serde", "url": "reqwest"}
PRELUDE = {
    "AsRef", "Box", "Clone", "Copy", "Default", "Drop", "Eq", "Fn", "FnMut", "FnOnce", "From",
    "Future", "Into", "IntoIterator", "Iterator", "Option", "Ord", "PartialEq", "PartialOrd",
    "Send", "Sized", "String", "Sync", "TryFrom", "Unpin", "Vec",
}
# Public paths that follow no rule, by crate and name.
PATHS = {
    ("alloc", "IntoIter"): "std::collections::btree_map::IntoIter",
    ("axum_core", "Body"): "axum::body::Body",
    ("axum_core", "IntoResponse"): "axum::response::IntoResponse",
    ("axum_core", "Request"): "axum::extract::Request",
    ("axum_core", "Response"): "axum::response::Response",
    ("futures_core", "BoxFuture"): "futures_util::future::BoxFuture",
    ("futures_core", "Stream"): "futures_util::Stream",
    ("reqwest", "Resolve"): "reqwest::dns::Resolve",
    ("serde_core", "DeserializeOwned"): "serde::de::DeserializeOwned",
    ("tokio", "AsyncRead"): "tokio::io::AsyncRead",
    ("tokio", "AsyncWrite"): "tokio::io::AsyncWrite",
    ("tokio", "Handle"): "tokio::runtime::Handle",
    ("tokio", "Instant"): "tokio::time::Instant",
    ("tokio", "TcpListener"): "tokio::net::TcpListener",
}
# The type that stands for a type parameter with this bound.
SAMPLES = {
    "BufRead": "`std::io::Empty`",
    "Environment": "`pygmy_raft::environment::Tokio`",
    "Input": "`pygmy::shop::Terminal`",
    "Into": "String",
    "Read": "`std::io::Empty`",
    "Request": "`pygmy_client::request::GetItem`",
    "Transport": "`pygmy_raft::network::http::HttpTransport`",
    "Write": "`std::io::Sink`",
}
SAMPLE_DEFAULT = "u64"
SAMPLE_CONSTANT = "2"


class Unnameable(Exception):
    """A type has no public path, or is one of a library that the program does not depend on."""


@dataclass(frozen=True)
class Syntax:
    """Writes the types of one crate."""

    workspace: Workspace
    crate: Crate
    # Replacements for `Self`, type parameters and lifetimes. `'_` also stands for an elided one.
    names: dict[str, str] = field(default_factory=dict)

    def with_names(self, names: dict[str, str]) -> "Syntax":
        return replace(self, names=self.names | names)

    def with_samples(self, generics: Json, lifetime: str | None = None) -> "Syntax":
        """Replaces the type parameters by samples, and the lifetimes by `lifetime`."""
        names = {"'_": lifetime} if lifetime else {}
        for param in generics["params"]:
            kind, content = variant(param["kind"])
            if kind == "type":
                bounds = content["bounds"] + [
                    bound
                    for _, predicate in map(variant, generics["where_predicates"])
                    if predicate.get("type") == {"generic": param["name"]}
                    for bound in predicate["bounds"]
                ]
                traits = (b["trait_bound"]["trait"] for b in bounds if "trait_bound" in b)
                samples = (SAMPLES.get(trait["path"].split("::")[-1]) for trait in traits)
                names[param["name"]] = next(filter(None, samples), SAMPLE_DEFAULT)
            elif kind == "const":
                names[param["name"]] = SAMPLE_CONSTANT
            elif lifetime:
                names[param["name"]] = lifetime
        return self.with_names(names)

    def public_path(self, number: int) -> str:
        key = self.crate.key(number)
        if key is None:
            raise Unnameable(number)
        if key in self.workspace.exports:
            return f"`{self.workspace.exports[key].path}`"
        (crate, *modules, name), _ = key
        if crate == "tokio" and modules[0] == "sync" and name in ("Receiver", "Sender"):
            return f"`tokio::sync::{modules[1]}::{name}`"
        if (crate, name) in PATHS:
            return f"`{PATHS[crate, name]}`"
        if crate in ("alloc", "core", "std"):
            if name in PRELUDE or modules == ["result"]:
                return name
            return f"`std::{modules[0]}::{name}`"
        if (library := FACADES.get(crate, crate)) in LIBRARIES:
            return f"`{library}::{name}`"
        raise Unnameable("::".join(key[0]))

    def path(self, path: Json, constraints: tuple[str, ...] = ()) -> str:
        name = self.public_path(path["id"])
        kind, content = variant(path["args"] or {"angle_bracketed": {}})
        if kind == "parenthesized":
            return f"{name}({self.types(content['inputs'])}){self.result(content['output'])}"
        arguments = [self.argument(argument) for argument in content.get("args", [])]
        for constraint in content.get("constraints", []):
            value = self.type(constraint["binding"]["equality"]["type"])
            arguments.append(f"{constraint['name']} = {value}")
        arguments += constraints
        return f"{name}<{', '.join(arguments)}>" if arguments else name

    def argument(self, argument: Json) -> str:
        kind, content = variant(argument)
        if kind == "const":
            return self.names.get(content["expr"], content["expr"])
        return self.type(content) if kind == "type" else self.names.get(content, content)

    def types(self, types: list[Json]) -> str:
        return ", ".join(map(self.type, types))

    def result(self, output: Json) -> str:
        return f" -> {self.type(output)}" if output else ""

    def type(self, value: Json) -> str:
        kind, content = variant(value)
        match kind:
            case "resolved_path":
                return self.path(content)
            case "generic":
                return self.names.get(content, content)
            case "primitive":
                return "!" if content == "never" else content
            case "tuple":
                return f"({self.types(content)}{',' * (len(content) == 1)})"
            case "slice":
                return f"[{self.type(content)}]"
            case "array":
                return f"[{self.type(content['type'])}; {content['len']}]"
            case "borrowed_ref":
                lifetime = self.names.get(content["lifetime"] or "'_", content["lifetime"])
                target = self.type(content["type"])
                if target.startswith(("dyn ", "impl ")) and " + " in target:
                    target = f"({target})"
                words = [lifetime, "mut" * content["is_mutable"], target]
                return "&" + " ".join(filter(None, words))
            case "impl_trait":
                return f"impl {self.bounds(content)}"
            case "dyn_trait":
                traits = [self.path(trait["trait"]) for trait in content["traits"]]
                lifetime = self.names.get(content["lifetime"], content["lifetime"])
                return "dyn " + " + ".join(filter(None, [*traits, lifetime]))
            case "function_pointer":
                inputs = self.types([type for _, type in content["sig"]["inputs"]])
                return f"fn({inputs}){self.result(content['sig']['output'])}"
            case "qualified_path":
                owner = self.type(content["self_type"])
                if "`" in owner:
                    owner = f"<{owner} as {self.path(content['trait'])}>"
                return f"{owner}::{content['name']}"
        raise ValueError(f"cannot write the type {value}")

    def bounds(self, bounds: list[Json]) -> str:
        written = []
        for kind, content in map(variant, bounds):
            if kind == "trait_bound":
                written.append("?" * (content["modifier"] == "maybe") + self.path(content["trait"]))
            elif kind == "outlives":
                written.append(self.names.get(content, content))
            else:
                # A sample is no parameter, so it is not captured.
                captured = [
                    self.names.get(name, name) if kind == "lifetime" else name
                    for kind, name in map(variant, content)
                    if kind == "lifetime" or name not in self.names
                ]
                written.append(f"use<{', '.join(captured)}>")
        return " + ".join(written)

    def parameters(self, generics: Json) -> list[str]:
        """The generic parameters of a function, each with its bounds."""
        bounds: dict[str, list[str]] = {}
        for param in generics["params"]:
            kind, content = variant(param["kind"])
            if kind == "const":
                raise Unnameable(param["name"])
            if kind == "lifetime":
                bounds[param["name"]] = content["outlives"]
            elif not content["is_synthetic"]:
                bounds[param["name"]] = [self.bounds(content["bounds"])]
        for _, predicate in map(variant, generics["where_predicates"]):
            name = predicate.get("type", {}).get("generic")
            if name in bounds:
                bounds[name].append(self.bounds(predicate["bounds"]))
            elif name not in self.names:
                raise Unnameable(predicate)
        joined = {name: " + ".join(filter(None, parts)) for name, parts in bounds.items()}
        return [f"{name}: {bound}" if bound else name for name, bound in joined.items()]
