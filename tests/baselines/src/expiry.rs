//! The latency of checkouts at a fixed rate while many holds become due within one second.
//!
//! The loop is open, so a pause of the store shows in every checkout that was due in it.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use pygmy_bench::{CART_ITEMS, Carts, Items, Plan};
use pygmy_client::{
    Client,
    api::{NewOrderLineBody, NewReservationBody},
    request::{GetPolicy, Reserve, SetPolicy},
};
use serde_json::json;

use crate::{
    checkout::{Shop, measure_checked, measure_counted},
    measured::Measured,
    secured_cluster::SecuredCluster,
};

/// The holds that estimate how long the creation of all takes.
const SAMPLE: u32 = 2000;
/// The time for the creation, as a multiple of the estimate.
const MARGIN: f64 = 2.0;
/// Holds that are created at the same time.
const CLIENTS: usize = 64;
/// The shortest time between the last new hold and the load.
const REST: Duration = Duration::from_secs(2);
/// For the end of all holds.
const EXPIRY_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Measures checkouts without holds, and then during their expiry.
pub(crate) async fn measure(cluster: &SecuredCluster, plan: &Plan, holds: u32) -> Result<Measured> {
    let (calm, before) = (measure_checked(cluster, plan).await?, cluster.books().await?);
    let mut policy = cluster.admin.execute(GetPolicy::new()).await?.policy;
    // The checkouts need reservations, too.
    policy.reservation_limit = policy.reservation_limit.max(2 * u64::from(holds));
    cluster.admin.execute(SetPolicy::new(&policy)).await?;

    let began = Instant::now();
    hold(&cluster.shop, plan.items, SAMPLE, began).await?;
    let creation = began.elapsed().mul_f64(MARGIN * f64::from(holds) / f64::from(SAMPLE));
    let start = Instant::now() + creation + REST;
    hold(&cluster.shop, plan.items, holds, start + plan.warm_up).await?;
    let (held, servers) = (cluster.books().await?.reserved, cluster.servers().await?);
    let is_ready = Instant::now() < start && held >= u64::from(holds) * CART_ITEMS as u64;
    ensure!(is_ready, "the holds were not created in time; the machine may have other load");
    tokio::time::sleep_until(start.into()).await;

    let (mut measured, counts) = measure_counted(cluster, &servers, plan).await?;
    let mut books = cluster.books().await?;
    while books.check(before, counts).is_err() && start.elapsed() < plan.warm_up + EXPIRY_TIMEOUT {
        // The store may still be ending the holds.
        tokio::time::sleep(POLL_INTERVAL).await;
        books = cluster.books().await?;
    }
    books.check(before, counts)?;
    let ended_within = start.elapsed().saturating_sub(plan.warm_up).as_secs_f64();
    let expiry = json!({
        "holds": holds, "ended_within_seconds": ended_within, "without": calm.outcome.json(),
    });
    measured.further.push(("expiry", expiry));
    Ok(measured)
}

/// Reserves carts that expire in the second after a time, because durations are whole seconds.
async fn hold(shop: &Client, items: Items, count: u32, until: Instant) -> Result<()> {
    let mut carts = Carts::new(items, 0);
    let carts = (0..count).map(|number| (number, carts.fill(items.id(number % items.count))));
    let reserve = async |(number, cart): (u32, [u64; CART_ITEMS])| {
        let ttl_seconds = until.saturating_duration_since(Instant::now()).as_secs() + 1;
        let wanted = NewReservationBody::new(cart.map(|item| NewOrderLineBody::of_item(item, 1)));
        let wanted = wanted.ttl_seconds(ttl_seconds).customer(format!("visitor-{number}"));
        shop.execute(Reserve::new(&wanted)).await.map(drop)
    };
    Ok(stream::iter(carts).map(Ok).try_for_each_concurrent(CLIENTS, &reserve).await?)
}
