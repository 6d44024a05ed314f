//! Keeps a list of the orders to ship: a consumer of the change feed.
//!
//! `cargo run --example feed to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101`
//!
//! The arguments are the file of the list, and addresses of one store: facades or nodes. When one
//! fails, the program continues at the next.
//!
//! The file has the list and the position in the feed, and both are replaced in one step. So each
//! change is handled once, even if the program is killed. With a database, write both in one
//! transaction.

use std::{convert::Infallible, fs, io::Write, path::Path, time::Duration};

use anyhow::{Context, ensure};
use reqwest::Client;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

#[derive(Default, Serialize, Deserialize)]
struct State {
    cluster: String,
    position: u64,
    to_ship: Vec<u64>,
}

#[derive(Deserialize)]
struct Cluster {
    cluster_id: String,
}

#[derive(Deserialize)]
struct Order {
    id: u64,
    status: String,
}

#[derive(Deserialize)]
struct Page {
    changes: Vec<Change>,
    next_after: u64,
}

#[derive(Deserialize)]
struct Change {
    id: u64,
    what: String,
}

#[derive(Deserialize)]
struct Problem {
    code: String,
    detail: String,
}

/// Returns the state of the last run, if there was one.
fn load(file: &Path) -> anyhow::Result<State> {
    match file.exists() {
        true => Ok(serde_json::from_slice(&fs::read(file)?)?),
        false => Ok(State::default()),
    }
}

/// Replaces the file in one step.
fn save(file: &Path, state: &State) -> anyhow::Result<()> {
    let new = file.with_extension("new");
    let mut written = fs::File::create(&new)?;
    written.write_all(&serde_json::to_vec(state)?)?;
    written.sync_all()?;
    fs::rename(new, file)?;
    Ok(())
}

/// Makes the list from all orders. The feed continues after the log index of this reply.
async fn read_all(http: &Client, store: &str, cluster: &str) -> anyhow::Result<State> {
    println!("Reading all orders.");
    let url = format!("{store}/v1/export?what=orders&format=ndjson");
    let reply = http.get(url).send().await?.error_for_status()?;
    let index = reply.headers().get("Pygmy-Index").context("the reply has no log index")?;
    let mut state =
        State { cluster: cluster.into(), position: index.to_str()?.parse()?, to_ship: Vec::new() };
    for line in reply.text().await?.lines() {
        let order: Order = serde_json::from_str(line)?;
        if order.status == "placed" {
            state.to_ship.push(order.id);
        }
    }
    Ok(state)
}

/// Updates the list.
fn handle(change: &Change, to_ship: &mut Vec<u64>) {
    match change.what.as_str() {
        "created" => to_ship.push(change.id),
        "cancelled" => to_ship.retain(|id| *id != change.id),
        _ => {}
    }
}

/// Follows the feed until a request fails.
async fn follow(http: &Client, store: &str, file: &Path) -> anyhow::Result<Infallible> {
    let mut state = load(file)?;
    let reply = http.get(format!("{store}/v1/cluster")).send().await?.error_for_status()?;
    let Cluster { cluster_id } = reply.json::<Cluster>().await?;
    // A restored store has a new id, and may have other changes at the same position.
    if state.cluster != cluster_id {
        state = read_all(http, store, &cluster_id).await?;
        save(file, &state)?;
    }
    loop {
        // Without a change, the reply comes after 10 s.
        let query = format!("kinds=order&wait_ms=10000&after={}", state.position);
        let reply = http.get(format!("{store}/v1/changes?{query}")).send().await?;
        if reply.status().is_success() {
            let page: Page = reply.json().await?;
            for change in &page.changes {
                handle(change, &mut state.to_ship);
            }
            state.position = page.next_after;
        } else {
            // The position is older than the history, or past the end of a restored store.
            let problem: Problem = reply.json().await?;
            let is_invalid = ["history_gone", "index_ahead"].contains(&problem.code.as_str());
            ensure!(is_invalid, problem.detail);
            state = read_all(http, store, &cluster_id).await?;
        }
        save(file, &state)?;
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let mut args = std::env::args().skip(1);
    let file = args.next().context("the first argument is the file of the list")?;
    let stores: Vec<String> = args.collect();
    let mut http = Client::builder().read_timeout(Duration::from_secs(20));
    if stores.iter().all(|store| store.starts_with("http://")) {
        // Plain HTTP needs no certificate authorities, and a small container has none.
        http = http.tls_certs_only([]);
    }
    let http = http.build()?;
    for store in stores.iter().cycle() {
        let Err(error) = follow(&http, store, Path::new(&file)).await;
        eprintln!("{store}: {error}");
        sleep(Duration::from_secs(1)).await;
    }
    Ok(())
}
