//! The held reservations, and the newest ended ones.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    Effects, Findings, State, Table,
    channel_counts::ChannelCounts,
    held_units::{HeldUnits, counted_lines},
    text_map::TextMap,
};
use crate::model::{
    ChangeKind, Earmark, Event, Item, ItemId, LogIndex, LogTimeMs, Queue, Reservation,
    ReservationId,
};

/// The newest reservations are searched one by one. Under load most of them end before they would
/// enter the list by item, which saves each checkout six changes of a tree.
const UNLISTED: u64 = 128;

type ByQueue = imbl::OrdSet<(Queue, ReservationId)>;

fn of_queue(index: &ByQueue, queue: Queue) -> impl DoubleEndedIterator<Item = ReservationId> {
    index.range((queue.clone(), 0)..=(queue, ReservationId::MAX)).map(|(_, id)| *id)
}

/// The entries of a reservation in [`Holds::holding`].
fn holding(row: &Reservation) -> impl Iterator<Item = (Queue, ReservationId)> {
    let lines = if row.ended.is_none() && !row.is_in_hand() { &row.lines[..] } else { &[] };
    let missing = row.missing_by_line().into_iter().map(|missing| missing.waiting);
    let lines = lines.iter().zip(missing.chain(std::iter::repeat(0)));
    lines
        .filter(|(line, waiting)| !line.is_untracked && line.quantity > *waiting)
        .map(|(line, _)| (row.queue(line.item), row.id))
}

/// The entry of a reservation in [`Holds::by_reference`].
fn listed_reference(row: &Reservation) -> Option<&Arc<str>> {
    row.reference.as_ref().filter(|_| row.is_stock_only && row.ended.is_none())
}

/// The entry of a reservation in [`Holds::by_earmark`].
fn listed_earmark(row: &Reservation) -> Option<&Arc<str>> {
    let earmark = row.pickup.as_ref()?.earmark.as_ref()?;
    row.ended.is_none().then_some(&earmark.reference)
}

/// Reservations are numbered in log order, and each one is in `expiries` or in `ended`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Holds {
    all: Table<Reservation>,
    /// The highest number that was given or skipped.
    count: ReservationId,
    /// Derived: the held reservations, by expiry time.
    expiries: imbl::OrdSet<(LogTimeMs, ReservationId)>,
    /// Derived: their number in each channel.
    by_channel: ChannelCounts,
    /// Derived: the ended reservations, by the log index of their end.
    ended: imbl::OrdSet<(LogIndex, ReservationId)>,
    /// Derived: the reservations that wait in each queue, and the sum of their missing units.
    waiting: ByQueue,
    waiting_units: imbl::OrdMap<Queue, u64>,
    /// Derived: those with units of each queue on the shelf, except for the [`UNLISTED`] newest.
    holding: ByQueue,
    /// Derived: the units in holds of channel orders, except for the [`UNLISTED`] newest.
    held_units: HeldUnits,
    /// Derived: the held reservations of channel orders, by their reference.
    by_reference: TextMap,
    /// Derived: the held reservations that channel orders have earmarked, by the same reference.
    by_earmark: TextMap,
    /// The queues whose reserved units the current entry has yet to share again.
    unshared: Vec<Queue>,
}

impl State {
    /// The highest number of a reservation that was given or skipped.
    pub fn reservation_count(&self) -> ReservationId {
        self.holds.count
    }

    /// The number of held reservations.
    pub fn held_count(&self) -> u64 {
        self.holds.expiries.len() as u64
    }

    /// The log time at which the next reservation expires.
    pub fn next_expiry_ms(&self) -> Option<LogTimeMs> {
        self.holds.expiries.get_min().map(|(expires_ms, _)| *expires_ms)
    }

    /// The latest expiry of a held reservation up to a log time. Internal.
    pub fn last_expiry_ms(&self, now_ms: LogTimeMs) -> Option<LogTimeMs> {
        self.holds.expiries.get_prev(&(now_ms, ReservationId::MAX)).map(|(due_ms, _)| *due_ms)
    }

    /// Stores a reservation that the current entry has made or changed.
    pub(crate) fn put_reservation(&mut self, row: Reservation, event: Event) -> Arc<Reservation> {
        self.push_change_in(&row.source.channel, (ChangeKind::Reservation, row.id), event);
        let row = Arc::new(row);
        self.holds.put(&row);
        row
    }
}

impl Holds {
    pub(crate) fn all(&self) -> &Table<Reservation> {
        &self.all
    }

    pub(crate) fn expiries(&self) -> &imbl::OrdSet<(LogTimeMs, ReservationId)> {
        &self.expiries
    }

    pub(crate) fn held_count_of(&self, channel: &Option<Arc<str>>) -> u64 {
        self.by_channel.get(channel)
    }

    pub(crate) fn ended(&self) -> &imbl::OrdSet<(LogIndex, ReservationId)> {
        &self.ended
    }

    pub(crate) fn of_channel_order(&self, reference: &str) -> Option<ReservationId> {
        self.by_reference.get(reference).copied()
    }

    /// The reservation that a channel order has earmarked last. That earmark may have ended.
    pub(crate) fn earmarked_by(&self, reference: &str) -> Option<ReservationId> {
        if self.by_earmark.is_empty() { None } else { self.by_earmark.get(reference).copied() }
    }

    /// Replaces the earmark on a bound reservation. No reply shows an earmark, so this is no
    /// change for the feed. A reference must have one earmark at most.
    pub(crate) fn set_earmark(&mut self, id: ReservationId, earmark: Option<Arc<Earmark>>) {
        let Some(mut row) = self.all.get(&id).map(|row| Reservation::clone(row)) else { return };
        if let Some(pickup) = row.pickup.as_mut().filter(|pickup| pickup.earmark != earmark) {
            pickup.earmark = earmark;
            self.put(&Arc::new(row));
        }
    }

    /// The items with reserved units. An item may occur more than once.
    pub(crate) fn held_items(&self) -> impl Iterator<Item = ItemId> + '_ {
        self.held().flat_map(|reservation| reservation.lines.iter().map(|line| line.item))
    }

    pub(crate) fn held(&self) -> impl Iterator<Item = &Arc<Reservation>> {
        self.expiries.iter().filter_map(|(_, id)| self.all.get(id))
    }

    /// The units that the reservations of a queue wait for.
    pub(crate) fn waiting_units(&self, queue: &Queue) -> u64 {
        self.waiting_units.get(queue).copied().unwrap_or(0)
    }

    /// The reservations that wait in a queue, oldest first.
    pub(crate) fn waiting_in(&self, queue: Queue) -> impl Iterator<Item = &Arc<Reservation>> {
        of_queue(&self.waiting, queue).filter_map(|id| self.all.get(&id))
    }

    /// The newest reservations of a queue, whether they have their units or not. No list has those
    /// whose goods are in hand, but they last only for a payment, so they are among the newest.
    pub(crate) fn newest_reserving(&self, queue: &Queue, limit: usize) -> Vec<&Arc<Reservation>> {
        const SEARCHED_MAX: usize = 10_000;
        let searched = if queue.location.is_some() { SEARCHED_MAX } else { 0 };
        let newest = self.all.range(..).rev().take(searched).map(|(_, row)| row);
        let in_hand = newest.filter(|row| {
            row.ended.is_none()
                && row.is_in_hand()
                && row.lines.iter().any(|line| row.queue(line.item) == *queue)
        });
        let waiting =
            of_queue(&self.waiting, queue.clone()).rev().filter_map(|id| self.all.get(&id));
        let mut found = Vec::from_iter(self.newest_holding(queue.clone()).take(limit));
        found.extend(waiting.take(limit).chain(in_hand.take(limit)));
        found.sort_by_key(|row| std::cmp::Reverse(row.id));
        found.dedup_by_key(|row| row.id);
        found.truncate(limit);
        found
    }

    /// The reservations that have units of a queue on the shelf, newest first.
    pub(crate) fn newest_holding(&self, queue: Queue) -> impl Iterator<Item = &Arc<Reservation>> {
        let listed = of_queue(&self.holding, queue.clone()).rev();
        let has_units = move |row: &&Arc<Reservation>| {
            row.ended.is_none()
                && row.lines.iter().any(|line| line.item == queue.item)
                && holding(row).any(|(held, _)| held == queue)
        };
        let newest = self.all.range(self.listed_up_to() + 1..).rev().map(|(_, row)| row);
        newest.filter(has_units).chain(listed.filter_map(|id| self.all.get(&id)))
    }

    /// The units of these items that the channel orders of a channel hold.
    pub(crate) fn units_of_channel<'a>(
        &self,
        channel: &Option<Arc<str>>,
        items: impl Iterator<Item = &'a Arc<Item>>,
    ) -> BTreeMap<ItemId, u64> {
        let (mut own, mut unseen) = (BTreeMap::new(), 0u64);
        for item in items.filter(|item| item.held() > 0) {
            if own.insert(item.id, 0).is_none() {
                unseen = unseen.saturating_add(item.held());
            }
        }
        // The search ends when it has seen all held units, usually after the caller's own hold.
        let mut newest = self.all.range(self.listed_up_to() + 1..).rev();
        while unseen > 0 {
            let Some((_, row)) = newest.next() else { break };
            for line in counted_lines(row) {
                let Some(units) = own.get_mut(&line.item) else { continue };
                *units += if row.source.channel == *channel { line.quantity } else { 0 };
                unseen = unseen.saturating_sub(line.quantity);
            }
        }
        if unseen > 0 {
            own.iter_mut().for_each(|(item, units)| *units += self.held_units.get(*item, channel));
        }
        own
    }

    fn listed_up_to(&self) -> ReservationId {
        self.count.saturating_sub(UNLISTED)
    }

    /// Records that a queue may have more or fewer units on the shelf for its reservations.
    pub(crate) fn mark_unshared(&mut self, queue: Queue) {
        self.unshared.push(queue);
    }

    /// The marked queues; `None` without any.
    #[inline]
    pub(crate) fn take_unshared(&mut self) -> Option<BTreeSet<Queue>> {
        (!self.unshared.is_empty()).then(|| self.unshared.drain(..).collect())
    }

    /// Gives the next number.
    pub(crate) fn take_id(&mut self) -> ReservationId {
        self.count += 1;
        if let Some(row) = self.all.get(&self.listed_up_to()).filter(|row| row.ended.is_none()) {
            self.holding.extend(holding(row));
            self.held_units.add(row);
        }
        self.count
    }

    /// Gives no number up to this one any more.
    pub(crate) fn skip_ids_up_to(&mut self, id: ReservationId) {
        let before = self.listed_up_to();
        self.count = self.count.max(id);
        for (_, row) in self.all.range(before..=self.listed_up_to()) {
            if row.id > before {
                self.holding.extend(holding(row));
                self.held_units.add(row);
            }
        }
    }

    /// Stores a reservation, replacing the one with its number.
    pub(crate) fn put(&mut self, row: &Arc<Reservation>) {
        if let Some(before) = self.all.insert(row.id, Arc::clone(row)) {
            self.unlist(&before);
        }
        self.list(row);
    }

    fn list(&mut self, row: &Reservation) {
        if let Some(reference) = listed_reference(row) {
            self.by_reference.insert(reference, row.id);
        }
        if let Some(reference) = listed_earmark(row) {
            self.by_earmark.insert(reference, row.id);
        }
        if row.ended.is_none() {
            self.by_channel.add(&row.source.channel);
        }
        match row.ended {
            None => self.expiries.insert((row.expires_ms, row.id)),
            Some((index, _)) => self.ended.insert((index, row.id)),
        };
        for one in &row.missing {
            self.waiting.insert((row.queue(one.item), row.id));
            let sum = self.waiting_units.entry(row.queue(one.item)).or_default();
            *sum = sum.wrapping_add(one.waiting);
        }
        if row.ended.is_none() && row.id <= self.listed_up_to() {
            self.holding.extend(holding(row));
            self.held_units.add(row);
        }
    }

    pub(crate) fn remove(&mut self, id: ReservationId) {
        if let Some(before) = self.all.remove(id) {
            self.unlist(&before);
        }
    }

    fn unlist(&mut self, row: &Reservation) {
        if let Some(reference) = listed_reference(row) {
            self.by_reference.remove(reference);
        }
        if let Some(reference) = listed_earmark(row) {
            self.by_earmark.remove(reference);
        }
        if row.ended.is_none() {
            self.by_channel.remove(&row.source.channel);
        }
        match row.ended {
            None => self.expiries.remove(&(row.expires_ms, row.id)),
            Some((index, _)) => self.ended.remove(&(index, row.id)),
        };
        for one in &row.missing {
            let queue = row.queue(one.item);
            self.waiting.remove(&(queue.clone(), row.id));
            match self.waiting_units(&queue).wrapping_sub(one.waiting) {
                0 => self.waiting_units.remove(&queue),
                left => self.waiting_units.insert(queue, left),
            };
        }
        if row.ended.is_none() && row.id <= self.listed_up_to() {
            for entry in holding(row) {
                self.holding.remove(&entry);
            }
            self.held_units.remove(row);
        }
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        self.all.take_dirty(&mut effects.reservations, |id| id);
    }

    /// Derives the lists a second time.
    pub(crate) fn check_lists(&self, findings: &mut Findings) {
        let mut derived = Self { count: self.count, ..Self::default() };
        self.all.values().for_each(|row| derived.list(row));
        let by_item = (&derived.waiting, &derived.waiting_units, &derived.holding);
        findings.expect(by_item == (&self.waiting, &self.waiting_units, &self.holding), || {
            "the lists of reservations by item do not match the reservations".to_owned()
        });
        findings.expect(derived.expiries.iter().eq(&self.expiries), || {
            "the list of expiry times does not match the reservations".to_owned()
        });
        let by_channel = (&derived.by_channel, &derived.held_units);
        findings.expect(by_channel == (&self.by_channel, &self.held_units), || {
            "the numbers by channel do not match the reservations".to_owned()
        });
        let by_reference = (&derived.by_reference, &derived.by_earmark);
        findings.expect(by_reference == (&self.by_reference, &self.by_earmark), || {
            "the list of references does not match the reservations".to_owned()
        });
        findings.expect(derived.ended.iter().eq(&self.ended), || {
            "the list of ended reservations does not match the reservations".to_owned()
        });
    }
}
