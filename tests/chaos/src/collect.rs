//! Steps before and after the load: creates the items, and at the end resolves unknown outcomes,
//! repeats some writes, waits until all reservations have ended, and reads all replicas.
//!
//! All steps use the HTTP interface, and each one has a timeout.

mod replicas;

use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::join_all;
use pygmy_client::api::{ItemDetails, ReservationDetailsPage, policy_range};
use rand::{SeedableRng, seq::index};
use rand_chacha::ChaCha8Rng;
use serde_json::json;
use tokio::time::{Instant, sleep};

pub use self::replicas::read_replicas;
use crate::{
    client::Client,
    cluster::Cluster,
    history::{
        Attempt, CART_ITEM, CART_LIMIT, CART_STOCK, FollowUp, InitialItem, ItemId, LogIndex,
        Moment, NodeIndex, Span, StockChange,
    },
    load::{Shared, buy_body, buy_path, repeat_until_known, send_follow_up},
};

/// The timeout of a request without faults.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for the creation of all items, which may include an election.
const LOAD_TIMEOUT: Duration = Duration::from_secs(120);
/// The timeout for the end of all reservations, far longer than any of them lasts.
const RESERVATIONS_TIMEOUT: Duration = Duration::from_secs(30);
/// Lists the oldest held reservation.
const HELD_PATH: &str = "/v1/reservations?status=held&limit=1";
/// The timeout until all replicas have applied the same entries.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(30);
/// Older writes are not repeated: in a long run, the store may have pruned their keys, because it
/// has reached the limit on their number.
const KEY_AGE_MAX_NS: u64 = 120_000_000_000;
/// The number of clients that repeat writes at the same time.
const REPEATERS: usize = 8;
/// The most attempts of a change of stock whose outcome is unknown.
const STOCK_ATTEMPTS_MAX: usize = 200;

/// Creates items 1 to `count`, each with this stock.
pub async fn load_items(cluster: &Cluster, count: u32, stock: u64) -> Result<Vec<InitialItem>> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let mut items = Vec::new();
    let deadline = Instant::now() + LOAD_TIMEOUT;
    for id in 1..=count {
        // Each item has its own key, so a retry returns the first reply.
        items.push(loop {
            match put_item(&mut client, id as usize % cluster.len(), id, stock).await {
                Err(_) if Instant::now() < deadline => sleep(Duration::from_millis(100)).await,
                result => break result?,
            }
        });
    }
    Ok(items)
}

/// Sets `commit_until_shipped`. Most orders stay open, so their limit is the highest.
pub async fn commit_until_shipped(cluster: &Cluster, is_on: bool) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let limit = policy_range::OPEN_ORDER_LIMIT.end();
    let body = format!("{{\"commit_until_shipped\":{is_on},\"open_order_limit\":{limit}}}");
    let deadline = Instant::now() + LOAD_TIMEOUT;
    loop {
        match client.put(0, "/v1/policy/stock", "policy", body.clone()).await {
            Ok(reply) if reply.status == 200 => return Ok(()),
            _ if Instant::now() < deadline => sleep(Duration::from_millis(100)).await,
            failed => bail!("cannot set the stock policy: {failed:?}"),
        }
    }
}

/// Creates the item of the carts.
pub async fn load_cart_item(cluster: &Cluster) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let item = json!({
        "title": "Limited", "topic": "Misc", "price_cents": 100, "stock": CART_STOCK,
        "customer_limit": CART_LIMIT,
    });
    let (path, deadline) = (format!("/v1/items/{CART_ITEM}"), Instant::now() + LOAD_TIMEOUT);
    loop {
        match client.put(0, &path, "limited", item.to_string()).await {
            Ok(reply) if reply.status == 201 => return Ok(()),
            _ if Instant::now() < deadline => sleep(Duration::from_millis(100)).await,
            failed => bail!("cannot create the item of the carts: {failed:?}"),
        }
    }
}

/// Creates or replaces an item.
pub async fn put_item(
    client: &mut Client,
    node: usize,
    id: ItemId,
    stock: u64,
) -> Result<InitialItem> {
    let price_cents = 100 + u64::from(id);
    let body = format!(
        "{{\"title\":\"Item {id}\",\"topic\":\"Misc\",\"price_cents\":{price_cents},\
         \"stock\":{stock}}}"
    );
    let path = format!("/v1/items/{id}");
    let reply = client.put(node, &path, &format!("i{id}"), body).await;
    let reply = reply.map_err(|failure| anyhow::anyhow!("cannot create item {id}: {failure:?}"))?;
    let item: ItemDetails = match reply.status {
        200 | 201 => reply.json().context("the reply to PUT of an item is not an item")?,
        status => {
            bail!("cannot create item {id}: {status} {}", String::from_utf8_lossy(&reply.body))
        }
    };
    Ok(InitialItem { id, stock, price_cents, index: item.version })
}

/// Retries the changes of stock whose outcome is unknown.
pub async fn resolve_stock_changes(
    cluster: &Cluster,
    changes: &mut [StockChange],
    shared: &Shared,
) {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let (inspector, clock) = (&shared.inspector, shared.clock);
    for change in changes {
        repeat_until_known(change, STOCK_ATTEMPTS_MAX, &mut client, inspector, clock).await;
    }
}

/// Repeats a random selection of writes with their keys. After all restarts and snapshots, each one
/// must return its first reply. Unknown outcomes become known.
pub async fn repeat_writes(
    cluster: &Cluster,
    attempts: &mut Vec<Attempt>,
    follow_ups: &mut Vec<FollowUp>,
    count_max: usize,
    seed: u64,
    shared: &Shared,
) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let oldest = Moment(shared.clock.now().0.saturating_sub(KEY_AGE_MAX_NS));
    let recent = attempts.iter().filter(|attempt| attempt.span.start >= oldest).copied();
    let chosen = choose(recent.collect(), count_max, &mut rng);
    let again =
        async |attempt, node, client: &mut Client| repeat(attempt, node, client, shared).await;
    attempts.extend(repeat_each(cluster, &chosen, again).await);
    let recent = follow_ups.iter().filter(|attempt| attempt.span.start >= oldest).copied();
    let chosen = choose(recent.collect(), count_max, &mut rng);
    let again = async |attempt: FollowUp, node, client: &mut Client| {
        let FollowUp { key, target, .. } = attempt;
        send_follow_up(key, target, node, client, &shared.inspector, shared.clock).await
    };
    follow_ups.extend(repeat_each(cluster, &chosen, again).await);
}

/// A random selection of at most `count_max` and a tenth of the elements.
fn choose<T: Copy>(from: Vec<T>, count_max: usize, rng: &mut ChaCha8Rng) -> Vec<T> {
    let chosen = index::sample(rng, from.len(), count_max.min(from.len() / 10));
    chosen.into_iter().map(|position| from[position]).collect()
}

/// Repeats writes with [`REPEATERS`] clients, each of which changes the node after every request.
async fn repeat_each<T: Copy>(
    cluster: &Cluster,
    chosen: &[T],
    again: impl AsyncFn(T, usize, &mut Client) -> T,
) -> Vec<T> {
    let again = &again;
    let size = chosen.len().div_ceil(REPEATERS).max(1);
    let repeated = chosen.chunks(size).enumerate().map(async |(repeater, writes)| {
        let mut client = cluster.client(REQUEST_TIMEOUT);
        let mut repeated = Vec::with_capacity(writes.len());
        for (position, write) in writes.iter().enumerate() {
            let node = (repeater + position) % cluster.len();
            repeated.push(again(*write, node, &mut client).await);
        }
        repeated
    });
    join_all(repeated).await.into_iter().flatten().collect()
}

async fn repeat(attempt: Attempt, node: usize, client: &mut Client, shared: &Shared) -> Attempt {
    let Attempt { key, lines, .. } = attempt;
    let start = shared.clock.now();
    let body = buy_body(key, lines);
    let reply = client.post(node, buy_path(key), &key.to_string(), body).await;
    let span = Span { start, end: shared.clock.now() };
    let response = reply.as_ref().map_err(|failure| *failure);
    let reply = shared.inspector.borrow_mut().buy(response, key, lines);
    Attempt { key, lines, node: NodeIndex::new(node), span, reply }
}

/// Waits until the first node lists no held reservation.
pub async fn await_reservations_end(cluster: &Cluster) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let deadline = Instant::now() + RESERVATIONS_TIMEOUT;
    let mut path = HELD_PATH.to_owned();
    loop {
        let reply = client.get(0, &path).await.ok().filter(|reply| reply.status == 200);
        let held = reply.and_then(|reply| reply.json::<ReservationDetailsPage>().ok());
        // A page can be empty and still have a next one, because a node checks a limited number of
        // reservations for each page.
        match held.as_ref().filter(|page| page.reservations.is_empty()) {
            Some(ReservationDetailsPage { next_cursor: None, .. }) => return Ok(()),
            // Ended reservations stay ended, and new ones have higher numbers.
            Some(ReservationDetailsPage { next_cursor: Some(cursor), .. }) => {
                path = format!("{HELD_PATH}&cursor={}", replicas::escape(cursor));
            }
            None => sleep(Duration::from_millis(50)).await,
        }
        if Instant::now() >= deadline {
            let seconds = RESERVATIONS_TIMEOUT.as_secs();
            bail!("units are still reserved {seconds} s after the load: {held:?}");
        }
    }
}

/// Waits until all replicas have applied the same entries, and returns the index of the last one.
pub async fn await_same_index(cluster: &Cluster) -> Result<LogIndex> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    let mut previous: Option<LogIndex> = None;
    loop {
        let mut indexes = Vec::with_capacity(cluster.len());
        for node in 0..cluster.len() {
            let reply = client.get(node, "/v1/items?limit=1&consistency=stale").await;
            indexes.push(reply.ok().filter(|reply| reply.status == 200).and_then(|r| r.index));
        }
        let same = indexes[0].filter(|_| indexes.iter().all(|index| *index == indexes[0]));
        // The same index twice, because further entries may have been in flight.
        if let Some(index) = same
            && previous == Some(index)
        {
            return Ok(index);
        }
        previous = same;
        if Instant::now() >= deadline {
            let seconds = CATCH_UP_TIMEOUT.as_secs();
            bail!("replicas have different indexes {seconds} s after the load: {indexes:?}");
        }
        sleep(Duration::from_millis(100)).await;
    }
}
