//! Turns the cells of a row into the values of an item.

use crate::{
    Fault, ItemValues, Refusal, amount,
    cells::{Cell, Kind},
    columns::{Columns, Use},
    fields::{Field, Form, Value},
    number::{self, DecimalMark, DecimalMarks},
    products::{ProductRow, Products, Role},
    short,
};

/// The longest whole number that a spreadsheet shows without an exponent.
const SHOWN_DIGITS_MAX: usize = 11;

/// What the numbers of a table show about each other.
#[derive(Debug)]
pub(super) struct Survey {
    marks: DecimalMarks,
    currency_decimals: u8,
}

impl Survey {
    pub(super) fn new(currency_decimals: u8) -> Self {
        Self { marks: DecimalMarks::default(), currency_decimals }
    }

    /// Notes the numbers of a row. Errors: prices in cents are amounts.
    pub(super) fn note(
        &mut self,
        line: u64,
        cells: &[Cell<'_>],
        columns: &Columns,
    ) -> Result<(), Refusal> {
        for (cell, (name, usage)) in cells.iter().zip(&columns.all) {
            let Use::Field(field) = usage else { continue };
            let is_plain = cell.text.bytes().all(|byte| byte.is_ascii_digit());
            match field.column().form {
                _ if is_plain || matches!(cell.kind, Kind::Other(_)) => {}
                Form::Cents => check_cents(line, name, &cell.text, self.currency_decimals)?,
                form @ (Form::Count | Form::Amount) if cell.kind == Kind::Text => {
                    let places = if form == Form::Count { 0 } else { self.currency_decimals };
                    self.marks.note(&cell.text, places);
                }
                Form::Count | Form::Amount | Form::Text | Form::Switch => {}
            }
        }
        Ok(())
    }

    /// The mark before decimals, if the numbers agree.
    fn decimal(&self) -> Option<DecimalMark> {
        self.marks.decided()
    }
}

/// Refuses an amount in a column that is in cents. The other prices of the file would be a
/// hundredth of what is meant.
fn check_cents(line: u64, name: &str, text: &str, decimals: u8) -> Result<(), Refusal> {
    match number::is_amount(text) {
        true => Err(Refusal::malformed(format!(
            "On line {line}, {name} is {text:?}, but the column is in cents: 1999 means {}. If \
             its prices are amounts, name the column price, or set map={name}=price. Otherwise \
             write them as whole numbers.",
            amount::format(1999, decimals),
            name = short(name),
        ))),
        false => Ok(()),
    }
}

/// Reads the rows of a table.
pub(super) struct RowReader {
    columns: Columns,
    /// The mark before decimals, if the client says it.
    decimal: Option<DecimalMark>,
    survey: Survey,
    /// The line and the text of the first number that was read only because others show the mark
    /// before decimals.
    decided: Option<(u64, String)>,
    /// For the products of another shop.
    products: Option<Products>,
    /// The rows without a stock, in a table that has a column for it and can create items.
    without_stock: u64,
    expects_stock: bool,
}

impl RowReader {
    /// `survey`: that of the rows that have arrived. `decimal`: the mark before decimals, if the
    /// client says it.
    pub(super) fn new(columns: Columns, survey: Survey, decimal: Option<DecimalMark>) -> Self {
        let has_products = columns.all.iter().any(|(_, usage)| matches!(usage, Use::Product(_)));
        let products = has_products.then(Products::default);
        let of_new_item = ["/title", "/topic", "/price_cents", "/stock"];
        let expects_stock = of_new_item.into_iter().all(|pointer| columns.has(pointer));
        Self { columns, decimal, survey, decided: None, products, without_stock: 0, expects_stock }
    }

    pub(super) fn columns(&self) -> &Columns {
        &self.columns
    }

    /// Whether the file has the products of another shop, with the numbers of that shop.
    pub(super) fn has_foreign_numbers(&self) -> bool {
        self.products.is_some()
    }

    /// What the items do not have from the rows so far.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let without_stock = (self.without_stock > 0).then(|| {
            format!(
                "{} rows have no stock. A new item then has 0 units, and cannot be sold yet.",
                self.without_stock
            )
        });
        self.products.iter().flat_map(Products::notes).chain(without_stock)
    }

    /// The mark before decimals, as far as it is known.
    fn decimal(&self) -> Option<DecimalMark> {
        self.decimal.or(self.survey.decimal())
    }

    /// Surveys a row that arrived after the others were read. Call before [`RowReader::read`].
    ///
    /// Errors: the whole file must be refused, because the row shows that others were misread.
    pub(super) fn survey(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<(), Refusal> {
        let was_known = self.decimal().is_some();
        self.survey.note(line, cells, &self.columns)?;
        match &self.decided {
            Some((first, number)) if was_known && self.decimal().is_none() => {
                Err(Refusal::malformed(format!(
                    "On line {line}, another mark begins the decimals than on the lines before. So \
                     {number:?} on line {first}, which was read like those, is unclear. Set \
                     decimal to point or comma, and import the whole file again."
                )))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Reads a row. `None` if it is empty or no item.
    pub(super) fn read(
        &mut self,
        line: u64,
        cells: &[Cell<'_>],
    ) -> Option<Result<ItemValues, Fault>> {
        if cells.iter().all(|cell| cell.text.is_empty()) {
            return None;
        }
        if let Some(fault) = self.misfit(cells) {
            return Some(Err(fault));
        }
        let completed = match &mut self.products {
            None => None,
            Some(products) => {
                let mut row = product_row(&self.columns, cells);
                if !products.complete(&mut row) {
                    return None;
                }
                Some((row.title, row.topic))
            }
        };
        let mut values = ItemValues::default();
        for (cell, (name, usage)) in cells.iter().zip(&self.columns.all) {
            let Use::Field(field) = usage else { continue };
            if let Err(detail) = self.set(&mut values, *field, cell) {
                return Some(Err(Fault { column: name.clone(), detail }));
            }
        }
        if self.decimal.is_none() && self.decided.is_none() {
            self.decided = self.ambiguous(cells).map(|number| (line, number.to_owned()));
        }
        if let Some((title, topic)) = completed {
            values.title = Some(title).filter(|_| self.columns.has("/title"));
            values.topic = Some(topic).filter(|_| self.columns.has("/topic"));
        }
        self.without_stock += u64::from(self.expects_stock && values.stock.is_none());
        Some(Ok(values))
    }

    /// The first number that has two values without the other numbers of the file.
    fn ambiguous<'a>(&self, cells: &'a [Cell<'_>]) -> Option<&'a str> {
        let has_marks = |field: Field| matches!(field.column().form, Form::Count | Form::Amount);
        let mut cells = cells.iter().zip(&self.columns.all);
        let found = cells.find(|(cell, (_, usage))| {
            matches!(usage, Use::Field(field) if has_marks(*field))
                && cell.kind == Kind::Text
                && number::is_ambiguous(&cell.text)
        });
        found.map(|(cell, _)| &*cell.text)
    }

    /// Why the cells do not fit the columns.
    fn misfit(&self, cells: &[Cell<'_>]) -> Option<Fault> {
        let width = self.columns.all.len();
        let has_more = cells.iter().skip(width).any(|cell| !cell.text.is_empty());
        if cells.len() < width || has_more {
            return Some(Fault::row(format!("has {} fields instead of {width}", cells.len())));
        }
        let mut unnamed = (1..).zip(cells.iter().zip(&self.columns.all));
        let (number, (cell, _)) = unnamed
            .find(|(_, (cell, (_, usage)))| *usage == Use::Unnamed && !cell.text.is_empty())?;
        Some(Fault::row(format!(
            "has {:?} in column {number}, which has no name; name the column, or remove it",
            cell.text
        )))
    }

    fn set(&self, values: &mut ItemValues, field: Field, cell: &Cell<'_>) -> Result<(), String> {
        let text = unmarked(&self.columns, &cell.text);
        let decimal = match cell.kind {
            Kind::Text => self.decimal(),
            Kind::Number | Kind::PaddedNumber => Some(DecimalMark::Point),
            Kind::Other(remedy) => return Err(format!("is {text}; {remedy}")),
        };
        let is_padded = cell.kind == Kind::PaddedNumber;
        let currency_decimals = self.survey.currency_decimals;
        (field.column().read)(Value { text, decimal, currency_decimals, is_padded }, values)
    }
}

/// A text without the mark that keeps a spreadsheet from changing it.
fn unmarked<'a>(columns: &Columns, text: &'a str) -> &'a str {
    let unmarked = text.strip_prefix('\'').filter(|rest| needs_mark(rest));
    unmarked.filter(|_| !columns.is_exact).unwrap_or(text)
}

/// Whether a spreadsheet takes a text for something else: for a formula, or for a number or a date,
/// which it writes in another form. Also whether the text looks like one that is marked.
pub(super) fn needs_mark(text: &str) -> bool {
    let text = text.trim_start_matches('\'');
    text.starts_with(['=', '+', '-', '@', '\t', '\r']) || is_rewritten(text)
}

/// Whether a spreadsheet writes a text in another form, such as `00042`, `1.50`, `1-2` or `12E4`.
fn is_rewritten(text: &str) -> bool {
    let groups: Vec<&str> = text.split(['.', ',', '-', '/', ':', 'e', 'E']).collect();
    let is_digits = |group: &&str| !group.is_empty() && group.bytes().all(|b| b.is_ascii_digit());
    if !groups.iter().all(is_digits) {
        return false;
    }
    // Only the year of a date has more than two digits.
    let mut long = groups.iter().filter(|group| group.len() > 2);
    let is_date = long.next().is_none_or(|year| year.len() == 4) && long.next().is_none();
    match groups.len() {
        1 => text.len() > SHOWN_DIGITS_MAX || (text.len() > 1 && text.starts_with('0')),
        2 | 3 => is_date || text.contains(['.', ',', 'e', 'E']),
        _ => false,
    }
}

fn product_row<'a>(columns: &Columns, cells: &'a [Cell<'_>]) -> ProductRow<'a> {
    let mut row = ProductRow::default();
    for (cell, (_, usage)) in cells.iter().zip(&columns.all) {
        let text = unmarked(columns, &cell.text);
        match usage {
            Use::Field(Field::Id) => row.id = text,
            Use::Field(Field::Sku) => row.sku = text,
            Use::Field(Field::Price | Field::PriceCents) => row.price = text,
            Use::Field(Field::Title) => row.title = text.to_owned(),
            Use::Field(Field::Topic) => row.topic = text.to_owned(),
            Use::Product(Role::Number) => row.id = text,
            Use::Product(role) => row.cells.push((*role, text)),
            Use::Field(_) | Use::LeftOut | Use::Unnamed => {}
        }
    }
    row
}
