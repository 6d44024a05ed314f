//! Reads a delivery note or a count sheet: a table with SKUs and units, or a scanner's list.
//!
//! Such a file is booked whole or not at all, so any doubtful column or row refuses it. Names
//! choose the columns, and the values must bear that choice out: those of the file in `packs`,
//! `totals` and `status`, and those of the store's catalog in `sku_column` and `other_items`.

mod catalog;
mod columns;
#[cfg(test)]
mod evidence_tests;
mod export;
mod header;
mod locations;
mod other_items;
mod packs;
mod rows;
mod sku_column;
mod status;
#[cfg(test)]
mod tests;
mod totals;

use encoding_rs::Encoding;
use pygmy_client::api::{ImportColumn, StockSheetLine};

pub use self::catalog::{CATALOG_ADVICE, Catalog, CatalogItem};
use self::{
    header::{Columns, Field, Survey},
    rows::Table,
};
use crate::{
    DecimalMark, Refusal,
    cells::Cell,
    chooser::Map,
    records::{self, Record},
};

/// The default of [`StockOptions::rows_max`].
pub const ROWS_MAX: usize = 100_000;
/// The default of [`StockOptions::bytes_max`].
pub const BYTES_MAX: u64 = 32 << 20;

/// What the units of a file are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// They have arrived.
    Delivery,
    /// They are on the shelf.
    Count,
    /// They move between two locations.
    Transfer,
    /// They are kept out of the pool.
    Safety,
    /// A location should have them available.
    Minimum,
}

impl Purpose {
    /// Whether the units are a setting of their shelves, and move nothing.
    pub fn is_setting(self) -> bool {
        matches!(self, Self::Safety | Self::Minimum)
    }
}

/// The fields that the client gives to columns.
#[derive(Debug, Clone, Default)]
pub struct StockColumnMap(Map<Field>);

impl StockColumnMap {
    /// Parses pairs such as `Code=sku,Found=quantity`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(Self)
    }
}

/// What the client says about a file, and its limits.
#[derive(Debug, Clone)]
pub struct StockOptions {
    pub map: StockColumnMap,
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<DecimalMark>,
    /// The most rows that are not empty.
    pub rows_max: usize,
    /// The most bytes of a gzip file once it is unpacked.
    pub bytes_max: u64,
    /// Whether the store has several locations. Otherwise a column of locations is left out.
    pub has_locations: bool,
    /// Their names and titles, by which such a column is recognized.
    pub locations: Vec<String>,
    /// Whether the count sets the items to 0 that it leaves out, so that no row may be left out.
    pub is_full: bool,
    /// Whether the delivery is only expected, so that its units are the ordered ones.
    pub is_order: bool,
}

impl Default for StockOptions {
    fn default() -> Self {
        let map = StockColumnMap::default();
        Self {
            map,
            encoding: None,
            decimal: None,
            rows_max: ROWS_MAX,
            bytes_max: BYTES_MAX,
            has_locations: false,
            locations: Vec::new(),
            is_full: false,
            is_order: false,
        }
    }
}

/// A row with a quantity.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StockRow {
    /// Its line in the file, from 1.
    pub line: u64,
    /// For a row with a `number`, the name of that item in a message.
    pub sku: String,
    /// The number of an item without a SKU, if the file is an export of this store.
    pub number: Option<u64>,
    /// It can be 0, also in a delivery.
    pub quantity: u64,
    /// The name or the title of its location, as the file has it.
    pub location: Option<String>,
    /// The same for the start and the end of a transfer.
    pub from: Option<String>,
    pub to: Option<String>,
    /// When it was counted, if this is the export of a count's differences.
    pub time: Option<String>,
    /// Whether an import of this file leaves the row out, so that the catalog may lack its item.
    pub is_optional: bool,
}

impl StockRow {
    /// The line of a request that books it.
    pub fn sheet_line(&self) -> StockSheetLine {
        let mut line = match self.number {
            Some(number) => StockSheetLine::of_item(number, self.quantity),
            None => StockSheetLine::of_sku(&self.sku, self.quantity),
        };
        (line.row, line.location) = (Some(self.line), self.location.clone());
        (line.happened_at, line.optional) = (self.time.clone(), self.is_optional);
        line
    }
}

/// The content of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StockFile {
    /// At least one, in the order of the file. Rows of one SKU are not added up.
    pub rows: Vec<StockRow>,
    /// The line and the SKU of each row whose quantity is empty: not counted, or not delivered.
    pub blank: Vec<(u64, String)>,
    /// The names of the columns that were not used.
    pub left_out: Vec<String>,
    /// All columns, as a [`Refusal`] has them.
    pub columns: Vec<ImportColumn>,
    /// How the file was read, as far as that is no matter of course.
    pub notes: Vec<String>,
    /// Whether it has columns that a catalog could show to be the better ones.
    pub has_evidence: bool,
}

/// Reads a whole file. That can take seconds, so a server calls it on a blocking thread.
pub fn read(
    bytes: &[u8],
    purpose: Purpose,
    options: &StockOptions,
    catalog: Option<&dyn Catalog>,
) -> Result<StockFile, Refusal> {
    let survey = survey(bytes, options)?;
    let mut header = survey.map(|survey| Columns::new(survey, purpose, options, catalog));
    let imported = header.as_mut().and_then(|header| header.import(bytes));
    let mut table = Table::new(header, imported, purpose, options)?;
    let note = each_record(bytes, options, &mut |line, cells| table.push(line, cells))?;
    let mut file = table.finish()?;
    file.notes.extend(note);
    if file.rows.is_empty() {
        return Err(Refusal::malformed(
            "The file has no row with a SKU and a quantity. Fill in the units, and save it again.",
        ));
    }
    if options.is_order && file.rows.iter().all(|row| row.quantity == 0) {
        let detail = "The order would expect nothing, because each quantity is 0. Fill in the \
                      units, or map the column that has them to quantity.";
        return Err(Refusal { columns: file.columns, ..Refusal::malformed(detail) });
    }
    Ok(file)
}

/// The header with the values of its columns, which decide on their meaning. `None` for a scanner's
/// list. It also refuses a file with too many rows, before they take any memory.
fn survey(bytes: &[u8], options: &StockOptions) -> Result<Option<Survey>, Refusal> {
    let (mut header, mut is_first) = (None::<Survey>, true);
    let mut records = 0;
    each_record(bytes, options, &mut |line, cells| {
        records += 1;
        if records > options.rows_max + usize::from(header.is_some()) {
            return Err(rows::too_many(options));
        }
        match (std::mem::take(&mut is_first), cells, &mut header) {
            (true, Err(why), _) => return Err(rows::refusal(vec![(line, why)], Vec::new())),
            (true, Ok(cells), _) if rows::is_header(line, cells, &options.map.0)? => {
                header = Some(Survey::new(cells));
            }
            (false, Ok(cells), Some(header)) => header.note(cells),
            _ => {}
        }
        Ok(())
    })?;
    Ok(header)
}

/// The cells of a record, or why they cannot be told apart.
type Cells<'a> = Result<&'a [Cell<'a>], String>;

/// Visits the records that are not empty, from the header on. Returns a note on how it has read.
fn each_record(
    bytes: &[u8],
    options: &StockOptions,
    visit: &mut dyn FnMut(u64, Cells<'_>) -> Result<(), Refusal>,
) -> Result<Option<String>, Refusal> {
    let known = |cells: &[Cell<'_>]| options.map.0.count_known(cells);
    records::read(bytes, options.bytes_max, options.encoding, &known, &mut |line, record| {
        match record {
            Record::Json(_) => Err(Refusal::malformed(
                "The file is JSON. Send a table with the columns sku,quantity.",
            )),
            Record::Unreadable(detail) => visit(line, Err(format!("it {detail}"))),
            Record::Cells(cells) if cells.iter().all(|cell| cell.text.is_empty()) => Ok(()),
            Record::Cells(cells) => visit(line, Ok(cells)),
        }
    })
}
