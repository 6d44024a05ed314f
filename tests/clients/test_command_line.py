"""The command line has the rules of the clients."""

import pytest

from cluster import pygmy
from loopback import TIMEOUT_S
from proxy import lose_reply, refuse

USAGE, UNAVAILABLE, UNKNOWN = 2, 3, 4


@pytest.fixture
def run(capfd):
    """Runs a command that must end with an exit code, and returns its message."""

    def run(code, url, *arguments, timeout_s=TIMEOUT_S):
        ended = pygmy(*arguments, "--url", url, "--timeout", timeout_s, check=False)
        message = capfd.readouterr().err
        assert ended.returncode == code, message
        return message

    return run


# A refund reads before it writes.
@pytest.mark.parametrize("command", [("buy", 1), ("refund", 1, "4.90")], ids=["buy", "refund"])
def test_own_key_may_have_earlier_runs(run, unreachable, command):
    assert "nothing was changed" in run(UNAVAILABLE, unreachable, *command, timeout_s=1)
    message = run(UNKNOWN, unreachable, *command, "--key", "mine", timeout_s=1)
    assert "nothing was changed" not in message


def test_retry_reaches_only_its_cluster(run, store, restored, proxy, body):
    buy = ("buy", 1, "--customer", body["customer"])
    message = run(UNKNOWN, proxy([lose_reply(), refuse(403, "forbidden")]).url, *buy)
    prepared = pygmy("prepare", "--url", store.url).stdout
    restored.pass_index(store.call("POST", "/v1/orders", {"lines": body["lines"]})["index"])
    for flags in (message.split()[-4:], prepared.split()):
        assert "restored" in run(UNKNOWN, restored.url, *buy, *flags)
        for _ in range(2):
            run(0, store.url, *buy, *flags)
    assert (len(store.orders(body["customer"])), restored.orders(body["customer"])) == (2, [])


def test_authority_means_tls(run, secured, proxy, tmp_path):
    (url, options), plain = secured, proxy()
    (tmp_path / "token").write_text(options["token"])
    items = ("items", "--ca-file", options["ca_file"], "--token-file", tmp_path / "token")
    run(0, url.removeprefix("https://"), *items)
    assert "http:// is not encrypted" in run(USAGE, plain.url, *items)
    assert plain.requests == []
