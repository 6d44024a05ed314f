//! Internal to Pygmy: reads and writes the files that people bring, tables and JSON in any form.
//!
//! A table is text with any usual separator, quotes and line breaks, or a workbook. JSON
//! has an object on each line, or an array. Both can be packed with gzip. What is certain is read.
//! What can be read in two ways is refused, with the line, the cause and the remedy.
//!
//! 1. A [`Sample`] collects the beginning of the file, which shows how it is written: its encoding,
//!    the separator, the columns, the mark before decimals.
//! 2. [`Sample::open`] returns a [`Reader`].
//! 3. The reader takes the other chunks and returns the rows, in bounded memory.
//!
//! Nothing here waits or reads files itself, so servers and commands share it.

// Most items are public for the other crates of Pygmy only.
#![allow(missing_docs)]

mod adjacent;
pub mod amount;
mod cells;
mod chooser;
mod closing;
mod columns;
mod currency;
mod encoding;
mod fields;
mod header;
mod input;
mod json;
mod lines;
mod marks;
mod names;
mod number;
pub mod orders;
mod profiles;
mod quantities;
mod reader;
mod records;
mod rows;
mod sample;
mod skus;
mod source;
pub mod stock;
mod survey;
mod tally;
#[cfg(test)]
mod tests;
mod write;
mod xlsx;

use bytes::Bytes;
pub use encoding_rs::Encoding;
use pygmy_client::api::{Advice, ImportColumn};

pub use self::{
    amount::DecimalMark,
    columns::{ColumnMap, DELIVERY_WARNING, STOCK_COMMANDS, advice_of_note},
    currency::decimals as usual_decimals,
    encoding::decode,
    fields::{
        HasOptionalFields, Inferred, ItemColumns, ItemValues, OptionalFields, TOPIC_DEFAULT,
        check_code, parse_switch,
    },
    json::locate_error,
    reader::{Reader, Step},
    sample::{Sample, open, open_shared},
    write::TableWriter,
};

/// The bytes of text that are split into records at a time.
const PIECE_BYTES: usize = 64 << 10;
/// The most names in a message.
const NAMES_MAX: usize = 200;
/// The most characters of a name in a message.
const NAME_CHARS_MAX: usize = 60;

/// What the client says about a file.
#[derive(Debug, Clone)]
pub struct Options {
    /// Whether it is JSON.
    pub is_json: bool,
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<DecimalMark>,
    /// The decimals of the currency in which amounts are read.
    pub currency_decimals: u8,
    /// The code of that currency, if the store has one.
    pub currency: Option<String>,
    pub map: ColumnMap,
    /// The most bytes of an unpacked file.
    pub bytes_max: u64,
    /// The longest row.
    pub row_bytes_max: usize,
}

impl Options {
    /// The options of a file about which the client says nothing else.
    pub fn new(is_json: bool, bytes_max: u64, row_bytes_max: usize) -> Self {
        let map = ColumnMap::default();
        let currency_decimals = amount::DECIMALS_DEFAULT;
        Self {
            is_json,
            encoding: None,
            decimal: None,
            currency_decimals,
            currency: None,
            map,
            bytes_max,
            row_bytes_max,
        }
    }
}

/// Why a file cannot be read, or not any further.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// Whether a limit was exceeded.
    pub is_too_large: bool,
    pub detail: String,
    /// If the header is unclear: its columns, with the fields that are clear.
    pub columns: Vec<ImportColumn>,
    /// The parts of `detail` that a page replaces with controls.
    pub advice: Vec<Advice>,
}

impl Refusal {
    fn malformed(detail: impl Into<String>) -> Self {
        Self { is_too_large: false, detail: detail.into(), columns: Vec::new(), advice: Vec::new() }
    }

    fn too_large(detail: impl Into<String>) -> Self {
        Self { is_too_large: true, ..Self::malformed(detail) }
    }
}

/// Why a row cannot be read. The others can.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The name of the column; empty for the whole row.
    pub column: String,
    pub detail: String,
}

impl Fault {
    fn row(detail: impl Into<String>) -> Self {
        Self { column: String::new(), detail: detail.into() }
    }
}

/// The content of a row.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "a box would cost each row an allocation")]
pub enum Content {
    Item(ItemValues),
    Json(Bytes),
}

/// A row that is not empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// The number of its first line, or of the row in a workbook, from 1.
    pub line: u64,
    pub content: Result<Content, Fault>,
}

/// How the header of a file was read. JSON has no columns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HeaderReport {
    /// The name of the program whose file it is.
    pub source: &'static str,
    pub columns: Vec<ImportColumn>,
    pub fields_without_column: Vec<String>,
    /// Whether its quantities may be delivered ones.
    pub may_be_delivery: bool,
    /// Sentences that offer unused columns as the stock, each after a space.
    pub stock_offer: String,
    /// The note for a table whose unknown items lack only a title.
    pub title_offer: Option<String>,
}

/// The beginning of a name, for a message.
fn short(name: &str) -> String {
    name.chars().take(NAME_CHARS_MAX).collect()
}

/// The first names, for a message.
fn listed(names: &[&str]) -> String {
    let mut first: Vec<String> = names.iter().take(NAMES_MAX).map(|name| short(name)).collect();
    if names.len() > NAMES_MAX {
        first.push(format!("and {} more", names.len() - NAMES_MAX));
    }
    first.join(", ")
}

/// The encoding with this name.
pub fn encoding(name: &str) -> Option<&'static Encoding> {
    Encoding::for_label_no_replacement(name.as_bytes())
}

/// A name in lower case, with letters and digits only, and without accents.
fn folded(name: &str) -> String {
    let plain = |c: char| match c {
        'à' | 'á' | 'â' | 'ä' => 'a',
        'è' | 'é' | 'ê' | 'ë' => 'e',
        'ì' | 'í' | 'î' | 'ï' => 'i',
        'ò' | 'ó' | 'ô' | 'ö' => 'o',
        'ù' | 'ú' | 'û' | 'ü' => 'u',
        'ç' => 'c',
        'ñ' => 'n',
        _ => c,
    };
    // Separate accents, as macOS writes them, are no letters.
    name.to_lowercase().chars().map(plain).filter(|c| c.is_alphanumeric()).collect()
}
