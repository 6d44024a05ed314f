"""Splits the entries of a listing into single statements, and joins statements into entries.

An entry such as `[Clone + Debug] for Plan;` says several things, of which a release may add only
one. tests/released-client/src/assertions.rs explains the entries.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

# A name that an import may have shortened: no part of a path, and no associated type (`<Item =`).
NAME = re.compile(r"(?:::|(?:<|, )(?=\w+ = ))\w+|(\w+)")


class Statement(NamedTuple):
    """A subject has a member, as a module has a name, or a type has a field or a trait."""

    section: str
    subject: str
    member: str

    def key(self) -> str:
        """The statement without the backticks that mark paths for import."""
        return "\n".join(self).replace("`", "")


def split(text: str, separator: str = ", ") -> list[str]:
    """Splits at the separators outside of brackets."""
    parts: list[str] = []
    depth = 0
    for part in text.split(separator):
        parts.append(parts.pop() + separator + part if depth else part)
        depth += len(re.findall(r"[(\[{<]", part)) - len(re.findall(r"[)\]}]|(?<!-)>", part))
    return parts


def of_entry(section: str, entry: str) -> list[Statement]:
    if section == "paths":
        modules, names = entry[1:-1].split("] {")
        subjects, members = split(modules), split(names)
    elif section == "traits":
        traits, types = entry[1:-1].split("] for ")
        subjects, members = split(types), split(traits, " + ")
    elif section in ("structs", "enums"):
        subject, body = entry[:-1].split(" {", 1)
        # A closed entry also says that the type has no other members, so it stays whole.
        subjects, members = [subject], [body] if subject.startswith("closed ") else split(body)
    else:
        subjects, members = [""], [entry]
    return [Statement(section, subject, member) for subject in subjects for member in members]


def read(text: str) -> Iterator[Statement]:
    """The statements of a stored file, with full paths in place of imported names."""
    imports = {
        name: f"`{module}::{name}`"
        for module, names in re.findall(r"^use ([\w:]+)::([^:;]+);", text, re.MULTILINE)
        for name in re.findall(r"\w+", names)
    }

    def qualify(code: str) -> str:
        return NAME.sub(lambda found: imports.get(found[1], found[0]), code)

    def qualify_fields(variant: str) -> str:
        return re.sub(r"\W.*", lambda fields: qualify(fields[0]), variant)

    for section, body in re.findall(r"^(\w+)! \{\n(.*?)^\}", text, re.MULTILINE | re.DOTALL):
        if section == "functions":
            for owner, lines in re.findall(r"\((.*?)\) \{\n(.*?)\n    \}", body, re.DOTALL):
                for line in lines.replace("\n" + " " * 12, " ").splitlines():
                    yield Statement(section, qualify(owner), qualify(line.strip()))
            continue
        for line in body.replace("\n" + " " * 8, " ").splitlines():
            for _, subject, member in of_entry(section, line.strip()):
                if section == "enums":
                    member = ", ".join(map(qualify_fields, split(member)))
                elif section != "paths":
                    member = qualify(member)
                yield Statement(section, qualify(subject), member)


def entries(section: str, statements: Iterable[Statement]) -> Iterator[str]:
    """The lines of one macro."""
    members_of = defaultdict(list)
    for statement in statements:
        if statement.section == section:
            members_of[statement.subject].append(statement.member)
    # Subjects with the same names or traits share an entry. Conversions have their own.
    shared = defaultdict(list)
    for subject, members in members_of.items():
        if section in ("paths", "traits"):
            for is_generic in (False, True):
                if group := tuple(member for member in members if ("<" in member) == is_generic):
                    shared[group].append(subject)
        elif section in ("structs", "enums"):
            yield f"{subject} {{{', '.join(members)}}}"
        elif section == "functions":
            yield from [f"({subject}) {{", *(f"    {member}" for member in members), "}"]
        else:
            yield from members
    for group, subjects in shared.items():
        if section == "paths":
            yield f"[{', '.join(subjects)}] {{{', '.join(group)}}}"
        else:
            yield f"[{' + '.join(group)}] for {', '.join(subjects)};"
