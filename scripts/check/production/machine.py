"""A rented machine: a bare Debian with systemd, behind its provider's firewall."""

import os
import shutil
import signal
import subprocess
from collections.abc import Iterable
from pathlib import Path

import world
from world import SCRATCH, SUBNET

ENVIRONMENT = {
    "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "DEBIAN_FRONTEND": "noninteractive",
}
PEBBLE_CA = "/usr/local/share/pebble-ca.pem"


class Machine:
    def __init__(self, number: int) -> None:
        self.host, self.address = f"machine{number}", f"{SUBNET}.{number}"
        self.root = SCRATCH / self.host / "root"
        self.rules = ""
        for part in ("root", "changes", "work"):
            (SCRATCH / self.host / part).mkdir(parents=True)
        layers = f"lowerdir={world.IMAGE},upperdir={self.host}/changes,workdir={self.host}/work"
        world.run(f"mount -t overlay overlay -o {layers} {self.root}")
        shutil.copy(world.PUBLIC_ROOT, self.path("/etc/ssl/certs/ca-certificates.crt"))
        shutil.copy(world.PEBBLE_CA, self.path(PEBBLE_CA))
        self.path(PEBBLE_CA).chmod(0o644)
        self.boot()

    def path(self, name: str) -> Path:
        return self.root / name.lstrip("/")

    def boot(self) -> None:
        """The network is up before the services start, as `network-online.target` promises."""
        network = f"{self.host}-net"
        world.run(f"ip netns add {network}")
        world.run(f"ip link add {self.host} up master lan type veth peer name eth0 netns {network}")
        world.run(f"ip -n {network} address add {self.address}/24 dev eth0")
        world.run(f"ip -n {network} link set lo up && ip -n {network} link set eth0 up")
        world.run(f"ip -n {network} route add default via {world.OWN_ADDRESS}")
        self.apply_rules()
        cgroup = world.CGROUP / f"{self.host}-{os.urandom(4).hex()}"
        cgroup.mkdir()
        package = SCRATCH / "pygmy_test.deb"
        self.supervisor = world.start(
            self.host,
            f"echo $$ >{cgroup}/cgroup.procs && exec systemd-nspawn --quiet --boot --keep-unit "
            f"--register=no --console=pipe --resolv-conf=off --link-journal=no --timezone=off "
            f"--machine={self.host} --directory={self.root} --bind-ro={world.HOSTS}:/etc/hosts "
            f"--bind-ro={package}:/root/{package.name} "
            f"--network-namespace-path=/run/netns/{network}",
        )
        is_up = "[ -e /run/systemd/private ] && systemctl is-active multi-user.target"
        world.until(f"{self.host} boots", lambda: self.attempt(is_up).returncode == 0)

    def systemd_pid(self) -> int:
        pid = self.supervisor.pid
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            if Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                return int(child)
        raise ProcessLookupError(f"{self.host} is not running")

    def die(self) -> None:
        """The machine falls silent at once, and closes no connection."""
        world.run(f"ip link delete {self.host}")
        os.kill(self.systemd_pid(), signal.SIGKILL)
        self.supervisor.wait()
        world.run(f"ip netns delete {self.host}-net")

    def open_ports(self, public: str, of_members: str, members: Iterable["Machine"] = ()) -> None:
        """Closes all other ports. Each list of ports has commas."""
        self.rules = f"tcp dport {{ {public} }} accept\n"
        for member in members:
            self.rules += f"ip saddr {member.address} tcp dport {{ {of_members} }} accept\n"
        self.apply_rules()

    def apply_rules(self) -> None:
        table = f"""flush ruleset
            table inet firewall {{
                chain input {{
                    type filter hook input priority 0; policy drop;
                    iif lo accept
                    ct state established,related accept
                    {self.rules}
                }}
            }}"""
        command = ["ip", "netns", "exec", f"{self.host}-net", "nft", "--file", "-"]
        subprocess.run(command, input=table, text=True, check=True)

    def use_pebble(self) -> None:
        """The only change to a machine: its Caddy asks Pebble, and no public authority."""
        caddyfile = self.path("/etc/caddy/Caddyfile")
        caddyfile.write_text(world.acme_options(PEBBLE_CA) + caddyfile.read_text())

    def spawn(self, script: str) -> subprocess.Popen[str]:
        """Starts a script of root, whose output has both streams."""
        enter = ["nsenter", "--all", f"--target={self.systemd_pid()}", "--wdns=/root"]
        return subprocess.Popen(
            [*enter, "bash", "-eo", "pipefail", "-c", script],
            env=ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        process = self.spawn(script)
        output, _ = process.communicate(timeout=world.TIMEOUT_S)
        return subprocess.CompletedProcess(script, process.returncode, output)

    def run(self, script: str) -> str:
        ran = self.attempt(script)
        assert ran.returncode == 0, f"{self.host}: {script}\n{ran.stdout}"
        return ran.stdout

    def refuses(self, script: str, *texts: str) -> None:
        ran = self.attempt(script)
        assert ran.returncode != 0, f"{self.host} accepts: {script}\n{ran.stdout}"
        assert all(text in ran.stdout for text in texts), f"{self.host}: {script}\n{ran.stdout}"
