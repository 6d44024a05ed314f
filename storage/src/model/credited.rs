//! What the credit notes of later imports have taken back of an imported sale.

use super::{EntryKind, Money, Order, OrderLine};

/// The sum of the credit notes of a sale.
#[derive(Clone, Debug, Default)]
pub(crate) struct Credited {
    pub(crate) money: Money,
    /// The returned or cancelled units, by the position of their line in the sale.
    units: Vec<u64>,
}

impl Credited {
    pub(crate) fn units(&self, position: usize) -> u64 {
        self.units.get(position).copied().unwrap_or(0)
    }

    pub(crate) fn add(&mut self, sale: &Order, note: &Order) {
        let Some(imported) = note.imported.as_ref().filter(|_| note.is_credit_note()) else {
            return;
        };
        let refunds = &imported.refunds;
        self.units.resize(sale.lines.len(), 0);
        self.money = refunds.iter().fold(self.money, |sum, refund| sum.plus(refund.money));
        if refunds.iter().any(|refund| refund.kind == EntryKind::Cancellation) {
            self.units = sale.lines.iter().map(|line| line.quantity).collect();
        } else if refunds.iter().any(|refund| matches!(refund.kind, EntryKind::Return(_))) {
            note.lines.iter().for_each(|returned| self.add_units(sale, returned));
        }
    }

    /// The files may have the lines in different sequences, so the units fill the lines of their
    /// goods.
    fn add_units(&mut self, sale: &Order, returned: &OrderLine) {
        let mut left = returned.quantity;
        for (sold, credited) in sale.lines.iter().zip(&mut self.units) {
            if is_same_goods(sold, returned) {
                let taken = left.min(sold.quantity - *credited);
                *credited += taken;
                left -= taken;
            }
        }
    }
}

fn is_same_goods(sold: &OrderLine, returned: &OrderLine) -> bool {
    match (sold.sku(), returned.sku()) {
        (Some(sold), Some(returned)) => sold == returned,
        _ if sold.item != 0 && returned.item != 0 => sold.item == returned.item,
        _ => sold.title == returned.title,
    }
}
