"""The rule for the outcome of a write. It is that of `WriteAttempts` in the Rust client.

An attempt counts as possibly applied from the moment it begins. A refusal clears its own attempt
and no other, unless it is the outcome that the store has recorded under the key of the write.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, cast

from ._errors import KEY_FORGOTTEN
from .types import Problem, WriteOutcome

# These refusals depend on the token or the moment.
OF_MOMENT = (401, 403, 408, 429)


@dataclass
class Reply:
    """A complete reply. The names of its headers are in lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    @cached_property
    def document(self) -> dict[str, Any] | None:
        """The body, if it is a JSON object."""
        try:
            document = json.loads(self.body)
        except ValueError:
            return None
        return document if isinstance(document, dict) else None

    @property
    def problem(self) -> Problem | None:
        """The body, if it is a problem document."""
        fields = self.document or {}
        is_problem = all(isinstance(fields.get(name), str) for name in ("code", "detail"))
        return cast(Problem, fields) if is_problem and "retryable" in fields else None

    @property
    def is_success(self) -> bool:
        """Whether a store has accepted the request. Any server can send a status and JSON."""
        is_ok = self.status == 204 or (200 <= self.status < 300 and self.document is not None)
        return is_ok and any(name.startswith("pygmy-") for name in self.headers)

    def number(self, header: str) -> int | None:
        """Returns the value of a header, if it is a number."""
        text = self.headers.get(header, "")
        return int(text) if text.isdecimal() else None


@dataclass
class Attempts:
    """What is known about all attempts of one write."""

    since: int
    """A log index from before each attempt that may have been applied."""
    cluster: str | None
    """The cluster of that index."""
    open: int = 0
    """The attempts that may have reached a log."""
    is_shared: bool = False
    """Whether another process may have used the key."""
    is_dated: bool = True
    """Whether a first attempt names `since`."""
    settled: WriteOutcome | None = None

    @property
    def outcome(self) -> WriteOutcome:
        """The outcome of the write."""
        return self.settled or ("unknown" if self.open > 0 or self.is_shared else "not_applied")

    def begin(self) -> dict[str, str]:
        """Begins an attempt, and returns the headers that date it."""
        self.open += 1
        headers = {"Pygmy-Since-Cluster": self.cluster} if self.cluster else {}
        if self.open > 1:
            headers["Pygmy-Retry-Since"] = str(self.since)
        elif self.is_dated:
            headers["Pygmy-Since"] = str(self.since)
        return headers

    def not_sent(self) -> None:
        """Ends an attempt of which no byte was sent."""
        self.open -= 1

    def answered(self, reply: Reply) -> bool:
        """Ends an attempt. Returns whether only its index was too old, so the next can pass."""
        if reply.is_success:
            self.settled = "applied"
            return False
        # A proxy can send a page with any status after it has forwarded the write.
        if (stated := reply.problem) is None:
            return False
        cluster = reply.headers.get("pygmy-cluster-id")
        self.cluster = self.cluster or cluster
        # Without an outcome and an echo, it may answer a proxy's request for its error page.
        is_refusal = 400 <= reply.status < 500 and "pygmy-echo" in reply.headers
        outcome = stated.get("outcome") or ("not_applied" if is_refusal else None)
        is_recorded = reply.headers.get("pygmy-recorded") == "true"
        if outcome == "applied":
            self.settled = "applied"
        elif outcome == "not_applied" and is_recorded:
            self.settled = "not_applied"
        elif outcome == "not_applied":
            self.open -= 1
            # Any process would have got a refusal that is about the request itself.
            self.is_shared &= (
                reply.status >= 500 or reply.status in OF_MOMENT or stated["code"] == KEY_FORGOTTEN
            )
        if (earlier := reply.number("pygmy-retry-since")) is not None:
            self.since = min(self.since, earlier)
        index = reply.number("pygmy-index")
        if index is None or self.open or not self.is_dated or stated.get("code") != KEY_FORGOTTEN:
            return False
        # With few keys and many writes, the new index could be too old again.
        self.since, self.cluster, self.is_dated = index, cluster or self.cluster, False
        return True
