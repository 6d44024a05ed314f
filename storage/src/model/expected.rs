//! The deliveries that an item expects.
//!
//! An expected delivery is no record of its own: each of its items has a line with its reference.
//! Goods arrive under that reference, in parts under `PO-7/1` and `PO-7/2`, or under a reference
//! that the line lists. So whatever books or corrects a delivery also knows which line it serves.

use std::sync::Arc;

use super::{ExpectedLine, Item, LogTimeMs, NAMING_DELIVERIES_MAX, Room, StockroomRefusal};
use crate::disk::{Level, level::OWN_ROOM};

/// The room of the locations for lines of an item that are still short. Part of the effect of
/// commands.
const OPEN_LINES: Room = Room { shared: 64, own: 16 };
/// The complete lines that an item keeps, for a correction of their deliveries.
const COMPLETE_LINES_MAX: usize = 4;

impl Item {
    /// Oldest first.
    pub fn expected_lines(&self) -> &[ExpectedLine] {
        self.expected.as_deref().map_or(&[], Vec::as_slice)
    }

    pub(crate) fn expected_line(&self, reference: &str, location: &str) -> Option<&ExpectedLine> {
        let mut lines = self.expected_lines().iter();
        lines.find(|line| (&*line.reference, &*line.location) == (reference, location))
    }

    /// The units that are expected and have not arrived: for one location, or for all.
    pub fn incoming(&self, location: Option<&str>) -> u64 {
        let lines = self.expected_lines().iter();
        let lines = lines.filter(|line| location.is_none_or(|name| *name == *line.location));
        lines.fold(0, |sum, line| sum.saturating_add(line.incoming()))
    }

    /// The order for which a delivery counts. One that the delivery has named comes first.
    pub fn order_of(&self, delivery: &str) -> Option<&Arc<str>> {
        let served = self.expected_lines().iter().filter(|line| line.is_served_by(delivery));
        let best = served.max_by_key(|line| {
            let order = &*line.reference;
            (line.is_named_by(delivery), delivery.starts_with(order), order.len())
        });
        best.map(|line| &line.reference)
    }

    /// Refuses a further delivery that names an order, at the limit of such deliveries.
    pub(crate) fn check_naming(&self, order: &str) -> Result<(), StockroomRefusal> {
        let mut own = self.expected_lines().iter().filter(|line| *line.reference == *order);
        match own.any(|line| line.deliveries.len() >= NAMING_DELIVERIES_MAX) {
            true => Err(StockroomRefusal::TooManyDeliveries(self.name())),
            false => Ok(()),
        }
    }

    /// The order that a delivery has named.
    pub fn named_order(&self, delivery: &str) -> Option<&Arc<str>> {
        let named = self.expected_lines().iter().find(|line| line.is_named_by(delivery));
        named.map(|line| &line.reference)
    }

    /// Lets a delivery name this order from now on, and no other one.
    pub(crate) fn name_order(&mut self, delivery: &Arc<str>, order: Option<&str>) {
        for line in self.expected.iter_mut().flat_map(Arc::make_mut) {
            line.deliveries.retain(|own| own != delivery);
            if Some(&*line.reference) == order {
                line.deliveries.push(Arc::clone(delivery));
            }
        }
    }

    /// Notes that units of a delivery have just arrived for its order.
    pub(crate) fn date_arrival(&mut self, delivery: &str, now_ms: LogTimeMs) {
        let Some(order) = self.order_of(delivery).cloned() else { return };
        let lines = self.expected.iter_mut().flat_map(Arc::make_mut);
        lines.filter(|line| line.reference == order).for_each(|line| line.arrived_ms = now_ms);
    }

    /// The order of a delivery if it lacks nothing of this item, and the units beyond it. An order
    /// whose last units have arrived before `since_ms` does not count.
    pub fn complete_order(&self, delivery: &str, since_ms: LogTimeMs) -> Option<(&Arc<str>, u64)> {
        let order = self.order_of(delivery)?;
        let mut own = self.expected_lines().iter().filter(|line| line.reference == *order);
        own.clone().find(|line| line.arrived_ms >= since_ms)?;
        let add = |sum: u64, line: &ExpectedLine| {
            Some(sum.saturating_add(line.arrived.checked_sub(line.units)?))
        };
        Some((order, own.try_fold(0, add)?))
    }

    /// Counts delivered units for the line that they serve, or takes them back. Goods for a branch
    /// may arrive at the depot, so the location only chooses among several lines.
    pub(crate) fn note_arrival(&mut self, reference: &str, location: &str, units: i64) {
        let Some(order) = self.order_of(reference).cloned() else { return };
        let Some(lines) = self.expected.as_mut().map(Arc::make_mut) else { return };
        let mut own: Vec<_> = lines.iter_mut().filter(|line| line.reference == order).collect();
        own.sort_by_key(|line| *line.location != *location);
        let mut taken = units.min(0).unsigned_abs();
        own[0].arrived = own[0].arrived.saturating_add(units.max(0).unsigned_abs());
        for line in &mut own {
            (line.arrived, taken) =
                (line.arrived.saturating_sub(taken), taken.saturating_sub(line.arrived));
        }
        share_surplus(&mut own);
    }

    /// Whether the order of a delivery lacks just these units, beside an `other` delivery: at a
    /// location if the other one has a share, too, or in all if the two differ in their units.
    pub fn expects_share(
        &self,
        reference: &str,
        (location, units): (&str, u64),
        (other, other_units): (&str, Option<u64>),
    ) -> bool {
        let lines = || self.expected_lines().iter().filter(|line| line.is_served_by(reference));
        let sum = |of: fn(&ExpectedLine) -> u64| lines().map(of).fold(0, u64::saturating_add);
        let differs = |other: u64| other != units && other <= sum(|line| line.arrived);
        sum(ExpectedLine::incoming) == units && other_units.is_some_and(differs)
            || location != other
                && lines().any(|line| *line.location == *location && line.incoming() == units)
                && lines().any(|line| *line.location == *other)
    }

    /// Replaces the lines with a reference. What has arrived for the old ones counts for the new.
    pub(crate) fn expect(
        &mut self,
        reference: &str,
        mut new: Vec<ExpectedLine>,
        level: Level,
    ) -> Result<(), StockroomRefusal> {
        let sum = |sum: u64, line: &ExpectedLine| sum.saturating_add(line.arrived);
        let old = self.expected_lines().iter().filter(|line| *line.reference == *reference);
        let lost = old.fold(0, sum).saturating_sub(new.iter().fold(0, sum));
        new.iter_mut().take(1).for_each(|line| line.arrived = line.arrived.saturating_add(lost));
        share_surplus(&mut Vec::from_iter(&mut new));
        let others = self.expected_lines().iter().filter(|line| *line.reference != *reference);
        let mut lines: Vec<_> = others.cloned().collect();
        let complete = lines.iter().filter(|line| line.incoming() == 0).count();
        let mut surplus = 0..complete.saturating_sub(COMPLETE_LINES_MAX);
        lines.retain(|line| line.incoming() > 0 || surplus.next().is_none());
        let kept = lines.len();
        lines.extend(new);
        let open = || lines.iter().filter(|line| line.incoming() > 0);
        let total = open().count() as u64;
        for ExpectedLine { location, .. } in &lines[kept..] {
            let own = || open().filter(|line| line.location == *location).count() as u64;
            if OPEN_LINES.admits(level, total, own) {
                continue;
            }
            let (name, location) = (self.name(), location.to_string());
            return Err(match level >= OWN_ROOM {
                true => StockroomRefusal::NoRoomToExpect { name, location, total, own: own() },
                false => StockroomRefusal::TooManyExpected { name, limit: OPEN_LINES.shared },
            });
        }
        self.expected = (!lines.is_empty()).then(|| Arc::new(lines));
        Ok(())
    }
}

/// Gives the units that one line of an order has too many to those that are short.
fn share_surplus(lines: &mut [&mut ExpectedLine]) {
    let mut surplus = 0u64;
    for line in lines.iter_mut() {
        surplus = surplus.saturating_add(line.arrived.saturating_sub(line.units));
        line.arrived = line.arrived.min(line.units);
    }
    for line in lines.iter_mut() {
        let given = surplus.min(line.incoming());
        (line.arrived, surplus) = (line.arrived + given, surplus - given);
    }
    lines.iter_mut().take(1).for_each(|line| line.arrived = line.arrived.saturating_add(surplus));
}
