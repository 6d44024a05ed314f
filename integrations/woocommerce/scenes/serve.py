"""Runs a cluster and two shops without the plugin, for work in a browser, until it is ended.

`serve.py DIRECTORY` keeps all files in that directory.
"""

import shlex
import signal
import sys
from pathlib import Path

from customer import buy
from hosting import Hosting
from shop import Shop, properties
from store import Store
from wordpress import ADMIN, PASSWORD, Site


def furnish(shop):
    """Gives a shop products of each kind, and orders in each state."""
    lamp = shop.product(12, "LAMP", name="Desk lamp", regular_price="49")
    mug = shop.product(30, f"MUG-{shop.name.upper()}", name="Enamel mug")
    poster = shop.product(5, "", name="Poster")
    shop.product(None, "VOUCHER", name="Gift voucher", regular_price="25")
    _, small, _ = shop.variable_product(
        properties("SHIRT", None, name="Linen shirt"),
        properties("SHIRT-S", 4),
        properties("SHIRT-M", 9),
    )
    shop.order({lamp: 1, mug: 2}, "completed")
    buy(shop, {lamp: 2, poster: 1})
    buy(shop, {small: 1}, "block", "bacs")
    buy(shop, {mug: 1}, gateway="bank")


def write_command(file, *command):
    file.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    file.chmod(0o755)
    return file


def serve(directory):
    with Store(directory / "store") as store, Hosting(directory / "hosting") as hosting:
        store.open().create_item("LAMP", 20)
        template = Site(hosting.open(), "template").install()
        for name, storage in (("north", "hpos"), ("south", "posts")):
            shop = Shop(hosting, store, name).open(template, storage)
            furnish(shop)
            print(f"{name} ({storage}): {shop.url}/wp-admin/")
            print(f"  login    {ADMIN}, with the password: {PASSWORD}")
            print(f"  WP-CLI   {write_command(directory / f'wp-{name}', *shop.wp_command())}")
            print(f"  token    {shop.token_file}")
            print(f"  files    {shop.directory}, with wp-content and debug.log")
        print(f"Pygmy: {store.url}")
        print(f"  CA       {store.ca_file}")
        print(f"  command  {write_command(directory / 'pygmy', *store.command())}")
        print("Ready. Ctrl-C ends all servers and deletes their data.", flush=True)
        signal.pause()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    serve(Path(sys.argv[1]))
