//! Gives a new store the time zone of its machine.
//!
//! A store with orders may have exported some months in UTC, so only its office can change the
//! zone. UTC on a server says nothing about the shop, and leaves the store without a zone.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use jiff::tz::{Offset, TimeZone};
use pygmy_raft::production::Node;
use pygmy_rest::{
    registry::{self, Record},
    time_zone::StoreTimeZone,
};

/// Short, so that a new store has its zone before its first order.
const NEW_STORE_INTERVAL: Duration = Duration::from_millis(20);
/// Shorter than the time for which the status shows a warning.
const WARNING_INTERVAL: Duration = Duration::from_secs(2);
const WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs until the node shuts down, or the store has decided on its zone.
pub(super) async fn adopt(node: Weak<Node>) {
    let Some(zone) = zone_of_machine() else { return };
    while let Some(node) = node.upgrade().filter(|node| !node.is_draining()) {
        if node.read_views().registry().get(StoreTimeZone::NAME).is_some() {
            return;
        }
        let pause = check(&node, &zone).await;
        drop(node);
        tokio::time::sleep(pause).await;
    }
}

/// The name of this machine's zone, unless that is UTC.
pub(crate) fn zone_of_machine() -> Option<String> {
    let zone = TimeZone::system();
    let now = jiff::Timestamp::now();
    let is_utc = zone.to_offset(now) == Offset::UTC && zone.following(now).next().is_none();
    zone.iana_name().filter(|_| !is_utc).map(str::to_owned)
}

/// Returns the pause before the next check.
async fn check(node: &Arc<Node>, zone: &str) -> Duration {
    if !node.has_recovered() {
        return NEW_STORE_INTERVAL;
    }
    if node.peek(|state| state.order_count() > 0).unwrap_or(false) {
        node.warn(format!(
            "the days of the store begin in UTC, but {} is in {zone}; after the export of a month, \
             run `pygmy policy set time_zone={zone}`, or time_zone=UTC",
            node.name()
        ));
        return WARNING_INTERVAL;
    }
    if node.is_leader() {
        let updated = registry::update(node, WRITE_TIMEOUT, |store: &mut StoreTimeZone| {
            store.time_zone.get_or_insert_with(|| zone.to_owned());
            Ok(())
        });
        // The next check repeats a failed update.
        drop(updated.await);
    }
    NEW_STORE_INTERVAL
}
