"""A call with its retries, without I/O.

A call is a generator of steps. The blocking and the asynchronous client perform each step, and
send its result back, so both have the same rules.
"""

import ipaddress
import json
import math
import os
import random
import re
import secrets
import threading
import time
from collections.abc import Generator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, TypeAlias, TypeVar
from urllib.parse import urlsplit

from ._attempts import Attempts, Reply
from ._deadline import ATTEMPT_MIN_S, Deadline, check_timeout
from ._echo import is_misdirected, mark
from ._errors import (
    KEY_FORGOTTEN,
    OutcomeUnknown,
    PendingWrite,
    PygmyError,
    ResultLost,
    Unavailable,
    UnexpectedReply,
    own_problem,
    refusal,
)
from ._values import to_plain
from .types import Consistency, Problem

CONNECT_S = 2.0
# Further time for a host name. A lookup takes 5 s if the first name server is silent.
LOOKUP_S = 6.0
# Longer than the deadline of a facade, which can then wait for the end of an election.
ATTEMPT_S = 12.0
# All attempts together while no address accepts a connection.
UNREACHABLE_S = 2.0
PAUSE_MIN_S = 0.05
PAUSE_MAX_S = 1.0
STATUS_S = 0.5
CHECK_INTERVAL_S = 5.0
# With an older index, the store may refuse a retry although it has all keys that matter.
RECENT_S = 60.0
KEYS_MAX = 4096
# A key does not make these writes safe to repeat.
WITHOUT_KEY = re.compile(r"/v1/cluster/(members|join-tokens|secret)")


@dataclass(frozen=True)
class Send:
    """The step that sends one request. Its result is a `Reply` or a `NoReply`."""

    method: str
    url: str
    timeout_s: float
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)
    body: bytes | None = None
    connect_s: float = CONNECT_S


@dataclass(frozen=True)
class Pause:
    """The step that waits."""

    seconds: float


@dataclass(frozen=True)
class NoReply:
    """No connection, a lost one, or a timeout."""

    reason: str
    was_sent: bool


T = TypeVar("T")
Steps: TypeAlias = Generator[Send | Pause, Any, T]
# A log index, and its cluster if a server has named it.
Date: TypeAlias = tuple[int, str | None]


@dataclass(frozen=True)
class Call:
    """A request without the address of a store. Every method but GET is a write."""

    method: str
    path: str
    body: Any = None
    key: str | None = None
    if_version: int | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    wait_s: float = 0
    """The time for which the store delays its reply on purpose."""
    deadline: Deadline | None = None
    """In place of the time limit of the client."""


class Core:
    """The state that the calls of a client share. Threads may share it."""

    def __init__(
        self,
        urls: str | Sequence[str],
        token: str | None,
        timeout_s: float,
        consistency: Consistency | None,
        needs_tls: bool,
    ) -> None:
        listed = urls.split(",") if isinstance(urls, str) else urls
        self.urls = [_parse(url, needs_tls) for url in listed]
        if len({url.split(":")[0] for url in self.urls}) != 1:
            raise ValueError("name at least one address; all or none must begin with https://")
        check_timeout(timeout_s)
        self._headers = {"Accept": "application/json"}
        if token is not None:
            if not re.fullmatch("[!-~]+", token.strip()):
                raise ValueError("the token must consist of visible ASCII characters")
            self._headers["Authorization"] = f"Bearer {token.strip()}"
        self._timeout_s = timeout_s
        self.consistency = consistency
        self.session_index = 0
        self._locks: dict[int, threading.Lock] = {}
        self._current = 0
        self._has_moved, self._checked_at = True, -math.inf
        self._date: Date = (0, None)
        self._dated_at = -math.inf
        # For each key with an unknown outcome, a date from before its first attempt.
        self._unsettled: dict[str, Date] = {}

    @property
    def _lock(self) -> threading.Lock:
        """The lock of this process. A fork copies a held lock, but not the thread that holds it."""
        return self._locks.setdefault(os.getpid(), threading.Lock())

    def call(self, call: Call, since: Date | None = None) -> Steps[Reply]:
        """Sends a call until it has a final reply or its time is over. `since` makes it a retry."""
        deadline = call.deadline or Deadline(self._timeout_s + call.wait_s, is_rationed=False)
        if call.method == "GET":
            _check_path(call.path)
            if conflict := (yield from self._compare_clusters(deadline)):
                raise refusal(conflict)
            return (yield from self._retry(call, None, deadline))
        is_shared = call.key is not None or _has_order_keys(call)
        call, key = _checked_write(call)
        if since is not None:
            self._remember(key, since)
        return (yield from self._write(call, key, since, is_shared, deadline))

    def prepare(self, call: Call) -> Steps[PendingWrite]:
        """Dates a write without sending it."""
        call, key = _checked_write(call)
        deadline = Deadline(self._timeout_s, is_rationed=False)
        if conflict := (yield from self._compare_clusters(deadline)):
            raise refusal(conflict)
        # The known date may be from before a restore, and a retry cannot renew it.
        yield from self._request_date(deadline)
        if self._dated_at == -math.inf:
            raise Unavailable(f"the store at {self.urls[0]} did not answer with a log index")
        return _pending(call, key, self._unsettled.get(key, self._date))

    def note_session(self, index: int) -> None:
        """Moves the session forward to a log index."""
        with self._lock:
            self.session_index = max(self.session_index, index)

    def leave_if_cut_off(self) -> Steps[None]:
        """Moves to the next address unless the current one reaches a leader."""
        if len(self.urls) > 1:
            address = self._current
            reply = yield Send("HEAD", f"{self.urls[address]}/clusterz", CONNECT_S)
            if not (isinstance(reply, Reply) and reply.status == 200):
                self._leave(address)

    def _leave(self, address: int) -> None:
        """Moves from an address to the next one, unless another call has done so."""
        with self._lock:
            self._has_moved = True
            if address == self._current:
                self._current = (self._current + 1) % len(self.urls)

    def _connect_s(self, address: int, untried: int) -> float:
        """The time for a connection. The first of several addresses is left early if it hangs."""
        is_first_of_several = 0 < untried == len(self.urls) - 1
        has_lookup = _has_host_name(self.urls[address]) and not is_first_of_several
        return CONNECT_S + LOOKUP_S if has_lookup else CONNECT_S

    def _write(
        self, call: Call, key: str, since: Date | None, is_shared: bool, deadline: Deadline
    ) -> Steps[Reply]:
        conflict = yield from self._compare_clusters(deadline)
        # Other calls may have removed or replaced the remembered date by now.
        since = self._earliest(key, since) if since else self._unsettled.get(key)
        if not conflict and since is None and time.monotonic() - self._dated_at >= RECENT_S:
            yield from self._request_date(deadline)
        attempts = Attempts(*(since or self._date), open=1 if since else 0, is_shared=is_shared)
        if conflict:
            raise _unsettled(call, attempts, conflict["detail"], conflict) or refusal(conflict)
        try:
            return (yield from self._retry(call, attempts, deadline))
        finally:
            # This also runs if the call is cancelled.
            if attempts.open and not attempts.settled:
                self._remember(key, (attempts.since, attempts.cluster))
            elif since is not None:
                with self._lock:
                    self._unsettled.pop(key, None)

    def _retry(self, call: Call, attempts: Attempts | None, deadline: Deadline) -> Steps[Reply]:
        headers = {**self._headers, **_headers_of(call)}
        body = None if call.body is None else json.dumps(call.body, separators=(",", ":")).encode()
        pause, limit = PAUSE_MIN_S, min(deadline.at, time.monotonic() + UNREACHABLE_S)
        untried = len(self.urls)
        while True:
            address, untried = self._current, untried - 1
            url = self.urls[address]
            timeout_s = deadline.within(ATTEMPT_S + call.wait_s, parts=2 if untried > 0 else 1)
            marked = headers | mark(call.method, url + call.path)
            dated = marked | attempts.begin() if attempts else marked
            connect_s = self._connect_s(address, untried)
            reply = yield Send(call.method, url + call.path, timeout_s, dated, body, connect_s)
            if isinstance(reply, Reply) and is_misdirected(call.method, marked, reply.headers):
                reply = NoReply("the reply belongs to another request", was_sent=True)
            if isinstance(reply, Reply):
                self._note(reply)
                if attempts and attempts.answered(reply):
                    # The known index may be that of a store before its restore.
                    with self._lock:
                        self._date = (attempts.since, attempts.cluster)
                    continue
                if reply.is_success:
                    return reply
            elif attempts and not reply.was_sent:
                attempts.not_sent()
            if not _may_pass(reply):
                raise self._error(call, attempts, url, reply)
            is_reply = isinstance(reply, Reply)
            if is_reply or reply.was_sent:
                limit = deadline.at
            if not (is_reply and reply.status == 429 and reply.problem):
                self._leave(address)
            after = min(reply.number("retry-after") or 0, PAUSE_MAX_S) if is_reply else 0
            left = (deadline.at if untried > 0 else limit) - time.monotonic()
            if left <= max(after, pause) + ATTEMPT_MIN_S:
                raise self._error(call, attempts, url, reply)
            yield Pause(max(after, pause * random.uniform(0.5, 1)))
            pause = min(2 * pause, PAUSE_MAX_S)

    def _error(
        self, call: Call, attempts: Attempts | None, url: str, last: Reply | NoReply
    ) -> PygmyError:
        problem = last.problem if isinstance(last, Reply) else None
        if isinstance(last, NoReply):
            reason = last.reason
        else:
            reason = problem["detail"] if problem else f"status {last.status}"
        if attempts and (error := _unsettled(call, attempts, reason, problem)):
            return error
        if _may_pass(last):
            return Unavailable(f"the store at {url} did not answer: {reason}", problem)
        if problem is None:
            return UnexpectedReply(f"{url} does not answer like a store: {reason}")
        if problem["code"] == "index_ahead" and "Pygmy-Min-Index" in call.headers:
            # A restore has shortened the log. The next read begins a new session.
            with self._lock:
                self.session_index = 0
        return refusal(problem)

    def _note(self, reply: Reply) -> None:
        if (index := reply.number("pygmy-index")) is not None:
            self.note_session(index)
            with self._lock:
                known, cluster = self._date
                named = reply.headers.get("pygmy-cluster-id", cluster)
                self._date = (max(known, index) if named == cluster else index, named)
                self._dated_at = time.monotonic()

    def _remember(self, key: str, since: Date) -> None:
        with self._lock:
            keys = self._unsettled
            if len(keys) >= KEYS_MAX and key not in keys:
                del keys[min(keys, key=lambda one: keys[one][0])]
            keys[key] = self._earliest(key, since)

    def _earliest(self, key: str, since: Date) -> Date:
        """Combines a date with the remembered one. Calls with one key may be concurrent."""
        index, cluster = self._unsettled.get(key, since)
        return min(since[0], index), since[1] or cluster

    def _request_date(self, deadline: Deadline) -> Steps[None]:
        """Requests a log index from the first address that is reachable."""
        for untried in reversed(range(len(self.urls))):
            address, now = self._current, time.monotonic()
            if now >= deadline.at:
                break
            # Without an index, a retry may be refused. So the last address gets more time.
            connect_s = self._connect_s(address, untried)
            timeout_s = deadline.within(connect_s if untried else (deadline.at - now) / 2, parts=2)
            livez = f"{self.urls[address]}/livez"
            reply = yield Send("HEAD", livez, timeout_s, connect_s=connect_s)
            if isinstance(reply, Reply) and reply.status < 500:
                self._note(reply)
                break
            self._leave(address)

    def _compare_clusters(self, deadline: Deadline) -> Steps[Problem | None]:
        """Refuses addresses of different clusters, which may run side by side after a restore."""
        is_due = self._has_moved and time.monotonic() - self._checked_at >= CHECK_INTERVAL_S
        if len(self.urls) == 1 or not is_due:
            return None
        clusters, limit = {}, time.monotonic() + STATUS_S * len(self.urls) + CONNECT_S
        # No timeout ends the lookup of a blocking client. After a slow one, the call needs the rest
        # of its time, and the connection to the current address.
        for url in self.urls[self._current :] + self.urls[: self._current]:
            if time.monotonic() > limit:
                break
            timeout_s = deadline.within(STATUS_S, parts=2 * len(self.urls))
            reply = yield Send("GET", f"{url}/v1/cluster", timeout_s, self._headers)
            if isinstance(reply, Reply) and (cluster := (reply.document or {}).get("cluster_id")):
                clusters[url] = str(cluster)
        if len(set(clusters.values())) <= 1:
            self._has_moved, self._checked_at = False, time.monotonic()
            return None
        named = "; ".join(f"{cluster} at {url}" for url, cluster in clusters.items())
        detail = f"the addresses belong to several clusters: {named}. Use only those of one"
        return own_problem(409, "wrong_state", "Wrong state", detail)


def _check_path(path: str) -> None:
    if not re.fullmatch("/v1/[!-~]*", path):
        raise ValueError(f"the path {path!r} must begin with /v1/ and be URL-encoded")


def _checked_write(call: Call) -> tuple[Call, str]:
    """Returns a write with its key, and with a copy of its body that the caller cannot change."""
    _check_path(call.path)
    if call.method not in ("POST", "PUT", "PATCH", "DELETE"):
        raise ValueError(f"{call.method!r} is not the method of a write")
    if WITHOUT_KEY.match(call.path):
        raise ValueError(f"a retry could repeat {call.path}; use `pygmy cluster` for it")
    if call.if_version is not None and not re.fullmatch("[0-9]+", str(call.if_version)):
        raise ValueError(f"if_version is {call.if_version!r}; it must be an integer")
    key = secrets.token_hex(16) if call.key is None else call.key
    if not re.fullmatch("[!-~]{1,255}", key):
        raise ValueError("the idempotency key must be 1 to 255 visible ASCII characters")
    return replace(call, key=key, body=to_plain(call.body)), key


def _parse(text: str, needs_tls: bool) -> str:
    scheme = "https" if needs_tls else "http"
    url = urlsplit(text.strip() if "://" in text else f"{scheme}://{text.strip()}")
    is_plain = not (url.query or url.fragment or "@" in url.netloc or url.port == 0)
    if url.scheme not in ("http", "https") or not url.hostname or not is_plain:
        # The text may have a password.
        raise ValueError("an address is invalid; use one like http://127.0.0.1:8080")
    if needs_tls and url.scheme != "https":
        raise ValueError("a CA file is given, but http:// is not encrypted; use https://")
    return url.geturl().rstrip("/")


def _has_host_name(url: str) -> bool:
    try:
        ipaddress.ip_address(urlsplit(url).hostname or "")
    except ValueError:
        return True
    return False


def _has_order_keys(call: Call) -> bool:
    orders = (call.body or {}).get("orders", []) if call.path == "/v1/orders/batch" else []
    return any(order.get("idempotency_key") for order in orders)


def _headers_of(call: Call) -> dict[str, str]:
    headers = dict(call.headers)
    if call.key is not None:
        headers["Idempotency-Key"] = call.key
    if call.if_version is not None:
        headers["If-Match"] = f'"{call.if_version}"'
    if call.body is not None:
        headers["Content-Type"] = "application/json"
    if _has_order_keys(call):
        # The keys of the orders have precedence over that of the request.
        headers["Pygmy-Key-Made"] = "true"
    return headers


def _may_pass(last: Reply | NoReply) -> bool:
    """Returns whether another attempt may succeed."""
    if isinstance(last, NoReply):
        return True
    is_transient = last.status >= 500 or last.status == 429
    return is_transient and (last.problem is None or last.problem["retryable"])


def _unsettled(
    call: Call, attempts: Attempts, reason: str, problem: Problem | None
) -> PygmyError | None:
    """Returns the error of a write that may have taken effect."""
    if attempts.outcome == "applied":
        return ResultLost(reason, problem)
    if attempts.outcome == "not_applied" or call.key is None:
        return None
    # These sentences hold for one attempt only, or name headers that the client sets.
    sentences = re.split(r"(?<=\.) ", reason)
    reason = " ".join(one for one in sentences if not re.search("^Nothing was |Retry-Since", one))
    if problem:
        problem = {**problem, "detail": reason, "outcome": "unknown"}
    message = f"the write with the key {call.key} may have been applied: {reason}"
    if not problem or problem["code"] != KEY_FORGOTTEN:
        advice = "Pass `pending` of this error to `resume`"
        if not attempts.open:
            advice = "Only an earlier call with this key can have applied it. Repeat the call"
        message = f"{message.rstrip('.')}. {advice}"
    pending = _pending(call, call.key, (attempts.since, attempts.cluster))
    return OutcomeUnknown(message, problem, pending)


def _pending(call: Call, key: str, date: Date) -> PendingWrite:
    return PendingWrite(
        method=call.method,
        path=call.path,
        body=call.body,
        if_version=call.if_version,
        key=key,
        since=date[0],
        cluster=date[1],
    )
