//! The items with their prices, the lists that find them, and the ledger of their stock.

use std::{collections::BTreeSet, num::Wrapping, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    ChangedItems, Check, Effects, Findings, IdRuns, Meta, State, Table,
    stocked::Stocked,
    table::RowLog,
    text_map::TextMap,
    watched::{Marks, Watched},
};
use crate::{
    disk::{Level, Since, codec, level::RETIRED_ITEM_IDS},
    model::{
        Item, ItemId, LedgerRow, LogIndex, MAIN, NameKind, PriceHistory, PriceSpan, RecordKind,
        Rejection, StateHash, barcode::in_capitals, capital_key, code_key, padded, record_hash,
    },
    packed::{Packed, Sequence},
};

/// The fewest ledger rows that stay in memory.
pub(crate) const RECENT_LEDGER: u64 = 1024;

/// Every item has the invariants of [`Item`], and every derived field equals what the items yield.
#[derive(Debug, Clone, Default)]
pub(crate) struct Catalog {
    items: Table<Item>,
    /// New items get this number or a higher one.
    next_id: ItemId,
    /// The numbers that were not below `next_id` when their items were deleted.
    deleted: imbl::OrdSet<ItemId>,
    deleted_sum: Wrapping<u128>,
    /// The price histories of the items whose price has changed.
    prices: imbl::OrdMap<ItemId, Arc<PriceHistory>>,
    prices_sum: Wrapping<u128>,
    ledger: RowLog<LedgerRow>,
    /// Derived: the runs of consecutive item numbers.
    id_runs: IdRuns,
    /// Derived: the items of each topic.
    topics: imbl::OrdMap<Arc<str>, imbl::OrdSet<ItemId>>,
    /// Derived: the item of each SKU.
    skus: TextMap,
    /// Derived: the items by [`name_hashes`].
    names: imbl::OrdSet<(u64, ItemId)>,
    /// The items that share a name with another one, and those that have done so since the start of
    /// this process. It only shortens a search.
    sharing: imbl::OrdSet<ItemId>,
    /// Derived: the items of each expected delivery.
    expected: imbl::OrdSet<(Arc<str>, ItemId)>,
    /// Derived: those of them with incoming units.
    incoming: imbl::OrdSet<(Arc<str>, ItemId)>,
    /// Derived: the items without stock.
    sold_out: imbl::OrdSet<ItemId>,
    /// Derived: the items that changed recently in more than their stock. The search index catches
    /// up from it.
    changed_items: ChangedItems,
    stocked: Stocked,
    /// The same for tracked items.
    countable: Stocked,
    watched: Watched,
}

/// The items of a page, with the price histories of those that have one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemPage {
    /// The items.
    pub items: Vec<Arc<Item>>,
    /// The price histories.
    pub prices: Vec<(ItemId, Arc<PriceHistory>)>,
    /// The numbers of deleted items that must not be assigned again.
    #[serde(with = "Since::<8>")]
    pub deleted: Vec<ItemId>,
}

impl State {
    /// The item that had a number at a log index, unless it was deleted since.
    pub(crate) fn item_since(&self, id: ItemId, index: LogIndex) -> Option<&Arc<Item>> {
        self.item(id).filter(|item| item.created_index <= index)
    }

    /// An item.
    pub fn item(&self, id: ItemId) -> Option<&Arc<Item>> {
        self.catalog.items.get(&id)
    }

    /// The items that have a line of an expected delivery, also a complete one.
    pub fn items_expecting(&self, reference: &str) -> impl Iterator<Item = &Arc<Item>> + use<'_> {
        let reference = Arc::<str>::from(reference);
        let lines = self.catalog.expected.range((reference.clone(), 0)..=(reference, ItemId::MAX));
        lines.filter_map(|(_, id)| self.item(*id))
    }

    /// The reference of an expected delivery or an open count that waits at a location.
    pub(crate) fn paper_open_at(&self, location: &str) -> Option<&str> {
        let is_short = |(reference, id): &&(Arc<str>, ItemId)| {
            let line = self.item(*id).and_then(|item| item.expected_line(reference, location));
            line.is_some_and(|line| line.incoming() > 0)
        };
        let part = self.open_counts.all().values().find(|part| part.location == location);
        let expected = || self.catalog.incoming.iter().find(is_short).map(|(it, _)| &**it);
        part.map(|part| &*part.reference).or_else(expected)
    }

    /// The first reference of a delivery with incoming units that is sorted after a text.
    pub fn incoming_after(&self, text: &str) -> Option<&Arc<str>> {
        let mut lines = self.catalog.incoming.range((Arc::<str>::from(text), ItemId::MAX)..);
        lines.find(|(reference, _)| **reference != *text).map(|(reference, _)| reference)
    }

    /// The same for all orders that items still have, also the complete ones.
    pub fn expected_after(&self, text: &str) -> Option<&Arc<str>> {
        let mut lines = self.catalog.expected.range((Arc::<str>::from(text), ItemId::MAX)..);
        lines.find(|(reference, _)| **reference != *text).map(|(reference, _)| reference)
    }

    /// The number of items.
    pub fn item_count(&self) -> usize {
        self.catalog.items.len()
    }

    /// Whether an item is sold out, so that a restock has an effect.
    pub fn has_sold_out(&self) -> bool {
        !self.catalog.sold_out.is_empty()
    }
}

/// The hashes of the [`capital_key`]s of an item. A SKU that is its own key needs none, because
/// the list of SKUs finds it.
fn name_hashes(item: &Item) -> impl Iterator<Item = u64> {
    item.names().filter_map(|(kind, text)| {
        let key = capital_key(text);
        (kind != NameKind::Sku || *key != **text).then(|| codec::hash64(0, key.as_bytes()))
    })
}

impl Catalog {
    pub(super) fn resume(meta: &Meta, ledger: Sequence<Arc<LedgerRow>>) -> Self {
        let ledger = RowLog::new(ledger, meta.hash.ledger);
        Self { next_id: meta.next_item_id, ledger, ..Self::default() }
    }

    pub(crate) fn items(&self) -> &Table<Item> {
        &self.items
    }

    pub(crate) fn deleted(&self) -> &imbl::OrdSet<ItemId> {
        &self.deleted
    }

    pub(crate) fn prices(&self) -> &imbl::OrdMap<ItemId, Arc<PriceHistory>> {
        &self.prices
    }

    pub(crate) fn topics(&self) -> &imbl::OrdMap<Arc<str>, imbl::OrdSet<ItemId>> {
        &self.topics
    }

    pub(crate) fn skus(&self) -> &TextMap {
        &self.skus
    }

    /// The items that may have a name with this [`code_key`] or [`capital_key`].
    pub(super) fn named(&self, key: &str) -> impl Iterator<Item = ItemId> + use<'_> {
        let hash = codec::hash64(0, in_capitals(key.into()).as_bytes());
        let by_sku = self.skus.get(key).copied();
        let listed = self.names.range((hash, 0)..=(hash, ItemId::MAX)).map(|(_, id)| *id);
        by_sku.into_iter().chain(listed.filter(move |id| Some(*id) != by_sku))
    }

    /// Whether another item may have one of the names of this one.
    pub(super) fn may_share_names(&self, id: ItemId) -> bool {
        self.sharing.contains(&id)
    }

    pub(crate) fn sold_out(&self) -> &imbl::OrdSet<ItemId> {
        &self.sold_out
    }

    pub(crate) fn watched(&self) -> &Watched {
        &self.watched
    }

    /// The number of tracked items whose shelf at a location is not empty in the books.
    pub(crate) fn countable_at(&self, location: &str) -> u64 {
        let without_shelves = if location == &**MAIN { self.watched.lying_at_main() } else { 0 };
        self.countable.items_at(location) + without_shelves
    }

    pub(crate) fn stocked(&self) -> &Stocked {
        &self.stocked
    }

    pub(crate) fn changed_items(&self) -> &ChangedItems {
        &self.changed_items
    }

    pub(crate) fn ledger(&self) -> &Sequence<Arc<LedgerRow>> {
        &self.ledger.rows
    }

    pub(super) fn next_id(&self) -> ItemId {
        self.next_id
    }

    /// The next number that the store assigns to an item. Never `ItemId::MAX`.
    pub(crate) fn free_id(&self) -> Result<ItemId, Rejection> {
        let mut from = self.next_id.max(1);
        loop {
            let id = self.id_runs.next_unused(&self.items, from).ok_or(Rejection::Overflow)?;
            from = id.checked_add(1).ok_or(Rejection::Overflow)?;
            if !self.deleted.contains(&id) {
                return Ok(id);
            }
        }
    }

    /// Assigns no number below this one any more.
    pub(crate) fn skip_ids_below(&mut self, id: ItemId) {
        self.next_id = self.next_id.max(id);
    }

    /// Stores a new version of an item. A new price enters its history, which keeps this many.
    pub(crate) fn update(&mut self, item: &Arc<Item>, keep: u64) {
        let Item { price_cents, updated_ms: from_ms, version: index, .. } = **item;
        if let Some(before) = self.put(Arc::clone(item))
            && before.price_cents != price_cents
        {
            self.push_price(&before, PriceSpan { price_cents, from_ms, index }, keep);
        }
    }

    /// Adds a page of a checkpoint.
    pub(crate) fn load(&mut self, page: ItemPage) {
        page.items.into_iter().for_each(|item| drop(self.put(item)));
        page.deleted.into_iter().for_each(|id| self.put_deleted(id));
        page.prices.into_iter().for_each(|(id, prices)| self.put_prices(id, prices));
    }

    /// Stores an item, updates the derived fields, and returns the item that it replaces.
    fn put(&mut self, item: Arc<Item>) -> Option<Arc<Item>> {
        let id = item.id;
        let before = self.items.insert(id, item.clone());
        if before.is_none() {
            self.id_runs.update(&self.items, id);
        }
        self.follow_stock(id, before.as_deref(), Some(&item));
        let is_listed_as = |before: &Item| {
            (before.price_cents, &before.title, &before.topic, &before.sku)
                == (item.price_cents, &item.title, &item.topic, &item.sku)
        };
        if !before.as_deref().is_some_and(is_listed_as) {
            self.changed_items.push(id);
        }
        if before.as_ref().is_none_or(|b| b.topic != item.topic) {
            if let Some(before) = &before {
                self.remove_from_topic(&before.topic, id);
            }
            self.topics.entry(item.topic.clone()).or_default().insert(id);
        }
        if before.as_ref().is_none_or(|b| b.sku != item.sku) {
            if let Some(sku) = before.as_ref().and_then(|b| b.sku.as_ref()) {
                self.skus.remove(sku);
            }
            if let Some(sku) = &item.sku {
                self.skus.insert(sku, id);
            }
        }
        let has_same_names = |before: &Item| {
            (&before.sku, &before.codes, &before.expected)
                == (&item.sku, &item.codes, &item.expected)
        };
        if !before.as_deref().is_some_and(has_same_names) {
            before.iter().for_each(|before| self.remove_names(before));
            self.add_names(&item);
        }
        let sold_out = item.is_sold_out();
        if before.as_ref().is_none_or(|b| b.is_sold_out() != sold_out) {
            match sold_out {
                true => self.sold_out.insert(id),
                false => self.sold_out.remove(&id),
            };
        }
        before
    }

    /// Updates the lists that depend on the units of an item.
    fn follow_stock(&mut self, id: ItemId, before: Option<&Item>, after: Option<&Item>) {
        self.stocked.update(before, after);
        let is_tracked = |item: &&Item| !item.is_untracked;
        self.countable.update(before.filter(is_tracked), after.filter(is_tracked));
        let [before, after] = [before, after].map(|item| item.map(Marks::of).unwrap_or_default());
        self.watched.update(id, before, after);
    }

    /// Changes only the unit counters, version and times of an existing item.
    pub(crate) fn update_counts(&mut self, id: ItemId, change: impl FnOnce(&mut Item)) {
        self.items.update(id, |item, hash| {
            let (was_sold_out, marks) = (item.is_sold_out(), Marks::of(item));
            let hash = item.change_counters(hash, change);
            self.watched.update(id, marks, Marks::of(item));
            match (was_sold_out, item.is_sold_out()) {
                (false, true) => self.sold_out.insert(id),
                (true, false) => self.sold_out.remove(&id),
                (true, true) | (false, false) => None,
            };
            hash
        });
    }

    /// Deletes an item and the data derived from it, in a cluster of this level.
    pub(crate) fn remove(&mut self, id: ItemId, level: Level) {
        let Some(before) = self.items.remove(id) else { return };
        if level >= RETIRED_ITEM_IDS && id >= self.next_id {
            self.put_deleted(id);
        }
        self.id_runs.update(&self.items, id);
        self.remove_from_topic(&before.topic, id);
        if let Some(sku) = &before.sku {
            self.skus.remove(sku);
        }
        self.remove_names(&before);
        self.changed_items.push(id);
        self.sold_out.remove(&id);
        self.follow_stock(id, Some(&before), None);
        if let Some(prices) = self.prices.remove(&id) {
            self.prices_sum -= prices.hash(id);
        }
    }

    /// Lists an item under its names and its expected deliveries.
    fn add_names(&mut self, item: &Item) {
        self.names.extend(name_hashes(item).map(|hash| (hash, item.id)));
        let names = item.names().filter(|_| !self.names.is_empty());
        let named = names.flat_map(|(_, text)| self.named(&code_key(text)));
        for other in Vec::from_iter(named.filter(|id| *id != item.id)) {
            self.sharing.extend([item.id, other]);
        }
        for line in item.expected_lines() {
            let key = (Arc::clone(&line.reference), item.id);
            self.incoming.extend((line.incoming() > 0).then(|| key.clone()));
            self.expected.insert(key);
        }
    }

    fn remove_names(&mut self, item: &Item) {
        for hash in name_hashes(item) {
            self.names.remove(&(hash, item.id));
        }
        for line in item.expected_lines() {
            let key = (Arc::clone(&line.reference), item.id);
            self.incoming.remove(&key);
            self.expected.remove(&key);
        }
    }

    fn remove_from_topic(&mut self, topic: &Arc<str>, id: ItemId) {
        if let Some(ids) = self.topics.get_mut(topic) {
            ids.remove(&id);
            if ids.is_empty() {
                self.topics.remove(topic);
            }
        }
    }

    /// Records the number of a deleted item, so that it is not assigned again.
    fn put_deleted(&mut self, id: ItemId) {
        if self.deleted.insert(id).is_none() {
            self.deleted_sum += record_hash(RecordKind::DeletedItem, &id);
        }
    }

    /// Stores the price history of an item.
    fn put_prices(&mut self, id: ItemId, prices: Arc<PriceHistory>) {
        self.prices_sum += prices.hash(id);
        self.prices_sum -= self.prices.insert(id, prices).map_or(0, |before| before.hash(id));
    }

    /// Adds a new current price to the history of an item, which had the old one `before`.
    fn push_price(&mut self, before: &Item, span: PriceSpan, keep: u64) {
        let Some(prices) = self.prices.get_mut(&before.id) else {
            let (with_price, _) = PriceHistory::of(before).with_price(span, keep);
            return self.put_prices(before.id, Arc::new(with_price));
        };
        let (with_price, pruned) = prices.with_price(span, keep);
        self.prices_sum += span.hash(before.id);
        pruned.iter().for_each(|span| self.prices_sum -= span.hash(before.id));
        *prices = Arc::new(with_price);
    }

    pub(crate) fn push_ledger(&mut self, row: LedgerRow) {
        self.ledger.push(Arc::new(row));
    }

    /// Makes each search index start again from the whole catalog.
    pub(crate) fn reset_changed_items(&mut self) {
        self.changed_items = ChangedItems::default();
    }

    pub(super) fn evict_packed(&mut self, packed: Packed) {
        self.ledger.rows.evict_packed(packed.ledger, RECENT_LEDGER);
    }

    pub(super) fn take_dirty(&mut self, index: LogIndex, effects: &mut Effects) {
        self.items.take_dirty(&mut effects.items, |id| (index, id));
    }

    pub(super) fn set_sums(&self, hash: &mut StateHash) {
        hash.items = self.items.sum().wrapping_add(self.deleted_sum.0);
        (hash.prices, hash.ledger) = (self.prices_sum.0, self.ledger.sum.0);
    }

    /// Derives the lists of items a second time.
    pub(crate) fn check_lists(&self) -> Check {
        let mut findings = Findings::default();
        let mut listed = 0;
        for (topic, ids) in &self.topics {
            listed += ids.len();
            for id in ids {
                let right = self.items.get(id).is_some_and(|item: &Arc<Item>| item.topic == *topic);
                findings.expect(right, || {
                    format!("item {id} is listed under the wrong topic {topic:?}")
                });
            }
        }
        findings.expect(listed == self.items.len(), || {
            format!("{listed} items are listed under topics, {} exist", self.items.len())
        });
        let sold_out = self.items.iter().filter(|(_, item)| item.is_sold_out()).map(|(id, _)| id);
        findings.expect(sold_out.eq(self.sold_out.iter()), || {
            "the list of sold-out items does not match the items".to_owned()
        });
        findings.expect(self.id_runs == IdRuns::of(&self.items), || {
            "the runs of item numbers do not match the items".to_owned()
        });
        let mut again = Self::default();
        self.items.values().for_each(|item| again.follow_stock(item.id, None, Some(item)));
        findings
            .expect((&again.stocked, &again.countable) == (&self.stocked, &self.countable), || {
                "the numbers of items by location do not match the items".to_owned()
            });
        findings.expect(again.watched == self.watched, || {
            "the lists of items to reorder or to count do not match the items".to_owned()
        });
        findings.into_check("topics and sold-out items", format!("{} topics", self.topics.len()))
    }

    pub(crate) fn check_skus(&self) -> Check {
        let mut findings = Findings::default();
        let mut count = 0;
        for (id, item) in self.items.iter() {
            let Some(sku) = &item.sku else { continue };
            count += 1;
            let listed = self.skus.get(sku);
            findings.expect(listed == Some(id), || {
                format!("item {id} has the SKU {sku:?}, which is listed for {listed:?}")
            });
        }
        findings.expect(count == self.skus.len(), || {
            format!("{count} items have a SKU, {} are listed", self.skus.len())
        });
        let (mut again, mut seen) = (Self::default(), BTreeSet::new());
        for item in self.items.values() {
            again.add_names(item);
            let codes = item.further_codes().iter().map(|code| (true, padded(code)));
            let former_skus = item.former_skus().iter().map(|sku| (false, (&**sku).into()));
            for name in BTreeSet::from_iter(codes.chain(former_skus)) {
                findings.expect(seen.insert(name), || {
                    format!("item {} has a code or a former SKU of another item", item.id)
                });
            }
        }
        let has_deliveries = (&self.expected, &self.incoming) == (&again.expected, &again.incoming);
        findings.expect(self.names == again.names && has_deliveries, || {
            "the codes, former SKUs or expected deliveries do not match the items".to_owned()
        });
        findings.into_check("SKUs: unique", format!("{count} items"))
    }
}
