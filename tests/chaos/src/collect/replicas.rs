//! Reads the contents of all replicas at the end of a run, page by page.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use pygmy_client::api::{
    ChangeDetailsPage, ItemDetails, ItemDetailsPage, JournalPage, LedgerDetailsPage,
    LedgerRowDetails, OrderDetails, OrderDetailsPage, ReservationDetails, ReservationDetailsPage,
    VerificationReport,
};
use serde::de::DeserializeOwned;
use tokio::time::sleep;

use super::REQUEST_TIMEOUT;
use crate::{
    client::{Client, Reply},
    cluster::Cluster,
    history::{
        FinalItem, FinalOrder, FinalReservation, History, ItemId, LogTimeMs, Movement,
        MovementKind, Payment, Replica, ReservationEnd, Series, Status,
    },
    protocol::{exported_movements, key_of, lines_of},
};

/// The timeout for the verification of a replica, and for an export.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(60);
/// The most attempts of a request.
const ATTEMPTS_MAX: u32 = 5;
/// The pause between two attempts.
const RETRY_PAUSE: Duration = Duration::from_millis(300);

/// Reads all replicas into the history: the first one linearizably, the others with stale reads.
/// Ledgers and changes are read from the first one only, because the state hashes include them.
/// Returns the errors.
pub async fn read_replicas(cluster: &Cluster, history: &mut History) -> Vec<String> {
    let mut problems = Vec::new();
    for node in 0..cluster.len() {
        let consistency = if node == 0 { "linearizable" } else { "stale" };
        let mut replica = Replica {
            name: cluster.name(node).to_owned(),
            orders: Vec::new(),
            items: Vec::new(),
            reservations: Vec::new(),
            verification: verify(cluster, node).await.map_err(|error| format!("{error:#}")),
        };
        if let Err(error) = read_replica(cluster, node, consistency, &mut replica).await {
            problems.push(format!("{}: {error:#}", replica.name));
        }
        history.replicas.push(replica);
    }
    if let Err(error) = read_movements(cluster, history).await {
        problems.push(format!("ledgers: {error:#}"));
    }
    if let Err(error) = read_reservation_ends(cluster, history).await {
        problems.push(format!("changes: {error:#}"));
    }
    if history.journal.is_some()
        && let Err(error) = read_books(cluster, history).await
    {
        problems.push(format!("journal and shipments: {error:#}"));
    }
    if !history.scenes.is_empty()
        && let Err(error) = read_export(cluster, history).await
    {
        problems.push(format!("export of the ledger: {error:#}"));
    }
    problems
}

async fn read_export(cluster: &Cluster, history: &mut History) -> Result<()> {
    let mut client = cluster.client(VERIFY_TIMEOUT);
    let reply = fetch(&mut client, 0, "/v1/export?what=ledger&format=csv").await?;
    history.exported = exported_movements(&reply.body).context("a row cannot be decoded")?;
    Ok(())
}

async fn read_books(cluster: &Cluster, history: &mut History) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let mut cursor: Option<String> = None;
    loop {
        let path = page("journal", "linearizable", cursor.as_deref());
        let page: JournalPage = get(&mut client, 0, &path).await?;
        history.journal.get_or_insert_default().extend(page.rows.iter().map(|row| {
            let cause = match row.kind.as_str() {
                "sale" => Some(Series::Buy),
                "refund" => Some(Series::Refund),
                "cancellation" => Some(Series::Cancel),
                _ => None,
            };
            Payment { order: row.order, index: row.index, cause, cents: row.amount_cents }
        }));
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    loop {
        let path = page("orders", "linearizable", cursor.as_deref());
        let page: OrderDetailsPage = get(&mut client, 0, &path).await?;
        for order in &page.orders {
            history.shipments.extend(order.shipments.iter().map(|one| (order.id, one.index)));
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

async fn read_replica(
    cluster: &Cluster,
    node: usize,
    consistency: &str,
    replica: &mut Replica,
) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let mut cursor: Option<String> = None;
    loop {
        let path = page("orders", consistency, cursor.as_deref());
        let page: OrderDetailsPage = get(&mut client, node, &path).await?;
        replica.orders.extend(page.orders.iter().map(final_order));
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    loop {
        let path = page("reservations", consistency, cursor.as_deref());
        let page: ReservationDetailsPage = get(&mut client, node, &path).await?;
        for reservation in &page.reservations {
            replica.reservations.push(final_reservation(reservation)?);
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    loop {
        let path = page("items", consistency, cursor.as_deref());
        let page: ItemDetailsPage = get(&mut client, node, &path).await?;
        replica.items.extend(page.items.iter().map(final_item));
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

async fn read_movements(cluster: &Cluster, history: &mut History) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    for item in &history.items {
        let mut cursor: Option<String> = None;
        loop {
            let ledger = format!("items/{}/ledger", item.id);
            let path = page(&ledger, "linearizable", cursor.as_deref());
            let page: LedgerDetailsPage = get(&mut client, 0, &path).await?;
            let rows = page.rows.iter().map(|row| movement(item.id, row));
            history.movements.extend(rows);
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
    }
    Ok(())
}

/// Reads the ends of reservations from the whole change history.
async fn read_reservation_ends(cluster: &Cluster, history: &mut History) -> Result<()> {
    let mut client = cluster.client(REQUEST_TIMEOUT);
    let mut after = 0;
    loop {
        let path = format!("/v1/changes?kinds=reservation&limit=1000&after={after}");
        let page: ChangeDetailsPage = get(&mut client, 0, &path).await?;
        for change in &page.changes {
            // "created" is not a status.
            if let Some(status) = Status::parse(&change.what) {
                let (reservation, index) = (change.id, change.index);
                history.reservation_ends.push(ReservationEnd { reservation, index, status });
            }
        }
        if page.next_after <= after {
            return Ok(());
        }
        after = page.next_after;
    }
}

fn page(collection: &str, consistency: &str, cursor: Option<&str>) -> String {
    let cursor = cursor.map(|cursor| format!("&cursor={}", escape(cursor))).unwrap_or_default();
    format!("/v1/{collection}?limit=1000&consistency={consistency}{cursor}")
}

/// Percent-encodes a cursor, which may contain any characters.
pub(super) fn escape(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    text.bytes()
        .map(|byte| if plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}

fn final_order(order: &OrderDetails) -> FinalOrder {
    FinalOrder {
        id: order.id,
        index: order.index,
        key: key_of(order.reference.as_deref()),
        reservation: order.reservation,
        cancelled: order.status == "cancelled",
        lines: lines_of(&order.lines).unwrap_or_default(),
        total_cents: order.total_cents,
    }
}

fn final_item(item: &ItemDetails) -> FinalItem {
    let committed = item.committed.unwrap_or(0);
    FinalItem {
        // The load creates no item with such a number, so the checks fail on it.
        id: ItemId::try_from(item.id).unwrap_or(ItemId::MAX),
        // A negative result becomes a huge one, on which the checks fail.
        stock: item.stock.wrapping_sub(committed),
        reserved: item.reserved,
        committed,
    }
}

fn final_reservation(reservation: &ReservationDetails) -> Result<FinalReservation> {
    Ok(FinalReservation {
        id: reservation.id,
        index: reservation.index,
        key: key_of(reservation.reference.as_deref()),
        lines: lines_of(&reservation.lines).unwrap_or_default(),
        total_cents: reservation.total_cents,
        status: Status::parse(&reservation.status),
        order: reservation.order,
        created_ms: millis(&reservation.created_at)?,
        expires_ms: millis(&reservation.expires_at)?,
        ended_ms: reservation.ended_at.as_deref().map(millis).transpose()?,
    })
}

fn millis(time: &str) -> Result<LogTimeMs> {
    let time: jiff::Timestamp = time.parse().with_context(|| format!("{time:?} is not a time"))?;
    Ok(time.as_millisecond())
}

fn movement(item: ItemId, row: &LedgerRowDetails) -> Movement {
    let kind = MovementKind::of(&row.reason, row.order);
    Movement { item, delta: row.delta, kind, index: row.index }
}

async fn verify(cluster: &Cluster, node: usize) -> Result<VerificationReport> {
    let mut client = cluster.client(VERIFY_TIMEOUT);
    get(&mut client, node, "/v1/verify").await
}

pub(super) async fn get<T: DeserializeOwned>(
    client: &mut Client,
    node: usize,
    path: &str,
) -> Result<T> {
    let reply = fetch(client, node, path).await?;
    reply.json().with_context(|| format!("GET {path}: the reply cannot be decoded"))
}

async fn fetch(client: &mut Client, node: usize, path: &str) -> Result<Reply> {
    // An election may still be in progress.
    let mut last = String::new();
    for _ in 0..ATTEMPTS_MAX {
        match client.get(node, path).await {
            Ok(reply) if reply.status == 200 => return Ok(reply),
            Ok(reply) => {
                last = format!("{} {}", reply.status, String::from_utf8_lossy(&reply.body));
            }
            Err(failure) => last = format!("{failure:?}"),
        }
        sleep(RETRY_PAUSE).await;
    }
    bail!("GET {path}: {last}")
}
