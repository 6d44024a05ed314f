//! Makes an order of its rows.

use std::collections::BTreeMap;

use jiff::Timestamp;
use pygmy_client::api::{OrderDetails, PastOrder, PastReturnLine, RowProblem};

use super::{
    OrderRow,
    cells::{Form, Row, is_tax_included, json, of_order, text},
    dates, exported,
    fields::Field,
    groups,
    line::{self, Line},
    refunds::{self, Status},
    sources::Source,
};
use crate::amount::DECIMALS_DEFAULT;

/// The most states that a note counts.
const STATES_MAX: usize = 12;

/// The second pass over a file of orders.
#[derive(Debug)]
pub struct OrderBuilder {
    /// `None` for JSON.
    form: Option<Form>,
    /// Those of the first pass.
    notes: Vec<String>,
    store_decimals: u8,
    counts: Counts,
}

/// What the notes report.
#[derive(Debug, Default)]
struct Counts {
    in_zone: u64,
    undated: u64,
    credit_notes: u64,
    /// The credit notes that may have amounts of their sales.
    with_amounts: u64,
    unshipped: u64,
    reused_numbers: u64,
    without_time: u64,
    taxed: u64,
    /// The sales whose rows are more than an hour apart.
    spread: u64,
    /// The orders that count as sales, by their state.
    states: BTreeMap<String, u64>,
}

impl OrderBuilder {
    pub(super) fn new(form: Option<Form>, notes: Vec<String>, store_decimals: u8) -> Self {
        Self { form, notes, store_decimals, counts: Counts::default() }
    }

    /// The name of each column, with that of its field unless it is left out.
    pub fn columns(&self) -> Vec<(String, Option<String>)> {
        let reported = self.form.iter().flat_map(|form| form.columns.all.reported());
        reported.map(|column| (column.name, column.field)).collect()
    }

    /// How the orders so far were read, as far as that is no matter of course.
    pub fn notes(&self) -> Vec<String> {
        let Counts { in_zone, undated, credit_notes, unshipped, states, .. } = &self.counts;
        let Counts { reused_numbers, without_time, taxed, spread, with_amounts, .. } = &self.counts;
        let form = self.form.as_ref().filter(|form| form.columns.source != Source::Pygmy);
        let zone = form.and_then(|form| form.options.time_zone.iana_name());
        let zone = zone.filter(|_| *in_zone > 0);
        let states: Vec<_> =
            states.iter().map(|(state, count)| format!("{state} {count}")).collect();
        let counted = |count: &u64, text| (*count > 0).then(|| format!("{count} {text}"));
        let tax = form.and_then(|form| form.columns.unsettled_tax()).filter(|_| *taxed > 0);
        let notes = [
            tax.map(|(column, field)| {
                format!(
                    "The tax was added to the prices, because no column shows whether they include \
                     it. If they do, add --map {}.",
                    column.map_to(&field)
                )
            }),
            counted(reused_numbers, "numbers are used on several days, each day for an order."),
            counted(
                spread,
                "orders have rows that are hours apart. If these are several sales, add \
                 --numbers-repeat for those of different days, and renumber the others.",
            ),
            counted(
                without_time,
                "orders have a time of day that is not like 09:30; it is unused.",
            ),
            zone.map(|zone| {
                format!("Times without an offset were read in {zone}; see --time-zone.")
            }),
            counted(credit_notes, "orders are credit notes: refunds without a sale."),
            counted(
                with_amounts,
                "credit notes include the shipping, discount or tax of their rows. If these are \
                 the amounts of the sale, clear the cells.",
            ),
            counted(undated, "refunds have no date, and got that of their order."),
            counted(unshipped, "orders were not shipped yet, and count as shipped here."),
            (!states.is_empty())
                .then(|| format!("Orders in these states count as sales: {}.", states.join(", "))),
        ];
        notes.into_iter().flatten().chain(self.notes.iter().cloned()).collect()
    }

    /// The orders of the rows with one number, which are in the order of the file. Each comes with
    /// its first line.
    pub fn orders(&mut self, rows: Vec<OrderRow>) -> Vec<(u64, Result<PastOrder, RowProblem>)> {
        let groups = match &self.form {
            Some(form) if rows.len() > 1 => {
                groups::split(form, rows, |rows| misses_total(form, rows))
            }
            _ => vec![rows],
        };
        let mut built: Vec<_> =
            groups.iter().map(|rows| (rows[0].line, self.build(rows))).collect();
        if built.len() > 1 {
            self.counts.reused_numbers += 1;
            let valid = built.iter_mut().filter_map(|(_, order)| order.as_mut().ok());
            groups::add_namesakes(&mut valid.collect::<Vec<_>>());
        }
        built
    }

    fn build(&mut self, rows: &[OrderRow]) -> Result<PastOrder, RowProblem> {
        let (order, decimals) = match &self.form {
            Some(form) => of_table(&Row::all(form, rows)?, &mut self.counts)?,
            None => (of_json(rows, &mut self.counts)?, DECIMALS_DEFAULT),
        };
        let mut times = order.refunds.iter().map(|refund| &refund.at).chain(Some(&order.placed_at));
        let detail = if let Some(text) = times.find(|text| text.parse::<Timestamp>().is_err()) {
            format!("{:?} is not a time as an export has it", crate::short(text))
        } else if order.currency.is_none() && decimals != self.store_decimals {
            format!(
                "has amounts with {decimals} decimals and no currency, and the store has {}; add a \
                 column currency to a table",
                self.store_decimals
            )
        } else {
            return Ok(order);
        };
        Err(RowProblem { line: rows[0].line, pointer: String::new(), detail })
    }
}

fn misses_total(form: &Form, rows: &[OrderRow]) -> bool {
    let built = Row::all(form, rows).and_then(|rows| of_table(&rows, &mut Counts::default()));
    !built.is_ok_and(|(order, _)| {
        order
            .expected_total_cents
            .is_none_or(|cents| i128::from(cents) == refunds::total_cents(&order))
    })
}

/// An order, and the decimals of its amounts.
fn of_table(rows: &[Row<'_>], counts: &mut Counts) -> Result<(PastOrder, u8), RowProblem> {
    let of_lines = rows.iter().filter(|row| !row.is_summary());
    let lines: Vec<Line<'_>> = of_lines.map(line::read).collect::<Result<_, _>>()?;
    rows[0].needed(Field::Title, lines.first())?;
    line::check_signs(rows)?;
    let (first, mut order, status) = (&rows[0], texts(rows)?, Status::of(rows)?);
    let is_sale = lines.iter().any(|line| !line.is_credit);
    let (placed, dated) = line::sale_time(&lines, is_sale)?;
    order.placed_at = placed.to_string();
    order.misread_at = dated.misread_time().filter(|at| *at != placed).map(|at| at.to_string());
    counts.in_zone += u64::from(dated.time(Field::PlacedAt)?.is_some_and(|(_, is)| is));
    let clock = dated.text(Field::Time);
    if clock.is_some() {
        order.date_alone = dated.date_alone().filter(|at| *at < placed).map(|at| at.to_string());
    }
    counts.without_time += u64::from(clock.is_some_and(|text| dates::time_of_day(text).is_none()));
    let has_tax = |row: &Row<'_>| {
        [Field::Tax, Field::LineTax]
            .iter()
            .any(|tax| !matches!(row.amount(*tax, 0), Ok(None | Some(0))))
    };
    counts.taxed += u64::from(rows.iter().any(has_tax));
    if !is_sale {
        if status.is_cancelled {
            return Err(first.problem(Field::Status, "cancels a credit note; remove its rows"));
        }
        refunds::add_credit_note(&mut order, lines, rows, placed)?;
        counts.with_amounts += u64::from(refunds::may_repeat_sale(rows));
        counts.credit_notes += 1;
        return Ok((order, first.decimals));
    }
    if let Some(line) =
        lines.iter().find(|it| it.is_credit && it.row.has_amount(Field::LineShipping))
    {
        let detail = "is that of a returned line; if it was refunded, give it a row of its own";
        return Err(line.row.problem(Field::LineShipping, detail));
    }
    let summary = rows.iter().find(|row| row.is_summary());
    add_amounts(&mut order, summary.map_or(rows, std::slice::from_ref))?;
    let (credits, sold): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line.is_credit);
    let mut times = sold.iter().filter_map(|line| line.at);
    counts.spread += u64::from(times.any(|at| at.duration_since(placed).as_mins() > 60));
    let mut returned = Vec::new();
    for (position, line) in (0..).zip(sold) {
        let units = line.row.whole(Field::Returned)?.unwrap_or(0);
        returned.extend((units > 0).then(|| PastReturnLine::new(position, units)));
        order.lines.push(line.sold);
    }
    refunds::add_credits(&mut order, credits, placed)?;
    refunds::settle_tax(&mut order);
    counts.undated += refunds::add_columns(&mut order, rows, (placed, &status), returned)?;
    counts.unshipped += u64::from(is_unshipped(first.text(Field::Fulfillment)));
    if first.form.columns.source == Source::Pygmy {
        exported::mark_credit_note(&mut order);
    } else if let Some(state) = status.state.filter(|_| !status.is_cancelled)
        && (counts.states.len() < STATES_MAX || counts.states.contains_key(&state))
    {
        *counts.states.entry(state).or_default() += 1;
    }
    Ok((order, first.decimals))
}

fn of_json(rows: &[OrderRow], counts: &mut Counts) -> Result<PastOrder, RowProblem> {
    let problem = |line, detail| RowProblem { line, pointer: String::new(), detail };
    let first = &rows[0];
    if let Some(other) = rows.iter().find(|row| row.values != first.values) {
        return Err(problem(other.line, format!("has the number of line {}", first.line)));
    }
    let shown: OrderDetails = serde_json::from_str(&first.values)
        .map_err(|error| problem(first.line, error.to_string()))?;
    counts.unshipped += u64::from(is_unshipped(shown.fulfillment.as_deref()));
    Ok(exported::order(shown))
}

fn is_unshipped(fulfillment: Option<&str>) -> bool {
    matches!(fulfillment, Some("waiting" | "ready"))
}

/// An order with its texts alone.
fn texts(rows: &[Row<'_>]) -> Result<PastOrder, RowProblem> {
    let mut order = PastOrder::default();
    order.number = text(rows, Field::Order)?.unwrap_or_default();
    order.reference = text(rows, Field::Reference)?;
    if rows[0].form.columns.source != Source::Pygmy {
        order.reference.get_or_insert_with(|| order.number.clone());
    }
    (order.customer, order.label) = (text(rows, Field::Customer)?, text(rows, Field::Label)?);
    (order.channel, order.location) = (text(rows, Field::Channel)?, text(rows, Field::Location)?);
    order.metadata = json(rows, Field::Metadata)?.unwrap_or_default();
    order.exported_index = of_order(rows, Field::Index, Row::whole)?;
    order.currency = rows[0].currency.clone();
    order.currency_decimals = order.currency.as_ref().map(|_| rows[0].decimals);
    Ok(order)
}

fn add_amounts(order: &mut PastOrder, rows: &[Row<'_>]) -> Result<(), RowProblem> {
    let discount = of_order(rows, Field::Discount, |row, field| {
        row.amount(field, 0)?.map(|cents| row.unsigned(field, cents.abs())).transpose()
    });
    order.discount_cents = discount?;
    order.shipping_cents = of_order(rows, Field::Shipping, Row::cents)?;
    if let Some(cents) = line::shipping(rows)? {
        let cents = cents + i128::from(order.shipping_cents.unwrap_or(0));
        order.shipping_cents = Some(rows[0].unsigned(Field::LineShipping, cents)?);
    }
    order.tax_cents = of_order(rows, Field::Tax, Row::cents)?;
    order.expected_total_cents = of_order(rows, Field::Total, Row::cents)?;
    order.tax_included = is_tax_included(rows)?;
    Ok(())
}
