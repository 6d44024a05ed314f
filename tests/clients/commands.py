"""Commands for the programs of Python and TypeScript. See conftest.py."""

from typing import Any


def method(
    name: str,
    *arguments: object,
    if_version: int | None = None,
    timeout_s: float | None = None,
    **fields: object,
) -> dict[str, Any]:
    """Returns the command that calls a method of the client."""
    call = {"name": name, "arguments": arguments, "fields": fields or None}
    limit = {} if timeout_s is None else {"timeout_s": timeout_s}
    return {"do": "method", **call, "if_version": if_version, **limit}
