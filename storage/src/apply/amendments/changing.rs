//! What all changes of an order share: its sale, a copy of its amendment, and the names of lines.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::checks::line_names::find_line,
    model::{
        Amendment, ItemId, LineName, Money, OrderId, Rejection, Sale, WrongState,
        credited::Credited,
    },
    state::State,
};

/// An order during its change.
pub(crate) struct Changing<'a> {
    pub(crate) state: &'a mut State,
    pub(crate) sale: Sale,
    /// A copy. [`Changing::store`] stores it.
    pub(crate) amendment: Amendment,
    pub(crate) is_cancelled: bool,
    /// What the credit notes of an imported order have taken back.
    pub(crate) credited: Credited,
    /// The client's own reference of a return or a cancellation.
    pub(crate) reference: Option<Arc<str>>,
}

/// A copy of the amendment of an order that may get units again. A closed order does not keep its
/// location from being removed, and then belongs to the pool.
pub(crate) fn amendment_to_change(state: &State, order: OrderId) -> Amendment {
    let mut amendment = state.orders.amendment_of(order);
    amendment.pickup_location.take_if(|name| state.locations().find(name).is_err());
    amendment
}

/// What a request does with the units that it names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Ship { has_left: bool },
    Cancel,
    Return,
    Refund,
}

impl Changing<'_> {
    /// Stores the amendment. Must precede changes of items, which may change open orders.
    pub(crate) fn store(&mut self) {
        self.state.amend(std::mem::take(&mut self.amendment));
    }

    /// The money that can still be refunded.
    pub(crate) fn money_left(&self) -> Money {
        self.sale.left(&self.amendment, self.is_cancelled).minus(self.credited.money)
    }

    /// The position of a line of the order.
    fn find_line(&self, place: u32, name: &LineName) -> Result<usize, Rejection> {
        let lines = self.sale.order.as_ref().map_or(&[][..], |order| &order.lines);
        let items = self.sale.sold.lines.iter().map(|line| line.item);
        find_line(self.state, items, lines, place, name)
    }

    /// The units of a request, each with its place there and the position of its line.
    ///
    /// A packer scans an item, and does not know that some of its units were added later. So these
    /// units fill the lines of that item, as far as each has room for their purpose.
    pub(crate) fn spread(
        &self,
        named: &[(LineName, u64)],
        purpose: Purpose,
    ) -> Vec<(u32, Result<usize, Rejection>, u64)> {
        let (mut found, mut rooms) = (Vec::new(), None);
        for (place, &(ref name, mut units)) in (0u32..).zip(named) {
            let mut position = self.find_line(place, name);
            if let Err(Rejection::AmbiguousLine { item, .. }) = position {
                let rooms = rooms.get_or_insert_with(|| self.rooms(purpose));
                for at in self.grown_lines(item, purpose) {
                    let taken = rooms[at].min(units);
                    rooms[at] -= taken;
                    units -= taken;
                    found.extend((taken > 0).then_some((place, Ok(at), taken)));
                    position = Ok(at);
                }
                if units == 0 && position.is_ok() {
                    continue;
                }
            }
            found.push((place, position, units));
        }
        found
    }

    /// The positions of an item's lines, unless the sale itself has kept them apart.
    fn grown_lines(&self, item: ItemId, purpose: Purpose) -> Vec<usize> {
        let positions = |sale: &Sale| -> Vec<usize> {
            (0..sale.sold.lines.len()).filter(|at| sale.sold.lines[*at].item == item).collect()
        };
        let was_clear = self.sale.parts.first().is_some_and(|first| positions(first).len() <= 1);
        let mut all = if was_clear { positions(&self.sale) } else { Vec::new() };
        if purpose == Purpose::Cancel {
            all.reverse();
        }
        // These were refunded at their cancellation, so they are the ones that come back.
        if purpose == Purpose::Return {
            all.sort_by_key(|at| !self.is_of_late_parcel(*at));
        }
        all
    }

    /// Whether a line has cancelled units that have left nevertheless.
    pub(crate) fn is_of_late_parcel(&self, position: usize) -> bool {
        let mut late = self.amendment.additions().iter().filter(|one| one.is_late_parcel);
        late.any(|one| one.index == self.sale.index_of(position))
    }

    /// The units of each line that a request can name.
    fn rooms(&self, purpose: Purpose) -> Vec<u64> {
        let sale = &self.sale;
        let rooms = sale.progress(&self.amendment).into_iter().enumerate().map(|(at, line)| {
            let unshipped = sale.cancelled_units(at, &line);
            match purpose {
                Purpose::Ship { has_left: false } => unshipped.saturating_sub(line.waiting),
                Purpose::Return if sale.ships(at) => line.shipped - line.returned,
                Purpose::Refund => {
                    sale.sold.lines[at].quantity.saturating_sub(self.refunded_units(at))
                }
                Purpose::Ship { .. } | Purpose::Return | Purpose::Cancel => unshipped,
            }
        });
        rooms.collect()
    }

    /// The units of a line that a refund or a cancellation has paid back.
    fn refunded_units(&self, at: usize) -> u64 {
        let paid = self.amendment.returns.iter().filter(|one| one.refund_cents > 0);
        let named = paid.flat_map(|one| one.subject.refunded.iter().chain(&one.subject.cancelled));
        named
            .filter(|(line, _)| *line as usize == at)
            .map(|(_, units)| *units)
            .fold(0, u64::saturating_add)
    }

    /// The units that a request names by the position of their line, each with its first place in
    /// the request.
    pub(crate) fn find_lines(
        &self,
        named: &[(LineName, u64)],
        purpose: Purpose,
    ) -> Result<BTreeMap<usize, (u32, u64)>, Rejection> {
        let mut found = BTreeMap::new();
        for (place, position, units) in self.spread(named, purpose) {
            let (_, sum) = found.entry(position?).or_insert((place, 0u64));
            *sum = sum.checked_add(units).ok_or(Rejection::Overflow)?;
        }
        Ok(found)
    }

    /// Refuses a change of a cancelled order.
    pub(crate) fn check_placed(&self) -> Result<(), Rejection> {
        match self.is_cancelled {
            true => Err(WrongState::OrderCancelled { order: self.amendment.order }.into()),
            false => Ok(()),
        }
    }
}
