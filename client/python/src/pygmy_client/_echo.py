"""Whether a reply belongs to its request. The rule is that of `Echo` in the Rust client."""

import secrets
import zlib
from collections.abc import Mapping
from urllib.parse import urlsplit

WRITE = "pygmy-write-"


def mark(method: str, url: str) -> dict[str, str]:
    """Returns the headers that the reply to a request repeats."""
    if method == "GET":
        # Equal reads have equal marks in all clients, so a cache may answer them.
        parts = urlsplit(url)
        return {"Pygmy-Echo": str(zlib.crc32((parts.path + parts.query).encode()))}
    return dict.fromkeys(("Pygmy-Echo", "X-Request-Id"), WRITE + secrets.token_hex(16))


def is_misdirected(method: str, request: Mapping[str, str], reply: Mapping[str, str]) -> bool:
    """Returns whether the headers of a reply are for another request."""
    own = request["Pygmy-Echo"]
    if "pygmy-echo" in reply:
        return reply["pygmy-echo"] != f"{method} {own}"
    # If a proxy has removed the echo, the request id counts, unless the proxy has replaced it.
    repeated = reply.get("x-request-id", "")
    return repeated.startswith(WRITE) and repeated != own
