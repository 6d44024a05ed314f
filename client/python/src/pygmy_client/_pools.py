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
        if owner not in self._pools:
            for pid, loop in self._pools.copy():
                if loop.is_closed():
                    self._pools.pop((pid, loop), None)
            self._pools[owner] = self._hold(owner)
        return await anext(self._pools[owner])

    async def close(self) -> None:
        if held := self._pools.get((os.getpid(), asyncio.get_running_loop())):
            await held.aclose()

    async def _hold(
        self, owner: tuple[int, asyncio.AbstractEventLoop]
    ) -> AsyncGenerator[httpx.AsyncClient, None]:
        """Yields one pool. A loop has no hook for its end, but it closes its generators then."""
        pool = httpx.AsyncClient(verify=self._trust, **OPTIONS)
        try:
            while True:
                yield pool
        finally:
            self._pools.pop(owner, None)
            await pool.aclose()
