"""Prints the part of a store's OpenAPI document from which the types of the clients are generated.

    client_document.py URL

The clients set all headers, and have one type for all errors. So only the routes below /v1 remain,
with their path, query, body and successful replies.
"""

import json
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


def main(url: str) -> None:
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
    head = {name: document[name] for name in ("openapi", "info")}
    json.dump({**head, "paths": paths, "components": components}, sys.stdout)


main(sys.argv[1])
