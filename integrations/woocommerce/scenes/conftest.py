"""The store and the shops of the scenes. Each shop is audited after each scene that has used it."""

import itertools
import signal

import pytest
from audit import audit
from hosting import Hosting
from shop import STORAGES, Shop
from store import Store
from wordpress import Site

SHOP_NUMBERS = itertools.count(1)

# The fixtures then stop their servers.
signal.signal(signal.SIGTERM, signal.default_int_handler)


@pytest.fixture(scope="session")
def store(tmp_path_factory):
    with Store(tmp_path_factory.mktemp("store")) as store:
        yield store.open()


@pytest.fixture
def own_store(tmp_path_factory):
    """A store that no other scene uses."""
    with Store(tmp_path_factory.mktemp("store")) as store:
        yield store.open()


@pytest.fixture(scope="session")
def hosting(tmp_path_factory):
    with Hosting(tmp_path_factory.mktemp("hosting")) as hosting:
        yield hosting.open()


@pytest.fixture(scope="session")
def template(hosting):
    """The database of a new shop."""
    return Site(hosting, "template").install()


@pytest.fixture(scope="session")
def connected(hosting, store, template):
    """The two shops that most scenes share."""
    storages = {"north": "hpos", "south": "posts"}
    return {
        name: Shop(hosting, store, name).open(template, storage).join()
        for name, storage in storages.items()
    }


@pytest.fixture
def north(connected):
    """A connected shop with HPOS."""
    yield connected["north"]
    audit(connected["north"])


@pytest.fixture
def south(connected):
    """A connected shop with orders as posts."""
    yield connected["south"]
    audit(connected["south"])


@pytest.fixture(params=["north", "south"])
def shop(request):
    return request.getfixturevalue(request.param)


@pytest.fixture(params=STORAGES)
def storage(request):
    return request.param


@pytest.fixture
def new_shop(request, hosting, store, template):
    """Opens shops with a token and without the plugin, at `own_store` if the scene has one."""
    if "own_store" in request.fixturenames:
        store = request.getfixturevalue("own_store")
    shops = []

    def open_shop(storage="hpos"):
        shops.append(Shop(hosting, store, f"east{next(SHOP_NUMBERS)}"))
        return shops[-1].open(template, storage)

    yield open_shop
    for shop in shops:
        audit(shop)
        hosting.kill(f"nginx-{shop.name}")
