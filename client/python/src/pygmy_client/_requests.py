"""The reads and writes of which the methods of a client consist."""

from collections.abc import Mapping
from typing import Any

from ._binding import Methods
from ._core import Call, Core, Steps
from ._deadline import Deadline
from ._values import with_query


class Requests(Methods):
    _core: Core

    def _read(
        self, path: str, query: Mapping[str, object], deadline: Deadline | None = None
    ) -> Steps[Any]:
        headers = {}
        consistency = query.get("consistency") or self._core.consistency
        if consistency:
            headers["Pygmy-Consistency"] = str(consistency)
        if consistency == "session" and query.get("min_index") is None:
            headers["Pygmy-Min-Index"] = str(self._core.session_index)
        path = with_query(path, {**query, "consistency": None})
        call = Call("GET", path, headers=headers, deadline=deadline)
        return (yield from self._core.call(call)).document

    def _write(
        self,
        method: str,
        path: str,
        body: object,
        key: str | None,
        if_version: int | None = None,
        deadline: Deadline | None = None,
    ) -> Steps[Any]:
        call = Call(method, path, body, key, if_version, deadline=deadline)
        return (yield from self._core.call(call)).document
