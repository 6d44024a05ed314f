//! The Rust client in the suite of `tests/clients`, whose `conftest.py` describes the commands.

use std::{path::Path, time::Duration};

use anyhow::{Context, Result, bail};
use futures_util::StreamExt;
use pygmy_client::{
    Bearer, Client, ClientError, FollowDetails, OrderFilter, Pending, Timeouts, Trust,
    api::{Consistency, NewOrderBody, NewReservationBody, ShipOrder, WriteOutcome},
    request::{
        Confirm, GetItems, GetOrder, ListOrders, PlaceOrder, Request, RequestError, Reserve, Ship,
    },
};
use serde_json::{Value, from_value, json};

fn connect(options: &Value) -> Result<Client> {
    let urls: Vec<String> = from_value(options["urls"].clone())?;
    let total = Duration::from_secs(number(&options["timeout_s"])?);
    let mut timeouts = Timeouts::within(total);
    if urls.len() == 1 {
        // A loaded machine must not make the only address look unreachable.
        timeouts.connect = total / 2;
    }
    let trust = options["ca_file"].as_str().map(Path::new).map(Trust::from_file).transpose()?;
    let client = Client::with_trust(&urls.join(","), timeouts, trust.unwrap_or_default())?;
    let consistency = match options["consistency"].as_str() {
        Some("session") => Consistency::Session,
        Some(_) | None => Consistency::default(),
    };
    let token = options["token"].as_str().and_then(Bearer::new);
    Ok(client.with_consistency(consistency).with_token(token))
}

fn number(value: &Value) -> Result<u64> {
    value.as_u64().with_context(|| format!("{value} is not a number"))
}

async fn order(store: &Client, body: &Value, key: Option<&str>) -> Result<Value> {
    let order: NewOrderBody = from_value(body.clone())?;
    let placed = match key {
        Some(key) => store.execute(PlaceOrder::new(&order).with_key(key)).await,
        None => store.execute(PlaceOrder::new(&order)).await,
    };
    Ok(json!(placed?))
}

async fn checkout(store: &Client, items: Vec<u64>) -> Result<Value> {
    let items = store.execute(GetItems::with_ids(items)).await?.items;
    let lines = items.iter().map(
        |item| json!({"item": item.id, "quantity": 1, "expected_price_cents": item.price_cents}),
    );
    let wanted: NewReservationBody = from_value(json!({"lines": lines.collect::<Vec<_>>()}))?;
    let held = store.execute(Reserve::new(&wanted)).await?;
    let order = store.execute(Confirm::new(held.id)).await?;
    Ok(json!(store.execute(Ship::new(order.id, &ShipOrder::default())).await?))
}

async fn orders(store: &Client, command: &Value) -> Result<Value> {
    let mut filter = OrderFilter::of_customer(command["customer"].as_str().unwrap_or_default());
    filter.query.limit = from_value(command["limit"].clone())?;
    let mut ids = Vec::new();
    loop {
        let page = store.execute(ListOrders::new(&filter)).await?;
        ids.extend(page.orders.iter().map(|order| order.id));
        filter.query.cursor = page.next_cursor;
        if filter.query.cursor.is_none() {
            return Ok(json!(ids));
        }
    }
}

async fn changes(
    store: &Client,
    feed: &mut Option<FollowDetails>,
    command: &Value,
) -> Result<Value> {
    let after = command["position"]["after"].as_u64();
    let feed = feed.get_or_insert_with(|| store.follow_details(after, &["order"]));
    let mut ids = Vec::new();
    while ids.last() != Some(&number(&command["until"])?) {
        ids.push(feed.next().await.context("the feed has ended")??.id);
    }
    let position = json!({"cluster": command["position"]["cluster"], "after": feed.position()});
    Ok(json!({"ids": ids, "position": position}))
}

async fn run(store: &Client, feed: &mut Option<FollowDetails>, command: &Value) -> Result<Value> {
    match command["do"].as_str().unwrap_or_default() {
        "order" => order(store, &command["body"], command["key"].as_str()).await,
        "prepare" => Ok(with_request(&store.prepare(&Client::new_key()).await?, command)),
        "resume" => {
            let order: NewOrderBody = from_value(command["body"].clone())?;
            Ok(json!(store.resume(&from_value(command.clone())?, PlaceOrder::new(&order)).await?))
        }
        "checkout" => checkout(store, from_value(command["items"].clone())?).await,
        "get_order" => Ok(json!(store.execute(GetOrder::new(number(&command["id"])?)).await?)),
        "orders" => orders(store, command).await,
        "changes" => changes(store, feed, command).await,
        other => bail!("unknown command {other}"),
    }
}

/// A pending order in the form of the other clients.
fn with_request(pending: &Pending, command: &Value) -> Value {
    json!({
        "method": "POST", "path": "/v1/orders", "body": command["body"], "if_version": null,
        "key": pending.key, "since": pending.since, "cluster": pending.cluster,
    })
}

fn describe(store: &Client, command: &Value, error: anyhow::Error) -> Result<Value> {
    let message = error.to_string();
    let error = match error.downcast::<RequestError>() {
        Ok(error) => error,
        Err(error) => {
            let (kind, code) = match error.downcast()? {
                ClientError::Refused(problem) => ("refused", Some(problem.code)),
                ClientError::Unavailable { .. } => ("not_applied", None),
                _ => bail!(message),
            };
            return Ok(json!({"error": kind, "code": code, "message": message}));
        }
    };
    let kind = match error.outcome() {
        WriteOutcome::Applied => "applied",
        WriteOutcome::Unknown => "unknown",
        WriteOutcome::NotApplied if error.refusal().is_some() => "refused",
        WriteOutcome::NotApplied => "not_applied",
    };
    let pending = error.key().and_then(|key| Some(with_request(&store.pending(key)?, command)));
    let code = error.problem().map(|problem| &problem.code);
    Ok(json!({"error": kind, "code": code, "message": message, "pending": pending}))
}

// The connections are served by other threads while this one waits for a command.
#[tokio::main(worker_threads = 1)]
async fn main() -> Result<()> {
    let options = std::env::args().nth(1).context("the argument is the options of the client")?;
    let store = connect(&serde_json::from_str(&options)?)?;
    let mut feed = None;
    for line in std::io::stdin().lines() {
        let command = serde_json::from_str(&line?)?;
        match run(&store, &mut feed, &command).await {
            Ok(result) => println!("{}", json!({"ok": result})),
            Err(error) => println!("{}", describe(&store, &command, error)?),
        }
    }
    Ok(())
}
