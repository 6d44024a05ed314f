"""The two clients: each performs the steps of a call with httpx."""

import asyncio
import os
import ssl
import time
from collections.abc import Sequence
from contextlib import closing
from typing import Any, Generic, Self, TypeVar

import httpx

from ._attempts import Reply
from ._core import Core, NoReply, Pause, Send, Steps
from ._operations import Operations
from ._pools import LoopPools, ProcessPools
from ._shop import ShopOperations
from .types import Consistency

T = TypeVar("T")
Pools = TypeVar("Pools", ProcessPools, LoopPools)

TIMED_OUT = NoReply("no reply in time", was_sent=True)


class _Base(ShopOperations, Operations, Generic[Pools]):
    _pools_type: type[Pools]

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        token: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout_s: float = 15,
        consistency: Consistency | None = None,
    ) -> None:
        """Creates a client, and sends nothing yet.

        Args:
            urls: Facades or nodes of one store, as a list or separated by commas.
            token: The secret of an access token.
            ca_file: A PEM file with the authorities to trust, in place of those of the system.
                It means TLS, so an address with `http://` is an error.
            timeout_s: The time for all attempts of a call together.
            consistency: The level of reads; by default `linearizable`, and `stale` for stock.
        """
        self._core = Core(urls, token, timeout_s, consistency, needs_tls=bool(ca_file))
        # Loading the authorities of the system is slow, so plain HTTP gets none.
        if self._core.urls[0].startswith("https:"):
            trust = ssl.create_default_context(cafile=ca_file)
        else:
            trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._pools: Pools = self._pools_type(trust)


class Client(_Base[ProcessPools]):
    """A blocking client of a store. Threads and forked processes may share it."""

    _pools_type = ProcessPools

    def close(self) -> None:
        """Closes the connections of this process."""
        self._pools.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run(self, steps: Steps[T]) -> T:
        with closing(steps):
            result = None
            while True:
                try:
                    step = steps.send(result)
                except StopIteration as end:
                    value: T = end.value
                    return value
                result = self._perform(step)

    def _perform(self, step: Send | Pause) -> Reply | NoReply | None:
        if isinstance(step, Pause):
            time.sleep(step.seconds)
            return None
        # The timeouts of httpx limit each wait, but not a reply that arrives slowly.
        deadline, body = time.monotonic() + step.timeout_s, bytearray()
        try:
            with self._pools.current().stream(**_arguments(step)) as response:
                for chunk in response.iter_bytes():
                    if body and time.monotonic() > deadline:
                        return TIMED_OUT
                    body += chunk
        except httpx.RequestError as error:
            return _no_reply(error)
        return Reply(response.status_code, response.headers, bytes(body))


class AsyncClient(_Base[LoopPools]):
    """A client of a store for asyncio. Tasks, event loops and forked processes may share it."""

    _pools_type = LoopPools

    async def aclose(self) -> None:
        """Closes the connections of this event loop."""
        await self._pools.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def _run_async(self, steps: Steps[T]) -> T:
        with closing(steps):
            result = None
            while True:
                try:
                    step = steps.send(result)
                except StopIteration as end:
                    value: T = end.value
                    return value
                result = await self._perform(step)

    async def _perform(self, step: Send | Pause) -> Reply | NoReply | None:
        if isinstance(step, Pause):
            await asyncio.sleep(step.seconds)
            return None
        pool = await self._pools.current()
        try:
            async with asyncio.timeout(step.timeout_s):
                response = await pool.request(**_arguments(step))
        except TimeoutError:
            return TIMED_OUT
        # With asyncio, httpx passes on the errors of TLS that follow the handshake.
        except (httpx.RequestError, OSError) as error:
            return _no_reply(error)
        return Reply(response.status_code, response.headers, response.content)


def _arguments(step: Send) -> dict[str, Any]:
    return {
        "method": step.method,
        "url": step.url,
        "headers": step.headers,
        "content": step.body,
        "timeout": httpx.Timeout(step.timeout_s, connect=min(step.timeout_s, step.connect_s)),
    }


def _no_reply(error: httpx.RequestError | OSError) -> NoReply:
    """Keeps only the message, because the error has the request with its token."""
    was_sent = not isinstance(error, httpx.ConnectError | httpx.ConnectTimeout)
    return NoReply(str(error) or type(error).__name__, was_sent)
