"""WooCommerce's own Stripe plugin takes the payments, from a stand-in for Stripe's API."""

import shutil

import pytest
import releases
from audit import audit, expect
from hosting import SITE_FILES
from shop import STORAGES, Shop
from stripe_api import DECLINED, GOOD, SUSPECT, WEBHOOK_SECRET, StripeApi
from stripe_customer import StripeCustomer, send_webhook

pytestmark = pytest.mark.skipif(
    not releases.is_named("WOOCOMMERCE_STRIPE"), reason="WOOCOMMERCE_STRIPE names no release"
)
each_way = pytest.mark.parametrize("way", ["classic", "block", "pay_page", "pay_api"])
each_checkout = pytest.mark.parametrize("way", ["classic", "block"])
each_messenger = pytest.mark.parametrize(
    ("way", "messenger"),
    [("classic", "webhook"), ("block", "webhook"), ("classic", "return"), ("block", "script")],
)
# After its payment, an order is processing, or on hold if the card is only authorized.
each_capture = pytest.mark.parametrize(
    ("capture", "status"), [("yes", "processing"), ("no", "on-hold")], ids=["charge", "authorize"]
)

SETTINGS = {
    "enabled": "yes",
    "testmode": "yes",
    "test_publishable_key": "pk_test_for_loopback_only",
    "test_secret_key": "sk_test_for_loopback_only",
    "test_webhook_secret": WEBHOOK_SECRET,
    "pmc_enabled": "no",
    "optimized_checkout_element": "no",
    "upe_checkout_experience_accepted_payments": ["card"],
}


def configure(shop, capture):
    code = (
        "$name = 'woocommerce_stripe_settings'; update_option($name, $own + get_option($name, []));"
    )
    shop.php(code, own=SETTINGS | {"capture": capture})


@pytest.fixture(scope="module")
def api():
    with StripeApi() as api:
        yield api


@pytest.fixture(scope="module", params=STORAGES)
def stripe_shop(request, hosting, store, template, api):
    shop = Shop(hosting, store, f"stripe{request.param}").open(template, request.param).join()
    shop.define(SCENE_STRIPE=api.url)
    shutil.copy(SITE_FILES / "scene-stripe.php", shop.content / "mu-plugins")
    shop.add_plugin("WOOCOMMERCE_STRIPE", "woocommerce-gateway-stripe")
    yield shop
    hosting.kill(f"nginx-{shop.name}")


@pytest.fixture
def capture():
    return "yes"


@pytest.fixture
def shop(stripe_shop, capture):
    configure(stripe_shop, capture)
    yield stripe_shop
    audit(stripe_shop)


def pay(shop, api, lines, way, card=GOOD):
    """Returns the order."""
    outcome = StripeCustomer(shop, api, lines, way).pay(card)
    assert outcome.is_accepted, outcome
    return outcome.order


def late_customer(shop, api, product, way):
    """Is still in the dialogue for 3-D Secure when the hold ends."""
    customer = StripeCustomer(shop, api, {product: 1}, way)
    customer.open_challenge()
    shop.expire_hold(customer.order)
    return customer


def expect_paused(shop, order, product):
    """The till holds the only unit, and the order waits for a clerk."""
    shop.tick()
    assert shop.order_status(order) == "on-hold"
    assert shop.reported(order) == {}
    assert any("after the hold had ended" in note for note in shop.notes(order))
    expect(shop, product, shown=0, on_hand=1, held=1)


@each_way
def test_card_commits_units(shop, api, way):
    lamp = shop.product(5)
    order = pay(shop, api, {lamp: 2}, way)
    assert api.newest_intent()["amount_received"] == 2000
    assert shop.order_status(order) == "processing"
    expect(shop, lamp, shown=3, on_hand=5, committed=2)


@each_way
def test_refused_hold_creates_no_intent(shop, api, store, way):
    lamp = shop.product(1)
    customer, intents = StripeCustomer(shop, api, {lamp: 1}, way), len(api.intents)
    assert store.sell_at_till(lamp.sku)
    outcome = customer.pay(GOOD)
    assert not outcome.is_accepted
    assert lamp.sku in outcome.message
    assert len(api.intents) == intents
    expect(shop, lamp, shown=0, on_hand=0)


@each_way
def test_declined_card_frees_unit_until_retry(shop, api, way):
    lamp = shop.product(1)
    customer = StripeCustomer(shop, api, {lamp: 1}, way)
    assert "declined" in customer.pay(DECLINED).message
    expect(shop, lamp, shown=1, on_hand=1)
    customer.open_challenge()
    expect(shop, lamp, shown=1, on_hand=1, held=1)
    customer.pass_challenge("webhook")
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_checkout
def test_retry_without_unit_charges_nothing(shop, api, store, way):
    """The retry would confirm the intent of the declined card."""
    lamp = shop.product(1)
    customer = StripeCustomer(shop, api, {lamp: 1}, way)
    assert "declined" in customer.pay(DECLINED).message
    charges = len(api.charges)
    assert store.sell_at_till(lamp.sku)
    assert not customer.pay(GOOD).is_accepted
    assert len(api.charges) == charges
    expect(shop, lamp, shown=0, on_hand=0)


@each_messenger
def test_hold_lasts_through_challenge(shop, api, store, way, messenger):
    lamp = shop.product(1)
    customer = StripeCustomer(shop, api, {lamp: 1}, way)
    customer.open_challenge()
    shop.tick()
    assert not store.sell_at_till(lamp.sku)
    customer.pass_challenge(messenger)
    assert shop.order_status(customer.order) == "processing"
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_checkout
def test_failed_challenge_frees_unit(shop, api, way):
    lamp = shop.product(1)
    customer = StripeCustomer(shop, api, {lamp: 1}, way)
    customer.open_challenge()
    send_webhook(shop, "payment_intent.payment_failed", api.decline(customer.intent))
    assert shop.order_status(customer.order) == "failed"
    expect(shop, lamp, shown=1, on_hand=1)


@each_capture
@each_checkout
def test_late_payment_gets_free_unit(shop, api, way, status):
    lamp = shop.product(1)
    customer = late_customer(shop, api, lamp, way)
    customer.pass_challenge("webhook")
    assert shop.order_status(customer.order) == status
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_messenger
@pytest.mark.parametrize("capture", ["yes", "no"], ids=["charge", "authorize"])
def test_late_payment_leaves_other_hold_alone(shop, api, store, way, messenger):
    """For a card that is only authorized, the Stripe plugin does not call `payment_complete`."""
    lamp = shop.product(1)
    customer = late_customer(shop, api, lamp, way)
    assert store.hold_at_till(lamp.sku)
    customer.pass_challenge(messenger)
    expect_paused(shop, customer.order, lamp)

    store.deliver(lamp.sku, 1)
    shop.set_status(customer.order, "processing")
    assert customer.intent["status"] == "succeeded"
    expect(shop, lamp, shown=0, on_hand=2, committed=1, held=1)


def test_late_debit_leaves_other_hold_alone(shop, api, store):
    """A debit is `processing` for days, and its order is on hold until the money arrives."""
    lamp = shop.product(1)
    customer = late_customer(shop, api, lamp, "classic")
    assert store.hold_at_till(lamp.sku)
    intent = api.approve(customer.intent)
    send_webhook(shop, "payment_intent.processing", intent | {"status": "processing"})
    expect_paused(shop, customer.order, lamp)


@pytest.mark.parametrize("capture", ["no"])
def test_capture_at_stripe_leaves_order_paused(shop, api, store):
    lamp = shop.product(1)
    customer = late_customer(shop, api, lamp, "classic")
    assert store.hold_at_till(lamp.sku)
    customer.pass_challenge("webhook")
    send_webhook(shop, "charge.captured", api.charge(api.capture(customer.intent)))
    assert any("charge complete" in note for note in shop.notes(customer.order))
    expect_paused(shop, customer.order, lamp)


def test_payment_of_cancelled_order_books_nothing(shop, api):
    """The Stripe plugin refunds it."""
    lamp = shop.product(1)
    customer = late_customer(shop, api, lamp, "classic")
    shop.set_status(customer.order, "cancelled")
    customer.pass_challenge("webhook")
    assert api.charge(customer.intent)["refunded"]
    expect(shop, lamp, shown=1, on_hand=1)


def test_review_keeps_unit(shop, api):
    """Stripe takes a suspect payment, and its order stays pending until the review opens."""
    lamp = shop.product(1)
    order, intent = pay(shop, api, {lamp: 1}, "classic", SUSPECT), api.newest_intent()
    expect(shop, lamp, shown=1, on_hand=1, held=1)
    review = {"payment_intent": intent["id"], "charge": intent["latest_charge"], "reason": "rule"}
    send_webhook(shop, "review.opened", review)
    assert shop.order_status(order) == "on-hold"
    expect(shop, lamp, shown=0, on_hand=1, committed=1)
    send_webhook(
        shop, "review.closed", review | {"reason": "approved", "closed_reason": "approved"}
    )
    assert shop.order_status(order) == "processing"
    expect(shop, lamp, shown=0, on_hand=1, committed=1)


@each_checkout
@pytest.mark.parametrize("capture", ["no"])
def test_authorization_commits_until_capture(shop, api, way):
    lamp = shop.product(2)
    order, intent = pay(shop, api, {lamp: 2}, way), api.newest_intent()
    assert (shop.order_status(order), intent["status"]) == ("on-hold", "requires_capture")
    expect(shop, lamp, shown=0, on_hand=2, committed=2)
    shop.set_status(order, "completed")
    assert intent["status"] == "succeeded"
    expect(shop, lamp, shown=0, on_hand=0)


@pytest.mark.parametrize("capture", ["no"])
def test_cancelled_authorization_frees_units(shop, api):
    lamp = shop.product(2)
    shop.set_status(pay(shop, api, {lamp: 2}, "classic"), "cancelled")
    assert api.newest_intent()["status"] == "canceled"
    expect(shop, lamp, shown=2, on_hand=2)


@each_checkout
def test_refund_restocks_unit(shop, api, way):
    lamp = shop.product(5)
    order = pay(shop, api, {lamp: 4}, way)
    refund = """
        $units = [array_key_first($order->get_items()) => ['qty' => 1, 'refund_total' => 10]];
        $how = ['refund_payment' => true, 'restock_items' => true];
        wc_create_refund(['order_id' => $id, 'amount' => 10, 'line_items' => $units] + $how);
    """
    shop.on_order(order, refund)
    charge = api.charge(api.newest_intent())
    assert charge["amount_refunded"] == 1000
    send_webhook(shop, "charge.refunded", charge)
    expect(shop, lamp, shown=2, on_hand=5, committed=3)
