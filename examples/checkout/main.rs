//! The checkout of a shop: reserves the cart, takes the payment and places the order.
//!
//! `cargo run --example checkout http://127.0.0.1:8080 ada 5:2:999 7:9:1200`
//!
//! The arguments are the store, the customer, and the lines of the cart as `ITEM:QUANTITY:PRICE`.
//! The price, in cents, is the one that the customer has seen. A program that can depend on this
//! repository has the retries in `pygmy::client::Client`.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use reqwest::{
    Client,
    header::{HeaderMap, RETRY_AFTER},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use tokio::time::sleep;

const RESERVATION_S: u64 = 900;
/// One attempt to send a write. A facade replies within 10 s.
const ATTEMPT: Duration = Duration::from_secs(15);
/// All attempts to send a write. An election takes a few seconds at most.
const WRITE: Duration = Duration::from_secs(60);

#[derive(Serialize)]
struct Line {
    item: u64,
    quantity: u64,
    expected_price_cents: u64,
}

#[derive(Deserialize)]
struct Reservation {
    id: u64,
    total_cents: u64,
}

#[derive(Deserialize)]
struct Order {
    id: u64,
}

/// An error of the store.
#[derive(Deserialize)]
struct Problem {
    detail: String,
    outcome: String,
    retryable: bool,
    #[serde(flatten)]
    refusal: Refusal,
    /// All refused lines, if there are several.
    #[serde(default)]
    lines: Vec<Refusal>,
}

#[derive(Deserialize)]
struct Refusal {
    code: String,
    item: Option<u64>,
    available: Option<u64>,
    price_cents: Option<u64>,
}

/// Sends a write once. An error of the store comes with its headers.
async fn send<T: DeserializeOwned>(
    http: &Client,
    url: &str,
    key: &str,
    body: &Value,
) -> reqwest::Result<Result<T, (Problem, HeaderMap)>> {
    let request = http.post(url).header("Idempotency-Key", key).json(body).timeout(ATTEMPT);
    let reply = request.send().await?;
    if reply.status().is_success() {
        return Ok(Ok(reply.json().await?));
    }
    let headers = reply.headers().clone();
    Ok(Err((reply.json().await?, headers)))
}

/// Sends a write until its result is known: always with the same key, so it is applied once.
async fn write<T: DeserializeOwned>(
    http: &Client,
    url: &str,
    key: &str,
    body: &Value,
) -> anyhow::Result<Result<T, Problem>> {
    let begun = Instant::now();
    let mut pause = Duration::from_millis(100);
    let mut is_unknown = false;
    loop {
        let (reason, retry_after) = match send(http, url, key, body).await {
            Ok(Ok(result)) => return Ok(Ok(result)),
            Ok(Err((problem, headers))) => {
                // Once an attempt may have been applied, only a recorded refusal holds for all.
                is_unknown &= !headers.contains_key("Pygmy-Recorded");
                is_unknown |= problem.outcome != "not_applied";
                if !is_unknown && !problem.retryable {
                    return Ok(Err(problem));
                }
                let seconds = headers.get(RETRY_AFTER).and_then(|s| s.to_str().ok()?.parse().ok());
                (problem.detail, Duration::from_secs(seconds.unwrap_or(0)))
            }
            // The connection broke, or the reply is not from the store.
            Err(error) => {
                is_unknown = true;
                (error.to_string(), Duration::ZERO)
            }
        };
        if begun.elapsed() > WRITE {
            bail!("No result. Continue with the key {key}: {reason}");
        }
        eprintln!("Trying again: {reason}");
        sleep(retry_after.max(pause)).await;
        pause = (2 * pause).min(Duration::from_secs(2));
    }
}

/// Changes every line of the cart that the store refused.
fn correct(cart: &mut BTreeMap<u64, Line>, problem: Problem) {
    let refused = if problem.lines.is_empty() { vec![problem.refusal] } else { problem.lines };
    for Refusal { item, available, price_cents, .. } in refused {
        let Some(line) = item.and_then(|item| cart.get_mut(&item)) else { continue };
        if let Some(price_cents) = price_cents {
            line.expected_price_cents = price_cents;
            println!("Item {} costs {price_cents} cents now.", line.item);
        } else {
            line.quantity = available.unwrap_or(0);
            println!("Of item {}, only {} units are left.", line.item, line.quantity);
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
    http: &Client,
    store: &str,
    customer: &str,
    mut cart: BTreeMap<u64, Line>,
) -> anyhow::Result<Option<Order>> {
    while !cart.is_empty() {
        // A click on "Buy" is a new attempt, with new keys. Store the attempt with the cart, so
        // that a restarted program can continue it.
        let attempt = format!("{:032x}", rand::random::<u128>());
        let lines: Vec<&Line> = cart.values().collect();
        let body = json!({ "lines": lines, "customer": customer, "ttl_seconds": RESERVATION_S });
        let url = format!("{store}/v1/reservations");
        let key = format!("{attempt}-reserve");
        let reservation: Reservation = match write(http, &url, &key, &body).await? {
            Ok(reservation) => reservation,
            Err(problem) if problem.refusal.item.is_some() => {
                // Here, the customer accepts the corrected cart and clicks again.
                correct(&mut cart, problem);
                continue;
            }
            Err(problem) => bail!(problem.detail),
        };
        pay(reservation.total_cents).await;
        let url = format!("{url}/{}/confirm", reservation.id);
        let key = format!("{attempt}-confirm");
        match write(http, &url, &key, &json!({})).await? {
            Ok(order) => return Ok(Some(order)),
            Err(problem) => {
                refund(reservation.total_cents);
                ensure!(problem.refusal.code == "wrong_state", problem.detail);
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
    let mut cart = BTreeMap::new();
    for line in args {
        let numbers: Vec<u64> = line.split(':').map(str::parse).collect::<Result<_, _>>()?;
        let [item, quantity, expected_price_cents] = numbers[..] else {
            bail!("{line} is not ITEM:QUANTITY:PRICE");
        };
        cart.insert(item, Line { item, quantity, expected_price_cents });
    }
    let mut http = Client::builder();
    if store.starts_with("http://") {
        // Plain HTTP needs no certificate authorities, and a small container has none.
        http = http.tls_certs_only([]);
    }
    match checkout(&http.build()?, &store, &customer, cart).await? {
        Some(order) => println!("Order {} is placed.", order.id),
        None => println!("Nothing in the cart can be sold."),
    }
    Ok(())
}
