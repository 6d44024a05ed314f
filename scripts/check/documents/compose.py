"""Operates both compose files by docs/operating/containers.md, while a shop sells.

Runs below scripts/check/podman.sh, which provides the engine.
"""

import json
import os
import re
import shutil
import ssl
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path

from pages import blocks

ROOT = Path.cwd()
PAGE = ROOT / "docs/operating/containers.md"
PLAIN = ROOT / "config/container"
SECURED = PLAIN / "secured"
# Version 0.7.0. The volumes of its compose file must keep working.
RELEASE = "fdaf3da"
# Only a failing check waits this long.
TIMEOUT_S = 300
# The time for which Pygmy's command line repeats a request.
RETRY_S = 15
# The engine may send a connection to the address of a removed container, where it would hang.
CONNECT_S = 2
SALE_INTERVAL_S = 0.1

TEXT = PAGE.read_text()
CHECKED = TEXT[TEXT.index("\n## Image\n") : TEXT.index("\n## Kubernetes\n")]
BLOCKS = [block.code for block in blocks(PAGE, "sh") if block.code in CHECKED]
executed: set[str] = set()


def run(command: str, directory: Path | None = None) -> str:
    ran = subprocess.run(
        ["bash", "-eo", "pipefail", "-c", command],
        cwd=directory,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
    )
    assert ran.returncode == 0, f"{command}\n{ran.stdout}{ran.stderr}"
    return ran.stdout


def step(text: str, directory: Path | None = None) -> str:
    """Runs the only block of the page that has a text."""
    (code,) = [code for code in BLOCKS if text in code]
    executed.add(code)
    print(f"  {text}")
    return run(code, directory)


def pygmy(arguments: str) -> str:
    return run(f"docker compose exec -T node1 pygmy {arguments}")


def until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not holds():
        assert time.monotonic() < deadline, f"not within {TIMEOUT_S} s: {what}"
        time.sleep(0.2)


def inspect(field: str, services: str = "") -> list[str]:
    containers = f"$(docker compose ps --all --quiet {services})"
    return run(f"podman inspect --format '{{{{{field}}}}}' {containers}").split()


class Shop:
    """Sells at the published port. It repeats a sale only if the facade gives no reply."""

    def __init__(self, is_secured: bool) -> None:
        self.is_secured = is_secured
        self.token = Path("web.token").read_text().strip() if is_secured else ""
        self.sold: list[str] = []
        self.pauses_s: list[float] = []
        self.slowest_s = 0.0

    def post(self, reference: str, token: str) -> tuple[int, bytes]:
        connection = HTTPConnection("localhost", 8080, timeout=CONNECT_S)
        if self.is_secured:
            context = ssl.create_default_context(cafile="ca.pem")
            connection = HTTPSConnection("localhost", 8080, timeout=CONNECT_S, context=context)
        headers = {"Content-Type": "application/json", "Idempotency-Key": reference}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        order = {"lines": [{"item": 1, "quantity": 1}], "reference": reference}
        try:
            connection.connect()
            connection.sock.settimeout(RETRY_S)
            connection.request("POST", "/v1/orders", json.dumps(order), headers)
            reply = connection.getresponse()
            return reply.status, reply.read()
        finally:
            connection.close()

    def sell(self) -> None:
        reference, start, is_repeated = f"web:{uuid.uuid4()}", time.monotonic(), False
        while True:
            try:
                status, body = self.post(reference, self.token)
                break
            except (OSError, HTTPException):
                if time.monotonic() - start > RETRY_S:
                    raise
                is_repeated = True
                time.sleep(SALE_INTERVAL_S)
        assert status == 201, f"a sale has failed with {status}: {body!r}"
        self.sold.append(reference)
        if is_repeated:
            self.pauses_s.append(round(time.monotonic() - start, 1))
        else:
            self.slowest_s = max(self.slowest_s, time.monotonic() - start)

    @contextmanager
    def selling(self, pauses_max: int) -> Iterator[None]:
        """Each replacement of the facade may make one sale wait."""
        done, before = threading.Event(), len(self.sold)
        self.pauses_s, self.slowest_s = [], 0.0

        def sell_until_done() -> None:
            while not done.wait(SALE_INTERVAL_S):
                self.sell()

        with ThreadPoolExecutor() as pool:
            sales = pool.submit(sell_until_done)
            try:
                yield
            finally:
                done.set()
            sales.result()
        self.sell()
        print(
            f"  {len(self.sold) - before} sales, none failed; the slowest reply took "
            f"{self.slowest_s:.1f} s; pauses of the facade in s: {self.pauses_s}"
        )
        assert len(self.pauses_s) <= pauses_max
        self.compare_books()

    def compare_books(self) -> None:
        """Three equal voters have each confirmed sale once."""

        def has_three_voters() -> bool:
            members = json.loads(pygmy("cluster status --json"))["members"]
            return [(each["kind"], each["up"]) for each in members] == [("voter", True)] * 3

        until("three voters", has_three_voters)
        assert "All 3 replicas are sound and equal" in pygmy("verify")
        orders = pygmy("export --what orders --format ndjson").splitlines()
        assert [json.loads(order)["reference"] for order in orders] == self.sold


def open_shop(is_secured: bool) -> Shop:
    pygmy("load /usr/share/pygmy/catalog.csv")
    pygmy("stock 1 --delta 100000 --new-goods")
    shop = Shop(is_secured)
    shop.sell()
    return shop


def upgrade(shop: Shop) -> None:
    (old,) = set(inspect(".Image"))
    with shop.selling(pauses_max=1):
        step("before-upgrade.backup")
        step("for name in node1 node2 node3 facade")
    (new,) = set(inspect(".Image"))
    assert new != old


def turn_on_archive(shop: Shop) -> None:
    with shop.selling(pauses_max=1):
        step("PYGMY_ARCHIVE=")
        step("for name in node1 node2 node3 facade")
        step("archive_to=")
    await_archive()
    assert re.search(rf"\b{len(shop.sold)} orders", step("--dry-run"))
    files = [file for file in Path("/mnt").rglob("*.age") if file.is_file()]
    assert files
    assert all(file.read_bytes().startswith(b"age-encryption.org/") for file in files)


def await_archive() -> None:
    members = json.loads(pygmy("cluster status --json"))["members"]
    applied = max(member["applied_index"] for member in members)

    def is_archived() -> bool:
        found = re.search(r"restorable to \S+ \(index (\d+)\)", pygmy("cluster status"))
        return found is not None and int(found[1]) >= applied

    until(f"the archive reaches index {applied}", is_archived)


def lose_volume(shop: Shop, project: str) -> None:
    """The leader dies with its volume, and its container starts again with the empty one."""
    volume = f"{project}_node2"
    pygmy("cluster transfer node2")
    with shop.selling(pauses_max=0):
        (container,) = inspect(".Id", "node2")
        run(f"podman stop --time 0 {container}")
        place = run(f"podman volume inspect --format '{{{{.Mountpoint}}}}' {volume}").strip()
        run(f"find '{place}' -mindepth 1 -delete; podman start {container}")
        until("node2 refuses to start", lambda: inspect(".RestartCount", "node2") != ["0"])
        step(f"volume rm --force {volume}")


def remove_store() -> None:
    run("docker compose down --volumes; rm -f .env key.txt")
    shutil.rmtree("/mnt/pygmy-archive")


def plain_store() -> None:
    """Begins with the files of the release, and gets the present ones in its upgrade."""
    present = {file: file.read_bytes() for file in PLAIN.iterdir() if file.is_file()}
    if run(f"git rev-parse --quiet --verify '{RELEASE}^{{commit}}' || true", ROOT):
        run(f"git archive {RELEASE} config/container | tar -x", ROOT)
    else:
        print(f"  this clone has no commit {RELEASE}, so the store begins with the present files")
    os.chdir(PLAIN)
    step("openssl rand", ROOT)
    step("pygmy load")
    shop = open_shop(is_secured=False)
    for file, content in present.items():
        file.write_bytes(content)
    upgrade(shop)
    turn_on_archive(shop)
    lose_volume(shop, "pygmy")
    run("docker compose down; docker compose up --wait")
    shop.compare_books()
    remove_store()


def secured_store() -> None:
    os.chdir(SECURED)
    step("cd config/container/secured", ROOT)
    step("join-token --facade")
    step("web.token")
    shop = open_shop(is_secured=True)
    assert shop.post("stranger", token="")[0] == 401
    turn_on_archive(shop)
    upgrade(shop)
    lose_volume(shop, "pygmy-secured")
    await_archive()
    step("down --volumes")
    step("join-token --facade")
    shop.sell()
    shop.compare_books()
    await_archive()
    remove_store()


def podman_compose() -> None:
    os.chdir(PLAIN)
    step("openssl rand", ROOT)
    step("podman-compose")
    # This version of podman-compose does not pass on exit codes.
    facade = "podman exec pygmy_facade_1"
    run(f"{facade} pygmy wait --timeout {TIMEOUT_S}")
    run(f"{facade} pygmy load /usr/share/pygmy/catalog.csv")
    Shop(is_secured=False).sell()


def main() -> None:
    assert os.getppid() == 1, "this program needs an engine of its own; run `make image-check`"
    # Without cached layers, the second image gets another id.
    os.environ |= {"IMAGE_BUILDER": "podman", "BUILDAH_LAYERS": "false"}
    step("docker run")
    step("make image IMAGE=")
    for scene in (plain_store, secured_store, podman_compose):
        print(scene.__name__)
        try:
            scene()
        except Exception:
            subprocess.run("podman ps -aq | xargs -rn1 podman logs --names --tail 8", shell=True)
            raise
    assert executed == set(BLOCKS), f"not executed: {set(BLOCKS) - executed}"


main()
