//! The totals of an invoice as evidence for its quantities.
//!
//! If a row has 2 at 1.50 for 18.00, it has 12 units, whatever its columns are called. Discounts,
//! taxes and weights also keep a total from being quantity × price, so only a whole factor that
//! explains nearly all rows raises a question.

use super::header::{Columns, Field, StockColumn};
use crate::{
    DecimalMark,
    chooser::{Question, leave_out},
    number,
    quantities::Units,
    short,
};

/// Parts of the names of these columns.
const TOTAL_PARTS: &str = "total value amount ext betrag gesamt summe wert montant import bedrag";
const PRICE_PARTS: &str = "price cost rate preis prix precio prezzo prijs";
/// The most columns that are tried as the total or the price, and as the factor.
const AMOUNT_COLUMNS_MAX: usize = 6;
const FACTOR_COLUMNS_MAX: usize = 24;
/// The share of the rows that a formula must explain, in percent.
const EXPLAINED_PERCENT_MIN: usize = 80;
/// Amounts are compared in units of this decimal place.
const PLACES: u8 = 6;
const CENT: u128 = 10_000;
/// Without a column, a factor must show in this many rows unless it is larger than a usual markup,
/// and be less than that of cents.
const UNNAMED_ROWS_MIN: usize = 3;
const MARKUP_MAX: u128 = 3;
const UNNAMED_FACTOR_MAX: u128 = 99;

/// A row of the sample with a quantity, a price and a total above 0.
struct Line {
    row: usize,
    quantity: u128,
    price: u128,
    total: u128,
}

impl Line {
    /// Whether these units cost the total. A price may be rounded to cents.
    fn costs(&self, units: u128) -> bool {
        let rounding = (units.saturating_mul(CENT / 2)).min(self.total / 20) + CENT;
        units.saturating_mul(self.price).abs_diff(self.total) <= rounding
    }

    /// The whole number by which the total exceeds quantity × price.
    fn factor(&self) -> Option<u128> {
        let amount = self.quantity * self.price;
        let factor = (self.total + amount / 2) / amount;
        let is_exact = (factor * amount).abs_diff(self.total) <= CENT;
        (is_exact && factor <= UNNAMED_FACTOR_MAX).then_some(factor)
    }
}

/// One choice of the columns of an invoice.
struct Invoice<'a> {
    total: &'a StockColumn,
    price: &'a StockColumn,
    lines: Vec<Line>,
}

impl Invoice<'_> {
    /// The number of lines for which a formula holds, if they are nearly all.
    fn explained_by(&self, holds: impl Fn(&Line) -> bool) -> Option<usize> {
        let count = self.lines.iter().filter(|line| holds(line)).count();
        (count > 0 && 100 * count >= EXPLAINED_PERCENT_MIN * self.lines.len()).then_some(count)
    }

    /// Says that the total is `factors` × price in this many rows.
    fn formula(&self, factors: &str, count: usize) -> String {
        let (total, price) = (short(&self.total.name), short(&self.price.name));
        format!("In {count} of {} rows, {total:?} is {factors} × {price:?}", self.lines.len())
    }
}

/// The columns that the totals of a file can be computed from.
struct Amounts<'a> {
    totals: Vec<&'a StockColumn>,
    /// Each total with each price.
    invoices: Vec<Invoice<'a>>,
    /// The other columns with whole numbers.
    numbers: Vec<&'a StockColumn>,
}

impl Amounts<'_> {
    fn offer_to_ignore(&self, question: Question, quantity: &StockColumn) -> Question {
        let condition = format!("{:?} counts the items of your catalog", short(&quantity.name));
        question.answer(&condition, &leave_out(&self.totals))
    }
}

impl Columns<'_> {
    /// Asks about a quantity that the totals do not bear out.
    pub(super) fn ask_about_totals(&self, quantity: &StockColumn) -> Option<Question> {
        let amounts = self.amounts(quantity)?;
        let Amounts { invoices, numbers, .. } = &amounts;
        if self.find_factor(invoices, numbers).is_some() {
            return self.ask_about_pack_in_totals(quantity);
        }
        let is_plain = |it: &Invoice<'_>| it.explained_by(|line| line.costs(line.quantity));
        if invoices.iter().any(|invoice| is_plain(invoice).is_some()) {
            return None;
        }
        let question = self
            .ask_about_other_quantity(quantity, invoices, numbers)
            .or_else(|| invoices.iter().find_map(|it| ask_about_factor(quantity, it)))?;
        Some(amounts.offer_to_ignore(question, quantity))
    }

    /// Offers the column that the totals show to be the size of a pack, unless the map has it.
    pub(super) fn ask_about_pack_in_totals(&self, quantity: &StockColumn) -> Option<Question> {
        let amounts = self.amounts(quantity)?;
        let found = self.find_factor(&amounts.invoices, &amounts.numbers);
        let (invoice, factor, count) = found.filter(|(_, factor, _)| !factor.is_mapped)?;
        let factors = format!("{:?} × {}", short(&quantity.name), factor.shown());
        let text =
            format!("{}, so the quantity may count packs.", invoice.formula(&factors, count));
        let condition = format!("it counts packs of {:?}", short(&factor.name));
        let question = Question::new(text).answer(&condition, &format!("{}=pack", factor.name));
        Some(amounts.offer_to_ignore(question, quantity))
    }

    /// `None` if the client has named the size of a pack.
    fn amounts(&self, quantity: &StockColumn) -> Option<Amounts<'_>> {
        if !self.with(Field::Pack).is_empty() {
            return None;
        }
        let named = |parts| {
            let mut columns = self.unmapped(|it| it.has_part(parts) && it.values.is_nonzero);
            columns.retain(|it| *it != quantity && (parts == PRICE_PARTS || it.units().is_none()));
            columns.truncate(AMOUNT_COLUMNS_MAX);
            columns
        };
        let (totals, prices) = (named(TOTAL_PARTS), named(PRICE_PARTS));
        let pairs = totals.iter().flat_map(|total| prices.iter().map(move |price| (total, price)));
        let invoices = pairs
            .filter(|(total, price)| total != price)
            .map(|(total, price)| self.invoice(quantity, price, total))
            .collect();
        let mut numbers = self.all.select(|it| it != quantity && it.values.is_nonzero);
        numbers.retain(|it| !totals.contains(it) && !prices.contains(it));
        numbers.retain(|it| it.values.first.iter().all(|text| self.whole(text).is_some()));
        numbers.truncate(FACTOR_COLUMNS_MAX);
        Some(Amounts { totals, invoices, numbers })
    }

    fn invoice<'a>(
        &self,
        quantity: &StockColumn,
        price: &'a StockColumn,
        total: &'a StockColumn,
    ) -> Invoice<'a> {
        let amount = |column, row: usize| {
            let marks = [self.options.decimal, Some(DecimalMark::Point), Some(DecimalMark::Comma)];
            let read = |mark| number::fixed(&self.sample(column)[row], mark, 0..=PLACES).ok();
            marks.into_iter().find_map(read).filter(|amount| *amount > 0).map(u128::from)
        };
        let line = |row| {
            let quantity = self.count_in(quantity, row).filter(|units| *units > 0)?;
            Some(Line { row, quantity, price: amount(price, row)?, total: amount(total, row)? })
        };
        Invoice { total, price, lines: (0..self.sample_rows()).filter_map(line).collect() }
    }

    /// A whole number that is small enough to be multiplied with an amount.
    fn count_in(&self, column: &StockColumn, row: usize) -> Option<u128> {
        let count = u32::try_from(self.whole(&self.sample(column)[row])?).ok()?;
        Some(count.into())
    }

    /// The column by which quantity × price becomes the total, with the number of such rows.
    fn find_factor<'a>(
        &self,
        invoices: &'a [Invoice<'a>],
        numbers: &[&'a StockColumn],
    ) -> Option<(&'a Invoice<'a>, &'a StockColumn, usize)> {
        let mut pairs = invoices.iter().flat_map(|one| numbers.iter().map(move |it| (one, *it)));
        pairs.find_map(|(invoice, column)| {
            let factor = |line: &Line| self.count_in(column, line.row).unwrap_or(1).max(1);
            let holds = |line: &Line| line.costs(line.quantity * factor(line));
            let count = invoice.explained_by(holds)?;
            let plain = invoice.lines.iter().filter(|line| line.costs(line.quantity)).count();
            (count > plain).then_some((invoice, column, count))
        })
    }

    /// The totals can follow a column whose name does not say that it has units. That a delivery is
    /// invoiced as it was ordered is no reason to doubt it.
    fn ask_about_other_quantity(
        &self,
        quantity: &StockColumn,
        invoices: &[Invoice<'_>],
        numbers: &[&StockColumn],
    ) -> Option<Question> {
        if quantity.is_mapped || quantity.units() != Some(Units::Plain) {
            return None;
        }
        let others = || numbers.iter().filter(|it| !it.is_mapped && it.field.is_none());
        let mut pairs = invoices.iter().flat_map(|one| others().map(move |it| (one, *it)));
        pairs.find_map(|(invoice, other)| {
            let holds =
                |line: &Line| self.count_in(other, line.row).is_some_and(|it| line.costs(it));
            let formula = invoice.formula(&other.shown(), invoice.explained_by(holds)?);
            let text = format!("{formula}, so {} may not be the quantity.", quantity.shown());
            let condition = format!("{:?} has the single units", short(&other.name));
            Some(Question::new(text).answer(&condition, &format!("{}=quantity", other.name)))
        })
    }
}

/// The size of a pack can stand in the description alone.
fn ask_about_factor(quantity: &StockColumn, invoice: &Invoice<'_>) -> Option<Question> {
    let count = invoice.explained_by(|line| line.factor().is_some_and(|factor| factor > 0))?;
    let packs = invoice.lines.iter().filter_map(Line::factor).filter(|factor| *factor > 1);
    let is_large = packs.clone().any(|factor| factor > MARKUP_MAX);
    let sizes: Vec<_> = packs.take(UNNAMED_ROWS_MIN).map(|size| size.to_string()).collect();
    (is_large || sizes.len() == UNNAMED_ROWS_MIN).then(|| {
        let name = short(&quantity.name);
        let factors = format!("{name:?} × a whole number ({})", sizes.join("; "));
        Question::new(format!(
            "{}, so the quantity may count packs. If it does, add a column Pack size to the file.",
            invoice.formula(&factors, count)
        ))
    })
}
