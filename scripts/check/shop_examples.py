"""Buys from a store with the programs of examples/; for scripts/check/shop-examples-check.sh.

    shop_examples.py URL DIRECTORY CUSTOMERS LANGUAGE=COMMAND...

In a command, % is the name of the program. While customers buy, replies to them are lost, and the
consumers of the change feed are killed and started again. These are errors: a customer without an
order or with two, a stock that does not match the orders, and a consumer that missed an order or
handled it twice.
"""

import itertools
import json
import os
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor, as_completed

from proxy import Proxy

# Customers of a language who buy at the same time.
PARALLEL = 2
TIMEOUT_S = 60
# Of this number of replies to customers, one is lost.
LOST_REPLY = 4
# Item 1 costs more than the customers have seen, and item 5 sells out.
CART = ["1:1:2000", "5:2:999"]
# A customer can be quicker than this program.
LATE_CUSTOMERS_MAX = 20
# A position in the change feed that the store does not reach.
PAST_THE_END = 1_000_000
# No consumer ships it.
PAST_ORDER = {
    "number": "2019-0043",
    "placed_at": "2019-05-02T10:00:00Z",
    "lines": [{"item": 5, "quantity": 1, "unit_price_cents": 999}],
}
started = []
replies = itertools.count()


def expect(holds, what):
    """Fails unless the condition holds."""
    if not holds:
        raise SystemExit(f"shop-examples-check: not true: {what}")


def call(url, method="GET", body=None):
    """Returns the reply of the store."""
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=10) as reply:
        return json.load(reply)


def start(command, log):
    """Starts a program that ends with this one. Its output is added to the log."""
    with open(log, "ab") as output:
        started.append(subprocess.Popen(command, stdout=output, stderr=output))
    return started[-1]


def lose_some_replies(request):
    """Forwards a request. A lost reply is a closed connection."""
    if request.command == "HEAD" or next(replies) % LOST_REPLY > 0:
        request.relay()
    else:
        with request.forward() as reply:
            reply.read()


class Consumer:
    """A consumer of the change feed."""

    def __init__(self, command, name, stores):
        self.file, self.log = f"{name}.json", f"{name}.log"
        self.command = [*command, self.file, *stores]
        self.start()

    def start(self):
        """Starts the program, which continues where it was killed."""
        self.program = start(self.command, self.log)

    def kill(self):
        """Kills the program."""
        self.program.kill()
        self.program.wait()

    def await_orders(self, orders):
        """Waits until the program has handled these orders. It must have no others."""
        deadline = time.monotonic() + TIMEOUT_S
        while self.state().get("to_ship") != orders:
            expect(time.monotonic() < deadline, f"{self.file} has each order once")
            time.sleep(0.05)

    def state(self):
        """Returns the state that the program has stored."""
        try:
            with open(self.file, encoding="utf-8") as file:
                return json.load(file)
        except FileNotFoundError:
            return {}

    def begins(self):
        """Returns how often the program has read all orders."""
        with open(self.log, encoding="utf-8") as file:
            return file.read().count("Reading all orders.")


def buy(url, command, log, customer):
    """Lets a customer buy the cart."""
    program = start([*command, url, customer, *CART], log)
    expect(program.wait(TIMEOUT_S) == 0, f"{customer} can buy")


def is_released(url, customer):
    """Releases the reservation of a customer, if it is held."""
    held = call(f"{url}/v1/reservations?status=held&customer={customer}")["reservations"]
    try:
        return bool([call(f"{url}/v1/reservations/{one['id']}", "DELETE") for one in held])
    except urllib.error.HTTPError:
        # The customer has paid meanwhile.
        return False


def buy_late(url, proxy, command, log, name):
    """Lets customers buy until the reservation of one has ended during the payment."""
    for number in range(LATE_CUSTOMERS_MAX):
        customer = f"{name}-late-{number}"
        program = start([*command, proxy, customer, *CART], log)
        released = False
        while not released and program.poll() is None:
            released = is_released(url, customer)
        expect(program.wait(TIMEOUT_S) == 0, f"{customer} can buy")
        yield customer
        if released:
            return
    expect(False, "a reservation ended during the payment")


def stocks(url):
    """Returns the units of each item."""
    return {item["id"]: item["stock"] for item in call(f"{url}/v1/items")["items"]}


def check(url, customers, before):
    """Compares the store with the customers. Returns the numbers of the orders."""
    orders = call(f"{url}/v1/orders?limit=1000")["orders"]
    expect(sorted(order["customer"] for order in orders) == sorted(customers), "one order each")
    sold = dict.fromkeys(before, 0)
    for line in (line for order in orders for line in order["lines"]):
        sold[line["item"]] += line["quantity"]
    after = {item: before[item] - sold[item] for item in before}
    expect(stocks(url) == after, f"the stock fits the orders: {after}")
    held = call(f"{url}/v1/reservations?status=held")["reservations"]
    expect(held == [], f"no reservation is left: {held}")
    return [order["id"] for order in orders]


def main(url, directory, count, *programs):
    """Buys, and checks the orders."""
    cluster = call(f"{url}/v1/cluster")
    leader = next(one["api"] for one in cluster["members"] if one["name"] == cluster["leader"])
    before = stocks(url)
    commands, consumers = {}, []
    for program in programs:
        name, command = program.split("=", 1)
        commands[name] = command.replace("%", "checkout").split()
        follow = command.replace("%", "feed").split()
        consumers.append(Consumer(follow, f"{directory}/{name}", [f"http://{leader}", url]))
    for consumer in consumers:
        consumer.await_orders([])

    proxy, log = Proxy(url, [], otherwise=lose_some_replies).url, f"{directory}/customers.log"
    customers = [(name, f"{name}-{number}") for number in range(int(count)) for name in commands]
    pool = ThreadPoolExecutor(PARALLEL * len(commands))
    try:
        bought = [pool.submit(buy, proxy, commands[name], log, one) for name, one in customers]
        for number, one in enumerate(as_completed(bought)):
            one.result()
            if number == len(bought) // 2:
                for consumer in consumers:
                    consumer.kill()
                    consumer.start()
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    customers = [customer for _, customer in customers]
    for name, command in commands.items():
        customers += buy_late(url, proxy, command, log, name)

    orders = check(url, customers, before)
    imported = call(f"{url}/v1/orders/import", "POST", {"orders": [PAST_ORDER]})
    expect(imported["created"] == 1, f"a past order is imported: {imported}")
    for consumer in consumers:
        consumer.await_orders(orders)
        expect(consumer.begins() == 1, f"{consumer.log} shows one start")
        # As after the restore of an older backup, whose log is shorter or has grown again.
        for restored in ({"position": PAST_THE_END}, {"cluster": "0" * 32}):
            consumer.kill()
            state = {**consumer.state(), **restored, "to_ship": [0]}
            with open(consumer.file, "w", encoding="utf-8") as file:
                json.dump(state, file)
            consumer.start()
            consumer.await_orders(orders)
    print(f"shop-examples-check: {len(orders)} customers have one order each")


# Without a handler, the programs would outlive this one.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
try:
    main(*sys.argv[1:])
finally:
    for child in started:
        child.kill()
