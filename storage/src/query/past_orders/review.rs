//! The proposer's closer look at a stored order that has the number of an imported one.
//!
//! The rules of [`booked`] and [`overlap`](crate::apply::past_orders::overlap) run in `apply`, so
//! they are fixed by their feature level. The result of these rules travels in the log entry, so
//! any version may improve them. They change and add rows, and must never remove one: a replica
//! that has packed the order would offer it again and restore the row, and a replica with it in
//! memory would not.

use std::collections::BTreeSet;

use crate::{
    Result,
    apply::past_orders::{
        booked::{self, Name, UNDATED_MS_MAX},
        overlap::{Gap, REFERENCE_TO_SALE, gap},
    },
    model::{
        BookedRow, EntryKind, FullOrder, Known, Likeness, LogTimeMs, Money, Order, OrderId,
        PastOrder, RowKind,
    },
    query::View,
};

/// An order of the import or of the store, in the terms in which the two are compared.
struct Side<'a> {
    placed_ms: LogTimeMs,
    /// Whether its file had the sale of its refunds.
    has_sale: bool,
    refunds: Vec<Refund<'a>>,
}

struct Refund<'a> {
    at_ms: LogTimeMs,
    is_cancellation: bool,
    /// `None` if it follows from the sale.
    money: Option<Money>,
    goods: BTreeSet<Name<'a>>,
    /// The price of the goods before any discount.
    goods_cents: u64,
}

impl<'a> Side<'a> {
    fn of_both(wanted: &'a PastOrder, stored: &'a FullOrder) -> [Self; 2] {
        let order = &*stored.order;
        let [given_names, stored_names] = booked::named_units(wanted, order);
        let given = wanted.refunds.iter().map(|one| {
            let tax_cents = one.refund.tax_cents.unwrap_or(0);
            let money = one.refund.cents.map(|cents| Money { cents, tax_cents });
            let goods = one.lines.iter().filter_map(|&(at, units)| {
                let price = wanted.lines.get(at as usize)?.unit_price_cents;
                Some((given_names[at as usize].0, price.saturating_mul(units)))
            });
            Refund::new(one.at_ms, one.is_cancellation, money, goods)
        });
        let mut returns = stored.returns().iter();
        let booked = order.imported.iter().flat_map(|imported| &imported.refunds).map(|one| {
            let is_cancellation = one.kind == EntryKind::Cancellation;
            let record = if is_cancellation { None } else { returns.next() };
            let lines = record.into_iter().flat_map(|one| one.positions.iter().zip(&one.lines));
            let goods = lines.map(|(&at, &(_, units))| {
                let price = order.lines[at as usize].unit_price_cents;
                (stored_names[at as usize].0, price.saturating_mul(units))
            });
            Refund::new(one.at_ms, is_cancellation, Some(one.money), goods)
        });
        let has_sale = !order.is_credit_note()
            || order.reference.as_deref().is_some_and(|text| text.starts_with(REFERENCE_TO_SALE));
        [
            Self {
                placed_ms: wanted.placed_ms,
                has_sale: !wanted.is_credit_note,
                refunds: given.collect(),
            },
            Self { placed_ms: order.date_ms(), has_sale, refunds: booked.collect() },
        ]
    }

    /// Whether the money may have been paid at another time than the refund says.
    fn is_loose(&self, refund: &Refund<'_>) -> bool {
        refund.at_ms == self.placed_ms
            || self.refunds.iter().any(|one| one.is_cancellation && one.at_ms == refund.at_ms)
    }

    /// Whether a refund at this time may have a row of an earlier sale. A file without that sale
    /// books the row on this one, as money without goods.
    fn may_have_stray_row(&self, at_ms: LogTimeMs) -> bool {
        self.near(at_ms).any(|one| !self.is_loose(one) && one.net_cents() > one.goods_cents)
    }

    fn near(&self, at_ms: LogTimeMs) -> impl Iterator<Item = &Refund<'a>> {
        self.refunds.iter().filter(move |one| gap(one.at_ms, at_ms) < Gap::Far)
    }

    /// Whether one of its refunds may include that of a credit note with a later date.
    fn may_include(&self, own: &Refund<'a>, note: &Refund<'a>) -> bool {
        let is_in_reach = match note.at_ms.checked_sub(self.placed_ms) {
            None => false,
            Some(later_ms) if self.has_sale => later_ms <= UNDATED_MS_MAX && self.is_loose(own),
            // Rows of several times are one refund if an amount of their order joins them.
            Some(_) => gap(own.at_ms, note.at_ms) < Gap::Far && own.goods.len() > note.goods.len(),
        };
        is_in_reach
            && !own.has_other_goods(note)
            && own.money.is_none_or(|money| money.cents >= note.net_cents())
    }
}

impl<'a> Refund<'a> {
    fn new(
        at_ms: LogTimeMs,
        is_cancellation: bool,
        money: Option<Money>,
        goods: impl Iterator<Item = (Name<'a>, u64)>,
    ) -> Self {
        let (goods, cents): (_, Vec<_>) = goods.unzip();
        let goods_cents = cents.into_iter().fold(0, u64::saturating_add);
        Self { at_ms, is_cancellation, money, goods, goods_cents }
    }

    fn net_cents(&self) -> u64 {
        self.money.map_or(0, |money| money.cents.saturating_sub(money.tax_cents))
    }

    fn has_other_goods(&self, other: &Self) -> bool {
        !self.goods.is_empty() && !other.goods.is_empty() && self.goods.is_disjoint(&other.goods)
    }
}

/// A row that equals no refund, so it refuses a new one at its time.
fn doubt(order: OrderId, at_ms: LogTimeMs) -> BookedRow {
    let (money, kind, likeness) = (Money::default(), RowKind::RefundOfSale, Likeness::Other);
    BookedRow { order, order_ms: LogTimeMs::MAX, at_ms, money, kind, likeness }
}

/// A row without any effect.
fn dismissed(order: OrderId) -> BookedRow {
    doubt(order, LogTimeMs::MAX)
}

/// Reviews the rows that [`booked::add`] has just added for an order. May wait for the disk.
pub(super) fn stored_order(
    view: &View,
    wanted: &PastOrder,
    order: &Order,
    rows: &mut Vec<BookedRow>,
) -> Result<()> {
    let first = rows.partition_point(|row| row.order < order.id);
    if let Some(sale) = rows.get_mut(first).filter(|row| row.is_sale())
        && sale.likeness == Likeness::Same
        && !is_at_date(wanted, order)
        && has_other_titles(wanted, order)
    {
        sale.likeness = Likeness::Similar;
    }
    if wanted.refunds.is_empty()
        || order.imported.as_ref().is_none_or(|imported| imported.refunds.is_empty())
        || wanted.numbers_repeat && first == rows.len()
    {
        return Ok(());
    }
    let Some(full) = view.full_order(order.id)? else { return Ok(()) };
    let [given, stored] = &Side::of_both(wanted, &full);
    let of_other_customer = booked::differ(wanted.customer.as_deref(), order.customer.as_deref());
    let of_other_sale = given.has_sale && stored.has_sale && is_other_sale(wanted, order);
    let later = if given.placed_ms > stored.placed_ms { given } else { stored };
    for row in rows[first..].iter_mut().filter(|row| !row.is_sale()) {
        let at_ms = row.at_ms;
        let may_be_shared = later.may_have_stray_row(at_ms)
            || booked::discount_cents(wanted) > 0 && gap(wanted.placed_ms, at_ms) < Gap::Far;
        let mut own = stored.refunds.iter().filter(|one| one.at_ms == at_ms);
        let has_other_goods = given.near(at_ms).next().is_some()
            && own.all(|own| given.near(at_ms).all(|one| one.has_other_goods(own)));
        if of_other_sale && (of_other_customer || !may_be_shared) {
            *row = dismissed(order.id);
        } else if of_other_sale || of_other_customer || has_other_goods {
            row.likeness = Likeness::Other;
        }
    }
    // With repeated numbers, a row of another day says nothing about this order.
    if !wanted.numbers_repeat && !is_namesake(wanted, order) {
        for at_ms in included_refunds(given, stored) {
            rows.extend((!booked::is_full(rows, wanted)).then(|| doubt(order.id, at_ms)));
        }
    }
    Ok(())
}

/// The times of the given refunds that may include a stored one of another time, or be part of it.
fn included_refunds<'a>(given: &Side<'a>, stored: &Side<'a>) -> Vec<LogTimeMs> {
    let is_given =
        |own: &&Refund<'_>| given.near(own.at_ms).any(|one| gap(one.at_ms, own.at_ms) == Gap::None);
    let others: Vec<_> = stored.refunds.iter().filter(|own| !is_given(own)).collect();
    let doubtful = given.refunds.iter().filter(|one| {
        others.iter().any(|own| {
            !given.has_sale && stored.may_include(own, one)
                || !stored.has_sale && given.may_include(one, own)
        })
    });
    doubtful.map(|one| one.at_ms).collect()
}

fn is_at_date(wanted: &PastOrder, order: &Order) -> bool {
    gap(wanted.placed_ms, order.date_ms()) == Gap::None
        || wanted.date_alone_ms == Some(order.date_ms())
}

fn is_namesake(wanted: &PastOrder, order: &Order) -> bool {
    wanted.namesakes.iter().any(|(at_ms, _)| gap(*at_ms, order.date_ms()) == Gap::None)
}

/// Whether the sale of a stored order is never taken for the wanted one.
fn is_other_sale(wanted: &PastOrder, order: &Order) -> bool {
    match gap(wanted.placed_ms, order.date_ms()) {
        _ if is_at_date(wanted, order) => false,
        _ if is_namesake(wanted, order) => true,
        Gap::Far => true,
        // The further refunds of a sale may have come from a file in another time zone.
        _ if order.is_credit_note() => false,
        Gap::None | Gap::Zone => wanted.numbers_repeat,
        Gap::Hours | Gap::Day => true,
    }
}

/// If only one of two orders has SKUs, nothing but their titles can tell them apart.
fn has_other_titles(wanted: &PastOrder, order: &Order) -> bool {
    let stored: BTreeSet<&str> = order.lines.iter().map(|line| &*line.title).collect();
    let mut given = wanted.lines.iter().filter_map(|line| line.title.as_deref());
    wanted.lines.iter().any(|line| line.sku.is_some())
        != order.lines.iter().any(|line| line.sku.is_some())
        && given.any(|title| !stored.contains(title))
}

/// Adds what can change in the stored orders, so that no search keeps it. May wait for the disk.
pub(super) fn later_changes(view: &View, wanted: &PastOrder, found: &mut Known) -> Result<()> {
    let Some(rows) = found.rows.as_mut().filter(|_| !wanted.refunds.is_empty()) else {
        return Ok(());
    };
    if let Some(own) = &found.order {
        if view.full_order(own.id)?.is_some_and(|own| is_behind_export(&own, wanted)) {
            let kind = RowKind::Sale { discount_cents: 0, is_refunded_since: false };
            rows.insert(0, BookedRow { kind, ..doubt(own.id, wanted.placed_ms) });
            found.order = None;
        }
        return Ok(());
    }
    let booked = || rows.iter().filter(|row| !row.is_sale() && row.likeness != Likeness::Other);
    if wanted.refunds.len() <= booked().count()
        && wanted.refunds.iter().all(|one| booked().any(|row| row.at_ms == one.at_ms))
    {
        return Ok(());
    }
    for row in rows.iter_mut().filter(|row| gap(row.at_ms, wanted.placed_ms) < Gap::Far) {
        if let RowKind::Sale { is_refunded_since, .. } = &mut row.kind
            && let Some(stored) = view.full_order(row.order)?
        {
            let returns = stored.returns().iter().map(|one| one.index);
            let mut indexes = returns.chain(stored.cancellation.as_ref().map(|one| one.index));
            *is_refunded_since = indexes.any(|index| index > stored.order.index);
        }
    }
    Ok(())
}

/// Whether the store's own export has refunds that a restore has lost since.
fn is_behind_export(own: &FullOrder, exported: &PastOrder) -> bool {
    let returned = own.returns().iter().map(|one| one.refund_cents);
    let stored = returned.chain(own.cancel_refund().map(|money| money.cents));
    let given = exported.refunds.iter().filter_map(|one| one.refund.cents);
    own.cancellation.is_none() && exported.refunds.iter().any(|one| one.is_cancellation)
        || stored.fold(0, u64::saturating_add) < given.fold(0, u64::saturating_add)
}
