"""The values of a request as text and as JSON. A bad one raises before anything is sent."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any, NoReturn
from urllib.parse import quote, urlencode

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
# The parameters that may be None. Any other one selects rows, so None is probably a missing value,
# such as the name of a guest.
UNSET_PARAMETERS = {
    "consistency",
    "cursor",
    "dry_run",
    "from",
    "limit",
    "max_staleness_ms",
    "min_index",
    "sort",
    "time_zone",
    "to",
}


def to_plain(body: object) -> Any:
    """Returns a copy of a body that has only the types of JSON."""
    if isinstance(body, dict) and isinstance(revision := body.get("revision"), datetime):
        microseconds = (_in_utc(revision) - EPOCH) // timedelta(microseconds=1)
        body = {**body, "revision": microseconds}
    text = json.dumps(body, default=_time_text)
    return json.loads(text, parse_float=_no_float, parse_constant=_no_float)


def to_text(what: str, value: object) -> str:
    """Returns a value for a URL, which would otherwise have `None` or `nan` as a name."""
    if value is None or isinstance(value, bool | float):
        raise ValueError(f"{what} is {value!r}; it must be an integer or a string")
    return _time_text(value) if isinstance(value, datetime) else str(value)


def required(what: str, value: object) -> str:
    """Does the same for a value that must not be empty."""
    if not (text := to_text(what, value)).strip():
        raise ValueError(f"{what} is empty; it needs a value")
    return text


def listed_sku(sku: str) -> str:
    """Returns a SKU for a list that is separated by commas."""
    return sku.replace("%", "%25").replace(",", "%2C")


def to_path(*segments: object) -> str:
    """Returns a path below `/v1/`."""
    texts = [required("a part of the path", segment) for segment in segments]
    if {".", ".."}.intersection(texts):
        raise ValueError("a part of the path has only dots, which would name another route")
    return "/v1/" + "/".join(quote(text, safe="") for text in texts)


def with_query(path: str, query: Mapping[str, object]) -> str:
    """Returns a path with the parameters that are set."""
    for name, value in query.items():
        if value is None and name not in UNSET_PARAMETERS:
            raise ValueError(
                f"{name} is None, so nothing was sent: without this filter the store would return "
                "all rows. Give it a value, or leave the argument out"
            )
    given = {
        name: str(value).lower() if isinstance(value, bool) else to_text(name, value)
        for name, value in query.items()
        if value is not None
    }
    return f"{path}{'&' if '?' in path else '?'}{urlencode(given)}" if given else path


def _time_text(value: object) -> str:
    if not isinstance(value, datetime):
        raise TypeError(f"a {type(value).__name__} is not JSON serializable; use plain data")
    return _in_utc(value).isoformat()


def _in_utc(time: datetime) -> datetime:
    if time.utcoffset() is None:
        raise ValueError(
            f"the time {time} has no time zone, so the store cannot know which moment it means; "
            "use an aware datetime, such as datetime.now(UTC)"
        )
    return time.astimezone(UTC)


def _no_float(text: str) -> NoReturn:
    raise ValueError(f"the body has the number {text}; use integers, and cents for amounts")
