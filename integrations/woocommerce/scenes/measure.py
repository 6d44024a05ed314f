"""Measures a shop with 20,000 variations and 100,000 orders. It runs only when it is named:

    scripts/check/woocommerce-check.sh -o python_files=measure.py -s

Add `-k hpos` or `-k posts` for one storage of orders, and name a release build in PYGMY_BIN. Wrong
numbers, scans and exceeded limits of the hosting fail. Times are only printed.
"""

import itertools
import json
import shutil
import statistics
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import large_shop
import pytest
from audit import audit
from clerk import Clerk
from customer import Customer, browser
from hosting import SITE_FILES
from large_shop import VARIATIONS, variation
from shop import STORAGES, Shop
from store import Store

CHECKOUTS = ("classic", "block")
PAIRS, WARM_UP_PAIRS = 40, 3
MAX_TICKS = 100
JOINING_CUSTOMERS = 15
# The smallest table that grows with the shop has a row for each of the 1,000 open orders.
MAX_ROWS_EXAMINED = 200
SKUS_PER_CALL = 100
TICK = """
    do_action('pygmy_tick');
    return Pygmy\\Woo\\Data\\Products::waiting() || Pygmy\\Woo\\Sync\\Comparison::isRunning()
        || $wpdb->get_var('SELECT 1 FROM wp_pygmy_orders WHERE is_unsent = 1');
"""
# Each checkout buys a variation of another product.
UNSOLD = map(variation, itertools.count(0, large_shop.SIZES))


@contextmanager
def metered(shop, what):
    """Prints what the requests of this block have cost. A killed request fails its caller."""
    first, calls = len(shop.log("costs")), len(shop.log("calls"))
    yield
    seconds, peaks = zip(*map(json.loads, shop.log("costs")[first:]), strict=True)
    print(
        f"\n{shop.name}, {what}: {sum(seconds):.1f} s in {len(seconds)} requests,",
        f"the longest {max(seconds):.1f} s, at most {max(peaks) / 2**20:.0f} MB,",
        f"{len(shop.log('calls')) - calls} calls to Pygmy",
    )


def submit(clerk, button, **form):
    """Sends a form of the plugin's page, and returns the request for the next page."""
    query = {"action": "pygmy", "do": button, "_wpnonce": clerk.nonce(f"pygmy_{button}")}
    return clerk.send("POST", "/wp-admin/admin-post.php", params=query, data=form).next_request


def finish(clerk, page):
    assert any(not clerk.shop.php(TICK) for _ in range(MAX_TICKS)), "the work does not end"
    assert clerk.send("GET", page.url).is_success


def press(clerk, button, **form):
    finish(clerk, submit(clerk, button, **form))


def preview(shop):
    """Makes a new shop a large one, saves its connection, and returns its clerk."""
    large_shop.fill(shop, shop.storage)
    shutil.copy(SITE_FILES / "scene-meter.php", shop.content / "mu-plugins")
    shop.install_plugin()
    clerk, token, store = Clerk(shop), shop.token_file.read_text(), shop.store
    with metered(shop, "preview"):
        press(clerk, "save", addresses=store.url, token=token, ca=store.ca_file.read_text())
    return clerk


def check_numbers(shop):
    """The shop shows what it had, and Pygmy has that and the units of the open orders."""
    rows = shop.sql("SELECT post_id, meta_value FROM wp_postmeta WHERE meta_key = '_stock'")
    shown = {int(id): float(stock) for id, stock in map(str.split, rows.splitlines())}
    open_units = large_shop.open_units()
    for first in range(0, VARIATIONS, SKUS_PER_CALL):
        products = {number: variation(number) for number in range(first, first + SKUS_PER_CALL)}
        skus = ",".join(product.sku for product in products.values())
        items = {i["sku"]: i for i in shop.store.ask("GET", f"/v1/items?skus={skus}")["items"]}
        for number, product in products.items():
            item, stock, sold = items[product.sku], large_shop.stock(number), open_units[number]
            seen = shown[product.id], item["on_hand"], item["committed"]
            assert seen == (stock, stock + sold, sold), product
    assert shop.sql("SELECT COUNT(*) FROM wp_pygmy_products WHERE state = 'shared'") == str(
        VARIATIONS
    )
    assert shop.status()["findings"] == []


@pytest.fixture(scope="module", params=STORAGES)
def large(request, hosting, template, tmp_path_factory):
    """A large shop that has been adopted through web requests alone."""
    with Store(tmp_path_factory.mktemp("store")) as store:
        shop = Shop(hosting, store.open(), request.param).open(template, request.param)
        clerk = preview(shop)
        assert shop.link(variation(VARIATIONS - 1)) == "new"
        with metered(shop, "adoption"):
            press(clerk, "adopt")
        check_numbers(shop)
        yield shop
        audit(shop)


def test_compare_all(large):
    clerk = Clerk(large)
    with metered(large, "comparison"):
        press(clerk, "compare")
    check_numbers(large)


def test_browsing_makes_no_call(large):
    product, calls = next(UNSOLD), large.log("calls")
    pages = "return [get_permalink(wp_get_post_parent_id($id)), wc_get_cart_url()];"
    customer = Customer(large, {product: 1})
    with browser(large) as visitor:
        for page, client in itertools.product(
            large.php(pages, id=product.id), (visitor, customer.http)
        ):
            assert client.get(page).is_success
    large.hosting.await_idle()
    assert large.log("calls") == calls


@pytest.mark.parametrize("way", CHECKOUTS)
def test_checkout_waits_for_one_call(large, way):
    """The customer has no reply before the first call, and has it before the second."""
    for death, has_reply in (("before-call:1", False), ("before-call:2", True)):
        customer = Customer(large, {next(UNSOLD): 1}, way)
        with large.dying(death):
            assert customer.pay(death=death).is_accepted == has_reply
    large.tick()


@pytest.mark.parametrize("way", CHECKOUTS)
def test_checkout_scans_no_table(large, way):
    customer = Customer(large, {next(UNSOLD): 1, next(UNSOLD): 2}, way)
    customer.http.headers["X-Scene-Meter"] = "statements"
    large.sql("TRUNCATE mysql.slow_log; SET GLOBAL log_output = 'TABLE', GLOBAL slow_query_log = 1")
    assert customer.pay().is_accepted
    large.sql("SET GLOBAL slow_query_log = 0")
    log = large.sql(
        """SELECT rows_examined, query_time + 0, REGEXP_REPLACE(sql_text, '[[:space:]]+', ' ')
        FROM mysql.slow_log WHERE sql_text LIKE '%/* plugin */' ORDER BY rows_examined DESC"""
    )
    rows, seconds, texts = zip(*(line.split("\t") for line in log.splitlines()), strict=True)
    print(
        f"\n{large.name}, {way} checkout and report: {len(rows)} statements of the plugin",
        f"in {sum(map(float, seconds)) * 1000:.0f} ms, at most {rows[0]} rows examined by one",
    )
    assert large.reported(customer.order)
    scans = [(n, text) for n, text in zip(rows, texts, strict=True) if int(n) > MAX_ROWS_EXAMINED]
    assert not scans, "\n".join(map(str, scans))


def time_checkout(shop, way, meter):
    """The seconds until the customer has the reply."""
    customer, calls = Customer(shop, {next(UNSOLD): 1}, way), len(shop.log("calls"))
    customer.http.headers["X-Scene-Meter"] = meter
    outcome = customer.pay()
    assert outcome.is_accepted, outcome
    assert (len(shop.log("calls")) == calls) == (meter == "without-plugin")
    return outcome.seconds


@pytest.mark.parametrize("way", CHECKOUTS)
def test_checkout_time(large, way):
    """Both kinds are interleaved in one shop, and each is the first in half of the pairs."""
    kinds, pairs = ("with-plugin", "without-plugin"), []
    for number in range(WARM_UP_PAIRS + PAIRS):
        order = reversed(kinds) if number % 2 else kinds
        seconds = {kind: time_checkout(large, way, kind) for kind in order}
        pairs.append([seconds[kind] for kind in kinds])
    del pairs[:WARM_UP_PAIRS]
    active, inactive = (statistics.median(times) * 1000 for times in zip(*pairs, strict=True))
    hold = statistics.median(map(float, large.log("holds")[-PAIRS:])) * 1000
    low, median, high = statistics.quantiles(a / b for a, b in pairs)
    print(
        f"\n{large.name}, {way} checkout: {active:.0f} ms with the plugin, {inactive:.0f} ms",
        f"without; median ratio of {PAIRS} pairs {median:.2f} (quartiles {low:.2f}, {high:.2f});",
        f"the call for the hold takes {hold:.0f} ms",
    )


def test_second_shop_sells_while_it_joins(large, hosting, template):
    """Pygmy has all of its items. This scene changes their numbers, so it is the last one."""
    shop = Shop(hosting, large.store, f"second-{large.storage}").open(template, large.storage)
    clerk = preview(shop)
    unlinked = map(variation, range(VARIATIONS - 1, 0, -large_shop.SIZES))
    customers = [Customer(shop, {next(unlinked): 1}) for _ in range(JOINING_CUSTOMERS)]
    with metered(shop, "adoption of known items"), hosting.crowd(), ThreadPoolExecutor() as pool:
        page = submit(clerk, "adopt")
        work = pool.submit(finish, clerk, page)
        outcomes = [customer.pay() for customer in customers]
        work.result()
    assert all(outcome.is_accepted for outcome in outcomes), outcomes
    seconds = [outcome.seconds for outcome in outcomes]
    print(
        f"{shop.name}, checkouts that link their product: median {statistics.median(seconds):.1f}",
        f"s, the longest {max(seconds):.1f} s",
    )
    assert shop.status()["products"] == {"shared": VARIATIONS}
