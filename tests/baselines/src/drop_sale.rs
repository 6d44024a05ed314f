//! A drop: many customers want one of few units, and the leader is killed when half are sold.
//!
//! Each customer tries twice at the same time, so only the item's limit prevents a second unit. The
//! requests come from the Rust client, because its retries are part of the result.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use pygmy_bench::{End, Kind, Outcome, Tally};
use pygmy_client::{
    Client, OrderFilter,
    api::{NewItemBody, NewOrderLineBody, NewReservationBody},
    request::{Confirm, CreateItem, GetItem, ListOrders, Request, Reserve},
};
use serde_json::json;

use crate::{measured::Measured, process::Process, secured_cluster::SecuredCluster};

/// The stock of the item.
pub const UNITS: u32 = 1000;
/// The attempts of each customer.
const ATTEMPTS: u32 = 2;

/// The sale so far.
struct Sale {
    began: Instant,
    /// The customer of each confirmed order.
    confirmed: BTreeMap<u64, String>,
    sold_out_after: Duration,
    attempts: Tally,
    /// Attempts that the limit has refused while units were left.
    over_limit: u64,
    /// Dropping it kills it.
    leader: Option<Process>,
}

/// Runs a drop, and fails unless exactly its units are sold, each to another customer.
pub(crate) async fn measure(
    cluster: &mut SecuredCluster,
    customers: u32,
    clients: u32,
) -> Result<Measured> {
    let item = NewItemBody::new("Limited edition", "Drop", 9900).stock(UNITS.into());
    let key = Client::new_key();
    let item =
        cluster.admin.execute(CreateItem::new(&item.customer_limit(1)).with_key(&key)).await?.id;
    let term = cluster.admin.cluster_status().await?.term;
    let (name, leader) = cluster.take_leader().await?;
    let sale = RefCell::new(Sale {
        began: Instant::now(),
        confirmed: BTreeMap::new(),
        sold_out_after: Duration::ZERO,
        attempts: Tally::default(),
        over_limit: 0,
        leader: Some(leader),
    });
    let attempts = stream::iter(0..customers * ATTEMPTS).map(Ok);
    let buy = |number| attempt(&cluster.shop, item, number / ATTEMPTS, &sale);
    attempts.try_for_each_concurrent(clients as usize, buy).await?;
    let Sale { began, confirmed, sold_out_after, attempts, over_limit, .. } = sale.into_inner();
    let measured = began.elapsed();
    let later_term = cluster.admin.cluster_status().await?.term;
    ensure!(later_term > term, "the drop had no fail-over: the term is still {term}");
    cluster.restart(&name).await?;
    check(&cluster.admin, item, &confirmed).await?;
    let drop = json!({
        "customers": customers,
        "sold": confirmed.len(),
        "sold_out_seconds": sold_out_after.as_secs_f64(),
        "over_limit": over_limit,
    });
    let (end, kinds) = (End::Complete, [(Kind::Buy, attempts)].into());
    let outcome = Outcome { end, measured, kinds, open: None, batch: 1, processor: Duration::ZERO };
    Ok(Measured { further: vec![("drop", drop)], ..outcome.into() })
}

/// Reserves a unit for a customer, and confirms it.
async fn attempt(shop: &Client, item: u64, customer: u32, sale: &RefCell<Sale>) -> Result<()> {
    let (began, customer) = (Instant::now(), format!("customer-{customer}"));
    let wanted = NewReservationBody::new([NewOrderLineBody::of_item(item, 1)]).customer(&customer);
    match shop.execute(Reserve::new(&wanted)).await {
        Ok(held) => {
            let order = shop.execute(Confirm::new(held.id)).await.context("a confirmation")?;
            let mut sale = sale.borrow_mut();
            let is_new = sale.confirmed.insert(order.id, customer).is_none();
            ensure!(is_new, "two reservations were confirmed as order {}", order.id);
            sale.sold_out_after = sale.began.elapsed();
            if sale.confirmed.len() == UNITS as usize / 2 {
                sale.leader = None;
            }
        }
        Err(error) => match error.refusal().map(|problem| problem.code.as_str()) {
            Some("customer_limit_exceeded") => sale.borrow_mut().over_limit += 1,
            Some("out_of_stock") => {}
            _ => return Err(error).context("a reservation"),
        },
    }
    let attempts = &mut sale.borrow_mut().attempts;
    attempts.latency(began.elapsed());
    attempts.finish();
    Ok(())
}

/// Checks the confirmed orders, and that the store has these and no others.
async fn check(admin: &Client, item: u64, confirmed: &BTreeMap<u64, String>) -> Result<()> {
    let (sold, buyers) = (confirmed.len(), confirmed.values().collect::<BTreeSet<_>>().len());
    ensure!([sold, buyers] == [UNITS as usize; 2], "{sold} units were sold to {buyers} customers");
    let (mut stored, mut filter) = (BTreeMap::new(), OrderFilter::default());
    filter.query.item = Some(item);
    loop {
        let page = admin.execute(ListOrders::new(&filter)).await?;
        stored
            .extend(page.orders.into_iter().map(|one| (one.id, one.customer.unwrap_or_default())));
        filter.query.cursor = page.next_cursor;
        if filter.query.cursor.is_none() {
            break;
        }
    }
    ensure!(stored == *confirmed, "the {} stored orders are not the confirmed ones", stored.len());
    let item = admin.execute(GetItem::new(item)).await?;
    let units = (item.committed, item.reserved, item.available);
    ensure!(units == (Some(UNITS.into()), 0, 0), "the sold-out item is {item:?}");
    Ok(())
}
