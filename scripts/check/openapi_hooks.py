"""Rules of the interface that its OpenAPI document cannot express, for openapi-check.sh."""

import copy
import json
import re

import schemathesis
from schemathesis.engine.context import EngineContext

# schemathesis reuses values of earlier replies, but their times and log indexes differ between
# runs. No setting disables this in all phases. The hooks below supply numbers that exist instead.
assert "extra_data_source" in vars(EngineContext)
EngineContext.extra_data_source = None

# Error codes that a request can cause, each with the parameters and headers that can cause it.
FRESHNESS = ("min_index", "max_staleness_ms", "pygmy-min-index", "pygmy-max-staleness-ms")
CAUSES = {
    "too_stale": FRESHNESS,
    "timeout": (*FRESHNESS, "pygmy-timeout-ms"),
    "no_leader": ("pygmy-timeout-ms",),
}

# A search accepts ten words. Some characters, such as fractions, count as two.
WORDS_MAX = 5
# A shorter deadline can end any request.
TIMEOUT_MS_MIN = 10_000
# Minimum number of entries in the log of the tested store.
LOG_LENGTH_MIN = 8
# The limit of the target and the headers of a request together.
HEADER_BYTES_MAX = 16 * 1024
# The lists whose `since` is a cursor.
SHOP_LISTS = ("/v1/stock", "/v1/channel-orders")
# The routes that take either JSON or a file.
SHEETS = ("/v1/deliveries", "/v1/counts", "/v1/transfers", "/v1/safety-stocks", "/v1/minimums")


@schemathesis.hook
def map_body(context, body):
    """Maps item numbers in orders to a few values, most of which exist, to avoid many 404s."""
    # schemathesis compares the marker for "no body" by identity, so it must not be copied.
    if not isinstance(body, dict):
        return body
    body = copy.deepcopy(body)
    if isinstance(body.get("time_zone"), str):
        body["time_zone"] = "Europe/Berlin"
    for line in lines_of(body):
        if type(line.get("item")) is int and 0 <= line["item"] < 2**64:
            line["item"] = 1 + line["item"] % 9
    return body


@schemathesis.hook
def map_path_parameters(context, parameters):
    """Maps two thirds of the numbers in paths to small ones, most of which exist."""
    if not isinstance(parameters, dict):
        return parameters
    return {
        name: 1 + value % 20 if type(value) is int and 20 < value < 2**63 and value % 3 else value
        for name, value in parameters.items()
    }


@schemathesis.hook
def map_query(context, query):
    """Replaces generated time zones, because none of them exists."""
    if isinstance(query, dict) and isinstance(query.get("time_zone"), str):
        return {**query, "time_zone": "Europe/Berlin"}
    return query


def spoil_targets(case):
    """Spoils targets of backups, so that the store writes to no generated directory or bucket."""
    for name in ("backup_to", "archive_to") if isinstance(case.body, dict) else ():
        target = case.body.get(name)
        if isinstance(target, str) and target.startswith(("/", "s3://")):
            case.body[name] = "x" + target[1:]


def use_main(case: schemathesis.Case) -> None:
    """Replaces valid names of locations, because a generated one does not exist."""
    for part in (case.query, case.body, *lines_of(case.body)):
        name = part.get("location") if hasattr(part, "get") else None
        # In a query, the document allows any text.
        valid = "(?s).+" if part is case.query else "[A-Za-z0-9_-]{1,64}"
        if isinstance(name, str) and re.fullmatch(valid, name):
            part["location"] = "main"
    for filter_name in ("pickup_location", "refill_from"):
        if (case.query or {}).get(filter_name):
            case.query[filter_name] = "main"


def lines_of(body):
    """Returns the lines of an order or of the orders of a batch, if the body has any."""
    if not isinstance(body, dict):
        return []
    orders = body.get("orders")
    nested = [lines_of(order) for order in orders] if isinstance(orders, list) else []
    own = body.get("lines")
    own = [line for line in own if isinstance(line, dict)] if isinstance(own, list) else []
    return [*own, *(line for lines in nested for line in lines)]


@schemathesis.hook
def filter_case(context, case):
    """Skips requests that are valid only by the document, or only in fact."""
    headers = {name.lower() for name in case.headers or {}}
    declared = {parameter.name.lower() for parameter in case.operation.headers}
    # HTTP servers ignore unknown headers, and trim the values of headers.
    if not headers <= declared | {"content-type", "accept"}:
        return False
    values = (case.headers or {}).values()
    if any(isinstance(value, str) and value != value.strip(" \t") for value in values):
        return False
    # schemathesis removes the quotes of an entity tag and still expects it to be valid.
    tag = (case.headers or {}).get("If-Match")
    if isinstance(tag, str) and not re.fullmatch(r'\*|"[^"]+"', tag):
        return False
    if has_whole_float(case.body):
        return False
    # The store accepts more numbers than clients with signed integers can hold.
    parameters = [case.query, case.headers, case.path_parameters]
    if has_unsigned([case.body, *(dict(each or {}) for each in parameters)]):
        return False
    if {"if-match", "if-none-match"} <= headers and case.method == "PUT":
        return False
    if "pygmy-retry-since" in headers and "idempotency-key" not in headers:
        return False
    # A generated cursor is never valid, and a search accepts only some words.
    query = case.query or {}
    # Search forms send their empty fields, which the store ignores.
    if any(value in ("", {}, [], [""]) for value in query.values()):
        return False
    if isinstance(query.get("cursor"), str):
        return False
    if case.operation.path in SHOP_LISTS and isinstance(query.get("since"), str):
        return False
    if isinstance(query.get("q"), str) and words_in(query["q"]) > WORDS_MAX:
        return False
    # Some parameters of an export depend on others.
    if case.operation.path == "/v1/export" and not can_export(query):
        return False
    if not can_list(query):
        return False
    # Only a refund without lines needs no `restock`.
    is_return = case.operation.path == "/v1/orders/{id}/return" and isinstance(case.body, dict)
    if is_return and case.body.get("lines") and case.body.get("restock") is None:
        return False
    # A file has no JSON type to violate: each value is sent as text, and imports read JSON arrays.
    is_other_type = case.body is None or isinstance(case.body, (list, dict, int, float))
    if case.operation.path == "/v1/import" and is_other_type:
        return False
    if case.operation.path in SHEETS and not can_book(case.media_type, query):
        return False
    # Only a live feed has ids of events.
    if case.operation.path == "/v1/changes" and "ids" in query:
        return False
    # During maintenance, all later writes would be refused.
    if case.operation.path == "/v1/cluster/maintenance" and case.body == {"on": True}:
        return False
    # The cluster keeps its members and its leader.
    if case.operation.path == "/v1/cluster/members" and isinstance(case.body, dict):
        exists = re.fullmatch(r"(node|\+?0*)[123]", str(case.body.get("member")))
        if exists and case.body.get("action") not in ("promote", "resume"):
            return False
    return keys_agree(case.body, headers)


@schemathesis.hook
def before_call(context, case, **kwargs):
    """Sends headers as strings, limits log indexes to the log, and avoids short deadlines."""
    spoil_targets(case)
    use_main(case)
    # schemathesis may use the number of an order as an X-Request-Id.
    for name, value in list((case.headers or {}).items()):
        if type(value) is int:
            case.headers[name] = str(value)
    for values, name in (
        (case.query, "min_index"),
        (case.query, "after"),
        (case.headers, "Pygmy-Min-Index"),
        (case.headers, "Pygmy-Since"),
        (case.headers, "Pygmy-Retry-Since"),
    ):
        value = values.get(name) if values else None
        if type(value) in (int, str) and re.fullmatch("[0-9]+", str(value)) and int(value) < 2**64:
            values[name] = type(value)(int(value) % LOG_LENGTH_MIN)
    timeout = str((case.headers or {}).get("Pygmy-Timeout-Ms", ""))
    if re.fullmatch("[0-9]{1,5}", timeout, re.ASCII):
        case.headers["Pygmy-Timeout-Ms"] = str(max(int(timeout), TIMEOUT_MS_MIN))
    # The examples cancel order 1 first.
    if case.operation.path == "/v1/orders/{id}/return" and case.path_parameters == {"id": 1}:
        case.path_parameters["id"] = 2
    # The next step of a scenario depends on the reply, so a replica's lag must not decide it.
    if case.meta and case.meta.phase.name == "stateful":
        relax_staleness(case.query, "max_staleness_ms")
        relax_staleness(case.headers, "Pygmy-Max-Staleness-Ms")


def relax_staleness(values, name):
    """Raises a valid limit of staleness to TIMEOUT_MS_MIN."""
    value = values.get(name) if values else None
    if type(value) in (int, str) and re.fullmatch("[0-9]{1,5}", str(value)):
        values[name] = type(value)(max(int(value), TIMEOUT_MS_MIN))


@schemathesis.serializer("application/x-ndjson")
def ndjson(context, value):
    """Sends the example of a file as it is."""
    return value.encode() if isinstance(value, str) else json.dumps(value).encode()


def can_book(media_type, query):
    """Whether a sheet has no generated file, map or encoding; none is valid."""
    return media_type != "text/csv" and not query.keys() & {"map", "encoding"}


def can_export(query):
    """Whether the parameters of an export fit each other."""
    what = query.get("what", "items")
    # Items and their stock have no time and no source.
    is_filtered = query.keys() & {"from", "to", "time_zone", "actor", "channel"}
    if what in ("items", "stock", "differences") and is_filtered:
        return False
    if (what == "differences") != ("reference" in query):
        return False
    if what == "items" and "location" in query:
        return False
    if what != "sales" and "by" in query:
        return False
    # Tables for spreadsheets are CSV, and only they have a mark before decimals.
    if query.get("for") == "spreadsheet":
        return query.get("format") != "ndjson"
    return query.get("decimal") != "comma"


def can_list(query):
    """Whether the filters of a listing fit each other, and its item numbers have 64 bits."""
    filters = query.keys() - {"consistency", *FRESHNESS}
    if filters & {"ids", "skus", "code"} and len(filters) > 1:
        return False
    if "refill_from" in filters and "location" not in filters:
        return False
    return not filters >= {"item", "sku"} and not re.search("[0-9]{20}", str(query.get("ids")))


def words_in(text):
    """Estimates the words of a search; in scripts without spaces, each letter is a word."""
    runs = re.findall(r"[^\W_]+", text)
    return sum(len(run) if any(ord(char) > 0xDFF for char in run) else 1 for run in runs)


def has_whole_float(body):
    """Whether the body has a number like 1.0, which only JSON Schema accepts as an integer."""
    if isinstance(body, dict):
        return any(has_whole_float(value) for value in body.values())
    if isinstance(body, list):
        return any(has_whole_float(value) for value in body)
    return isinstance(body, float) and body.is_integer()


def has_unsigned(value):
    """Whether a value has a number that only an unsigned integer of 64 bits can hold."""
    if isinstance(value, dict):
        return any(has_unsigned(each) for each in value.values())
    if isinstance(value, list):
        return any(has_unsigned(each) for each in value)
    is_number = type(value) in (int, str) and re.fullmatch("[0-9]+", str(value), re.ASCII)
    return bool(is_number) and 2**63 <= int(value) < 2**64


def keys_agree(body, headers):
    """Whether all orders of a batch have different keys, or none has a key."""
    orders = body.get("orders") if isinstance(body, dict) else None
    if not isinstance(orders, list) or not all(isinstance(order, dict) for order in orders):
        return True
    keys = [order.get("idempotency_key") for order in orders]
    keys = [key for key in keys if key is not None]
    if not keys:
        return True
    if not all(isinstance(key, str) for key in keys):
        return True
    distinct = len(keys) == len(orders) == len(set(keys))
    return distinct and "idempotency-key" not in headers


@schemathesis.check
def unavailable_needs_cause(context, response, case):
    """A healthy cluster replies with 503 or 504 only if the request causes it."""
    if response.status_code not in (503, 504):
        return
    given = {name.lower() for name in [*(case.headers or {}), *(case.query or {})]}
    code = response.json().get("code")
    if not given.intersection(CAUSES.get(code, ())):
        raise AssertionError(f"{response.status_code} {code} without a reason in the request")


@schemathesis.check
def headers_too_large_needs_cause(context, response, case):
    """Only a request above the limit gets a 431."""
    if response.status_code != 431:
        return
    request = response.request
    lines = [request.url, *(f"{name}: {value}" for name, value in request.headers.items())]
    size = sum(len(line) + 2 for line in lines)
    if size <= HEADER_BYTES_MAX:
        raise AssertionError(f"431 for a header section of {size} bytes")


@schemathesis.check
def every_reply_has_common_headers(context, response, case):
    """Every reply has these headers. A 431 comes from the listener, which has no name."""
    names = ["x-request-id"] if response.status_code == 431 else ["x-request-id", "pygmy-node"]
    for name in names:
        if name not in response.headers:
            raise AssertionError(f"the reply has no {name}")


@schemathesis.check
def every_error_is_a_problem(context, response, case):
    """Every error is a problem document that matches the status and headers of the reply."""
    status = response.status_code
    if status < 400 or response.request.method == "HEAD":
        return
    kind = response.headers["content-type"][0]
    if status == 503 and kind == "application/json" and response.json() == {"Result": "0"}:
        return
    if kind != "application/problem+json":
        raise AssertionError(f"{status} is {kind}")
    problem = response.json()
    if problem["status"] != status or problem["type"] != f"about:blank#{problem['code']}":
        raise AssertionError(f"{status} says {problem}")
    if status in (429, 503) and "retry-after" not in response.headers:
        raise AssertionError(f"{status} without Retry-After")
    is_safe = response.request.method in ("GET", "HEAD", "OPTIONS", "TRACE", "QUERY")
    is_read = is_safe and "/buy/" not in case.path
    if not is_read and "outcome" not in problem:
        raise AssertionError(f"{status} of a write has no outcome: {problem}")
