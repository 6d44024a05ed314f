//! The amendments in memory, with their indexes: those of open orders, of recent orders, and of
//! recent changes. The others are [cold](crate::packed::cold_amendments).

use std::{ops::RangeBounds, sync::Arc};

use super::Entry;
use super::channel_counts::ChannelCounts;
use crate::model::{Amendment, Hashed, ItemId, LogIndex, OpenLine, OrderId, Queue, QueuePlace};

/// The newest orders are searched one by one. Those that are shipped at once never enter the list
/// by item, which saves two changes of a tree for each line.
const UNLISTED: u64 = 128;
/// The orders that enter that list together.
const LISTED_TOGETHER: u64 = 16;

/// Orders by a key: an item, or the hash of a text.
type Index = imbl::OrdSet<(u64, OrderId)>;

/// The units of an order that have one place in a queue.
pub(crate) type Queued = (QueuePlace, OrderId);

/// Amendments by order. All other fields are derived from them.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct AmendmentSet {
    rows: imbl::OrdMap<OrderId, Entry<Amendment>>,
    open_count: u64,
    open_by_channel: ChannelCounts,
    /// The orders below `swept_below` without unshipped units. The others need no list, because an
    /// eviction looks at each of them once.
    closed: imbl::OrdSet<OrderId>,
    swept_below: OrderId,
    /// By [`Amendment::keys`], and those below `swept_below` by [`Amendment::item_keys`].
    texts: Index,
    /// By the items of which they have waiting units.
    waiting: Index,
    /// Those below `listed_below`, by the items of which they have allocated units.
    allocated: Index,
    listed_below: OrderId,
    /// The units that were added to their orders or are bound, by queue and by whether they wait.
    /// The two lists above leave them out, so that their entries can be small.
    placed: imbl::OrdSet<((Queue, bool), Queued)>,
}

impl AmendmentSet {
    pub(crate) fn get(&self, order: OrderId) -> Option<&Arc<Amendment>> {
        self.rows.get(&order).map(|(row, _)| row)
    }

    /// The amendments of a range of orders.
    pub(crate) fn range(
        &self,
        orders: impl RangeBounds<OrderId>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Amendment>> {
        self.rows.range(orders).map(|(_, (row, _))| row)
    }

    /// The number of orders with unshipped units.
    pub(crate) fn open_count(&self) -> u64 {
        self.open_count
    }

    pub(crate) fn open_count_of(&self, channel: &Option<Arc<str>>) -> u64 {
        self.open_by_channel.get(channel)
    }

    /// The amendments of the closed orders with numbers below this one.
    pub(crate) fn closed_below(&self, end: OrderId) -> impl Iterator<Item = &Arc<Amendment>> {
        let swept = self.closed.range(..end).filter_map(|order| self.get(*order));
        swept.chain(self.range(self.swept_below.min(end)..end).filter(|row| row.open.is_empty()))
    }

    /// Whether one of the orders from `first` to `last` has a text with this key.
    pub(crate) fn has_text(&self, key: u64, first: OrderId, last: OrderId) -> bool {
        self.texts.range((key, first)..=(key, last)).next().is_some()
    }

    /// The same for the item of a line that an order has got after its sale.
    pub(crate) fn has_item(&self, key: u64, first: OrderId, last: OrderId) -> bool {
        let unswept = || self.range(first.max(self.swept_below)..=last);
        self.has_text(key, first, last)
            || last >= self.swept_below
                && unswept().any(|row| row.item_keys().any(|own| own == key))
    }

    fn placed(&self, queue: &Queue, waits: bool) -> impl DoubleEndedIterator<Item = Queued> {
        let last = (QueuePlace { behind: OrderId::MAX, index: LogIndex::MAX }, OrderId::MAX);
        let key = (queue.clone(), waits);
        self.placed.range((key.clone(), Queued::default())..=(key, last)).map(|(_, queued)| *queued)
    }

    /// The units that have waited longest in a queue.
    pub(crate) fn first_waiting(&self, queue: &Queue) -> Option<Queued> {
        let mut sold = self.waiting.range((queue.item, 0)..=(queue.item, OrderId::MAX));
        let sold = sold.next().filter(|_| queue.location.is_none()).map(|(_, order)| *order);
        let added = self
            .placed(queue, true)
            .next()
            .filter(|(place, _)| sold.is_none_or(|order| place.behind < order));
        added.or(sold.map(|order| (QueuePlace::default(), order)))
    }

    /// The allocated units of a queue that were sold last. No order from `end` on has any from its
    /// sale.
    pub(crate) fn last_allocated(&self, queue: &Queue, end: OrderId) -> Option<Queued> {
        let sold =
            queue.location.is_none().then(|| self.newest_allocated(queue.item, end)).flatten();
        let added =
            self.placed(queue, false).next_back().filter(|(place, _)| Some(place.behind) >= sold);
        added.or(sold.map(|order| (QueuePlace::default(), order)))
    }

    /// The newest orders that have unshipped units in a queue, newest first.
    pub(crate) fn newest_open(&self, queue: &Queue, limit: usize) -> Vec<OrderId> {
        let placed = |waits| self.placed(queue, waits).rev().take(limit).map(|(_, order)| order);
        let mut found: std::collections::BTreeSet<_> = placed(true).chain(placed(false)).collect();
        if queue.location.is_none() {
            let waiting = self.waiting.range((queue.item, 0)..=(queue.item, OrderId::MAX));
            found.extend(waiting.rev().take(limit).map(|(_, order)| *order));
            let before = |end: &OrderId| self.newest_allocated(queue.item, *end);
            found.extend(std::iter::successors(before(&OrderId::MAX), before).take(limit));
        }
        found.into_iter().rev().take(limit).collect()
    }

    fn newest_allocated(&self, item: ItemId, end: OrderId) -> Option<OrderId> {
        let mut unlisted = self.range(self.listed_below.min(end)..end);
        match unlisted.rfind(|row| allocated_items(row).any(|own| own == item)) {
            Some(row) => Some(row.order),
            None => self.allocated.range((item, 0)..(item, end)).next_back().map(|(_, id)| *id),
        }
    }

    /// Stores an amendment. Returns its hash, less the hash of the amendment that it replaces.
    pub(crate) fn insert(&mut self, row: &Arc<Amendment>) -> u128 {
        self.list_below(row.order.saturating_sub(UNLISTED) / LISTED_TOGETHER * LISTED_TOGETHER);
        let hash = row.hash();
        let before = self.rows.insert(row.order, (Arc::clone(row), hash.to_le_bytes()));
        self.reindex(row.order, before.as_ref().map(|(row, _)| &**row), Some(row));
        hash.wrapping_sub(before.map_or(0, |(_, hash)| u128::from_le_bytes(hash)))
    }

    /// Lists the old orders of a loaded state, so that its first eviction need not.
    pub(crate) fn starting_at(swept_below: OrderId) -> Self {
        Self { swept_below, ..Self::default() }
    }

    fn list_below(&mut self, end: OrderId) {
        if end > self.listed_below {
            for (order, (row, _)) in self.rows.range(self.listed_below..end) {
                self.allocated.extend(allocated_items(row).map(|item| (item, *order)));
            }
            self.listed_below = end;
        }
    }

    /// Removes the amendments of closed orders below a number that have not changed after a log
    /// index. Returns these orders, sorted.
    pub(crate) fn evict(&mut self, end: OrderId, index: LogIndex) -> Vec<OrderId> {
        let mut evicted = Vec::new();
        let closed: Vec<_> = self.closed_below(end).map(|row| (row.order, row.index)).collect();
        for (order, changed) in closed {
            if changed > index {
                self.closed.insert(order);
            } else if let Some((before, _)) = self.rows.remove(&order) {
                self.reindex(order, Some(&before), None);
                evicted.push(order);
            }
        }
        for (order, (row, _)) in self.rows.range(self.swept_below.min(end)..end) {
            self.texts.extend(row.item_keys().map(|key| (key, *order)));
        }
        self.swept_below = self.swept_below.max(end);
        evicted
    }

    fn reindex(&mut self, order: OrderId, before: Option<&Amendment>, after: Option<&Amendment>) {
        let rows = [before, after];
        let open = |row: Option<&Amendment>| u64::from(row.is_some_and(|row| !row.open.is_empty()));
        self.open_count = self.open_count + open(after) - open(before);
        let [left, joined] =
            rows.map(|row| row.filter(|row| !row.open.is_empty()).map(|row| &row.channel));
        if left != joined {
            left.inspect(|channel| self.open_by_channel.remove(channel));
            joined.inspect(|channel| self.open_by_channel.add(channel));
        }
        if order < self.swept_below {
            match after.is_some_and(|row| row.open.is_empty()) {
                true => self.closed.insert(order),
                false => self.closed.remove(&order),
            };
            update(&mut self.texts, order, rows, Amendment::item_keys);
        }
        update(&mut self.texts, order, rows, Amendment::keys);
        update(&mut self.waiting, order, rows, |row| items(row, |line| line.waiting));
        if order < self.listed_below {
            update(&mut self.allocated, order, rows, allocated_items);
        }
        if rows.iter().flatten().any(|row| row.growth.is_some() || row.pickup_location.is_some()) {
            for entry in before.into_iter().flat_map(placed_entries) {
                self.placed.remove(&entry);
            }
            self.placed.extend(after.into_iter().flat_map(placed_entries));
        }
    }

    /// Whether the indexes match the amendments.
    pub(crate) fn is_consistent(&self) -> bool {
        let Self { swept_below, listed_below, .. } = *self;
        let mut rebuilt = Self { swept_below, listed_below, ..Self::default() };
        for row in self.range(..) {
            rebuilt.insert(row);
        }
        rebuilt == *self
    }
}

/// The items of the lines that queue in the pool with their sale, and have units of some kind.
fn items(row: &Amendment, units: impl Fn(&OpenLine) -> u64) -> impl Iterator<Item = ItemId> {
    let lines = row.open.iter().filter(|line| row.listed_place(line).is_none());
    lines.filter(move |line| units(line) > 0).map(|line| line.item)
}

fn placed_entries(row: &Amendment) -> impl Iterator<Item = ((Queue, bool), Queued)> {
    let lines = row.open.iter().filter_map(|line| Some((line, row.listed_place(line)?)));
    lines.flat_map(move |(line, place)| {
        let queue = || Queue::of(line.item, row.pickup_location.as_ref());
        let kinds = [(false, line.counted()), (true, line.waiting)].into_iter();
        kinds
            .filter(|(_, units)| *units > 0)
            .map(move |(waits, _)| ((queue(), waits), (place, row.order)))
    })
}

fn allocated_items(row: &Amendment) -> impl Iterator<Item = ItemId> {
    items(row, OpenLine::counted)
}

/// Replaces the keys of an order. Touches only those that differ, because an order can have a
/// thousand lines of which one changes.
fn update<'a, I: Iterator<Item = u64>>(
    index: &mut Index,
    order: OrderId,
    rows: [Option<&'a Amendment>; 2],
    keys: impl Fn(&'a Amendment) -> I,
) {
    if rows.iter().all(|row| row.is_none_or(|row| keys(row).next().is_none())) {
        return;
    }
    let [before, after] = rows.map(|row| row.into_iter().flat_map(&keys));
    let mut before: Vec<(u64, bool)> = before.map(|key| (key, false)).collect();
    before.sort_unstable();
    before.dedup();
    for key in after {
        match before.binary_search_by_key(&key, |(key, _)| *key) {
            Ok(place) => before[place].1 = true,
            Err(_) => drop(index.insert((key, order))),
        }
    }
    for (key, _) in before.into_iter().filter(|(_, stays)| !stays) {
        index.remove(&(key, order));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::model::OrderLine;

    /// Orders are opened and closed on both sides of the two bounds, while these advance.
    #[test]
    fn lookups_equal_scans() {
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
        let (mut set, mut model) = (AmendmentSet::default(), BTreeMap::new());
        for index in 1..1500u64 {
            let [order, end] = [(); 2].map(|()| index.saturating_sub(random.random_range(0..400)));
            let item = random.random_range(0..20);
            let line = OpenLine { item, allocated: 1, ..OpenLine::of(0, &OrderLine::default()) };
            let open = vec![line; random.random_range(0..3)];
            let row = Arc::new(Amendment { order, index, open, ..Amendment::default() });
            let before = model.insert(order, Arc::clone(&row)).map_or(0, |row| row.hash());
            assert_eq!(set.insert(&row), row.hash().wrapping_sub(before));
            if index.is_multiple_of(50) {
                set.evict(end, index - 30);
                model
                    .retain(|id, row| *id >= end || !row.open.is_empty() || row.index > index - 30);
                assert!(set.range(..).eq(model.values()) && set.is_consistent());
            }
            let below = || model.range(..end).map(|(_, row)| row);
            assert!(set.closed_below(end).eq(below().filter(|row| row.open.is_empty())));
            let newest = below().rfind(|row| row.open.contains(&line));
            assert_eq!(set.newest_allocated(item, end), newest.map(|row| row.order));
        }
    }
}
