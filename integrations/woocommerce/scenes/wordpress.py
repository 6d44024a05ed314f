"""One WordPress site with WooCommerce: its files, its database, and ways to run code in it."""

import json
import os
import secrets
import shutil
from contextlib import contextmanager

import releases
from hosting import SITE_FILES
from processes import run

ADMIN, PASSWORD = "admin", "a password for loopback only"
OPTIONS = {
    "woocommerce_coming_soon": "no",
    "woocommerce_manage_stock": "yes",
    "woocommerce_hold_stock_minutes": "60",
    "woocommerce_onboarding_profile": {"skipped": True},
    "woocommerce_bacs_settings": {"enabled": "yes"},
    "woocommerce_cod_settings": {"enabled": "yes"},
    "woocommerce_custom_orders_table_data_sync_enabled": "no",
}


class Site:
    def __init__(self, hosting, name):
        self.hosting, self.name, self.directory = hosting, name, hosting.directory / name
        self.content, self.key = self.directory / "wp-content", secrets.token_hex()
        (self.content / "plugins").mkdir(parents=True)
        (self.content / "plugins/woocommerce").symlink_to(hosting.directory / "woocommerce")
        (self.content / "themes").symlink_to(hosting.wordpress / "wp-content/themes")
        shutil.copytree(SITE_FILES / "mu-plugins", self.content / "mu-plugins")
        self.url = hosting.serve(self.directory)
        self.settings = {"table_prefix": "wp_", "constants": {}}
        self.define(DB_NAME=name, DB_HOST=f"localhost:{hosting.socket}", SCENE_KEY=self.key)

    def define(self, **constants):
        """Changes constants of wp-config.php. None removes one."""
        merged = self.settings["constants"] | constants
        self.settings["constants"] = {k: v for k, v in merged.items() if v is not None}
        (self.directory / "settings.json").write_text(json.dumps(self.settings))

    def install(self):
        """Installs WordPress and WooCommerce, and returns a dump of the database."""
        self.hosting.load(self.name, "")
        login = (f"--admin_user={ADMIN}", f"--admin_password={PASSWORD}")
        mail = ("--admin_email=admin@example.org", "--skip-email")
        self.wp("core", "install", f"--url={self.url}", "--title=Shop", *login, *mail)
        self.wp("plugin", "activate", "woocommerce")
        self.php(
            """
            use Automattic\\WooCommerce\\Internal\\DataStores\\Orders\\DataSynchronizer;
            // Otherwise the first visit of a clerk would change the options, and switch HPOS on.
            WC_Install::newly_installed();
            array_map('update_option', array_keys($options), $options);
            wc_get_container()->get(DataSynchronizer::class)->create_database_tables();
            """,
            options=OPTIONS,
        )
        return self.dump()

    def dump(self):
        return self.hosting.dump(self.name)

    def load(self, dump, **options):
        """Replaces the database, and gives it this site's address and these options."""
        self.hosting.load(self.name, dump)
        for name, value in ({"siteurl": self.url, "home": self.url} | options).items():
            columns = "option_name, option_value, autoload"
            self.sql(f"REPLACE INTO wp_options ({columns}) VALUES ('{name}', '{value}', 'on')")

    def sql(self, statement):
        return self.hosting.sql(statement, self.name).strip()

    def add_plugin(self, variable, slug):
        """Installs and activates the release that a variable names."""
        releases.unpack(variable, self.content / "plugins" / slug)
        self.wp("plugin", "activate", slug)

    def use_redis(self):
        self.define(SCENE_REDIS=str(self.hosting.start_redis()))
        shutil.copy(SITE_FILES / "scene-redis.php", self.content / "mu-plugins")

    def wp_command(self):
        """WP-CLI for this site, with an opcode cache that lasts from one command to the next."""
        cache = f"opcache.file_cache={self.hosting.directory}/opcache"
        settings = ("opcache.enable_cli=1", "opcache.file_cache_only=1", cache)
        php = ("php", *(f"-d{setting}" for setting in settings), os.environ["WP_CLI"])
        place = f"--path={self.hosting.wordpress}"
        return ["env", f"SCENE_SITE={self.directory}", *php, "--allow-root", place]

    def wp(self, *arguments, check=True, death=""):
        """Runs WP-CLI. site/mu-plugins/scene-death.php lists the values of `death`."""
        environment = os.environ | {"HTTP_X_SCENE_DEATH": death}
        result = run(*self.wp_command(), *arguments, check=check and not death, env=environment)
        with open(self.directory / "wp-cli.log", "a") as log:
            log.write(result.stdout + result.stderr)
        return result

    def php(self, code, *, death="", client=None, **arguments):
        """Runs a snippet in a request of its own, and returns its result.

        The arguments are its variables, and `client` brings the cookies of a visitor.
        """
        reply = (client or self.hosting.http).post(
            f"{self.url}/index.php",
            json={"code": code, "arguments": arguments},
            headers={"X-Scene-Key": self.key, "X-Scene-Death": death},
        )
        self.hosting.await_idle()
        if death and reply.status_code == 502:
            return None
        assert reply.is_success, f"{reply.text[:3000]}\n{self.log('debug')[-10:]}"
        return reply.json()["result"]

    @contextmanager
    def dying(self, death):
        """Checks that a request of this block has died."""
        deaths = self.log("deaths")
        yield death
        assert self.log("deaths") == [*deaths, death], f"PHP has not died at {death}"

    def log(self, name):
        """The lines of a log: `debug`, `calls` to Pygmy, `payments`, or `deaths`."""
        file = self.directory / f"{name}.log"
        return file.read_text().splitlines() if file.exists() else []
