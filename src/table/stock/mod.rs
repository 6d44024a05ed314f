//! Reads a delivery note or a count sheet: a table with SKUs and units, or a scanner's list.
//!
//! Such a file is booked whole or not at all, so any doubtful column or row refuses it.

mod columns;
mod rows;
mod shopify;
#[cfg(test)]
mod tests;

use encoding_rs::Encoding;
use pygmy_client::api::ImportColumn;

use self::{columns::Field, rows::Table, shopify::Shopify};
use crate::{
    DecimalMark, Refusal,
    cells::Cell,
    folded,
    map::Map,
    records::{self, Record},
};

/// The default of [`StockOptions::rows_max`].
pub const ROWS_MAX: usize = 100_000;
/// The default of [`StockOptions::bytes_max`].
pub const BYTES_MAX: u64 = 32 << 20;

/// What the units of a file are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// They have arrived.
    Delivery,
    /// They are on the shelf.
    Count,
    /// They move between two locations.
    Transfer,
    /// They are kept out of the pool.
    Safety,
}

/// The fields that the client gives to columns.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct StockColumnMap(Map<Field>);

impl StockColumnMap {
    /// Parses pairs such as `Code=sku,Found=quantity`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(Self)
    }
}

/// What the client says about a file, and its limits.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct StockOptions {
    pub map: StockColumnMap,
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<DecimalMark>,
    /// The most rows with a SKU.
    pub rows_max: usize,
    /// The most bytes of a gzip file once it is unpacked.
    pub bytes_max: u64,
    /// Whether the store has several locations. Otherwise a column of locations is left out.
    pub has_locations: bool,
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
        }
    }
}

/// A row with a quantity.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StockRow {
    /// Its line in the file, from 1.
    pub line: u64,
    pub sku: String,
    /// It can be 0, also in a delivery.
    pub quantity: u64,
    /// The name or the title of its location, as the file has it.
    pub location: Option<String>,
}

/// The content of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StockFile {
    /// At least one, in the order of the file. Rows of one SKU are not added up.
    pub rows: Vec<StockRow>,
    /// The line and the SKU of each row whose quantity is empty: not counted, or not delivered.
    pub blank: Vec<(u64, String)>,
    /// The names of the two columns. A scanner's list has none, so they are empty.
    pub sku_column: String,
    pub quantity_column: String,
    /// The names of the other columns.
    pub left_out: Vec<String>,
    /// All columns, as a [`Refusal`] has them.
    pub columns: Vec<ImportColumn>,
    /// How the file was read, as far as that is no matter of course.
    pub notes: Vec<String>,
}

/// Reads a whole file. That can take seconds, so a server calls it on a blocking thread.
pub fn read(bytes: &[u8], purpose: Purpose, options: &StockOptions) -> Result<StockFile, Refusal> {
    let mut file = read_table(bytes, purpose, options)?;
    if let Some(current) = unedited_export(&file).filter(|_| purpose == Purpose::Count)
        && [&current, &file.quantity_column].iter().all(|name| options.map.0.get(name).is_none())
    {
        let mut options = options.clone();
        options.map.0.push(&current, Some(Field::Quantity));
        file = read_table(bytes, purpose, &options)?;
    }
    match file.rows.is_empty() {
        true => Err(Refusal::malformed(
            "The file has no row with a SKU and a quantity. Fill in the units, and save it again.",
        )),
        false => Ok(file),
    }
}

/// The column of the current units, if this is Shopify's export without any new count. Beside new
/// counts, the current units are only what the books expected.
fn unedited_export(file: &StockFile) -> Option<String> {
    let names: Vec<_> = file.columns.iter().map(|column| column.name.clone()).collect();
    let is_unedited = file.rows.is_empty()
        && folded(&file.quantity_column) == "onhandnew"
        && Shopify::of(&names).is_some();
    names.into_iter().find(|name| is_unedited && shopify::is_current(name))
}

fn read_table(
    bytes: &[u8],
    purpose: Purpose,
    options: &StockOptions,
) -> Result<StockFile, Refusal> {
    let known = |cells: &[Cell<'_>]| {
        cells.iter().filter(|cell| columns::is_known(&cell.text, &options.map.0)).count()
    };
    let mut table = None::<Table<'_>>;
    let mut take = |line, record: Record<'_>| match (record, &mut table) {
        (Record::Json(_), _) => {
            Err(Refusal::malformed("The file is JSON. Send a table with the columns sku,quantity."))
        }
        (Record::Unreadable(detail), _) => Err(rows::bad(line, &format!("it {detail}"))),
        (Record::Cells(cells), _) if cells.iter().all(|cell| cell.text.is_empty()) => Ok(()),
        (Record::Cells(cells), Some(table)) => table.push(line, cells),
        (Record::Cells(cells), None) => {
            Table::new(line, cells, purpose, options).map(|new| table = Some(new))
        }
    };
    let note = records::read(bytes, options.bytes_max, options.encoding, &known, &mut take)?;
    let mut file = table.map(Table::finish).transpose()?.unwrap_or_default();
    file.notes.extend(note);
    Ok(file)
}
