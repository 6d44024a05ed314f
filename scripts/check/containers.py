"""Runs the containers of the Kubernetes manifests without an engine, for image-check.sh.

Each container has a network namespace, a read-only copy of the image's root, and the image's user.
Arguments, variables, files and probes are those of its definition. Host names resolve by DNS.
"""

import itertools
import json
import os
import secrets
import shutil
import socket
import struct
import subprocess
import sys
import threading
from http.client import HTTPConnection
from pathlib import Path

import yaml

ROOT, SCRATCH = map(Path, sys.argv[1:])
IMAGE = json.loads((SCRATCH / "image.json").read_text())["Docker"]["config"]
SECRET = secrets.token_hex(32)
SUBNET = "192.0.2"
DOMAIN = "pygmy.test"
TIMEOUT_S = 60
NUMBERS = itertools.count(2)
# The address of each running container, by its full host name.
ADDRESSES = {}


def run(*command):
    subprocess.run(command, check=True)


def ip(arguments):
    run("ip", *arguments.split())


def serve_dns(server):
    """Answers queries for the A records of ADDRESSES (RFC 1035, section 4.1)."""
    while True:
        query, client = server.recvfrom(512)
        labels, end = [], 12
        while length := query[end]:
            labels.append(query[end + 1 : end + 1 + length].decode())
            end += 1 + length
        address, answer = ADDRESSES.get(".".join(labels)), b""
        if address and query[end + 1 : end + 3] == b"\0\1":
            answer = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address)
        header = struct.pack("!5H", 0x8180 if address else 0x8183, 1, bool(answer), 0, 0)
        server.sendto(query[:2] + header + query[12 : end + 5] + answer, client)


class Container:
    def __init__(self, host, args, env, files, volumes, probes=()):
        self.host, self.args, self.env, self.probes = f"{host}.{DOMAIN}", args, env, probes
        self.root = SCRATCH / host
        run("cp", "--archive", "--link", ROOT, self.root)
        devices = dict.fromkeys(["/dev/null", "/dev/random", "/dev/urandom"], "")
        resolver = f"nameserver {SUBNET}.1\nsearch {DOMAIN}\noptions ndots:5\n"
        for name, text in {**files, "/etc/resolv.conf": resolver, **devices}.items():
            self.path(name).parent.mkdir(parents=True, exist_ok=True)
            self.path(name).write_text(text)
        self.path("/proc").mkdir(exist_ok=True)
        for directory in ("/", *volumes):
            run("mount", "--bind", self.path(directory), self.path(directory))
        for shared in ("/proc", *devices):
            run("mount", "--bind", shared, self.path(shared))
        run("mount", "-o", "remount,bind,ro", self.root)
        self.connect()

    def path(self, name):
        return self.root / name.lstrip("/")

    def connect(self):
        """Gives the container a new address."""
        number = next(NUMBERS)
        self.network = network = f"net{number}"
        ip(f"netns add {network}")
        ip(f"link add {network} up master bridge0 type veth peer name eth0 netns {network}")
        ip(f"-n {network} address add {SUBNET}.{number}/24 dev eth0")
        ip(f"-n {network} link set eth0 up")
        ip(f"-n {network} link set lo up")
        ADDRESSES[self.host] = f"{SUBNET}.{number}"

    def spawn(self, command, **options):
        user, group = IMAGE["User"].split(":")
        enter = [shutil.which("nsenter"), f"--net=/run/netns/{self.network}", f"--root={self.root}"]
        enter += [f"--wd={self.path(IMAGE['WorkingDir'])}", f"--setuid={user}", f"--setgid={group}"]
        return subprocess.Popen([*enter, *command], env=self.env, **options)

    def execute(self, command):
        print(f"{self.host}:", *command)
        process = self.spawn(command, stdout=subprocess.PIPE, text=True)
        output, _ = process.communicate(timeout=2 * TIMEOUT_S)
        assert process.returncode == 0, f"{self.host}: {command} failed:\n{output}"

    def pygmy(self, *args):
        self.execute([*IMAGE["Entrypoint"], *args])

    def start(self):
        self.pygmy(*self.args, "--check")
        with open(f"{self.root}.log", "a") as log:
            self.process = self.spawn([*IMAGE["Entrypoint"], *self.args], stderr=log)

    def check_health(self):
        self.pygmy("wait", "--quiet", f"--timeout={TIMEOUT_S}")
        self.execute(IMAGE["Healthcheck"]["Test"][1:])
        for port, path in self.probes:
            connection = HTTPConnection(ADDRESSES[self.host], port, timeout=TIMEOUT_S)
            connection.request("GET", path)
            assert connection.getresponse().status == 200, f"{self.host}: {path} failed"
            connection.close()


def stop(containers):
    for container in containers:
        container.process.terminate()
    for container in containers:
        assert container.process.wait(TIMEOUT_S) == 0, f"{container.host} failed on SIGTERM"
        ip(f"link delete {container.network}")
        del ADDRESSES[container.host]


def pods(file, kind):
    manifests = yaml.safe_load_all(Path("config/kubernetes", file).read_text())
    objects = {each["kind"]: each for each in manifests}
    spec = objects[kind]["spec"]
    (container,) = spec["template"]["spec"]["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    configs = {objects["ConfigMap"]["metadata"]["name"]: objects["ConfigMap"]["data"]}
    files = {}
    for volume in spec["template"]["spec"]["volumes"]:
        if volume.get("secret", {}).get("optional"):
            continue
        data = {"secret": SECRET} if "secret" in volume else configs[volume["configMap"]["name"]]
        files |= {f"{mounts[volume['name']]}/{key}": text for key, text in data.items()}
    volumes = [mounts[claim["metadata"]["name"]] for claim in spec.get("volumeClaimTemplates", [])]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    probes = [container[probe]["httpGet"] for probe in ("livenessProbe", "readinessProbe")]
    probes = [(ports[probe["port"]], probe["path"]) for probe in probes]
    for ordinal in range(spec["replicas"]):
        name = f"{objects[kind]['metadata']['name']}-{ordinal}"
        # The only field that variables refer to is the name of the pod.
        env = {each["name"]: each.get("value", name) for each in container["env"]}
        host = f"{name}.{spec['serviceName']}" if "serviceName" in spec else name
        yield Container(host, container["args"], env, files, volumes, probes)


def check_cluster(containers):
    """Places an order, and another one after all nodes have restarted with new addresses."""
    nodes, facade = [each for each in containers if each.args[0] == "serve"], containers[-1]
    for container in containers:
        container.start()
    for container in containers:
        container.check_health()
    facade.pygmy("load", "/usr/share/pygmy/catalog.csv")
    facade.pygmy("buy", "5")
    stop(nodes)
    for node in nodes:
        node.connect()
        node.start()
    for container in containers:
        container.check_health()
    facade.pygmy("buy", "5")
    facade.pygmy("verify")
    stop(containers)


def check_local_cluster():
    container = Container("local", [], {}, {}, [IMAGE["WorkingDir"]])
    container.pygmy("up", "--example")
    container.pygmy("buy", "5")
    container.pygmy("down")


def main():
    assert os.getpid() == 1, "this program needs its own namespaces; run `make image-check`"
    os.umask(0o022)
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    # Without an address of its own, a bridge changes it when its ports change.
    ip("link add bridge0 address 02:00:00:00:00:01 up type bridge")
    ip(f"address add {SUBNET}.1/24 dev bridge0")
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((f"{SUBNET}.1", 53))
    threading.Thread(target=serve_dns, args=[server], daemon=True).start()
    try:
        check_cluster([*pods("nodes.yaml", "StatefulSet"), *pods("facade.yaml", "Deployment")])
        check_local_cluster()
    except Exception:
        run("tail", "-n", "15", os.devnull, *SCRATCH.glob("*.log"))
        raise


main()
