//! Keeps a list of the orders to ship: a consumer of the change feed.
//!
//! `cargo run --example feed to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101`
//!
//! The arguments are the file of the list, and addresses of one store: facades or nodes. When one
//! fails, the client continues at the next.
//!
//! The file has the list and the position in the feed, and both are replaced in one step. So each
//! change is handled once, even if the program is killed. With a database, write both in one
//! transaction. The list does not follow shipments, and has no imported past orders.

use std::{fs, io::Write, path::Path};

use anyhow::Context;
use futures_util::TryStreamExt;
use pygmy_client::{ChangeQuery, Client, ClientError, OrderFilter};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct State {
    cluster: String,
    position: u64,
    to_ship: Vec<u64>,
}

/// Replaces the file in one step.
fn save(file: &Path, state: &State) -> anyhow::Result<()> {
    let new = file.with_extension("new");
    let mut written = fs::File::create(&new)?;
    written.write_all(&serde_json::to_vec(state)?)?;
    written.sync_all()?;
    Ok(fs::rename(new, file)?)
}

/// Makes the list from the orders up to a position. The feed has the later ones.
async fn read_all(store: &Client, file: &Path) -> anyhow::Result<()> {
    println!("Reading all orders.");
    let cluster = store.cluster_status().await?.cluster_id;
    let position = store.changes(&ChangeQuery::default()).await?.next_after;
    let (mut to_ship, mut filter) = (Vec::new(), OrderFilter::default());
    (filter.query.status, filter.query.limit) = (Some("placed".into()), Some(1000));
    loop {
        let page = store.orders_details(&filter).await?;
        let orders = page.orders.iter().filter(|one| one.index <= position && !one.imported);
        to_ship.extend(orders.map(|one| one.id));
        filter.query.cursor = page.next_cursor;
        if filter.query.cursor.is_none() {
            return save(file, &State { cluster, position, to_ship });
        }
    }
}

/// Updates the list until a request fails.
async fn follow(store: &Client, file: &Path) -> anyhow::Result<()> {
    if !file.exists() {
        read_all(store, file).await?;
    }
    let mut state: State = serde_json::from_slice(&fs::read(file)?)?;
    let mut changes = store.resume_feed(&state.cluster, state.position, &["order"]);
    while let Some(change) = changes.try_next().await? {
        match change.what.as_str() {
            "created" => state.to_ship.push(change.id),
            "cancelled" => state.to_ship.retain(|id| *id != change.id),
            _ => {}
        }
        // The changes of one log index are saved together.
        if changes.position() == Some(change.index) {
            state.position = change.index;
            save(file, &state)?;
        }
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let (file, addresses) = args.split_first().context("name the file of the list")?;
    let store = Client::new(&addresses.join(","))?;
    while let Err(error) = follow(&store, Path::new(file)).await {
        match error.downcast_ref() {
            Some(ClientError::Unavailable { .. }) => eprintln!("{error}"),
            // The position is older than the history, or the store was restored.
            Some(ClientError::Refused(problem))
                if matches!(problem.code.as_str(), "history_gone" | "index_ahead") =>
            {
                fs::remove_file(file)?;
            }
            _ => return Err(error),
        }
    }
    Ok(())
}
