"""The connections of a client. Each process and each event loop has its own.

Forked processes that shared a connection would read each other's replies. A child neither uses nor
closes the pools of its parent. The process id tells them apart, because servers that fork in C run
no handler of `os.register_at_fork`.
"""

import asyncio
import os
import ssl
from collections.abc import AsyncGenerator
from typing import Any

import httpx

# An idle connection is closed earlier than a server closes it.
LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=64, keepalive_expiry=20)
# Neither a redirect nor a proxy of the environment may get the token.
OPTIONS: dict[str, Any] = {"limits": LIMITS, "follow_redirects": False, "trust_env": False}
# A program may drop its loops without closing them, and a pool keeps its loop alive.
STOPPED_LOOPS_MAX = 32


class ProcessPools:
    """A pool for each process."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        self._trust = trust
        self._pools: dict[int, httpx.Client] = {}

    def current(self) -> httpx.Client:
        pools, pid = self._pools, os.getpid()
        return pools.get(pid) or pools.setdefault(pid, httpx.Client(verify=self._trust, **OPTIONS))

    def close(self) -> None:
        if pool := self._pools.pop(os.getpid(), None):
            pool.close()


class LoopPools:
    """A pool for each event loop, which ends with its loop."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        self._trust = trust
        self._pools: dict[
            tuple[int, asyncio.AbstractEventLoop], AsyncGenerator[httpx.AsyncClient, None]
        ] = {}

    async def current(self) -> httpx.AsyncClient:
        owner = (os.getpid(), asyncio.get_running_loop())
        if (held := self._pools.get(owner)) and (pool := await anext(held, None)):
            return pool
        self._prune()
        held = self._pools[owner] = self._hold()
        return await anext(held)

    async def close(self) -> None:
        if held := self._pools.pop((os.getpid(), asyncio.get_running_loop()), None):
            await held.aclose()

    def _prune(self) -> None:
        stopped = 0
        for pid, loop in reversed(self._pools.copy()):
            is_stopped = pid == os.getpid() and not loop.is_running()
            stopped += is_stopped
            if loop.is_closed() or (is_stopped and stopped > STOPPED_LOOPS_MAX):
                self._pools.pop((pid, loop), None)

    async def _hold(self) -> AsyncGenerator[httpx.AsyncClient, None]:
        """Yields one pool. A loop has no hook for its end, but it closes its generators then."""
        pool = httpx.AsyncClient(verify=self._trust, **OPTIONS)
        try:
            while True:
                yield pool
        finally:
            await pool.aclose()
