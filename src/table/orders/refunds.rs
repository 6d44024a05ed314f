//! The returns, refunds and cancellations in the rows of an order.
//!
//! A row with a negative quantity is a return if the order has sold its item. Any other negative
//! row is a discount, or a refund if it is later. An order of negative rows alone is a credit note.

use std::collections::BTreeMap;

use jiff::Timestamp;
use pygmy_client::api::{
    OrderReturn, PastOrder, PastOrderLine, PastRefund, PastReturnLine, RowProblem,
};

use super::{
    cells::{Row, is_tax_included, json, of_order, text, time},
    exported,
    fields::Field,
    line::{self, Line, SALE_DURATION_MAX},
    sources::Source,
};
use crate::short;

/// The beginnings of the states of an order that has ended without a sale, in lower case.
const CANCELLED: [&str; 6] = ["cancelled", "canceled", "voided", "failed", "expired", "storniert"];
/// The states of an order whose customer has paid.
const PAID: [&str; 3] = ["paid", "partially_refunded", "refunded"];
/// More than the usual rates of tax on sales.
const TAX_PERCENT_MAX: i128 = 35;

/// What the rows say about the end of an order.
pub(super) struct Status {
    /// In lower case.
    pub(super) state: Option<String>,
    cancelled_at: Option<Timestamp>,
    pub(super) is_cancelled: bool,
}

impl Status {
    pub(super) fn of(rows: &[Row<'_>]) -> Result<Self, RowProblem> {
        let state = text(rows, Field::Status)?.map(|state| state.to_lowercase());
        // The database of WooCommerce has this before each state.
        let state = state.map(|state| short(state.trim_start_matches("wc-")));
        let cancelled_at = time(rows, Field::CancelledAt)?;
        let says_so = |state: &String| CANCELLED.iter().any(|start| state.starts_with(start));
        let is_cancelled = cancelled_at.is_some() || state.as_ref().is_some_and(says_so);
        Ok(Self { state, cancelled_at, is_cancelled })
    }
}

/// A refund of a sale at a time. A date without a time can seem to precede its sale.
fn refund(at: Timestamp, placed: Timestamp) -> PastRefund {
    let is_same_day = placed.duration_since(at).as_hours() < 24;
    let mut refund = PastRefund::default();
    refund.at = if is_same_day { at.max(placed) } else { at }.to_string();
    refund
}

/// Whether the rows of a credit note have amounts that may be repeated from its sale, because
/// neither a sign nor a total shows that they are its own.
pub(super) fn may_repeat_sale(rows: &[Row<'_>]) -> bool {
    let has_positive =
        |field| rows.iter().any(|row| row.has_amount(field) && !row.is_negative(field));
    [Field::Shipping, Field::Discount, Field::Tax].into_iter().any(has_positive)
        && !rows.iter().any(|row| row.has_amount(Field::Total))
}

/// Makes an order that costs nothing, with the return of all of its lines.
pub(super) fn add_credit_note(
    order: &mut PastOrder,
    lines: Vec<Line<'_>>,
    rows: &[Row<'_>],
    placed: Timestamp,
) -> Result<(), RowProblem> {
    let [shipping, discount, tax, total] =
        [Field::Shipping, Field::Discount, Field::Tax, Field::Total].map(|field| {
            of_order(rows, field, |row, field| Ok(row.amount(field, 0)?.map(i128::abs)))
        });
    let of_lines = lines.iter().filter_map(|line| line.sold.tax_cents).map(i128::from).sum();
    let (tax, total) = (tax?.unwrap_or(of_lines), total?);
    let goods: i128 = lines.iter().map(|line| i128::from(line.total_cents)).sum();
    let net = goods + shipping?.unwrap_or(0) + line::shipping(rows)?.unwrap_or(0)
        - discount?.unwrap_or(0);
    let is_included = is_tax_included(rows)?.unwrap_or(total == Some(net));
    let cents = if is_included { net } else { net + tax };
    if total.is_some_and(|total| total != cents) {
        return Err(rows[0].problem(Field::Total, format!("differs from the lines: {cents} cents")));
    }
    if tax != of_lines && tax * 100 > net * TAX_PERCENT_MAX && may_repeat_sale(rows) {
        let detail = "is too much for this refund; if it is the tax of the sale, replace it with \
                      that of the refund, and otherwise write it with a minus";
        return Err(rows[0].problem(Field::Tax, detail));
    }
    // As in a sale, the rows of each time are a refund, unless amounts of the order join them.
    let is_joined = net != goods || tax != of_lines;
    let mut refunds: BTreeMap<Timestamp, (PastRefund, i128, i128)> = BTreeMap::new();
    refunds.insert(placed, (refund(placed, placed), net - goods, tax - of_lines));
    for (position, Line { mut sold, total_cents, at, .. }) in (0..).zip(lines) {
        let at = at.filter(|_| !is_joined).unwrap_or(placed);
        let (one, net, tax) = refunds.entry(at).or_insert_with(|| (refund(at, placed), 0, 0));
        one.lines.push(PastReturnLine::new(position, sold.quantity));
        *net += i128::from(total_cents);
        *tax += i128::from(sold.tax_cents.unwrap_or(0));
        sold.catalog_price_cents = Some(std::mem::take(&mut sold.unit_price_cents));
        (sold.discount_cents, sold.tax_cents) = (0, None);
        order.lines.push(sold);
    }
    for (mut one, net, tax) in refunds.into_values() {
        let cents = if is_included { net } else { net + tax };
        one.refund_cents = Some(rows[0].unsigned(Field::Total, cents)?);
        one.tax_cents = Some(rows[0].unsigned(Field::Tax, tax)?);
        order.refunds.push(one);
    }
    order.credit_note = true;
    Ok(())
}

/// Adds the negative rows of an order that has its sold lines.
pub(super) fn add_credits(
    order: &mut PastOrder,
    credits: Vec<Line<'_>>,
    placed: Timestamp,
) -> Result<(), RowProblem> {
    let mut left: Vec<u64> = order.lines.iter().map(|line| line.quantity).collect();
    let (mut worth, _) = net_and_tax(order);
    let mut returns: BTreeMap<Timestamp, PastRefund> = BTreeMap::new();
    for Line { row, sold: given, total_cents, at, is_returned, .. } in credits {
        let lines = if is_returned { take_units(&order.lines, &mut left, &given) } else { vec![] };
        let at = at.unwrap_or(placed);
        if lines.is_empty() && at.duration_since(placed) <= SALE_DURATION_MAX {
            if given.tax_cents > Some(0) {
                return Err(row.problem(Field::LineTax, "must be 0 in a row that is a discount"));
            }
            let discount = order.discount_cents.get_or_insert(0);
            *discount = discount.saturating_add(total_cents);
            worth -= i128::from(total_cents);
            if is_returned && worth < 0 {
                let detail = "returns more than the sale with its number is worth; if it belongs \
                              to an earlier sale, give the positive rows another number";
                return Err(row.problem(Field::Quantity, detail));
            }
            continue;
        }
        let one = returns.entry(at).or_insert_with(|| refund(at, placed));
        one.lines.extend(lines);
        let add = |sum: Option<u64>, cents| Some(sum.unwrap_or(0).saturating_add(cents));
        one.refund_cents = add(one.refund_cents, total_cents);
        one.tax_cents = given.tax_cents.map_or(one.tax_cents, |cents| add(one.tax_cents, cents));
    }
    order.refunds.extend(returns.into_values());
    Ok(())
}

/// Takes returned units from the lines of their item. The last line gets any excess, which the
/// store refuses.
fn take_units(
    lines: &[PastOrderLine],
    left: &mut [u64],
    given: &PastOrderLine,
) -> Vec<PastReturnLine> {
    let is_same = |at: &usize| match (given.item, &given.sku) {
        (None, None) => lines[*at].title == given.title,
        named => (lines[*at].item, &lines[*at].sku) == named,
    };
    let (mut positions, mut wanted) = ((0..lines.len()).filter(is_same).peekable(), given.quantity);
    let mut taken = Vec::new();
    while let Some(at) = positions.next() {
        let units = if positions.peek().is_some() { wanted.min(left[at]) } else { wanted };
        (wanted, left[at]) = (wanted - units, left[at].saturating_sub(units));
        taken.extend((units > 0).then(|| PastReturnLine::new(at as u64, units)));
    }
    taken
}

/// The amounts of an order, in cents: its lines with discount and shipping, and its tax.
pub fn net_and_tax(order: &PastOrder) -> (i128, i128) {
    let lines = order.lines.iter().map(|line| {
        i128::from(line.quantity).saturating_mul(line.unit_price_cents.into())
            - i128::from(line.discount_cents)
    });
    let [shipping, discount] =
        [order.shipping_cents, order.discount_cents].map(|cents| i128::from(cents.unwrap_or(0)));
    let net = lines.fold(shipping - discount, i128::saturating_add);
    let of_lines =
        order.lines.iter().filter_map(|line| line.tax_cents).fold(0, u64::saturating_add);
    (net, order.tax_cents.unwrap_or(of_lines).into())
}

/// What the customer pays for an order, in cents.
pub fn total_cents(order: &PastOrder) -> i128 {
    let (net, tax) = net_and_tax(order);
    net.saturating_add(if order.tax_included == Some(true) { 0 } else { tax })
}

/// The total shows whether the prices include the tax. If they do not, neither do the negative
/// rows: each gets its own tax, or else that of the order in proportion.
pub(super) fn settle_tax(order: &mut PastOrder) {
    let (net, tax) = net_and_tax(order);
    if tax > 0 && order.expected_total_cents.map(i128::from) == Some(net) {
        order.tax_included.get_or_insert(true);
    }
    if tax == 0 || order.tax_included == Some(true) {
        return;
    }
    for one in &mut order.refunds {
        let cents = one.refund_cents.unwrap_or(0);
        let share = tax.saturating_mul(cents.into()).checked_div(net).unwrap_or(0);
        let tax = *one.tax_cents.get_or_insert(share.try_into().unwrap_or(0));
        one.refund_cents = Some(cents.saturating_add(tax));
    }
}

/// Adds the returns and the cancellation that columns of their own give. `returned` has the units
/// of the column with that name. Returns the number of those without a date.
pub(super) fn add_columns(
    order: &mut PastOrder,
    rows: &[Row<'_>],
    (placed, status): (Timestamp, &Status),
    returned: Vec<PastReturnLine>,
) -> Result<u64, RowProblem> {
    let (first, mut undated) = (&rows[0], 0);
    let mut dated = |at: Option<Timestamp>| {
        undated += u64::from(at.is_none());
        refund(at.unwrap_or(placed), placed)
    };
    let refunded = of_order(rows, Field::Refunded, Row::cents)?;
    if let Some(returns) = json::<Vec<OrderReturn>>(rows, Field::Returns)? {
        order.refunds.extend(returns.into_iter().map(|one| exported::refund(one, &order.lines)));
    } else if !order.refunds.is_empty() {
        check_sums(&order.refunds, refunded, &returned, first)?;
    } else if !returned.is_empty() || refunded > Some(0) {
        let mut one = dated(time(rows, Field::ReturnedAt)?.or(status.cancelled_at));
        (one.lines, one.refund_cents) = (returned, refunded);
        order.refunds.push(one);
    } else if status.state.as_deref() == Some("refunded") && refunded.is_none() {
        let detail = "says that it was refunded, but not how much; add a column refunded";
        return Err(first.problem(Field::Status, detail));
    }
    if !status.is_cancelled {
        return Ok(undated);
    }
    let columns = &first.form.columns;
    if columns.source == Source::Pygmy && !columns.is_exact() {
        let detail = "an export for spreadsheets lacks the amounts of a cancelled order; export \
                      the orders without --for spreadsheet";
        return Err(first.problem(Field::Status, detail));
    }
    let mut one = dated(status.cancelled_at);
    (one.cancels, one.reason) = (true, text(rows, Field::CancelReason)?);
    // Another shop counts all refunds of a paid order in `refunded`. An unpaid one is void.
    let is_paid =
        refunded > Some(0) || status.state.as_deref().is_some_and(|is| PAID.contains(&is));
    let is_settled = is_paid && refunded.is_some() && columns.source != Source::Pygmy;
    one.refund_cents = of_order(rows, Field::CancelRefund, Row::cents)?.or(is_settled.then_some(0));
    one.tax_cents = of_order(rows, Field::CancelTax, Row::cents)?;
    order.refunds.push(one);
    Ok(undated)
}

/// Beside negative rows, the columns `refunded` and `returned` have their sums.
fn check_sums(
    refunds: &[PastRefund],
    refunded: Option<u64>,
    returned: &[PastReturnLine],
    first: &Row<'_>,
) -> Result<(), RowProblem> {
    let units = |line: &PastReturnLine| u128::from(line.quantity);
    let of_rows = [
        refunds.iter().filter_map(|one| one.refund_cents).map(u128::from).sum::<u128>(),
        refunds.iter().flat_map(|one| &one.lines).map(units).sum(),
    ];
    let of_columns = [refunded.map_or(0, u128::from), returned.iter().map(units).sum()];
    let mut sums = [Field::Refunded, Field::Returned].into_iter().zip(of_columns).zip(of_rows);
    match sums.find(|((_, given), sum)| *given > 0 && given != sum) {
        Some(((field, _), _)) => Err(first.problem(field, "differs from the negative rows")),
        None => Ok(()),
    }
}
