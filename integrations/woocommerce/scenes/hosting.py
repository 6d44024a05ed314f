"""Rented hosting: MariaDB, PHP-FPM with 128 MB and 30 s, and an nginx for each site.

All sites share one copy of WordPress and WooCommerce, so PHP compiles them once. A site has its own
database, port and wp-content.
"""

import getpass
import os
import shutil
from contextlib import contextmanager
from pathlib import Path
from string import Template

import httpx
import releases
from processes import Processes, run

from loopback import TIMEOUT_S, free_address, until

SITE_FILES = Path(__file__).parent / "site"


class Hosting(Processes):
    def open(self):
        self.wordpress, self.socket = self.directory / "wordpress", self.directory / "db.sock"
        self.http = httpx.Client(timeout=TIMEOUT_S, trust_env=False)
        self.is_crowded, self.status_url = False, None
        releases.unpack("WORDPRESS", self.wordpress)
        releases.unpack("WOOCOMMERCE", self.directory / "woocommerce")
        shutil.copy(SITE_FILES / "wp-config.php", self.wordpress)
        (self.directory / "opcache").mkdir()
        self._start_database()
        self.php_address = free_address()
        config = self._configure("php-fpm.conf", "php-fpm.conf", php=self.php_address)
        opcache = (
            "-d",
            "opcache.memory_consumption=256",
            "-d",
            "opcache.max_accelerated_files=20000",
        )
        self.start("php-fpm", os.environ["PHP_FPM"], "-F", "-R", "-y", config, *opcache)
        self.await_port("php-fpm", self.php_address)
        return self

    def _configure(self, template, name, **values):
        text = Template((SITE_FILES / template).read_text())
        file = self.directory / name
        file.write_text(text.safe_substitute(values, hosting=self.directory))
        return file

    def _start_database(self):
        own = ("--no-defaults", f"--datadir={self.directory}/db", f"--user={getpass.getuser()}")
        # A server that starts deletes the temporary tables in its directory, also those of others.
        own += (f"--tmpdir={self.directory}",)
        # Many scenes create a database, and none cuts the power.
        quick = ("--innodb-log-file-size=32M", "--innodb-file-per-table=0", "--sync-frm=0")
        quick += ("--innodb-flush-method=nosync", "--innodb-flush-log-at-trx-commit=0")
        run("mariadb-install-db", *own, *quick, "--auth-root-authentication-method=normal")
        local = (f"--socket={self.socket}", "--skip-networking")
        self.start("mariadb", "mariadbd", *own, *quick, *local)
        until(self.socket.exists, "MariaDB listens")

    def sql(self, statements, database="mysql"):
        access = ("--no-defaults", f"--socket={self.socket}", "--user=root")
        return run("mariadb", *access, "--skip-column-names", database, input=statements).stdout

    def dump(self, database):
        access = ("--no-defaults", f"--socket={self.socket}", "--user=root")
        return run("mariadb-dump", *access, database).stdout

    def load(self, database, dump):
        """Replaces a database."""
        self.sql(f"DROP DATABASE IF EXISTS `{database}`; CREATE DATABASE `{database}`")
        self.sql(dump, database)

    def serve(self, site):
        """Starts the web server of a site's directory, and returns its URL."""
        address, name = free_address(), f"nginx-{site.name}"
        user = f"user {getpass.getuser()};" if os.geteuid() == 0 else ""
        values = {"site": site, "address": address, "php": self.php_address, "user": user}
        config = self._configure("nginx.conf", f"{name}.conf", **values)
        self.start(name, "nginx", "-e", "stderr", "-c", config)
        self.await_port(name, address)
        self.status_url = self.status_url or f"http://{address}/php-status?json&full"
        return f"http://{address}"

    def start_redis(self):
        """Returns its socket."""
        socket = self.directory / "redis.sock"
        if "redis" not in self.running:
            self.start("redis", "redis-server", "--port", 0, "--unixsocket", socket, "--save", "")
            until(socket.exists, "Redis listens")
        return socket

    def await_idle(self):
        """Waits for the work that PHP does after its replies, such as reports."""

        def is_idle():
            workers = self.http.get(self.status_url).json()["processes"]
            return sum(worker["state"] not in ("Idle", "Creating") for worker in workers) <= 1

        if not self.is_crowded:
            until(is_idle, "PHP has ended all requests")

    @contextmanager
    def crowd(self):
        """Within this block, requests do not wait for each other."""
        self.is_crowded = True
        try:
            yield
        finally:
            self.is_crowded = False
            self.await_idle()
