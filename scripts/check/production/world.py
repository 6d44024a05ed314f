"""The network of the check, with what a machine finds on the internet: names, a certificate
authority and a bucket."""

import json
import os
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

IMAGE, SCRATCH = map(Path, sys.argv[1:3])
CGROUP = Path(f"/sys/fs/cgroup{sys.argv[3]}")
SUBNET = "203.0.113"
OWN_ADDRESS = f"{SUBNET}.254"
# All machines share this file, which stands for DNS.
HOSTS = SCRATCH / "hosts"
# The root of the certificates that Pebble issues.
PUBLIC_ROOT = SCRATCH / "public-root.pem"
# The authority of Pebble's own listener, which only Caddy trusts.
PEBBLE_CA = SCRATCH / "certs/ca.pem"
PEBBLE_DIRECTORY = "https://pebble.test:14000/dir"
BUCKETS = SCRATCH / "buckets"
# Only a failing check waits this long.
TIMEOUT_S = 180


def run(command: str) -> None:
    subprocess.run(command, shell=True, check=True, cwd=SCRATCH, stdout=subprocess.DEVNULL)


def start(name: str, command: str) -> subprocess.Popen[bytes]:
    with open(SCRATCH / f"{name}.log", "a") as log:
        return subprocess.Popen(
            ["sh", "-c", command], cwd=SCRATCH, stdin=subprocess.DEVNULL, stdout=log, stderr=log
        )


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            if holds():
                return
        except OSError:
            pass
        assert time.monotonic() < deadline, f"not within {TIMEOUT_S} s: {what}"
        time.sleep(0.2)


def point(name: str, address: str) -> None:
    """Sets the DNS record of a name. The file is changed in place, because it is mounted."""
    others = [line for line in HOSTS.read_text().splitlines() if line.split()[1] != name]
    with HOSTS.open("r+") as hosts:
        hosts.write("\n".join([*others, f"{address} {name}\n"]))
        hosts.truncate()


def trusting(authority: Path) -> ssl.SSLContext:
    return ssl.create_default_context(cafile=authority)


def acme_options(pebble_ca: Path | str) -> str:
    """The beginning of a Caddyfile that makes Pebble the only authority."""
    return f"{{\n\tacme_ca {PEBBLE_DIRECTORY}\n\tacme_ca_root {pebble_ca}\n}}\n"


def create(bucket_host: str, bucket: str, access_key: str, secret_key: str) -> None:
    assert os.getpid() == 1, "this program needs its own namespaces; run `make production-check`"
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    HOSTS.write_text("127.0.0.1 localhost\n")
    run(f"mount --bind {HOSTS} /etc/hosts")
    run("mount -t tmpfs tmpfs /run && mount -t cgroup2 cgroup2 /sys/fs/cgroup")
    # Without an address of its own, a bridge changes it when its ports change.
    run("ip link set lo up && ip link add lan address 02:00:00:00:00:01 up type bridge")
    run(f"ip address add {OWN_ADDRESS}/24 dev lan")
    start_pebble()
    (BUCKETS / bucket).mkdir(parents=True)
    start_bucket(bucket_host, f"{access_key},{secret_key}")


def start_pebble() -> None:
    point("pebble.test", OWN_ADDRESS)
    run('"$PYGMY_BIN" certs init && "$PYGMY_BIN" certs issue pebble --host pebble.test --facade')
    settings = {
        "listenAddress": f"{OWN_ADDRESS}:14000",
        "managementListenAddress": f"{OWN_ADDRESS}:15000",
        "certificate": "certs/pebble.pem",
        "privateKey": "certs/pebble.key",
        "httpPort": 80,
        "tlsPort": 443,
    }
    (SCRATCH / "pebble.json").write_text(json.dumps({"pebble": settings}))
    start("pebble", "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 exec pebble -config pebble.json")

    def fetch_root() -> int:
        url = "https://pebble.test:15000/roots/0"
        with urllib.request.urlopen(url, context=trusting(PEBBLE_CA)) as reply:
            return PUBLIC_ROOT.write_bytes(reply.read())

    until("Pebble answers", fetch_root)


def start_bucket(host: str, keys: str) -> None:
    """An S3 server behind a certificate of Pebble."""
    point(host, OWN_ADDRESS)
    start("rclone", f"exec rclone serve s3 --addr 127.0.0.1:9000 --auth-key {keys} {BUCKETS}")
    site = f"{host} {{\n\treverse_proxy 127.0.0.1:9000\n}}\n"
    (SCRATCH / "Caddyfile").write_text(acme_options(PEBBLE_CA) + site)
    start("caddy", "XDG_DATA_HOME=$PWD XDG_CONFIG_HOME=$PWD exec caddy run")
    until("the bucket answers", lambda: request(f"https://{host}/")[0] not in (0, 502))


def request(url: str, token: str = "", body: object = None) -> tuple[int, str]:
    """A call from the internet: PUT if it has a body. The status is 0 without a reply."""
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    data = None if body is None else json.dumps(body).encode()
    sent = urllib.request.Request(url, data, headers, method="PUT" if data else "GET")
    try:
        with urllib.request.urlopen(sent, timeout=10, context=trusting(PUBLIC_ROOT)) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError as error:
        return 0, str(error)
