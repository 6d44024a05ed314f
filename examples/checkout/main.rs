//! The checkout of a shop: reserves the cart, takes the payment and places the order.
//!
//! `cargo run --example checkout http://127.0.0.1:8080 ada 5:2:999 7:9:1200`
//!
//! The arguments are the store, the customer, and the lines of the cart as `ITEM:QUANTITY:PRICE`.
//! The price, in cents, is the one that the customer has seen.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use pygmy_client::{
    Client,
    api::{NewOrderLineBody, NewReservationBody, OrderDetails, ProblemDetails},
    request::{Confirm, Request, Reserve},
};
use tokio::time::sleep;

const RESERVATION_S: u64 = 900;
/// All attempts to send a write. An election takes a few seconds at most.
const WRITE: Duration = Duration::from_secs(60);
/// Between two calls of the client, each of which has its own retries.
const PAUSE: Duration = Duration::from_secs(1);

/// The lines by item.
type Cart = BTreeMap<u64, NewOrderLineBody>;

/// Sends a write until its result is known: always with the same key, so it is applied once.
async fn write<R: Request + Copy>(
    store: &Client,
    request: R,
    key: &str,
) -> anyhow::Result<Result<R::Reply, ProblemDetails>> {
    let begun = Instant::now();
    loop {
        let error = match store.execute(request.with_key(key)).await {
            Ok(reply) => return Ok(Ok(reply)),
            Err(error) => error,
        };
        // Once an attempt may have been applied, only a recorded refusal holds for all. The client
        // remembers such attempts across its calls.
        if let Some(problem) = error.refusal() {
            return Ok(Err(problem.clone()));
        }
        if begun.elapsed() > WRITE {
            bail!("No result. Continue with the key {key}: {error}");
        }
        eprintln!("Trying again: {error}");
        sleep(PAUSE).await;
    }
}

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

/// Returns the order, or `None` if nothing in the cart can be sold.
async fn checkout(
    store: &Client,
    customer: &str,
    mut cart: Cart,
) -> anyhow::Result<Option<OrderDetails>> {
    while !cart.is_empty() {
        // A click on "Buy" is a new attempt, with new keys. Store the attempt with the cart, so
        // that a restarted program can continue it.
        let attempt = Client::new_key();
        let wanted = NewReservationBody::new(cart.values().cloned())
            .customer(customer)
            .ttl_seconds(RESERVATION_S);
        let key = format!("{attempt}-reserve");
        let reservation = match write(store, Reserve::new(&wanted), &key).await? {
            Ok(reservation) => reservation,
            Err(problem) if problem.item.is_some() => {
                // Here, the customer accepts the corrected cart and clicks again.
                correct(&mut cart, &problem);
                continue;
            }
            Err(problem) => bail!(problem.detail),
        };
        pay(reservation.total_cents).await;
        let key = format!("{attempt}-confirm");
        match write(store, Confirm::new(reservation.id), &key).await? {
            Ok(order) => return Ok(Some(order)),
            Err(problem) => {
                refund(reservation.total_cents);
                ensure!(problem.code == "wrong_state", problem.detail);
                println!("The reservation has expired.");
            }
        }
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
    match checkout(&Client::new(&store)?, &customer, cart).await? {
        Some(order) => println!("Order {} is placed.", order.id),
        None => println!("Nothing in the cart can be sold."),
    }
    Ok(())
}
