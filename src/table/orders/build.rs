//! Makes an order of its rows.
//!
//! A row with a negative quantity is a return if the order has sold its item. Any other negative
//! row is a discount. An order of negative rows alone is a credit note.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use pygmy_client::api::{
    OrderDetails, OrderReturn, PastOrder, PastOrderLine, PastRefund, PastReturnLine, RowProblem,
};

use super::{
    OrderRow,
    cells::{FINE_PLACES, Form, Row, of_order},
    columns::{Field, Source},
    exported,
};
use crate::short;

/// The most that the dates of the lines of one sale differ. Beyond it, a number was used again.
const SALE_DURATION_MAX: SignedDuration = SignedDuration::from_hours(26);
/// The states of an order without a sale, in lower case.
const CANCELLED: [&str; 6] = ["cancelled", "canceled", "voided", "failed", "expired", "storniert"];
/// The most states that a note counts.
const STATES_MAX: usize = 12;
const FINE: i128 = 10i128.pow(FINE_PLACES as u32);

/// The second pass over a file of orders.
#[derive(Debug)]
pub struct OrderBuilder {
    /// `None` for JSON.
    form: Option<Form>,
    note: Option<String>,
    counts: Counts,
}

/// What the notes report.
#[derive(Debug, Default)]
struct Counts {
    in_zone: u64,
    undated: u64,
    credit_notes: u64,
    unshipped: u64,
    /// The orders that count as sales, by their state.
    states: BTreeMap<String, u64>,
}

/// A row with its amounts made positive.
struct Line<'a> {
    row: &'a Row<'a>,
    sold: PastOrderLine,
    total_cents: u64,
    at: Option<Timestamp>,
    /// Whether its quantity is negative, and whether its total is.
    is_returned: bool,
    is_credit: bool,
}

impl OrderBuilder {
    pub(super) fn new(form: Option<Form>, note: Option<String>) -> Self {
        Self { form, note, counts: Counts::default() }
    }

    /// The name of each column, with that of its field unless it is left out.
    pub fn columns(&self) -> Vec<(String, Option<String>)> {
        self.form.as_ref().map_or_else(Vec::new, |form| form.columns.described())
    }

    /// How the orders so far were read, as far as that is no matter of course.
    pub fn notes(&self) -> Vec<String> {
        let Counts { in_zone, undated, credit_notes, unshipped, states } = &self.counts;
        let form = self.form.as_ref().filter(|form| form.columns.source != Source::Pygmy);
        let zone = form.and_then(|form| form.options.time_zone.iana_name());
        let zone = zone.filter(|_| *in_zone > 0);
        let states: Vec<_> =
            states.iter().map(|(state, count)| format!("{state} {count}")).collect();
        let counted = |count: &u64, text| (*count > 0).then(|| format!("{count} {text}"));
        let notes = [
            self.note.clone(),
            zone.map(|zone| {
                format!("Times without an offset were read in {zone}; see --time-zone.")
            }),
            counted(credit_notes, "orders are credit notes: refunds without a sale."),
            counted(undated, "refunds have no date, and got that of their order."),
            counted(unshipped, "orders were not shipped yet, and count as shipped here."),
            (!states.is_empty())
                .then(|| format!("Orders in these states count as sales: {}.", states.join(", "))),
        ];
        notes.into_iter().flatten().collect()
    }

    /// The order of the rows with one number, which are in the order of the file.
    pub fn build(&mut self, rows: &[OrderRow]) -> Result<PastOrder, RowProblem> {
        let Some(form) = &self.form else { return self.of_json(rows) };
        let rows: Vec<Row<'_>> =
            rows.iter().map(|row| Row::new(form, row)).collect::<Result<_, _>>()?;
        let counts = &mut self.counts;
        let lines: Vec<Line<'_>> = rows.iter().map(line).collect::<Result<_, _>>()?;
        let mut order = texts(&rows, form)?;
        let is_sale = lines.iter().any(|line| !line.is_credit && !line.is_returned);
        let placed = sale_time(&lines, is_sale)?;
        order.placed_at = placed.to_string();
        counts.in_zone += u64::from(rows[0].time(Field::PlacedAt)?.is_some_and(|(_, is)| is));
        if !is_sale {
            counts.credit_notes += 1;
            return credit_note(order, lines, &rows);
        }
        add_amounts(&mut order, &rows)?;
        let returned = add_lines(&mut order, lines, placed)?;
        infer_included_tax(&mut order);
        add_refunds(&mut order, &rows, returned, counts)?;
        Ok(order)
    }

    fn of_json(&mut self, rows: &[OrderRow]) -> Result<PastOrder, RowProblem> {
        let problem = |line, detail| RowProblem { line, pointer: String::new(), detail };
        let first = &rows[0];
        if let Some(other) = rows.iter().find(|row| row.values != first.values) {
            return Err(problem(other.line, format!("has the number of line {}", first.line)));
        }
        let shown: OrderDetails = serde_json::from_str(&first.values)
            .map_err(|error| problem(first.line, error.to_string()))?;
        self.counts.unshipped += u64::from(is_unshipped(shown.fulfillment.as_deref()));
        Ok(exported::order(shown))
    }
}

fn is_unshipped(fulfillment: Option<&str>) -> bool {
    matches!(fulfillment, Some("waiting" | "ready"))
}

fn text(rows: &[Row<'_>], field: Field) -> Result<Option<String>, RowProblem> {
    Ok(of_order(rows, field, |row, field| Ok(row.text(field)))?.map(str::to_owned))
}

fn time(rows: &[Row<'_>], field: Field) -> Result<Option<Timestamp>, RowProblem> {
    Ok(of_order(rows, field, Row::time)?.map(|(time, _)| time))
}

fn json<T: serde::de::DeserializeOwned>(
    rows: &[Row<'_>],
    field: Field,
) -> Result<Option<T>, RowProblem> {
    let parse = |text: String| serde_json::from_str(&text);
    let parsed = text(rows, field)?.map(parse).transpose();
    parsed.map_err(|error| rows[0].problem(field, format!("is not the JSON of an export: {error}")))
}

/// An order with its texts alone.
fn texts(rows: &[Row<'_>], form: &Form) -> Result<PastOrder, RowProblem> {
    let mut order = PastOrder::default();
    order.number = text(rows, Field::Order)?.unwrap_or_default();
    order.reference = text(rows, Field::Reference)?;
    if form.columns.source != Source::Pygmy {
        order.reference.get_or_insert_with(|| order.number.clone());
    }
    (order.customer, order.label) = (text(rows, Field::Customer)?, text(rows, Field::Label)?);
    order.metadata = json(rows, Field::Metadata)?.unwrap_or_default();
    order.exported_index = of_order(rows, Field::Index, Row::whole)?;
    order.currency = text(rows, Field::Currency)?.map(|code| code.to_ascii_uppercase());
    order.currency_decimals = order.currency.as_ref().map(|_| rows[0].decimals);
    Ok(order)
}

/// The amounts of a row. Its total is rounded half up; a discount makes up for the difference to
/// whole unit prices.
fn line<'a>(row: &'a Row<'a>) -> Result<Line<'a>, RowProblem> {
    let quantity = row.needed(Field::Quantity, row.number(Field::Quantity, 0)?)?;
    if quantity == 0 {
        return Err(row.problem(Field::Quantity, "is 0; remove the row"));
    }
    let percent = row.number(Field::DiscountPercent, FINE_PLACES - 2)?;
    let rate = row.number(Field::DiscountRate, FINE_PLACES)?.or(percent).unwrap_or(0);
    if !(0..=FINE).contains(&rate) {
        let field = if percent.is_some() { Field::DiscountPercent } else { Field::DiscountRate };
        return Err(row.problem(field, "must be from 0 to 1 as a rate, or to 100 in percent"));
    }
    let (units, given) = (quantity.abs(), row.amount(Field::LineTotal, 0)?);
    let discount = row.amount(Field::LineDiscount, 0)?.unwrap_or(0).abs();
    let (unit_price, total, is_negative) = match row.amount(Field::UnitPrice, FINE_PLACES)? {
        Some(price) => {
            let exact = (price.abs() * (FINE - rate)).saturating_mul(units);
            let total = exact.saturating_add(FINE * FINE / 2) / (FINE * FINE) - discount;
            if given.is_some_and(|given| given.abs() != total) {
                let detail =
                    format!("does not follow from quantity and price, which give {total} cents");
                return Err(row.problem(Field::LineTotal, detail));
            }
            ((price.abs() + FINE - 1) / FINE, total, price < 0)
        }
        None => {
            let total = row.needed(Field::UnitPrice, given)?;
            ((total.abs() + discount + units - 1) / units, total.abs(), total < 0)
        }
    };
    if total < 0 {
        return Err(row.problem(Field::LineDiscount, "exceeds the price of the line"));
    }
    let mut sold = PastOrderLine::default();
    sold.item = row.whole(Field::Item)?;
    (sold.sku, sold.title) =
        (row.text(Field::Sku).map(Into::into), row.text(Field::Title).map(Into::into));
    sold.quantity = row.unsigned(Field::Quantity, units)?;
    sold.unit_price_cents = row.unsigned(Field::UnitPrice, unit_price)?;
    sold.discount_cents =
        row.unsigned(Field::UnitPrice, unit_price.saturating_mul(units) - total)?;
    sold.catalog_price_cents = row.cents(Field::CatalogPrice)?;
    let tax = row.amount(Field::LineTax, 0)?.map(|tax| row.unsigned(Field::LineTax, tax.abs()));
    sold.tax_cents = tax.transpose()?;
    Ok(Line {
        row,
        sold,
        total_cents: row.unsigned(Field::UnitPrice, total)?,
        at: row.time(Field::PlacedAt)?.map(|(time, _)| time),
        is_returned: quantity < 0,
        is_credit: is_negative || quantity < 0,
    })
}

/// The time of the first line of a sale, or of a credit note.
fn sale_time(lines: &[Line<'_>], is_sale: bool) -> Result<Timestamp, RowProblem> {
    let dated = || {
        let own = lines.iter().filter(move |line| !is_sale || !line.is_credit);
        own.filter_map(|line| Some((line.at?, line.row)))
    };
    let first = lines[0].row.needed(Field::PlacedAt, dated().map(|(at, _)| at).min())?;
    match dated().find(|(at, _)| at.duration_since(first) > SALE_DURATION_MAX) {
        Some((_, row)) => {
            let detail = format!("is long after {first}, the date of the order with its number");
            Err(row.problem(Field::PlacedAt, detail))
        }
        None => Ok(first),
    }
}

fn refund(at: Timestamp) -> PastRefund {
    let mut refund = PastRefund::default();
    refund.at = at.to_string();
    refund
}

fn is_tax_included(rows: &[Row<'_>]) -> Result<Option<bool>, RowProblem> {
    of_order(rows, Field::TaxIncluded, |row, field| {
        match row.text(field).unwrap_or_default().to_ascii_lowercase().as_str() {
            "true" | "yes" | "1" => Ok(Some(true)),
            "false" | "no" | "0" => Ok(Some(false)),
            _ => Err(row.problem(field, "must be true or false")),
        }
    })
}

/// An order that costs nothing, with the return of all of its lines.
fn credit_note(
    mut order: PastOrder,
    lines: Vec<Line<'_>>,
    rows: &[Row<'_>],
) -> Result<PastOrder, RowProblem> {
    let [shipping, discount, tax, total] =
        [Field::Shipping, Field::Discount, Field::Tax, Field::Total].map(|field| {
            of_order(rows, field, |row, field| Ok(row.amount(field, 0)?.map(i128::abs)))
        });
    let of_lines = lines.iter().filter_map(|line| line.sold.tax_cents).map(i128::from).sum();
    let (tax, total) = (tax?.unwrap_or(of_lines), total?);
    let goods: i128 = lines.iter().map(|line| i128::from(line.total_cents)).sum();
    let net = goods + shipping?.unwrap_or(0) - discount?.unwrap_or(0);
    let is_included = is_tax_included(rows)?.unwrap_or(total == Some(net));
    let cents = if is_included { net } else { net + tax };
    if total.is_some_and(|total| total != cents) {
        return Err(rows[0].problem(Field::Total, format!("differs from the lines: {cents} cents")));
    }
    let mut refund = PastRefund::default();
    refund.at.clone_from(&order.placed_at);
    refund.refund_cents = Some(rows[0].unsigned(Field::Total, cents)?);
    refund.tax_cents = Some(rows[0].unsigned(Field::Tax, tax)?);
    for (position, Line { mut sold, .. }) in (0..).zip(lines) {
        refund.lines.push(PastReturnLine::new(position, sold.quantity));
        sold.catalog_price_cents = Some(std::mem::take(&mut sold.unit_price_cents));
        (sold.discount_cents, sold.tax_cents) = (0, None);
        order.lines.push(sold);
    }
    order.refunds.push(refund);
    Ok(order)
}

fn add_amounts(order: &mut PastOrder, rows: &[Row<'_>]) -> Result<(), RowProblem> {
    let discount = of_order(rows, Field::Discount, |row, field| {
        row.amount(field, 0)?.map(|cents| row.unsigned(field, cents.abs())).transpose()
    });
    order.discount_cents = discount?;
    order.shipping_cents = of_order(rows, Field::Shipping, Row::cents)?;
    order.tax_cents = of_order(rows, Field::Tax, Row::cents)?;
    order.expected_total_cents = of_order(rows, Field::Total, Row::cents)?;
    order.tax_included = is_tax_included(rows)?;
    Ok(())
}

/// Adds the sold lines, and the returns and discounts of the negative ones. Returns the units in
/// the column `returned`.
fn add_lines(
    order: &mut PastOrder,
    lines: Vec<Line<'_>>,
    placed: Timestamp,
) -> Result<Vec<PastReturnLine>, RowProblem> {
    let (credits, sold): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line.is_credit);
    let (mut returned, mut left) = (Vec::new(), Vec::new());
    for (position, line) in (0..).zip(sold) {
        let units = line.row.whole(Field::Returned)?.unwrap_or(0);
        returned.extend((units > 0).then(|| PastReturnLine::new(position, units)));
        left.push(line.sold.quantity);
        order.lines.push(line.sold);
    }
    let mut returns: BTreeMap<Timestamp, PastRefund> = BTreeMap::new();
    for Line { row, sold: given, total_cents, at, is_returned, .. } in credits {
        let is_same = |line: &PastOrderLine| match (given.item, &given.sku) {
            (None, None) => line.title == given.title,
            named => (line.item, &line.sku) == named,
        };
        let same = || (0..left.len()).filter(|at| is_returned && is_same(&order.lines[*at]));
        let position = same().find(|at| left[*at] >= given.quantity).or_else(|| same().next());
        let at = at.unwrap_or(placed);
        if position.is_none() && at.duration_since(placed) <= SALE_DURATION_MAX {
            if given.tax_cents > Some(0) {
                return Err(row.problem(Field::LineTax, "must be 0 in a row that is a discount"));
            }
            let discount = order.discount_cents.get_or_insert(0);
            *discount = discount.saturating_add(total_cents);
            continue;
        }
        let one = returns.entry(at).or_insert_with(|| refund(at));
        if let Some(position) = position {
            left[position] = left[position].saturating_sub(given.quantity);
            one.lines.push(PastReturnLine::new(position as u64, given.quantity));
        }
        let add = |sum: Option<u64>, cents| Some(sum.unwrap_or(0).saturating_add(cents));
        one.refund_cents = add(one.refund_cents, total_cents);
        one.tax_cents = given.tax_cents.map_or(one.tax_cents, |cents| add(one.tax_cents, cents));
    }
    order.refunds.extend(returns.into_values());
    Ok(returned)
}

/// The total shows whether the prices include the tax. If they do not, neither do negative rows.
fn infer_included_tax(order: &mut PastOrder) {
    let lines = order.lines.iter().map(|line| {
        i128::from(line.quantity).saturating_mul(line.unit_price_cents.into())
            - i128::from(line.discount_cents)
    });
    let [shipping, discount] =
        [order.shipping_cents, order.discount_cents].map(|cents| i128::from(cents.unwrap_or(0)));
    let net = lines.fold(shipping - discount, i128::saturating_add);
    let has_tax =
        order.tax_cents > Some(0) || order.lines.iter().any(|line| line.tax_cents > Some(0));
    if has_tax && order.expected_total_cents.map(i128::from) == Some(net) {
        order.tax_included.get_or_insert(true);
    }
    if has_tax && order.tax_included != Some(true) {
        for one in &mut order.refunds {
            match one.tax_cents {
                Some(tax) => one.refund_cents = one.refund_cents.map(|net| net.saturating_add(tax)),
                // The store adds the share of the tax.
                None if !one.lines.is_empty() => one.refund_cents = None,
                None => {}
            }
        }
    }
}

/// Adds the returns and the cancellation that columns of their own give.
fn add_refunds(
    order: &mut PastOrder,
    rows: &[Row<'_>],
    returned: Vec<PastReturnLine>,
    counts: &mut Counts,
) -> Result<(), RowProblem> {
    let (cancelled_at, state) = (time(rows, Field::CancelledAt)?, text(rows, Field::Status)?);
    let state = state.map(|state| short(&state.to_lowercase()));
    let is_cancelled =
        cancelled_at.is_some() || state.as_deref().is_some_and(|state| CANCELLED.contains(&state));
    let placed_at = order.placed_at.clone();
    let mut dated = |at: Option<Timestamp>| {
        counts.undated += u64::from(at.is_none());
        let mut refund = PastRefund::default();
        refund.at = at.map_or_else(|| placed_at.clone(), |at| at.to_string());
        refund
    };
    let refunded = of_order(rows, Field::Refunded, Row::cents)?.filter(|cents| *cents > 0);
    if let Some(returns) = json::<Vec<OrderReturn>>(rows, Field::Returns)? {
        order.refunds.extend(returns.into_iter().map(|one| exported::refund(one, &order.lines)));
    } else if !returned.is_empty() || refunded.is_some() {
        let mut one = dated(time(rows, Field::ReturnedAt)?.or(cancelled_at));
        (one.lines, one.refund_cents) = (returned, refunded);
        order.refunds.push(one);
    } else if state.as_deref() == Some("refunded") && order.refunds.is_empty() && !is_cancelled {
        let detail = "is \"refunded\", but the file has no refunded amount; add a column refunded";
        return Err(rows[0].problem(Field::Status, detail));
    }
    if is_cancelled {
        let mut one = dated(cancelled_at);
        (one.cancels, one.reason) = (true, text(rows, Field::CancelReason)?);
        one.refund_cents = of_order(rows, Field::CancelRefund, Row::cents)?;
        one.tax_cents = of_order(rows, Field::CancelTax, Row::cents)?;
        order.refunds.push(one);
    } else if let Some(state) = state.filter(|state| state != "placed")
        && (counts.states.len() < STATES_MAX || counts.states.contains_key(&state))
    {
        *counts.states.entry(state).or_default() += 1;
    }
    counts.unshipped += u64::from(is_unshipped(rows[0].text(Field::Fulfillment)));
    Ok(())
}
