"""Each client places an order while each lookup takes as long as with a silent name server."""

import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from cluster import Store
from loopback import NODES, ROOT

LANGUAGES = ("rust", "python", "asyncio", "typescript")


# The fixture `client` would repeat the test for each language.
@pytest.mark.parametrize("language", ["all"])
def test_slow_lookups_fail_no_order(
    store: Store, client: Callable[..., Any], body: dict[str, Any], tmp_path: Path
) -> None:
    library, source = tmp_path / "dns.so", ROOT / "tests/harness/preload/dns.c"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
    env = {**os.environ, "LD_PRELOAD": str(library), "TEST_DNS_MS": "5000"}
    urls = [store.urls[name].replace("127.0.0.1", f"{name}.test") for name in NODES]
    # All at once, so that the test waits for the lookups only once.
    shops = [
        client(*some, language=language, env=env)
        for language in LANGUAGES
        for some in (urls[:1], urls)
    ]
    for shop in shops:
        shop.tell("order", body=body)
    replies = [shop.reply() for shop in shops]
    assert all("ok" in reply for reply in replies), replies
    assert len(store.orders(body["customer"])) == len(shops)
