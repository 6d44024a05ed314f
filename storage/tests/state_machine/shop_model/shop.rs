//! The books of the shop: its shelf, its sales and reservations, and its bank account.

use std::collections::{BTreeMap, BTreeSet};

use super::{BACKORDER_LIMIT, TICKET};

#[derive(Debug, Clone, Copy)]
pub(super) struct Line {
    pub(super) item: u64,
    pub(super) quantity: u64,
    /// What the customer has paid for a unit.
    pub(super) unit_cents: u64,
    /// Units that the shop still has to send, and those of them that it does not have.
    pub(super) due: u64,
    pub(super) waiting: u64,
    /// Units that the customer has.
    pub(super) kept: u64,
    /// Whether the item has had a limit for each customer ever since the sale.
    pub(super) is_counted: bool,
    /// Whether its units stay on the shelf until a shipment.
    pub(super) ships: bool,
    /// All that was paid back for it.
    pub(super) refunded_cents: u64,
}

impl Line {
    /// Pays for units that have just been returned or cancelled, unless it has in advance.
    pub(super) fn settle(&mut self, units: u64) -> u64 {
        let undone = self.quantity.saturating_sub(self.due + self.kept);
        self.refund(units, undone)
    }

    /// Pays for units, but in total for no more than the `most`.
    pub(super) fn refund(&mut self, units: u64, most: u64) -> u64 {
        let cents = (most * self.unit_cents)
            .saturating_sub(self.refunded_cents)
            .min(units * self.unit_cents);
        self.refunded_cents += cents;
        cents
    }
}

impl Shop {
    /// The line of a new sale, before it has got any units.
    pub(super) fn line(&self, item: u64, quantity: u64, unit_cents: u64) -> Line {
        let (is_counted, ships) = (self.limits.contains_key(&item), self.commits && item != TICKET);
        Line {
            item,
            quantity,
            unit_cents,
            due: quantity,
            waiting: quantity,
            kept: 0,
            is_counted,
            ships,
            refunded_cents: 0,
        }
    }

    pub(super) fn available(&self, item: u64) -> u64 {
        self.shelf[&item].saturating_sub(self.due(item) + self.reserved(item))
    }

    pub(super) fn due(&self, item: u64) -> u64 {
        let lines = self.sales.values().flat_map(|sale| &sale.lines);
        lines
            .filter(|line| line.item == item)
            .map(|line| line.due)
            .chain(self.unbooked.get(&item).copied())
            .sum()
    }

    pub(super) fn reserved(&self, item: u64) -> u64 {
        self.holds.values().filter(|hold| hold.item == item).map(|hold| hold.units).sum()
    }

    /// The units that count against a customer's limit.
    pub(super) fn counted(&self, item: u64, customer: &str) -> u64 {
        let sales = self.sales.values().filter(|sale| sale.customer == customer);
        let lines = sales.flat_map(|sale| &sale.lines).filter(|l| l.is_counted && l.item == item);
        let holds = self.holds.values().filter(|hold| hold.is_counted);
        let holds = holds.filter(|hold| (hold.item, hold.customer) == (item, customer));
        lines.map(|line| line.due + line.kept).chain(holds.map(|hold| hold.units)).sum()
    }

    /// Whether a customer may have further units.
    pub(super) fn allows(&self, item: u64, customer: &str, units: u64) -> bool {
        let limit = self.limits.get(&item);
        units == 0 || limit.is_none_or(|limit| self.counted(item, customer) + units <= *limit)
    }

    pub(super) fn can_promise(&self, item: u64, units: u64) -> bool {
        self.due(item) + self.reserved(item) + units <= self.shelf[&item] + BACKORDER_LIMIT
    }

    /// Missing units are reserved ones first, then those of the newest orders. Free units go to the
    /// oldest orders, then to reservations. Without the policy they are sent at once.
    pub(super) fn share_shelf(&mut self, item: u64) {
        let (reserved, shelf) = (self.reserved(item), self.shelf.get_mut(&item).unwrap());
        let unbooked = self.unbooked.entry(item).or_default();
        (*shelf, *unbooked) = (shelf.saturating_sub(*unbooked), unbooked.saturating_sub(*shelf));
        let lines = self.sales.values_mut().flat_map(|sale| &mut sale.lines);
        let mut lines: Vec<&mut Line> = lines.filter(|line| line.item == item).collect();
        lines.iter_mut().for_each(|line| line.waiting = line.waiting.min(line.due));
        let packed: u64 = lines.iter().map(|line| line.due - line.waiting).sum();
        let (mut missing, unsold) = (packed.saturating_sub(*shelf), shelf.saturating_sub(packed));
        for line in lines.iter_mut().rev() {
            let units = missing.min(line.due - line.waiting);
            (line.waiting, missing) = (line.waiting + units, missing - units);
        }
        let aside = self.aside.entry(item).or_default();
        *aside = reserved.min(unsold).min(*aside);
        let mut free = unsold - *aside;
        for line in lines {
            let units = free.min(line.waiting);
            (line.waiting, free) = (line.waiting - units, free - units);
            if !line.ships {
                let sent = line.due - line.waiting;
                (*shelf, line.due, line.kept) = (*shelf - sent, line.waiting, line.kept + sent);
            }
        }
        *aside = reserved.min(*aside + free);
        let mut holds: Vec<&mut Hold> =
            self.holds.values_mut().filter(|hold| hold.item == item).collect();
        let had: u64 = holds.iter().map(|hold| hold.units - hold.waiting).sum();
        for _ in *aside..had {
            let newest = holds.iter_mut().rfind(|hold| hold.waiting < hold.units).unwrap();
            (newest.waiting, newest.lost) = (newest.waiting + 1, newest.lost + 1);
        }
        for _ in had..*aside {
            let oldest = holds.iter_mut().find(|hold| hold.waiting > 0).unwrap();
            (oldest.waiting, oldest.lost) = (oldest.waiting - 1, oldest.lost.saturating_sub(1));
        }
    }

    pub(super) fn sell(
        &mut self,
        id: u64,
        customer: &'static str,
        lines: Vec<Line>,
        shipping_cents: u64,
    ) {
        let goods: u64 = lines.iter().map(|line| line.quantity * line.unit_cents).sum();
        let left_cents = goods + shipping_cents;
        self.bank_cents += i128::from(left_cents);
        self.sales
            .insert(id, Sale { lines, shipping_cents, left_cents, customer, ..Sale::default() });
    }

    pub(super) fn pay_back(&mut self, id: u64, cents: u64) {
        let left_cents = &mut self.sales.get_mut(&id).unwrap().left_cents;
        let cents = cents.min(*left_cents);
        *left_cents -= cents;
        self.bank_cents -= i128::from(cents);
    }

    pub(super) fn shelve(&mut self, item: u64, units: u64) {
        *self.shelf.get_mut(&item).unwrap() += units;
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Hold {
    pub(super) item: u64,
    pub(super) units: u64,
    pub(super) customer: &'static str,
    pub(super) is_counted: bool,
    /// Units that are not on the shelf, and those of them that once were.
    pub(super) waiting: u64,
    pub(super) lost: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Sale {
    pub(super) lines: Vec<Line>,
    pub(super) is_cancelled: bool,
    /// The payment less the refunds.
    pub(super) left_cents: u64,
    pub(super) label: Option<String>,
    pub(super) customer: &'static str,
    /// The units of each line in the parcels that are on their way, by log index.
    pub(super) parcels: BTreeMap<u64, Vec<u64>>,
    /// The shipping that was not paid back.
    pub(super) shipping_cents: u64,
}

#[derive(Default)]
pub(super) struct Shop {
    pub(super) shelf: BTreeMap<u64, u64>,
    /// The reserved units on the shelf.
    pub(super) aside: BTreeMap<u64, u64>,
    pub(super) bank_cents: i128,
    pub(super) commits: bool,
    pub(super) sales: BTreeMap<u64, Sale>,
    pub(super) holds: BTreeMap<u64, Hold>,
    pub(super) limits: BTreeMap<u64, u64>,
    /// Units that tills have sold before their delivery was entered.
    pub(super) unbooked: BTreeMap<u64, u64>,
    /// The expired reservations, and whether they were sold since.
    pub(super) expired: Vec<(u64, Hold, bool)>,
    pub(super) references: BTreeSet<String>,
    /// The log index of the last count of each item.
    pub(super) counted_at: BTreeMap<u64, u64>,
}
