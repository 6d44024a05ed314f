//! The open orders of both kinds, by the work that they wait for.
//!
//! Their amendments are always in memory, so a count needs no index that a sale would pay for.

use std::{collections::BTreeMap, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{Amendment, Fulfillment, LogTimeMs, MAIN, OrderId},
};

/// What an order with unshipped units waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Work {
    /// A parcel.
    ToShip,
    /// Its customer, who comes to a location.
    ToCollect,
    /// Stock.
    Waiting,
    /// Any of these.
    Any,
}

impl Work {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::ToShip => "to_ship",
            Self::ToCollect => "to_collect",
            Self::Waiting => "waiting",
            Self::Any => "open",
        }
    }

    /// `None` for an order that is not open.
    fn of(row: &Amendment) -> Option<Self> {
        match row.fulfillment()? {
            Fulfillment::Waiting => Some(Self::Waiting),
            _ if row.pickup_location.is_some() => Some(Self::ToCollect),
            _ => Some(Self::ToShip),
        }
    }

    pub(super) fn includes(self, row: &Amendment) -> bool {
        Self::of(row).is_some_and(|work| self == work || self == Self::Any)
    }
}

/// The open orders of a channel that wait for the same work at one location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenOrders {
    /// Never [`Work::Any`].
    pub work: Work,
    /// See [`Order::fulfillment_location`](crate::model::Order::fulfillment_location).
    pub location: Arc<str>,
    /// `None` for orders without a channel.
    pub channel: Option<Arc<str>>,
    /// Their number.
    pub orders: u64,
    /// The time of the sale of the first one.
    pub oldest_ms: LogTimeMs,
}

impl View {
    /// Counts the open orders. May wait for the disk.
    pub fn open_orders(&self) -> Result<Vec<OpenOrders>> {
        let mut groups: BTreeMap<_, (OrderId, u64)> = BTreeMap::new();
        for row in self.state.orders.amendments().range(..) {
            let Some(work) = Work::of(row) else { continue };
            let key = (work, self.location_of_open(row)?, row.channel.clone());
            groups.entry(key).or_insert((row.order, 0)).1 += 1;
        }
        let counted = groups.into_iter().map(|((work, location, channel), (first, orders))| {
            let oldest_ms = self.order(first)?.map_or(0, |order| order.sold_ms());
            Ok(OpenOrders { work, location, channel, orders, oldest_ms })
        });
        counted.collect()
    }

    /// The fulfillment location of an open order, if its amendment tells that. Only a channel order
    /// names a location before its goods have left.
    pub(super) fn known_location<'a>(&self, row: &'a Amendment) -> Option<&'a Arc<str>> {
        let report = row.report().filter(|_| self.state.locations().were_several());
        let shipped_from = report.map_or(Some(&*MAIN), |report| report.open_shelf.as_ref());
        row.pickup_location.as_ref().or(shipped_from)
    }

    /// Reads the order if its last report is older than feature level 17 or the second location.
    fn location_of_open(&self, row: &Amendment) -> Result<Arc<str>> {
        if let Some(location) = self.known_location(row) {
            return Ok(Arc::clone(location));
        }
        let order = self.order(row.order)?;
        Ok(Arc::clone(order.as_ref().map_or(&MAIN, |order| order.source.shelf())))
    }
}
