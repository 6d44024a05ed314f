//! The random changes of an order, and what the shop expects of each.

use pygmy_storage::model::{ChangeOrder, Command, LineName, OrderChange, RefundAmounts};
use rand::RngExt;

use super::{ITEMS, Run, shop::Line};

impl Run {
    pub(super) fn change_order(&mut self, units: u64) {
        let skipped = self.random.random_range(0..12).min(self.shop.sales.len().saturating_sub(1));
        let Some((&id, sale)) = self.shop.sales.iter().nth_back(skipped) else { return };
        let (mut sale, refund, reason) = (sale.clone(), RefundAmounts::default(), None);
        let at = self.random.random_range(0..sale.lines.len());
        let Line { item, due, waiting, kept, quantity, ships, .. } = sale.lines[at];
        let (units, is_alone) =
            (units.div_ceil(2), sale.lines.iter().filter(|l| l.item == item).count() == 1);
        let name = match self.random.random_range(0..3) {
            0 if is_alone => LineName::Item(item),
            1 if is_alone => LineName::Sku(format!("S{item}")),
            _ => LineName::Position(u32::try_from(at).unwrap()),
        };
        let (lines, index) = (vec![(name, units)], self.store.view().index() + 1);
        // The units that reach the shelf or leave it, and the refund.
        let (mut moved, mut cents): (Vec<(u64, i64)>, u64) = (Vec::new(), 0);
        // Only the shop knows whether it has refunded a shipped unit or another one.
        let is_unclear = sale.lines.iter().any(|line| {
            line.ships
                && line.kept > 0
                && line.refunded_cents > (line.quantity - line.due - line.kept) * line.unit_cents
        });
        let left_cents = sale.left_cents;
        let stated = |cents: u64| is_unclear.then_some(cents.min(left_cents));
        let signed = |units: u64| i64::try_from(units).unwrap();
        let (name, change, is_valid) = match self.random.random_range(0..18) {
            0..=3 => {
                // Cancelled units that have left would add a line. The judge has those parcels.
                let has_undone = |l: &Line| l.item == item && l.due + l.kept < l.quantity;
                let may_grow = units > due && sale.lines.iter().any(has_undone);
                let parcel = (0..sale.lines.len()).map(|line| if line == at { units } else { 0 });
                sale.parcels.insert(index, parcel.collect());
                (sale.lines[at].due, sale.lines[at].kept) =
                    (due.saturating_sub(units), kept + units);
                moved.push((item, -signed(units)));
                match self.random.random_bool(0.8) || may_grow {
                    true => (
                        "ship",
                        OrderChange::Ship { lines, reference: None },
                        units <= due - waiting,
                    ),
                    false => (
                        "parcel",
                        OrderChange::RecordShipment { lines, reference: None },
                        ships && units <= due,
                    ),
                }
            }
            4 => {
                let parcel = sale.lines.iter().map(|line| if line.ships { line.due } else { 0 });
                sale.parcels.insert(index, parcel.collect());
                let lines = sale.lines.iter().filter(|line| line.ships);
                let is_ready =
                    lines.clone().all(|l| l.waiting == 0) && lines.clone().any(|l| l.due > 0);
                for line in sale.lines.iter_mut().filter(|line| line.ships) {
                    moved.push((line.item, -signed(line.due)));
                    (line.due, line.kept) = (0, line.kept + line.due);
                }
                ("ship all", OrderChange::Ship { lines: Vec::new(), reference: None }, is_ready)
            }
            5..=7 => {
                // Without the policy, a customer can give up units that have not arrived.
                let restock = self.random.random_bool(0.7);
                let given_up = if ships || !restock { 0 } else { units.saturating_sub(kept) };
                let back = units - given_up;
                (sale.lines[at].due, sale.lines[at].kept) =
                    (due.saturating_sub(given_up), kept.saturating_sub(back));
                moved.extend(restock.then_some((item, signed(back))));
                cents = sale.lines[at].settle(units);
                let change = OrderChange::Return { lines, restock, refund, reason };
                ("return", change, back <= kept && given_up <= due)
            }
            8 => {
                cents = units * 700;
                let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(cents), None));
                let change = OrderChange::Return { lines, restock: false, refund, reason };
                ("refund", change, cents <= sale.left_cents)
            }
            9 => {
                let keeps = sale.lines.iter().any(|line| line.ships && line.kept > 0);
                let is_valid =
                    !sale.is_cancelled && (!keeps || sale.lines.iter().any(|line| line.due > 0));
                for line in &mut sale.lines {
                    let back = if line.ships { 0 } else { std::mem::take(&mut line.kept) };
                    let units = std::mem::take(&mut line.due) + back;
                    moved.push((line.item, signed(back)));
                    cents += line.settle(units);
                }
                cents = if keeps { cents } else { sale.left_cents };
                sale.is_cancelled = true;
                let refund = RefundAmounts::new(stated(cents), None);
                ("cancel", OrderChange::Cancel { refund, reason }, is_valid)
            }
            10 => {
                let (before, after) = (sale.customer, self.customer());
                let counted = |item| {
                    let lines = sale.lines.iter().filter(|l| l.is_counted && l.item == item);
                    lines.map(|line| line.due + line.kept).sum()
                };
                let fits = (1..=ITEMS).all(|item| self.shop.allows(item, after, counted(item)));
                sale.customer = after;
                let customer = Some(Some(after.to_owned()));
                let change =
                    OrderChange::Patch { label: None, metadata: None, customer, reference: None };
                ("correct", change, fits || before == after)
            }
            12 | 13 => {
                let (line, back) = (&mut sale.lines[at], units.saturating_sub(due));
                (line.due, line.waiting, line.kept) = (
                    due.saturating_sub(units),
                    waiting.saturating_sub(units),
                    kept.saturating_sub(back),
                );
                moved.push((item, signed(back)));
                // The money may follow in a step of its own.
                let given = self.random.random_bool(0.3).then_some(0);
                cents = given.unwrap_or_else(|| line.settle(units));
                let change = OrderChange::CancelUnits {
                    lines,
                    refund: RefundAmounts::new(given.or(stated(cents)), None),
                    reason,
                };
                ("cancel units", change, back <= if ships { 0 } else { kept })
            }
            14 | 15 => {
                let has_shipping = self.random.random_bool(0.3);
                cents = sale.lines[at].refund(units, quantity);
                cents += if has_shipping { std::mem::take(&mut sale.shipping_cents) } else { 0 };
                let change =
                    OrderChange::Refund { lines, has_shipping, reference: None, refund, reason };
                ("refund units", change, units <= quantity && cents.min(sale.left_cents) > 0)
            }
            16 | 17 => {
                let (shipment, parcel) = sale.parcels.pop_first().unwrap_or_default();
                let is_valid = !sale.is_cancelled && !parcel.is_empty();
                for (line, units) in sale.lines.iter_mut().zip(parcel) {
                    // Returned units are on the shelf already.
                    let units = units.min(line.kept);
                    (line.due, line.kept) = (line.due + units, line.kept - units);
                    // The parcel has never left, so a later count has its units.
                    if self.shop.counted_at.get(&line.item) < Some(&shipment) {
                        line.waiting += units;
                        moved.push((line.item, signed(units)));
                    }
                }
                ("unship", OrderChange::Unship { shipment }, is_valid)
            }
            _ => {
                sale.label = (units > 1).then(|| format!("label {}", item % 2));
                let (label, metadata) = (Some(sale.label.clone()), None);
                (
                    "label",
                    OrderChange::Patch { label, metadata, customer: None, reference: None },
                    true,
                )
            }
        };
        let version = self.store.view().full_order(id).unwrap().unwrap().version();
        let wanted = [None, None, Some(version), Some(version), Some(version - 1)];
        let wanted = wanted[self.random.random_range(0..wanted.len())];
        let command = Command::ChangeOrder(ChangeOrder::new(id, wanted, change));
        if self.send(name, command, is_valid && wanted.is_none_or(|one| one == version)).is_some() {
            self.shop.sales.insert(id, sale);
            self.shop.pay_back(id, cents);
            for (item, units) in moved {
                // `share_shelf` takes those that have left from the shelf, as far as it has them.
                let sums = if units < 0 { &mut self.shop.unbooked } else { &mut self.shop.shelf };
                *sums.entry(item).or_default() += units.unsigned_abs();
            }
        }
    }
}
