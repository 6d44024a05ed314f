//! Collects and checks the rows of a delivery note or a count sheet.

use std::collections::HashMap;

use pygmy_client::api::SKU_BYTES_MAX;

use super::{
    Purpose, StockFile, StockOptions, StockRow,
    columns::{Header, is_known},
    shopify::{self, Shopify},
};
use crate::{
    DecimalMark, Refusal,
    cells::{Cell, Kind, is_invisible},
    closing,
    examples::Examples,
    fields::{self, Value},
    marks::unmarked,
    number::{self, DecimalMarks},
    short,
};

/// The most digits of a quantity in a list without a header. A longer number is a code or a time.
const LISTED_DIGITS_MAX: usize = 5;
/// The longest title of a location.
const LOCATION_CHARS_MAX: usize = 200;

const ADDED_UP: &str = "The file names several locations. They were added up, because the store \
                        has only one. To keep them apart, first add them with pygmy location set.";

/// The line of a row without a quantity, by its SKU and its location in lower case.
type Blanks = HashMap<(String, Option<String>), u64>;

/// A file while it is read.
pub(super) struct Table<'a> {
    options: &'a StockOptions,
    purpose: Purpose,
    /// `None` for a scanner's list.
    header: Option<Header<'a>>,
    width: usize,
    /// The places of SKU and quantity. Without them, rows are only examples for the question.
    places: Option<[usize; 2]>,
    examples: Examples,
    marks: DecimalMarks,
    /// The line, SKU, location and quantity of each row. A later row may show what `1.000` means.
    rows: Vec<(u64, String, Option<String>, Cell<'static>)>,
    location: Option<usize>,
    is_own_export: bool,
    first_line_without_sku: Option<u64>,
    first_closing_line: Option<u64>,
}

impl<'a> Table<'a> {
    /// Takes the first record, which is the header or already a row.
    pub(super) fn new(
        line: u64,
        cells: &[Cell<'_>],
        purpose: Purpose,
        options: &'a StockOptions,
    ) -> Result<Self, Refusal> {
        let (map, examples) = (&options.map.0, Examples::default());
        let is_row = match cells {
            [sku] => sku.text.contains(|c: char| c.is_ascii_digit()) || !is_known(&sku.text, map),
            [sku, units] => is_listed(&units.text) && !is_known(&sku.text, map),
            _ => false,
        };
        let has_names = cells.iter().any(|cell| is_known(&cell.text, map));
        if !is_row && !has_names && cells.iter().any(|cell| cell.text.parse::<f64>().is_ok()) {
            return Err(bad(line, NEEDS_HEADER));
        }
        let reads_locations = options.has_locations;
        let names: Vec<_> = cells.iter().map(|cell| short(cell.text.trim())).collect();
        let shopify = Shopify::of(&names);
        let header = (!is_row).then_some(Header { names, purpose, map, reads_locations, shopify });
        let mut table = Self {
            options,
            purpose,
            width: cells.len(),
            places: header.as_ref().map_or(Some([0, 1]), |header| header.places(&examples).ok()),
            location: header.as_ref().and_then(Header::location),
            is_own_export: header.as_ref().is_some_and(Header::is_own_export),
            first_line_without_sku: None,
            header,
            examples,
            marks: DecimalMarks::default(),
            rows: Vec::new(),
            first_closing_line: None,
        };
        if is_row {
            table.push(line, cells)?;
        }
        Ok(table)
    }

    pub(super) fn push(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<(), Refusal> {
        let [empty, one] = ["", "1"].map(Cell::text);
        let cell = |at: usize| cells.get(at).unwrap_or(&empty);
        // With a SKU of digits, `Total` is the title of an item.
        let has_digits = |[sku, _]: [usize; 2]| cell(sku).text.contains(char::is_numeric);
        if self.width > 1 && !self.places.is_some_and(has_digits) && closing::is_closing(cells) {
            self.first_closing_line.get_or_insert(line);
            return Ok(());
        }
        self.examples.note(cells);
        let Some([sku, units]) = self.places.map(|places| places.map(cell)) else { return Ok(()) };
        let units = if self.width == 1 { &one } else { units };
        let (text, width) = (units.text.trim(), self.width);
        let is_short = cells.len() < width && (!text.is_empty() || self.header.is_none());
        if is_short || cells.iter().skip(width).any(|cell| !cell.text.is_empty()) {
            let count = cells.len();
            let remedy = "give each row the same columns";
            return Err(bad(line, &format!("it has {count} cells instead of {width}; {remedy}")));
        }
        if self.header.is_none() && !is_listed(text) {
            return Err(bad(line, NEEDS_HEADER));
        }
        let export = self.header.as_ref().and_then(|header| header.shopify.as_ref());
        let text = match export.is_some() && shopify::is_not_stocked(text, cells) {
            false => text,
            // The books may still have these goods there, as at `main` before the first count.
            true if self.options.has_locations && !text.is_empty() => "0",
            true => return Ok(()),
        };
        let completed = export.map(|export| export.sku(sku, cells));
        let sku = completed.as_ref().map_or_else(|| read_sku(sku), read_sku);
        let Some(sku) = sku.map_err(|why| bad(line, &format!("the SKU {why}")))? else {
            if self.is_own_export {
                self.first_line_without_sku.get_or_insert(line);
                return Ok(());
            }
            let why = "it has a quantity and no SKU; enter the SKU, or remove the row. If another \
                       column has the SKUs, map that one to sku";
            return if text.is_empty() { Ok(()) } else { Err(bad(line, why)) };
        };
        if self.rows.len() == self.options.rows_max {
            return Err(Refusal::too_large(format!(
                "The file has more than {} rows. Split it, and keep the rows of a SKU together.",
                self.options.rows_max
            )));
        }
        // As for an amount, `1.250` shows nothing, because it may be a weight.
        self.marks.note(text, 2);
        let location = self.location.and_then(|at| read_location(cell(at)));
        self.rows.push((line, sku, location, Cell { text: short(text).into(), kind: units.kind }));
        Ok(())
    }

    pub(super) fn finish(self) -> Result<StockFile, Refusal> {
        let mut file = StockFile::default();
        if let Some(header) = &self.header {
            let places = header.places(&self.examples)?;
            [file.sku_column, file.quantity_column] = places.map(|at| header.names[at].clone());
            file.columns = header.reported(places.map(Some));
            let others = file.columns.iter().filter(|it| it.field.is_none() && !it.name.is_empty());
            file.left_out = others.map(|column| column.name.clone()).collect();
        } else {
            let what = if self.width == 1 { "one unit of a SKU" } else { "a SKU and its units" };
            file.notes.push(format!("The file has no header, so each line was read as {what}."));
        }
        let decimal = self.options.decimal.or(self.marks.decided());
        let is_count = self.purpose == Purpose::Count;
        let mut locations = self.rows.iter().filter_map(|row| row.2.as_ref());
        let has_several = locations.next().is_some_and(|first| locations.any(|it| it != first));
        if is_count && has_several && !self.options.has_locations {
            file.notes.push(ADDED_UP.to_owned());
        }
        let may_be_oversold = is_count
            && self.header.as_ref().is_some_and(|header| header.shopify.is_some())
            && shopify::is_current(&file.quantity_column);
        let (mut blanks, mut first_negative_line) = (Blanks::new(), None);
        for (line, sku, location, Cell { mut text, kind }) in self.rows {
            let location = location.filter(|_| self.options.has_locations);
            if may_be_oversold
                && text.trim_start_matches('\'').parse::<i64>().is_ok_and(i64::is_negative)
            {
                first_negative_line.get_or_insert(line);
                text = "0".into();
            }
            if text.is_empty() {
                blanks.insert((sku.clone(), location.as_deref().map(str::to_lowercase)), line);
                file.blank.push((line, sku));
                continue;
            }
            let decimal = if kind == Kind::Text { decimal } else { Some(DecimalMark::Point) };
            let quantity = number::whole(&text, decimal).map_err(|why| {
                let column = &file.quantity_column;
                let why = format!("in {column:?}, {why}. Enter whole units for {sku}, 0 or more");
                Refusal { columns: file.columns.clone(), ..bad(line, &why) }
            })?;
            file.rows.push(StockRow { line, sku, quantity, location });
        }
        if is_count {
            refuse_partial_count(&file.rows, &blanks)?;
        }
        file.notes.extend(first_negative_line.map(|line| {
            format!("Negative units on hand were counted as 0, the first on line {line}.")
        }));
        file.notes.extend(
            self.first_line_without_sku.map(|line| {
                format!("Items without a SKU were left out, the first on line {line}.")
            }),
        );
        file.notes.extend(self.first_closing_line.map(closing::note));
        file.notes.extend(file.blank.first().map(|(line, sku)| {
            let count = file.blank.len();
            format!(
                "Rows without a quantity: {count}, the first on line {line} ({sku}). They were \
                 left out, because an empty cell is not 0."
            )
        }));
        Ok(file)
    }
}

const NEEDS_HEADER: &str = "without a header, a line has a SKU, or a SKU and whole units; correct \
                            it, or add a first line that names the columns, such as sku,quantity";

pub(super) fn bad(line: u64, why: &str) -> Refusal {
    Refusal::malformed(format!("Line {line} cannot be read: {why}."))
}

fn is_listed(units: &str) -> bool {
    (1..=LISTED_DIGITS_MAX).contains(&units.len()) && units.bytes().all(|it| it.is_ascii_digit())
}

fn read_sku(cell: &Cell<'_>) -> Result<Option<String>, String> {
    let text = unmarked(&cell.text).replace(is_invisible, "");
    let (text, is_formatted) = (text.trim(), cell.kind == Kind::FormattedNumber);
    match cell.kind {
        Kind::Other(remedy) => Err(format!("is {}; {remedy}", short(text))),
        _ if text.len() > SKU_BYTES_MAX => {
            Err(format!("is longer than {SKU_BYTES_MAX} bytes; correct or remove the row"))
        }
        _ => fields::sku(Value { text, decimal: None, currency_decimals: 0, is_formatted }),
    }
}

/// A text that is cut stays too long for any location, so that the store refuses it.
fn read_location(cell: &Cell<'_>) -> Option<String> {
    let text: String = unmarked(&cell.text).trim().chars().take(LOCATION_CHARS_MAX + 1).collect();
    (!text.is_empty()).then_some(text)
}

/// The sum of an item that was counted on only some shelves of a location would write off the rest.
fn refuse_partial_count(rows: &[StockRow], blanks: &Blanks) -> Result<(), Refusal> {
    let partial = rows.iter().find_map(|row| {
        let key = (row.sku.clone(), row.location.as_deref().map(str::to_lowercase));
        Some((blanks.get(&key)?, row))
    });
    partial.map_or(Ok(()), |(at, StockRow { line, sku, .. })| {
        let remedy = "enter the units or 0, or remove the row";
        Err(bad(*at, &format!("it has no count for {sku}, although line {line} has one; {remedy}")))
    })
}
