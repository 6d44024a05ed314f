//! The checkout of a shop: reserves the cart, takes the payment and places the order.
//!
//! `cargo run --example checkout http://127.0.0.1:8080 ada 5:2:999 7:9:1200`
//!
//! The arguments are the store, the customer, and the lines of the cart as `ITEM:QUANTITY:PRICE`.
//! The price, in cents, is the one that the customer has seen.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, bail};
use pygmy_client::{
    Client, OrderFilter, Pending, Timeouts,
    api::{NewOrderLineBody, NewReservationBody, OrderDetails, ProblemDetails, WriteOutcome},
    request::{Confirm, GetReservation, ListOrders, Request, RequestError, Reserve},
};
use tokio::time::sleep;

const RESERVATION_S: u64 = 900;
/// All attempts of a call. An election takes a few seconds at most.
const CALL: Duration = Duration::from_secs(60);
/// Between two calls of the client, each of which has its own retries.
const PAUSE: Duration = Duration::from_secs(1);

/// The lines by item.
type Cart = BTreeMap<u64, NewOrderLineBody>;

/// Changes every line of the cart that the store refused.
fn correct(cart: &mut Cart, problem: &ProblemDetails) {
    // The problem has the fields of the first refused line, and `lines` only if there are several.
    let first = problem.item.map(|item| (item, problem.available, problem.price_cents));
    let others = problem.lines.iter().skip(1);
    let others = others.map(|line| (line.item, line.available, line.price_cents));
    for (item, available, price_cents) in first.into_iter().chain(others) {
        let Some(line) = cart.get_mut(&item) else { continue };
        if let Some(price_cents) = price_cents {
            line.expected_price_cents = Some(price_cents);
            println!("Item {item} costs {price_cents} cents now.");
        } else {
            line.quantity = available.unwrap_or(0);
            println!("Of item {item}, only {} units are left.", line.quantity);
        }
    }
    cart.retain(|_, line| line.quantity > 0);
}

/// Takes the place of the payment provider.
async fn pay(cents: u64) {
    sleep(Duration::from_millis(100)).await;
    println!("Paid {cents} cents.");
}

/// Takes the place of the payment provider.
fn refund(cents: u64) {
    println!("Refunded {cents} cents.");
}

/// Returns the order of a paid cart, or `None` if there will be none. An error decides nothing.
async fn settle(
    store: &Client,
    pending: &Pending,
    confirm: impl Request<Reply = OrderDetails>,
) -> Result<Option<OrderDetails>, RequestError> {
    let error = match store.resume(pending, confirm).await {
        Ok(order) => return Ok(Some(order)),
        Err(error) => error,
    };
    let is_forgotten = error.problem().is_some_and(|last| last.code == "idempotency_key_forgotten");
    if error.outcome() == WriteOutcome::Unknown && !is_forgotten {
        return Err(error);
    }
    // No retry can change the result, as after a refusal or a restore.
    let own = OrderFilter::of_reference(&pending.key);
    Ok(store.execute(ListOrders::new(&own)).await?.orders.pop())
}

/// Returns the order, or `None` if nothing in the cart can be sold.
async fn checkout(
    store: &Client,
    customer: &str,
    mut cart: Cart,
) -> anyhow::Result<Option<OrderDetails>> {
    while !cart.is_empty() {
        // Each click on "Buy" has its own reference, which is also the key of its confirmation.
        let reference = Client::new_key();
        let wanted = NewReservationBody::new(cart.values().cloned())
            .customer(customer)
            .reference(&reference)
            .ttl_seconds(RESERVATION_S);
        let held = match store.execute(Reserve::new(&wanted)).await {
            Ok(held) => held,
            Err(error) => match error.refusal().filter(|problem| problem.item.is_some()) {
                // Here, the customer accepts the corrected cart and clicks again.
                Some(problem) => {
                    correct(&mut cart, problem);
                    continue;
                }
                None => bail!("The checkout failed before the payment: {error}"),
            },
        };
        // A shop stores this and the reservation with the cart, and settles it after a restart.
        let pending = store.prepare(&reference).await?;
        // A restore before `prepare` may have given the number to another customer.
        if store.execute(GetReservation::new(held.id)).await?.reference != Some(reference) {
            continue;
        }
        pay(held.total_cents).await;
        // The customer has paid, so only the answer of the store ends the wait.
        loop {
            match settle(store, &pending, Confirm::new(held.id)).await {
                Ok(Some(order)) => return Ok(Some(order)),
                Ok(None) => break,
                Err(error) => eprintln!("Trying again: {error}"),
            }
            sleep(PAUSE).await;
        }
        refund(held.total_cents);
        println!("The reservation has expired.");
    }
    Ok(None)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let mut args = std::env::args().skip(1);
    let store = args.next().context("the first argument is the address of the store")?;
    let customer = args.next().context("the second argument is the customer")?;
    let mut cart = Cart::new();
    for line in args {
        let numbers: Vec<u64> = line.split(':').map(str::parse).collect::<Result<_, _>>()?;
        let [item, quantity, price_cents] = numbers[..] else {
            bail!("{line} is not ITEM:QUANTITY:PRICE");
        };
        cart.insert(
            item,
            NewOrderLineBody::of_item(item, quantity).expected_price_cents(price_cents),
        );
    }
    let store = Client::with_timeouts(&store, Timeouts::within(CALL))?;
    match checkout(&store, &customer, cart).await? {
        Some(order) => println!("Order {} is placed.", order.id),
        None => println!("Nothing in the cart can be sold."),
    }
    Ok(())
}
