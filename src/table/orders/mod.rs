//! Reads order history: a table with one row for each order line, or an export in NDJSON.
//!
//! The lines of an order can stand anywhere in a file, and any row can show how the others are to
//! be read. So there are two passes, between which the caller sorts the rows:
//!
//! 1. [`read`] passes on each row with the number of its order, and surveys numbers and dates.
//! 2. The [`OrderBuilder`] that it returns makes the orders of the rows with one number.

mod build;
mod cells;
mod columns;
mod dates;
mod exported;
mod fields;
mod groups;
mod line;
mod marketplaces;
mod questions;
mod refunds;
mod sources;
#[cfg(test)]
mod tests;

use std::io::Read;

use encoding_rs::Encoding;
use jiff::tz::TimeZone;

pub use self::{
    build::OrderBuilder,
    columns::OrderColumnMap,
    dates::DateOrder,
    refunds::{net_and_tax, total_cents},
};
use self::{
    cells::{Form, PLUS, SEPARATOR},
    columns::Columns,
    dates::DateSurvey,
    fields::Field,
    sources::Source,
};
use crate::{
    DecimalMark, Refusal,
    cells::{Cell, Kind},
    chooser::FirstRows,
    closing,
    marks::unmarked,
    number::DecimalMarks,
    records::{self, Record},
    short,
};

/// What the user and the store say about a file.
#[derive(Debug, Clone)]
pub struct OrderOptions {
    pub map: OrderColumnMap,
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<DecimalMark>,
    pub dates: Option<DateOrder>,
    pub numbers: Numbers,
    /// The zone of times without an offset.
    pub time_zone: TimeZone,
    /// The currency of the store, and its decimals.
    pub currency: Option<String>,
    pub currency_decimals: u8,
}

/// Whether several orders can have one number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbers {
    /// The rows decide.
    MayRepeat,
    /// The user says so.
    Repeat,
}

/// A row between the two passes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrderRow {
    /// Its line in the file, from 1.
    pub line: u64,
    /// Its values, in a form that only the builder reads.
    pub values: String,
}

/// Calls `take` with the order number and the content of each row.
///
/// Errors: the columns or the dates are unclear, or a row shows no order. Such a row could belong
/// to any order, so none of them is certain.
pub fn read(
    file: impl Read,
    options: OrderOptions,
    mut take: impl FnMut(&str, OrderRow),
) -> Result<OrderBuilder, Refusal> {
    let (mut table, mut names, mut rows) = (None::<Table>, Vec::new(), 0u64);
    let (map, mut examples, mut is_clear) = (&options.map.0, FirstRows::default(), true);
    let known = |cells: &[Cell<'_>]| map.count_known(cells);
    let note = records::read(file, u64::MAX, options.encoding, &known, &mut |line, record| {
        let row = match (record, &mut table) {
            (record, Some(table)) if !is_clear => match record {
                Record::Cells(cells) if table.is_closing(cells) || examples.note(cells) => None,
                _ => return questions::check(&names, &examples, map),
            },
            (Record::Unreadable(detail), _) => Some(Err(detail.to_owned())),
            (Record::Json(json), _) => Some(exported::row(json)),
            (Record::Cells(cells), Some(table)) => {
                examples.note(cells);
                table.row(line, cells).transpose()
            }
            (Record::Cells(cells), None) => {
                names = cells.iter().map(|cell| short(&cell.text)).collect();
                is_clear = questions::check(&names, &examples, map).is_ok();
                table = Some(Table::new(Columns::new(&names, &examples, map)));
                None
            }
        };
        if let Some(row) = row {
            let (number, values) = row.map_err(|detail| unreadable(line, &detail))?;
            take(&number, OrderRow { line, values });
            rows += 1;
        }
        Ok(())
    })?;
    let mut notes = Vec::from_iter(note);
    if let Some(table) = &table {
        questions::check(&names, &examples, map)?;
        if table.has_line_tax {
            questions::check_tax(&Columns::new(&names, &examples, map))?;
        }
        notes.extend(table.first_closing_line.map(closing::note));
        let void = Some(table.void_rows).filter(|rows| *rows > 0);
        notes.extend(
            void.map(|rows| format!("{rows} cancelled rows were no sales, and were left out.")),
        );
    }
    if rows == 0 {
        return Err(Refusal::malformed("The file has no orders."));
    }
    let store_decimals = options.currency_decimals;
    let form = table.map(|table| table.into_form(options)).transpose()?;
    Ok(OrderBuilder::new(form, notes, store_decimals))
}

fn unreadable(line: u64, detail: &str) -> Refusal {
    Refusal::malformed(format!(
        "Line {line} cannot be read: it {detail}. It could belong to any order, so correct it."
    ))
}

/// A table during the first pass.
struct Table {
    columns: Columns,
    first_closing_line: Option<u64>,
    void_rows: u64,
    has_line_tax: bool,
    /// For each field, the positions of its columns.
    places: [Vec<usize>; Field::ALL.len()],
    is_exact: bool,
    marks: DecimalMarks,
    dates: DateSurvey,
}

impl Table {
    fn new(columns: Columns) -> Self {
        let places = Field::ALL.map(|field| columns.with(field).map(|it| it.at).collect());
        let (marks, dates) = (DecimalMarks::default(), DateSurvey::default());
        Self {
            is_exact: columns.is_exact(),
            first_closing_line: None,
            void_rows: 0,
            has_line_tax: false,
            columns,
            places,
            marks,
            dates,
        }
    }

    /// Whether a row is a sum below the orders, or a remark below that sum.
    fn is_closing(&self, cells: &[Cell<'_>]) -> bool {
        let has_digits = |field: Field| {
            let cell = self.places[field as usize].first().and_then(|at| cells.get(*at));
            cell.is_some_and(|cell| cell.text.contains(char::is_numeric))
        };
        let is_sold = has_digits(Field::Order) && has_digits(Field::Quantity);
        let is_remark = || cells.iter().skip(1).all(|cell| cell.text.is_empty());
        !is_sold && (closing::is_closing(cells) || self.first_closing_line.is_some() && is_remark())
    }

    /// The order number and the values of a row; `None` if it is part of no order.
    fn row(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<Option<(String, String)>, String> {
        let (count, width) = (cells.len(), self.columns.all.len());
        let filled = cells.iter().rposition(|cell| !cell.text.is_empty()).map_or(0, |at| at + 1);
        if filled == 0 {
            return Ok(None);
        }
        if self.is_closing(cells) {
            self.first_closing_line.get_or_insert(line);
            return Ok(None);
        }
        if count < width || filled > width {
            return Err(format!("has {count} cells, and the header has {width}"));
        }
        let Some(cells) = marketplaces::adapt(&self.columns, cells) else {
            self.void_rows += 1;
            return Ok(None);
        };
        let mut values = String::new();
        for field in Field::ALL {
            let start = values.len();
            for nth in 0..self.places[field as usize].len() {
                let cell = &cells[self.places[field as usize][nth]];
                values.extend((values.len() > start && !cell.text.is_empty()).then_some(PLUS));
                self.push_value(&mut values, field, cell)?;
            }
            self.has_line_tax |=
                field == Field::LineTax && values[start..].contains(|c| matches!(c, '1'..='9'));
            values.push(SEPARATOR);
        }
        match values.split(SEPARATOR).nth(Field::Order as usize) {
            Some("") | None => Err("has no order number".to_owned()),
            Some(number) => Ok(Some((number.to_owned(), values.clone()))),
        }
    }

    fn push_value(
        &mut self,
        values: &mut String,
        field: Field,
        cell: &Cell<'_>,
    ) -> Result<(), String> {
        let text = match &*cell.text {
            // Database programs write this for an empty cell.
            "NULL" if self.columns.source == Source::Other => "",
            text if self.is_exact => text,
            text => unmarked(text),
        };
        values.extend(text.chars().map(|c| if c.is_control() { ' ' } else { c }));
        match cell.kind {
            _ if field == Field::Time => {}
            Kind::Other(remedy) => return Err(format!("has {text} as {}; {remedy}", field.name())),
            // With four decimals, its point cannot group thousands.
            Kind::Number | Kind::FormattedNumber if field.is_number() => {
                values.push_str(if text.contains('.') { "000" } else { "" });
            }
            Kind::FormattedNumber => {
                let name = field.name();
                return Err(format!(
                    "shows its {name} {text} in another form; format the column as text"
                ));
            }
            _ if field.is_number() => self.marks.note(text.trim_start_matches('-'), 2),
            _ if field.is_time() => self.dates.note(text),
            _ => {}
        }
        Ok(())
    }

    fn into_form(self, mut options: OrderOptions) -> Result<Form, Refusal> {
        let of_source = (self.columns.source == Source::Etsy).then_some(DateOrder::MonthFirst);
        let dates = options.dates.or(self.dates.decided()).or(of_source).ok_or_else(|| {
            Refusal::malformed(
                "The dates do not show whether the day or the month comes first. Add --dates \
                 day-first or --dates month-first.",
            )
        })?;
        options.decimal = options.decimal.or(self.marks.decided());
        if self.columns.source == Source::Pygmy {
            options.time_zone = TimeZone::UTC;
        }
        Ok(Form { columns: self.columns, options, dates })
    }
}
