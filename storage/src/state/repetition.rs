//! Whether a fact with a used reference repeats the booked one.
//!
//! A client takes a repetition for success, so another fact would be lost. But a client that is
//! wrongly told of another fact books it twice. So only what both facts state is compared, and by
//! item, because neither the sequence of lines nor their names need to be the same.

use std::{collections::BTreeMap, sync::Arc};

use super::State;
use crate::{
    disk::level::{COMPARED_REFUNDS, COMPARED_REPETITIONS},
    model::{
        Amendment, Author, CLOCK_SKEW_MS, ChangeOrder, Command, FullOrder, ItemId, LineName,
        LogTimeMs, Order, OrderChange, OrderLine, PlaceOrderLine, RefundAmounts, Rejection, Return,
        same_dates,
    },
};

/// What a line is about.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Goods<'a> {
    Item(ItemId),
    /// No item has this SKU.
    Sku(&'a str),
    /// An imported line that has only a title.
    Unnamed,
}

type Units<'a> = BTreeMap<Goods<'a>, u128>;

fn sums<'a>(lines: impl Iterator<Item = (Goods<'a>, u64)>) -> Units<'a> {
    let mut sums = Units::new();
    for (goods, units) in lines.filter(|(_, units)| *units > 0) {
        *sums.entry(goods).or_default() += u128::from(units);
    }
    sums
}

/// The lines of an order. Their SKUs keep their items, even if these are renamed or deleted.
struct Booked<'a> {
    state: &'a State,
    lines: &'a [OrderLine],
}

impl<'a> Booked<'a> {
    fn of_sku(&self, sku: &'a str) -> Goods<'a> {
        let sold = self.lines.iter().find(|line| line.item != 0 && line.sku() == Some(sku));
        let item = sold.map(|line| line.item).or_else(|| Some(self.state.item_of_fact(sku)?.id));
        item.map_or(Goods::Sku(sku), Goods::Item)
    }

    fn of_line(&self, line: &'a OrderLine) -> Goods<'a> {
        match line.item {
            0 => line.sku().map_or(Goods::Unnamed, |sku| self.of_sku(sku)),
            item => Goods::Item(item),
        }
    }

    fn of_position(&self, position: u32) -> Goods<'a> {
        self.lines.get(position as usize).map_or(Goods::Unnamed, |line| self.of_line(line))
    }

    fn sold(&self, lines: &'a [OrderLine]) -> Units<'a> {
        sums(lines.iter().map(|line| (self.of_line(line), line.quantity)))
    }

    fn at_positions(&self, lines: &[(u32, u64)]) -> Units<'a> {
        sums(lines.iter().map(|&(position, units)| (self.of_position(position), units)))
    }

    fn ordered(&self, lines: &'a [PlaceOrderLine]) -> Units<'a> {
        sums(lines.iter().map(|PlaceOrderLine { item, sku, quantity, .. }| {
            (sku.as_ref().map_or(Goods::Item(*item), |sku| self.of_sku(sku)), *quantity)
        }))
    }

    fn named(&self, lines: &'a [(LineName, u64)]) -> Units<'a> {
        sums(lines.iter().map(|(name, units)| match name {
            LineName::Item(item) => (Goods::Item(*item), *units),
            LineName::Sku(sku) => (self.of_sku(sku), *units),
            LineName::Position(position) => (self.of_position(*position), *units),
        }))
    }

    fn returned(&self, one: &Return) -> Units<'a> {
        let lines = one.by_position(self.lines.iter().map(|line| line.item));
        sums(lines.filter_map(|(at, units)| Some((self.of_line(self.lines.get(at)?), units))))
    }
}

impl State {
    /// The refusal of a fact whose unique reference is booked.
    pub(crate) fn used_reference(&self, is_repetition: bool) -> Rejection {
        match is_repetition || self.level() < COMPARED_REPETITIONS {
            true => Rejection::AlreadyBooked(()),
            false => Rejection::ReferenceReused(()),
        }
    }

    /// Whether a sale, a confirmation or a return without a receipt repeats an order as it was
    /// placed.
    pub(crate) fn repeats_sale(&self, command: &Command, author: &Author, order: &Order) -> bool {
        if self.level() < COMPARED_REPETITIONS {
            return true;
        }
        let booked = Booked { state: self, lines: &order.lines };
        let hold = command.reservation().and_then(|id| self.holds.all().get(&id));
        let mut wanted = match (command.new_order(), hold) {
            (Some(new), _) => booked.ordered(&new.lines),
            (None, Some(hold)) => booked.sold(&hold.lines),
            (None, None) => return true,
        };
        let mut sold = booked.sold(&order.lines);
        // A till can move and send its receipts again, so their times count before its token.
        let has_times = command.happened_ms().and(order.source.happened_ms).is_some();
        let usual = author.location.as_deref().filter(|_| !has_times);
        let named = command.location().and_then(|own| own.as_deref().or(usual));
        let unnamed = sold.remove(&Goods::Unnamed).unwrap_or(0);
        let credits = command.new_order().and_then(|new| new.credit.as_deref());
        let credits = credits.zip(order.credit.as_deref());
        let is_same_credit = credits.is_none_or(|(new, old)| {
            (new.restock, new.refund.cents) == (old.restock, old.refund.cents)
        });
        sold.iter().all(|(goods, units)| wanted.remove(goods) == Some(*units))
            && (is_same_credit || self.level() < COMPARED_REFUNDS)
            && wanted.values().sum::<u128>() <= unnamed
            && named.zip(order.source.location.as_deref()).is_none_or(|(new, old)| new == old)
            && command.happened_ms().is_none_or(|ms| may_have_time(order, ms))
    }

    /// The same for the units that the order has after its edits or reports.
    pub(crate) fn repeats_changed_sale(
        &self,
        command: &Command,
        author: &Author,
        row: &FullOrder,
    ) -> bool {
        let mut order = Order::clone(&row.order);
        let items = row.order.lines.iter().map(|line| line.item);
        let progress = row.amendment.as_ref().map(|amendment| amendment.progress(items));
        for (line, progress) in order.lines.iter_mut().zip(progress.unwrap_or_default()) {
            line.quantity = line.quantity.saturating_sub(progress.cancelled);
        }
        self.repeats_sale(command, author, &order)
    }

    /// Whether a change repeats one of those that have its reference. `order` has the added lines.
    pub(crate) fn repeats_change(
        &self,
        request: &ChangeOrder,
        order: Option<&Order>,
        amendment: &Amendment,
    ) -> bool {
        let booked = Booked { state: self, lines: order.map_or(&[], |order| &order.lines) };
        let reference = match &request.change {
            OrderChange::Ship { reference, .. }
            | OrderChange::RecordShipment { reference, .. }
            | OrderChange::Refund { reference, .. } => reference,
            _ => &request.reference,
        };
        let is_named = |known: &Option<Arc<str>>| match reference {
            Some(reference) => self.is_reference(known.as_deref(), reference),
            None => known.is_none(),
        };
        let returns = || amendment.returns.iter().filter(|one| is_named(&one.subject.reference));
        let pays = |one: &Return, amounts: &RefundAmounts| {
            amounts.cents.is_none_or(|cents| cents == one.refund_cents)
        };
        let compares_only_units = self.level() < COMPARED_REFUNDS;
        match &request.change {
            OrderChange::Ship { lines, .. } | OrderChange::RecordShipment { lines, .. } => {
                let wanted = booked.named(lines);
                let mut parcels = amendment.shipments.iter().filter(|one| is_named(&one.reference));
                match lines.is_empty() {
                    true => may_have_been_complete(amendment),
                    false => parcels.any(|one| booked.at_positions(&one.lines) == wanted),
                }
            }
            OrderChange::Return { lines, refund, .. }
            | OrderChange::Refund { lines, refund, .. }
                if lines.is_empty() =>
            {
                returns().any(|one| pays(one, refund))
            }
            OrderChange::Return { lines, restock, refund, .. } => {
                let wanted = booked.named(lines);
                returns().filter(|one| booked.returned(one) == wanted).any(|one| {
                    compares_only_units || one.restocked == *restock && pays(one, refund)
                })
            }
            OrderChange::Refund { lines, refund, .. } => {
                let wanted = booked.named(lines);
                returns()
                    .filter(|one| booked.at_positions(&one.subject.refunded) == wanted)
                    .any(|one| compares_only_units || pays(one, refund))
            }
            OrderChange::CancelUnits { lines, refund, .. } => {
                let wanted = booked.named(lines);
                returns()
                    .filter(|one| booked.at_positions(&one.subject.cancelled) == wanted)
                    .any(|one| compares_only_units || pays(one, refund))
            }
            OrderChange::Edit(edit) => {
                // Both halves of an edit have the same log index.
                let mut edits: BTreeMap<_, [Units<'_>; 2]> = BTreeMap::new();
                for one in amendment.additions().iter().filter(|one| is_named(&one.reference)) {
                    edits.entry(one.index).or_default()[0] = booked.sold(&one.lines);
                }
                for Return { index, subject, .. } in returns() {
                    edits.entry(*index).or_default()[1] = booked.at_positions(&subject.cancelled);
                }
                let wanted = [booked.ordered(&edit.add), booked.named(&edit.remove)];
                edits.values().any(|one| *one == wanted)
            }
            OrderChange::Cancel { .. } | OrderChange::Patch { .. } | OrderChange::Unship { .. } => {
                true
            }
        }
    }
}

/// Whether an earlier shipment can have taken all unshipped units.
fn may_have_been_complete(amendment: &Amendment) -> bool {
    amendment.open.iter().all(|line| line.skips_shipment)
        || !amendment.additions().is_empty()
        || amendment.shipments.iter().any(|one| one.taken_back.is_some())
}

fn may_have_time(order: &Order, ms: LogTimeMs) -> bool {
    match (order.source.happened_ms, &order.imported) {
        (_, Some(imported)) => same_dates(imported.placed_ms).contains(&ms),
        // The time of a clock that was ahead is stored as the log time.
        (Some(stored_ms), None) => {
            ms.min(order.placed_ms) == stored_ms && ms - stored_ms <= CLOCK_SKEW_MS
        }
        (None, None) => true,
    }
}
