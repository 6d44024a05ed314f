"""Prints the part of a store's OpenAPI document from which the types of the clients are generated.

    client_document.py URL python|typescript

The clients set all headers, and have one type for all errors. So only the routes below /v1 remain,
with their path, query, body and successful replies. For Python, each time in a request can also be
a `datetime`. TypeScript derives the same for a `Date` from the types.
"""

import copy
import json
import re
import sys
import urllib.request
from typing import Any


def reduce_operation(operation: dict[str, Any], shared: dict[str, Any]) -> dict[str, Any]:
    """Returns an operation without headers, errors and examples. `shared` has parameters."""
    for media in operation.get("requestBody", {}).get("content", {}).values():
        media.pop("example", None)
    parameters = [
        shared[one["$ref"].rpartition("/")[2]] if "$ref" in one else one
        for one in operation.get("parameters", [])
    ]
    kept = ("operationId", "summary", "requestBody")
    return {
        **{name: operation[name] for name in kept if name in operation},
        "parameters": [one for one in parameters if one["in"] != "header"],
        "responses": {
            status: {name: value for name, value in reply.items() if name != "headers"}
            for status, reply in operation["responses"].items()
            if status.startswith("2")
        },
    }


def reachable(part: object, schemas: dict[str, Any]) -> set[str]:
    """Returns the names of the schemas to which a part refers, also through others."""
    found: set[str] = set()
    while True:
        text = json.dumps([part, *(schemas[name] for name in found)])
        names = set(re.findall(r'"#/components/schemas/(\w+)"', text))
        if names == found:
            return found
        found = names


def allow_datetime(schema: dict[str, Any]) -> None:
    """Adds `datetime` to the types of a text or a number."""
    given = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    first, *others = ({"string": "str", "integer": "int", "null": "None"}[one] for one in given)
    schema["x-python-type"] = " | ".join([first, "datetime.datetime", *others])


def allow_datetimes(operations: list[dict[str, Any]], schemas: dict[str, Any]) -> None:
    """Changes the times of requests. The document has no format for those of a body."""
    for parameter in (one for operation in operations for one in operation["parameters"]):
        if parameter["schema"].get("format") == "date-time" or parameter["name"].endswith("_at"):
            allow_datetime(parameter["schema"])
    requests = reachable([one.get("requestBody") for one in operations], schemas)
    replies = reachable([one["responses"] for one in operations], schemas)
    for schema in requests - replies:
        for name, field in schemas[schema].get("properties", {}).items():
            if name.endswith("_at") and "string" in field["type"]:
                allow_datetime(field)
    # A program computes with the revision of a `ChannelReport`, so only the method takes a time.
    fields = schemas["ChannelReportFields"] = copy.deepcopy(schemas["ChannelReport"])
    fields["description"] = "The arguments of `report_channel_order`."
    for schema in ("ChannelHold", "ChannelReportFields"):
        allow_datetime(schemas[schema]["properties"]["revision"])


def main(url: str, language: str) -> None:
    """Reads the document from the store at this address."""
    with urllib.request.urlopen(f"{url}/openapi.json", timeout=60) as reply:
        document = json.load(reply)
    shared = document["components"]["parameters"]
    paths = {
        path: {method: reduce_operation(one, shared) for method, one in methods.items()}
        for path, methods in document["paths"].items()
        if path.startswith("/v1/")
    }
    components = {"schemas": document["components"]["schemas"]}
    if language == "python":
        operations = [one for methods in paths.values() for one in methods.values()]
        allow_datetimes(operations, components["schemas"])
    head = {name: document[name] for name in ("openapi", "info")}
    json.dump({**head, "paths": paths, "components": components}, sys.stdout)


main(*sys.argv[1:])
