//! Decides which part of an order earlier imports have booked, so that files may overlap.
//!
//! The sale and each refund are recognized by themselves. An import cannot be taken back, so a row
//! that is neither clearly booked nor clearly new refuses its order.

use std::collections::{BTreeMap, BTreeSet};

use super::booked::{differ, discount_cents, is_full, is_undated};
use crate::model::{
    BookedRow, Likeness, LogTimeMs, Money, Order, OrderId, PastChange, PastLine, PastOrder,
    PastRefund, PastRefusal, RefundAmounts, RowKind, SAME_ORDER_MS,
};

/// Begins the reference of a credit note that has further refunds of a stored sale.
pub(crate) const REFERENCE_TO_SALE: &str = "order ";

/// The reference of the credit notes of a stored sale.
pub(crate) fn reference_to_sale(sale: OrderId) -> String {
    format!("{REFERENCE_TO_SALE}{sale}")
}

const MINUTE_MS: u64 = 60 * 1000;
/// Time zones are multiples of this, and at most [`ZONE_MS_MAX`] from UTC.
const ZONE_STEP_MS: u64 = 15 * MINUTE_MS;
const ZONE_MS_MAX: u64 = 14 * 60 * MINUTE_MS;

/// What lies between two times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gap {
    /// Less than a minute, because a spreadsheet drops the seconds.
    None,
    /// The offset of a time zone.
    Zone,
    Hours,
    /// More than any such offset, but one of the two times may be the date of the other.
    Day,
    Far,
}

pub(crate) fn gap(one_ms: LogTimeMs, other_ms: LogTimeMs) -> Gap {
    match one_ms.abs_diff(other_ms) {
        ..MINUTE_MS => Gap::None,
        ms @ ..=ZONE_MS_MAX if ms.is_multiple_of(ZONE_STEP_MS) => Gap::Zone,
        ms if ms <= ZONE_MS_MAX => Gap::Hours,
        ms if ms <= SAME_ORDER_MS => Gap::Day,
        _ => Gap::Far,
    }
}

/// The part of an order that the store lacks.
pub(crate) enum Missing {
    Nothing,
    All,
    /// The order without the refunds that the store has.
    Sale(PastOrder),
    /// A credit note with the refunds that the store lacks.
    Refunds(PastOrder),
}

/// The offsets by which the sales of an import differ from their earlier import, because the file
/// is now read in another time zone. Its refunds differ by these, too.
pub(crate) struct ZoneShifts(BTreeSet<u64>);

impl ZoneShifts {
    pub(crate) fn of<'a>(orders: impl Iterator<Item = (&'a PastOrder, &'a [BookedRow])>) -> Self {
        let shifts = orders.filter(|(past, _)| !past.is_credit_note).filter_map(|(past, rows)| {
            let sales = rows.iter().filter(|row| row.is_sale() && row.likeness == Likeness::Same);
            let at_ms = sales.map(|row| row.at_ms).min_by_key(|ms| gap(*ms, past.placed_ms))?;
            (gap(at_ms, past.placed_ms) == Gap::Zone).then(|| past.placed_ms.wrapping_sub(at_ms))
        });
        Self(shifts.collect())
    }
}

/// `whole`: the order as it would be stored if it were new.
pub(crate) fn missing(
    past: &PastOrder,
    whole: &Order,
    rows: &[BookedRow],
    channels: &[(OrderId, String)],
    shifts: &ZoneShifts,
) -> Result<Missing, PastRefusal> {
    if is_full(rows, past) {
        let refusal =
            if past.numbers_repeat { PastRefusal::Differs } else { PastRefusal::Resembles };
        return Err(refusal(rows[0].order));
    }
    let rows = &without_namesakes(past, rows)?;
    let refunds = whole.imported.as_ref().map_or(&[][..], |imported| &imported.refunds);
    let has_sale = !past.is_credit_note || refunds.is_empty();
    let sale = if has_sale { find_sale(past, whole.paid(), rows)? } else { None };
    // A channel never makes a row new: it may be mistyped, and goods come back to any till.
    let channel = match sale {
        Some(sale) => channels.iter().find(|one| one.0 == sale.order).map(|one| &one.1),
        None => past.channel.as_ref(),
    };
    if let Some(sale) = sale.filter(|_| differ(channel, past.channel.as_ref())) {
        return Err(PastRefusal::InOtherChannel(sale.order));
    }
    let mut unmatched: Vec<&BookedRow> = rows.iter().filter(|row| !row.is_sale()).collect();
    let mut new: Vec<_> = past.sorted_refunds().into_iter().zip(refunds).collect();
    // The refunds of a sale that is read with another time have other times, too.
    let is_moved = sale.is_some_and(|sale| gap(sale.at_ms, past.placed_ms) > Gap::None);
    let may_move = |refund: &PastRefund, row: &BookedRow| match has_sale {
        true => is_moved,
        false => {
            past.date_alone_ms == Some(row.at_ms)
                || shifts.0.contains(&refund.at_ms.wrapping_sub(row.at_ms))
        }
    };
    for most in [Gap::None, Gap::Zone, Gap::Day] {
        new.retain(|(_, refund)| {
            let place = unmatched.iter().position(|row| {
                is_equal(refund, row)
                    && gap(row.at_ms, refund.at_ms) <= most
                    && (most == Gap::None || may_move(refund, row))
            });
            place.map(|place| unmatched.remove(place)).is_none()
        });
    }
    let other_sales = rows.iter().filter(|row| row.is_sale() && Some(*row) != sale);
    let others = || unmatched.iter().copied().chain(other_sales.clone());
    for (change, refund) in &new {
        if let Some(BookedRow {
            order, kind: RowKind::Sale { is_refunded_since: true, .. }, ..
        }) = sale
        {
            return Err(PastRefusal::MayBeRefunded(*order));
        }
        let new = NewRefund { past, sale, refund, is_undated: is_undated(past, change) };
        others().try_for_each(|row| new.check(row))?;
    }
    let is_sale_new = has_sale && sale.is_none();
    let discount = if is_sale_new { discount_cents(past) } else { 0 };
    if let Some(row) =
        unmatched.iter().find(|row| may_be_discount(past.placed_ms, discount, row.at_ms, row.money))
    {
        return Err(PastRefusal::MayBeRefunded(row.order));
    }
    if sale.is_none() && new.len() == refunds.len() {
        return Ok(Missing::All);
    }
    // An amount that the file leaves open depends on the refunds before it.
    let with_amounts = new.iter().map(|(change, PastRefund { money, .. })| PastChange {
        refund: RefundAmounts::new(Some(money.cents), Some(money.tax_cents)),
        ..(*change).clone()
    });
    let rest = || PastOrder { refunds: with_amounts.collect(), searched: None, ..past.clone() };
    Ok(match is_sale_new {
        true => Missing::Sale(rest()),
        false if new.is_empty() => Missing::Nothing,
        false => {
            Missing::Refunds(PastOrder { channel: channel.cloned(), ..credit_note(rest(), sale) })
        }
    })
}

/// The rows without those of the other orders that have this number in the source.
fn without_namesakes(past: &PastOrder, rows: &[BookedRow]) -> Result<Vec<BookedRow>, PastRefusal> {
    let mut rows = rows.to_vec();
    for &(at_ms, cents) in &past.namesakes {
        let is_there = |row: &BookedRow| {
            row.is_sale() != past.is_credit_note && gap(row.at_ms, at_ms) == Gap::None
        };
        match rows.iter().position(|row| is_there(row) && has_amount(row, cents)) {
            Some(place) => _ = rows.remove(place),
            // An earlier import may have read the rows of both orders as one.
            None => {
                if let Some(row) = rows.iter().find(|row| is_there(row)) {
                    return Err(PastRefusal::Differs(row.order));
                }
            }
        }
    }
    Ok(rows)
}

/// The stored sale that an order is.
fn find_sale<'a>(
    past: &PastOrder,
    paid: Money,
    rows: &'a [BookedRow],
) -> Result<Option<&'a BookedRow>, PastRefusal> {
    let is_same = |row: &BookedRow| row.likeness == Likeness::Same && row.money == paid;
    let mut sales: Vec<_> = rows.iter().filter(|row| row.is_sale()).collect();
    sales.sort_by_key(|row| (gap(row.at_ms, past.placed_ms), !is_same(row)));
    if let Some(row) = sales.iter().find(|row| past.date_alone_ms == Some(row.at_ms)) {
        return if is_same(row) { Ok(Some(row)) } else { Err(PastRefusal::Differs(row.order)) };
    }
    for row in sales {
        let is_near_misread = past.misread_ms.is_some_and(|ms| gap(ms, row.at_ms) < Gap::Far);
        let is_other = row.likeness == Likeness::Other;
        match (gap(row.at_ms, past.placed_ms), is_same(row), past.numbers_repeat) {
            (Gap::None, true, _) | (Gap::Zone, true, false) => return Ok(Some(row)),
            (Gap::None, ..) | (Gap::Zone, true, true) => {
                return Err(PastRefusal::Differs(row.order));
            }
            (Gap::Far, ..) if !is_near_misread => {}
            (Gap::Far, true, _) if is_at_misread(past, row) => {
                return Err(PastRefusal::Misread(row.order));
            }
            (Gap::Day | Gap::Far, ..) if is_other => {}
            (.., true) => {}
            (.., false) => return Err(PastRefusal::Resembles(row.order)),
        }
    }
    Ok(None)
}

fn is_at_misread(past: &PastOrder, row: &BookedRow) -> bool {
    past.misread_ms.is_some_and(|ms| gap(ms, row.at_ms) <= Gap::Zone)
}

/// A file without the sale may show a refund without its tax.
fn has_amount(row: &BookedRow, cents: u64) -> bool {
    let net_cents = row.money.cents.saturating_sub(row.money.tax_cents);
    cents == row.money.cents || !row.is_sale() && cents == net_cents
}

fn is_equal(PastRefund { money, .. }: &PastRefund, row: &BookedRow) -> bool {
    row.likeness != Likeness::Other
        && (money.cents == row.money.cents || money.tax_cents == 0 && has_amount(row, money.cents))
}

/// A negative row soon after a sale is read as its discount, and in a file without that sale as a
/// refund.
fn may_be_discount(
    sold_ms: LogTimeMs,
    discount_cents: u64,
    at_ms: LogTimeMs,
    refund: Money,
) -> bool {
    gap(sold_ms, at_ms) < Gap::Far
        && (1..=discount_cents).contains(&refund.cents.saturating_sub(refund.tax_cents))
}

/// A refund that no stored one equals.
struct NewRefund<'a> {
    past: &'a PastOrder,
    /// Its sale, if that is both in the file and in the store.
    sale: Option<&'a BookedRow>,
    refund: &'a PastRefund,
    is_undated: bool,
}

impl NewRefund<'_> {
    /// Refuses it if a stored row that the order does not account for may include it.
    fn check(&self, row: &BookedRow) -> Result<(), PastRefusal> {
        let Self { past, refund, .. } = *self;
        let in_other_form = PastRefusal::MayBeRefunded(row.order);
        if let RowKind::Sale { discount_cents, .. } = row.kind {
            let is_doubtful =
                may_be_discount(row.at_ms, discount_cents, refund.at_ms, refund.money);
            return if is_doubtful { Err(in_other_form) } else { Ok(()) };
        }
        match (gap(row.at_ms, refund.at_ms), is_equal(refund, row)) {
            (Gap::None, _) | (Gap::Zone, true) => Err(in_other_form),
            _ if past.date_alone_ms == Some(row.at_ms) || self.may_overlap(row) => {
                Err(in_other_form)
            }
            (_, true) if past.is_credit_note && is_at_misread(past, row) => {
                Err(PastRefusal::Misread(row.order))
            }
            (Gap::Hours | Gap::Day, true) if !past.numbers_repeat => {
                Err(PastRefusal::Resembles(row.order))
            }
            _ => Ok(()),
        }
    }

    /// Some shops export only the sum of the refunds so far. A file with a sale has all its refunds
    /// up to some date, so if the store has another one, either may be such a sum.
    fn may_overlap(&self, row: &BookedRow) -> bool {
        let Self { past, sale, refund, is_undated } = *self;
        let is_of_sale = sale.is_some_and(|sale| {
            [sale.at_ms, past.placed_ms].iter().any(|ms| gap(*ms, row.order_ms) == Gap::None)
        });
        let last_ms = if is_undated { LogTimeMs::MAX } else { refund.at_ms };
        match row.kind {
            _ if is_of_sale => true,
            _ if past.numbers_repeat => false,
            RowKind::UndatedRefund => past.is_credit_note && row.money.cents >= refund.money.cents,
            RowKind::RefundOfCreditNote => {
                !past.is_credit_note && (past.placed_ms..=last_ms).contains(&row.at_ms)
            }
            RowKind::RefundOfSale | RowKind::Sale { .. } => false,
        }
    }
}

/// An order that costs nothing, with the refunds of another one and the units that they return. The
/// record of the stored sale cannot take them, because it never changes. The credit note has the
/// date of the sale, which tells later imports that the two belong together.
fn credit_note(mut past: PastOrder, sale: Option<&BookedRow>) -> PastOrder {
    let (mut lines, mut places) = (Vec::<PastLine>::new(), BTreeMap::new());
    for (position, units) in past.refunds.iter_mut().flat_map(|refund| &mut refund.lines) {
        let place = *places.entry(*position).or_insert_with(|| {
            let PastLine { item, sku, title, unit_price_cents, catalog_price_cents, .. } =
                past.lines[*position as usize].clone();
            let catalog_price_cents = catalog_price_cents.or(Some(unit_price_cents));
            lines.push(PastLine { item, sku, title, catalog_price_cents, ..PastLine::default() });
            lines.len() - 1
        });
        lines[place].quantity += *units;
        *position = u32::try_from(place).expect("the returned lines are limited");
    }
    if lines.is_empty() {
        let title = Some("Refund".to_owned());
        lines.push(PastLine { title, quantity: 1, ..PastLine::default() });
    }
    // The sale has the personal data, unless they were erased. They must not come back.
    past.refunds.iter_mut().for_each(|refund| refund.reason = None);
    PastOrder {
        reference: sale.map(|sale| reference_to_sale(sale.order)),
        number: past.number,
        exported_index: past.exported_index,
        placed_ms: past.placed_ms,
        currency: past.currency,
        refunds: past.refunds,
        location: past.location,
        is_credit_note: true,
        lines,
        ..PastOrder::default()
    }
}
