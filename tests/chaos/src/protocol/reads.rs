//! Replies to reads of items and orders.

use pygmy_client::api::{ItemDetails, ItemDetailsPage, OrderDetails};

use super::{Inspector, Kind, brief, key_of, lines_of};
use crate::{
    client::{Failure, Reply},
    history::{Found, ItemId, Key, Level, Lines, LogIndex},
};

/// The fields of an item that the checker needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ItemSeen {
    /// The item number.
    pub id: ItemId,
    /// Unsold units in stock, including reserved ones.
    pub stock: u64,
    /// Reserved units.
    pub reserved: u64,
    /// Sold units that are not shipped.
    pub committed: u64,
    /// Log index of the last change.
    pub version: LogIndex,
}

impl Inspector {
    /// Interprets the reply to a read of one item. Returns the item with the index that the reply
    /// reflects.
    pub fn item_read(
        &mut self,
        kind: Kind,
        response: Result<&Reply, Failure>,
        item: ItemId,
        level: Level,
        staleness_max_ms: Option<u64>,
    ) -> Option<(LogIndex, ItemSeen)> {
        let reply = self.receive(kind, response).ok()?;
        if reply.status != 200 {
            self.error(kind, reply, &format_args!("item {item}"));
            return None;
        }
        self.staleness(reply, level, staleness_max_ms);
        let Some(seen) = self.item(reply, item) else {
            self.violations
                .add("item that cannot be decoded", || brief(&format_args!("item {item}"), reply));
            return None;
        };
        self.tally(kind, "answered");
        Some((reply.index?, seen))
    }

    /// Interprets the reply to a listing of items. Returns the items with the index that the reply
    /// reflects.
    pub fn list(
        &mut self,
        response: Result<&Reply, Failure>,
        level: Level,
    ) -> Option<(LogIndex, Vec<ItemSeen>)> {
        let reply = self.receive(Kind::List, response).ok()?;
        if reply.status != 200 {
            self.error(Kind::List, reply, &"listing");
            return None;
        }
        self.staleness(reply, level, None);
        let Ok(page) = reply.json::<ItemDetailsPage>() else {
            self.violations.add("listing that cannot be decoded", || brief(&"listing", reply));
            return None;
        };
        let rows: Vec<_> = page.items.iter().filter_map(|item| self.checked_item(item)).collect();
        self.tally(Kind::List, "answered");
        Some((reply.index?, rows))
    }

    /// Interprets the reply to a linearizable read of a confirmed order. Returns the index that the
    /// reply reflects, the result, and whether the order was cancelled at that index.
    pub fn order_read(
        &mut self,
        response: Result<&Reply, Failure>,
        order: u64,
        key: Key,
        lines: Lines,
    ) -> Option<(LogIndex, Found, bool)> {
        let reply = self.receive(Kind::OrderRead, response).ok()?;
        let mut cancelled = false;
        let found = match reply.status {
            200 => match reply.json::<OrderDetails>() {
                Ok(found) if found.id == order && has_contents(&found, key, lines) => {
                    cancelled = found.status == "cancelled";
                    Found::Same
                }
                _ => Found::Different,
            },
            404 => Found::Missing,
            _ => {
                self.error(Kind::OrderRead, reply, &format_args!("order {order}"));
                return None;
            }
        };
        self.tally(Kind::OrderRead, if found == Found::Same { "answered" } else { "wrong" });
        Some((reply.index?, found, cancelled))
    }

    /// Decodes a reply that shows this item.
    pub(super) fn item(&mut self, reply: &Reply, id: ItemId) -> Option<ItemSeen> {
        let item = reply.json::<ItemDetails>().ok().filter(|item| item.id == u64::from(id))?;
        self.checked_item(&item)
    }

    fn checked_item(&mut self, item: &ItemDetails) -> Option<ItemSeen> {
        let id = ItemId::try_from(item.id).ok()?;
        // The `stock` of a reply includes the committed units.
        let committed = item.committed.unwrap_or(0);
        let unsold = item.stock.checked_sub(committed);
        if unsold.and_then(|unsold| unsold.checked_sub(item.reserved)) != Some(item.available) {
            self.violations.add("available is not stock - reserved", || format!("{item:?}"));
        }
        let (stock, reserved, version) = (unsold?, item.reserved, item.version);
        Some(ItemSeen { id, stock, reserved, committed, version })
    }

    fn staleness(&mut self, reply: &Reply, level: Level, max_ms: Option<u64>) {
        if level != Level::Stale {
            return;
        }
        match (reply.staleness_ms, max_ms) {
            (None, _) => self
                .violations
                .add("stale reply without Pygmy-Staleness-Ms", || brief(&"stale read", reply)),
            (Some(found), Some(max)) if found > max => {
                self.violations
                    .add("staleness over the requested limit", || format!("{found} ms of {max}"));
            }
            _ => {}
        }
    }
}

fn has_contents(order: &OrderDetails, key: Key, lines: Lines) -> bool {
    key_of(order.reference.as_deref()) == Some(key) && lines_of(&order.lines) == Some(lines)
}
