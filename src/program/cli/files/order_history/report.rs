//! What `pygmy import-orders` says: the counts, the money, and how the file was read.

use pygmy_table::{
    DecimalMark, amount,
    orders::{net_and_tax, total_cents},
};
use serde::Serialize;

use crate::{
    api::{
        IMPORT_PROBLEMS_MAX, PastOrder, PastOrderSums, PastOrders, PastOrdersReport, RowProblem,
    },
    cli::{files::import_report::with_flags, text::show},
};

/// The orders that a dry run shows.
const PREVIEW_ORDERS: usize = 5;

/// The result of the command.
#[derive(Default, Serialize)]
pub(super) struct Report {
    pub(super) dry_run: bool,
    pub(super) rows: u64,
    pub(super) orders: u64,
    pub(super) created: u64,
    pub(super) existing: u64,
    pub(super) refused: u64,
    /// The dates of the first and the last order that was read.
    first_placed_at: Option<String>,
    last_placed_at: Option<String>,
    pub(super) columns: Vec<Column>,
    pub(super) notes: Vec<String>,
    /// The first refused orders.
    pub(super) problems: Vec<Problem>,
    /// The new orders that are credit notes with further refunds of an order that the store had.
    completed: u64,
    /// What the new orders add to the journal. Missing if the store does not say it.
    #[serde(skip_serializing_if = "Option::is_none")]
    sums: Option<Vec<PastOrderSums>>,
    /// The first orders of a dry run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    preview: Vec<Previewed>,
}

#[derive(Serialize)]
struct Previewed {
    order: String,
    placed_at: String,
    units: u64,
    discount_cents: u64,
    shipping_cents: u64,
    tax_cents: i128,
    tax_included: bool,
    /// Negative for a credit note.
    total_cents: i128,
    currency_decimals: u8,
}

impl Previewed {
    fn of(order: &PastOrder, store_decimals: u8) -> Self {
        let (_, tax_cents) = net_and_tax(order);
        let tax_included = order.tax_included == Some(true);
        let refunds = order.refunds.iter().filter(|_| order.credit_note);
        let credited: i128 = refunds.filter_map(|one| one.refund_cents).map(i128::from).sum();
        let discounts = order.lines.iter().map(|line| line.discount_cents);
        let usual = order.currency.as_ref().map_or(store_decimals, |_| amount::DECIMALS_DEFAULT);
        Self {
            order: order.number.clone(),
            placed_at: order.placed_at.clone(),
            units: order.lines.iter().map(|line| line.quantity).fold(0, u64::saturating_add),
            discount_cents: discounts.chain(order.discount_cents).fold(0, u64::saturating_add),
            shipping_cents: order.shipping_cents.unwrap_or(0),
            tax_cents,
            tax_included,
            total_cents: total_cents(order) - credited,
            currency_decimals: order.currency_decimals.unwrap_or(usual),
        }
    }

    fn cells(&self) -> Vec<String> {
        let money =
            |cents| amount::format_signed(cents, self.currency_decimals, DecimalMark::Point);
        let (included, added) =
            if self.tax_included { (self.tax_cents, 0) } else { (0, self.tax_cents) };
        let optional = [self.discount_cents.into(), self.shipping_cents.into(), included, added];
        let optional = optional.map(|cents| if cents == 0 { String::new() } else { money(cents) });
        let (time, total) = (show::time(&self.placed_at), money(self.total_cents));
        [[self.order.clone(), time, self.units.to_string(), total], optional].concat()
    }
}

#[derive(Serialize)]
pub(super) struct Column {
    pub(super) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) field: Option<String>,
}

#[derive(Serialize)]
pub(super) struct Problem {
    order: String,
    #[serde(flatten)]
    pub(super) place: RowProblem,
}

impl Report {
    fn add_problem(&mut self, order: &str, place: RowProblem) {
        if self.problems.len() < IMPORT_PROBLEMS_MAX {
            self.problems.push(Problem { order: order.to_owned(), place });
        }
    }

    pub(super) fn refuse(&mut self, order: &str, place: RowProblem) {
        self.refused += 1;
        self.add_problem(order, place);
    }

    pub(super) fn add_request(&mut self, PastOrders { orders, .. }: &PastOrders, decimals: u8) {
        let date = |order: &PastOrder| order.placed_at.clone();
        self.first_placed_at = self.first_placed_at.take().or(orders.first().map(date));
        self.last_placed_at = orders.last().map(date);
        let wanted = if self.dry_run { PREVIEW_ORDERS - self.preview.len() } else { 0 };
        self.preview.extend(orders.iter().take(wanted).map(|order| Previewed::of(order, decimals)));
    }

    fn add_sums(&mut self, added: Vec<PastOrderSums>) {
        let all = self.sums.get_or_insert_default();
        let unit = |sums: &PastOrderSums| (sums.currency.clone(), sums.currency_decimals);
        for more in added {
            let Some(sums) = all.iter_mut().find(|sums| unit(sums) == unit(&more)) else {
                all.push(more);
                continue;
            };
            for (sum, cents) in [
                (&mut sums.sales_cents, more.sales_cents),
                (&mut sums.sales_tax_cents, more.sales_tax_cents),
                (&mut sums.refunded_cents, more.refunded_cents),
                (&mut sums.refunded_tax_cents, more.refunded_tax_cents),
            ] {
                *sum = sum.saturating_add(cents);
            }
        }
    }

    /// Adds the reply to a request whose orders begin on these lines.
    pub(super) fn add_reply(&mut self, reply: PastOrdersReport, sent: &PastOrders, lines: &[u64]) {
        self.created += reply.created;
        self.existing += reply.existing;
        self.refused += reply.refused;
        self.completed += reply.completed;
        if let Some(sums) = reply.sums {
            self.add_sums(sums);
        }
        for problem in reply.problems {
            let position = usize::try_from(problem.position).unwrap_or(usize::MAX);
            if let Some((order, &line)) = sent.orders.get(position).zip(lines.get(position)) {
                let detail = problem.detail.replace("numbers_repeat", "--numbers-repeat");
                let pointer = problem.pointer;
                self.add_problem(&order.number, RowProblem { line, pointer, detail });
            }
        }
    }
}

pub(super) fn summary(report: &Report) -> String {
    let Report { rows, orders, created, existing, refused, .. } = report;
    let would = if report.dry_run { "would be " } else { "" };
    let mut text = format!(
        "{rows} rows, {orders} orders: {created} {would}imported, {existing} imported before, \
         {refused} {would}refused"
    );
    if let Some((first, last)) = report.first_placed_at.as_ref().zip(report.last_placed_at.as_ref())
    {
        text += &format!("\nplaced from {} to {}", show::time(first), show::time(last));
    }
    for sums in report.sums.iter().flatten() {
        let code = sums.currency.as_ref().map(|code| format!(" {code}")).unwrap_or_default();
        let [sales, sales_tax, refunds, refunds_tax] =
            [sums.sales_cents, sums.sales_tax_cents, sums.refunded_cents, sums.refunded_tax_cents]
                .map(|cents| show::money(cents, sums.currency_decimals));
        text += &format!(
            "\n{would}booked: sales of {sales}{code} with {sales_tax} tax, refunds of \
             {refunds}{code} with {refunds_tax} tax"
        );
    }
    if !report.preview.is_empty() {
        let table = show::sparse_table(
            &["order", "placed", "#units", "#total"],
            &["#discount", "#shipping", "#included tax", "#added tax"],
            report.preview.iter().map(Previewed::cells),
        );
        text += &format!("\n\nThe first orders of the file:\n{table}");
    }
    text
}

/// The columns, how the file was read, and a table of the refused orders.
pub(super) fn notes(report: &Report) -> Option<String> {
    let (used, unused): (Vec<_>, Vec<_>) =
        report.columns.iter().partition(|one| one.field.is_some());
    let list = |heading, columns: Vec<&Column>| {
        let named = |one: &&Column| match &one.field {
            Some(field) if *field != one.name => format!("{}={field}", one.name),
            Some(_) | None => one.name.clone(),
        };
        let names: Vec<_> = columns.iter().map(named).collect();
        (!names.is_empty()).then(|| format!("{heading}: {}.", names.join(", ")))
    };
    let mut notes: Vec<_> =
        [list("Columns", used), list("Left out", unused)].into_iter().flatten().collect();
    notes.extend(report.notes.iter().cloned());
    if report.completed > 0 {
        notes.push(format!(
            "{} orders were imported before, and have further refunds now. These become credit \
             notes: the journal has them, and the orders themselves do not show them.",
            report.completed
        ));
    }
    if !report.problems.is_empty() {
        let rows = report.problems.iter().map(|Problem { order, place }| {
            vec![
                place.line.to_string(),
                order.clone(),
                place.pointer.clone(),
                with_flags(&place.detail),
            ]
        });
        notes.push(show::table(&["#line", "order", "field", "problem"], rows));
    }
    let left_out = report.refused.saturating_sub(report.problems.len() as u64);
    notes.extend((left_out > 0).then(|| format!("and {left_out} more orders")));
    (!notes.is_empty()).then(|| notes.join("\n"))
}
