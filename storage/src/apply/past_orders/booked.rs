//! The rows of the journal that earlier imports have booked under the number of an order.

use std::ops::Range;

use crate::model::{
    BookedRow, EntryKind, Imported, ImportedKind, ItemId, Likeness, LogTimeMs, Order, PastChange,
    PastOrder, RowKind, same_dates,
};

/// The most rows for an order, besides one for each of its refunds. They travel in its log entry.
const ROWS_MAX: usize = 32;
/// The most that a refund without a date is taken to be later than its sale.
pub(crate) const UNDATED_MS_MAX: u64 = 400 * 24 * 60 * 60 * 1000;

/// Whether rows may be missing because of the limit.
pub(crate) fn is_full(rows: &[BookedRow], wanted: &PastOrder) -> bool {
    rows.len() > ROWS_MAX + wanted.refunds.len()
}

pub(crate) fn is_undated(wanted: &PastOrder, refund: &PastChange) -> bool {
    !wanted.is_credit_note && refund.at_ms == wanted.placed_ms && refund.lines.is_empty()
}

pub(crate) fn discount_cents(wanted: &PastOrder) -> u64 {
    wanted.charge.map_or(0, |charge| charge.discount_cents)
}

/// The dates of the stored rows that can be the refunds or the discount of an order.
pub(crate) fn refund_dates(wanted: &PastOrder) -> Option<Range<LogTimeMs>> {
    let discount = (discount_cents(wanted) > 0).then_some(wanted.placed_ms);
    let last_ms = wanted.refunds.iter().map(|refund| refund.at_ms).chain(discount).max()?;
    // With repeated numbers, a distant row says nothing about this order.
    let reach = |is_needed| if is_needed && !wanted.numbers_repeat { UNDATED_MS_MAX } else { 0 };
    let has_undated = wanted.refunds.iter().any(|refund| is_undated(wanted, refund));
    let start = same_dates(wanted.placed_ms).start.saturating_sub(reach(wanted.is_credit_note));
    Some(start..same_dates(last_ms).end.saturating_add(reach(has_undated)))
}

/// Adds the rows of a stored order that has the number of the wanted one.
pub(crate) fn add(
    rows: &mut Vec<BookedRow>,
    wanted: &PastOrder,
    order: &Order,
    imported: &Imported,
    sees_customers: bool,
) {
    let order_ms = imported.placed_ms;
    let mut dates = wanted.misread_ms.into_iter().chain([wanted.placed_ms]);
    let is_near = dates.any(|ms| same_dates(ms).contains(&order_ms));
    let likeness = std::cell::LazyCell::new(|| likeness(wanted, order, sees_customers));
    let mut push = |at_ms, money, kind, likeness| {
        if !is_full(rows, wanted) {
            rows.push(BookedRow { order: order.id, order_ms, at_ms, money, kind, likeness });
        }
    };
    let has_sale = imported.kind != ImportedKind::CreditNote || imported.refunds.is_empty();
    let (dates, charged) = (refund_dates(wanted), order.charged.as_ref());
    let discount_cents = charged.map_or(0, |paid| paid.order.discount_cents);
    let near_refund = |refund: &PastChange| same_dates(refund.at_ms).contains(&order_ms);
    let may_have_refund = discount_cents > 0
        && dates.as_ref().is_some_and(|dates| dates.contains(&order_ms))
        && wanted.refunds.iter().any(near_refund);
    if has_sale && (is_near || may_have_refund) {
        let kind = RowKind::Sale { discount_cents, is_refunded_since: false };
        push(order_ms, order.paid(), kind, *likeness);
    }
    let Some(dates) = dates else { return };
    for refund in imported.refunds.iter().filter(|one| is_near || dates.contains(&one.at_ms)) {
        let has_goods = matches!(refund.kind, EntryKind::Return(_));
        let kind = match order.is_credit_note() {
            true => RowKind::RefundOfCreditNote,
            false if refund.at_ms == order_ms && !has_goods => RowKind::UndatedRefund,
            false => RowKind::RefundOfSale,
        };
        // The lines of a sale say nothing about a refund without goods.
        let likeness = if wanted.is_credit_note && has_goods { *likeness } else { Likeness::Same };
        push(refund.at_ms, refund.money, kind, likeness);
    }
}

/// Whether the file says that a sale which another channel has reported only shares its number.
pub(crate) fn only_shares_number(wanted: &PastOrder, reported: &Order) -> bool {
    let is_near = same_dates(wanted.placed_ms).contains(&reported.source.time(reported.placed_ms));
    wanted.numbers_repeat
        && differ(wanted.channel.as_deref(), reported.source.channel.as_deref())
        && !(is_near && likeness(wanted, reported, true) == Likeness::Same)
}

pub(crate) fn differ<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

fn likeness(wanted: &PastOrder, order: &Order, sees_customers: bool) -> Likeness {
    let [mut given, mut stored] = named_units(wanted, order);
    given.sort_unstable();
    stored.sort_unstable();
    let is_stored = |name: &Name<'_>| stored.binary_search_by(|(own, _)| own.cmp(name)).is_ok();
    let customer = order.customer.as_deref().filter(|_| sees_customers);
    if given == stored
        && !differ(wanted.customer.as_deref(), customer)
        && !differ(wanted.currency, order.currency)
    {
        Likeness::Same
    } else if given.iter().any(|(name, _)| is_stored(name)) {
        Likeness::Similar
    } else {
        Likeness::Other
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Name<'a> {
    Text(&'a str),
    Item(ItemId),
    Unknown,
}

/// The lines of both orders, named by what both have. The catalog may have filled in the
/// number and the title of a stored line, and may have changed since.
pub(crate) fn named_units<'a>(
    wanted: &'a PastOrder,
    order: &'a Order,
) -> [Vec<(Name<'a>, u64)>; 2] {
    let given_skus = wanted.lines.iter().any(|line| line.sku.is_some());
    let stored_skus = order.lines.iter().any(|line| line.sku.is_some());
    let without_sku = || wanted.lines.iter().filter(|line| line.sku.is_none());
    let by_item = without_sku().all(|line| line.item.is_some_and(|id| id > 0));
    let by_title = without_sku().all(|line| line.title.is_some());
    let name = |sku, item: Option<ItemId>, title: Option<&'a str>| match (sku, item, title) {
        _ if given_skus != stored_skus => Name::Unknown,
        (Some(sku), ..) => Name::Text(sku),
        (_, Some(item), _) if by_item => Name::Item(item),
        (.., Some(title)) if by_title => Name::Text(title),
        _ => Name::Unknown,
    };
    let given = (wanted.lines.iter())
        .map(|line| (name(line.sku.as_deref(), line.item, line.title.as_deref()), line.quantity));
    let stored = (order.lines.iter())
        .map(|line| (name(line.sku(), Some(line.item), Some(&line.title)), line.quantity));
    [given.collect(), stored.collect()]
}

/// The dates of the credit notes that the proposer's review needs besides those that `apply` would
/// find.
pub(super) fn further_dates(wanted: &PastOrder) -> Option<Range<LogTimeMs>> {
    (!wanted.numbers_repeat && !wanted.refunds.is_empty())
        .then(|| wanted.placed_ms..wanted.placed_ms.saturating_add(UNDATED_MS_MAX + 1))
}
