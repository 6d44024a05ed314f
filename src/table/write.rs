//! The form of exported tables: exact, or for spreadsheets.
//!
//! An exact table reads back the same. One for spreadsheets begins with a byte order mark, so that
//! they know the encoding. It has amounts in place of cents, and `'` before each text that would
//! become a formula, a number or a date. Readers remove it. The sums of its columns count each
//! order once, and no cancelled one.

use bytes::Bytes;
use csv::StringRecord;

use crate::{
    amount::{self, DecimalMark},
    cells::is_padding,
    marks::needs_mark,
};

/// What spreadsheets split cells at.
const SEPARATORS: [char; 3] = [',', ';', '\t'];
/// The end of the names of columns with cents.
const CENTS: &str = "_cents";
/// The end of the names of columns with times.
const TIME: &str = "_at";
/// The columns of the journal with a time and a date.
const AT: &str = "at";
const DATE: &str = "date";
/// The columns with truth values or signed numbers, which must not become texts.
const VALUES: [&str; 8] = [
    "delta",
    "difference",
    "expected",
    "requires_shipping",
    "active",
    "track_stock",
    "tax_included",
    "pooled",
];
/// The one amount that a cancelled order has.
const CANCEL_REFUND: &str = "cancel_refund_cents";
/// The column with the number of an order line, from 1.
const LINE: &str = "line";
/// The column with the decimals of the amounts in its row.
const DECIMALS: &str = "currency_decimals";
/// The column with the status of an order, and the one of a cancelled order.
const STATUS: (&str, &str) = ("status", "cancelled");
/// The beginnings of the names of prices, which are no amounts to add up.
const PRICES: [&str; 2] = ["unit_", "catalog_"];
/// The beginning of the names of amounts that each order line has its own of. All others belong to
/// the order.
const OF_LINE: &str = "line_";

/// The amounts that a row adds to the sums of its columns.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Counted {
    /// Also those of the whole order. The other lines would count them again.
    All,
    OfLine,
    /// The order is cancelled.
    Nothing,
}

/// Rewrites the CSV of an export, chunk by chunk. A chunk has whole rows, and the first one begins
/// with the header.
pub struct TableWriter {
    /// For a spreadsheet: the mark before the decimals.
    decimal: Option<DecimalMark>,
    /// The decimals of the amounts in rows that name none.
    currency_decimals: u8,
    /// The names of the columns, once a spreadsheet has its header.
    columns: Vec<String>,
}

impl TableWriter {
    /// Writes tables that read back the same.
    pub fn exact() -> Self {
        Self { decimal: None, currency_decimals: amount::DECIMALS_DEFAULT, columns: Vec::new() }
    }

    /// Writes tables for spreadsheets whose language has this mark before decimals.
    pub fn for_spreadsheet(decimal: DecimalMark) -> Self {
        Self { decimal: Some(decimal), ..Self::exact() }
    }

    /// Sets the decimals of the amounts in a table without the column `currency_decimals`.
    pub fn set_currency_decimals(&mut self, decimals: u8) {
        self.currency_decimals = decimals;
    }

    /// Rewrites the next chunk.
    pub fn write(&mut self, chunk: Bytes) -> Bytes {
        if self.decimal.is_none() && !has_padded_cell(&chunk) {
            return chunk;
        }
        // Where decimals have a comma, spreadsheets expect semicolons between the cells.
        let separator = if self.decimal == Some(DecimalMark::Comma) { ';' } else { ',' };
        let mut out = String::with_capacity(chunk.len());
        let mut rows = csv::ReaderBuilder::new().has_headers(false).from_reader(&chunk[..]);
        for row in rows.records() {
            let row = row.expect("an export is valid CSV, and its rows have the same length");
            let is_header = self.decimal.is_some() && self.columns.is_empty();
            if is_header {
                self.columns = row.iter().map(str::to_owned).collect();
                out.push('\u{feff}');
            }
            let counted = self.counted(&row);
            let decimals = self.cell(&row, DECIMALS).and_then(|cell| cell.parse().ok());
            let decimals = decimals.unwrap_or(self.currency_decimals);
            for (column, cell) in row.iter().enumerate() {
                if column > 0 {
                    out.push(separator);
                }
                match self.decimal {
                    None => push_cell(&mut out, cell, &[separator]),
                    Some(_) if is_header => {
                        push_cell(&mut out, cell.strip_suffix(CENTS).unwrap_or(cell), &[separator]);
                    }
                    Some(decimal) => {
                        let name = self.columns.get(column).map_or("", String::as_str);
                        let cell = shown(name, cell, counted, decimals, decimal);
                        // A program may split at the other separator, where a formula could begin.
                        let is_text = !name.ends_with(CENTS);
                        push_cell(&mut out, &cell, if is_text { &SEPARATORS } else { &[] });
                    }
                }
            }
            out.push('\n');
        }
        out.into()
    }

    /// The cell of a row in the column with this name.
    fn cell<'a>(&self, row: &'a StringRecord, name: &str) -> Option<&'a str> {
        row.get(self.columns.iter().position(|column| column == name)?)
    }

    fn counted(&self, row: &StringRecord) -> Counted {
        match (self.cell(row, STATUS.0), self.cell(row, LINE)) {
            (Some(status), _) if status == STATUS.1 => Counted::Nothing,
            (_, Some("1") | None) => Counted::All,
            (_, Some(_)) => Counted::OfLine,
        }
    }
}

/// A cell of this column as a spreadsheet should show it.
fn shown(name: &str, cell: &str, counted: Counted, decimals: u8, mark: DecimalMark) -> String {
    if name.ends_with(TIME) || [AT, DATE].contains(&name) {
        // Spreadsheets know this form as a time.
        return cell.split('.').next().unwrap_or(cell).replace('T', " ");
    }
    if !name.ends_with(CENTS) {
        let is_text = !VALUES.contains(&name);
        return if is_text && needs_mark(cell) { format!("'{cell}") } else { cell.to_owned() };
    }
    let is_counted = match counted {
        Counted::All => true,
        Counted::OfLine => name.starts_with(OF_LINE),
        Counted::Nothing => name == CANCEL_REFUND,
    };
    if !is_counted && !PRICES.iter().any(|start| name.starts_with(start)) {
        return String::new();
    }
    match cell.parse() {
        Ok(amount) => amount::format_signed(amount, decimals, mark),
        Err(_) => cell.to_owned(),
    }
}

/// Whether a cell without quotes begins or ends with a space, which a reader removes.
fn has_padded_cell(chunk: &[u8]) -> bool {
    const PADDING: [&[u8]; 3] = [b" ", b"\t", "\u{a0}".as_bytes()];
    let mut is_quoted = false;
    let mut start = 0;
    for (at, byte) in chunk.iter().enumerate() {
        match byte {
            b'"' => is_quoted = !is_quoted,
            b',' | b'\n' if !is_quoted => {
                let cell = &chunk[start..at];
                if PADDING.iter().any(|space| cell.starts_with(space) || cell.ends_with(space)) {
                    return true;
                }
                start = at + 1;
            }
            _ => {}
        }
    }
    false
}

fn push_cell(out: &mut String, cell: &str, separators: &[char]) {
    let has_mark = cell.contains(separators) || cell.contains(['"', '\n', '\r']);
    match has_mark || cell.starts_with(is_padding) || cell.ends_with(is_padding) {
        true => *out += &format!("\"{}\"", cell.replace('"', "\"\"")),
        false => *out += cell,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(mut writer: TableWriter, chunks: &[&'static str]) -> String {
        let written = chunks.iter().map(|chunk| writer.write(Bytes::from_static(chunk.as_bytes())));
        written.map(|chunk| String::from_utf8(chunk.to_vec()).unwrap()).collect()
    }

    #[test]
    fn exact_table_quotes_only_padded_cells() {
        let plain = "id,title\n1,\" a, b\"\n2,é\n";
        assert_eq!(write(TableWriter::exact(), &[plain]), plain);
        assert_eq!(
            write(TableWriter::exact(), &["id,title,x\n", "1, a,\n2,\"b\"\"\",c\u{a0}\n"]),
            "id,title,x\n1,\" a\",\n2,\"b\"\"\",\"c\u{a0}\"\n"
        );
    }

    #[test]
    fn spreadsheet_gets_amounts_and_no_formulas() {
        let chunks = [
            "id,title,price_cents\n1,=1+1,1950\n",
            "2,@a,5\n3,'=b,100\n4,Café; Tee,123400\n5,'n' roll,0\n",
        ];
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Point), &chunks),
            "\u{feff}id,title,price\n1,'=1+1,19.50\n2,'@a,0.05\n3,''=b,1.00\n\
             4,\"Café; Tee\",1234.00\n5,'n' roll,0.00\n"
        );
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Comma), &chunks),
            "\u{feff}id;title;price\n1;'=1+1;19,50\n2;'@a;0,05\n3;''=b;1,00\n\
             4;\"Café; Tee\";1234,00\n5;'n' roll;0,00\n"
        );
    }

    #[test]
    fn spreadsheet_gets_times_that_it_knows() {
        let orders = "order,placed_at\n1,2026-12-23T12:54:33.343Z\n";
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Comma), &[orders]),
            "\u{feff}order;placed_at\n1;2026-12-23 12:54:33\n"
        );
        assert_eq!(write(TableWriter::exact(), &[orders]), orders);
    }

    #[test]
    fn spreadsheet_changes_no_text() {
        let marked = "00042|4006381333931|1-2|2026-05-01|10:30|1.50|12E4|+1|MAR-1|1 Sept|50%|1e-3|\
                      TRUE|wahr|$5|(5)|.5|1 1/2|9:30 pm|#N/A|'70412";
        let plain = "42|0|1984|A-1|2026-0042|2026-001|1.2.3.4|1-|'n|E100|5 t|March|MARS-1|50% off";
        let [marked, plain] = [marked, plain].map(|texts| texts.split('|').collect::<Vec<_>>());
        for (texts, mark) in [(&marked[..], "'"), (&plain[..], "")] {
            for text in texts {
                let row = Bytes::from(format!("sku\n{text}\n"));
                let written = TableWriter::for_spreadsheet(DecimalMark::Point).write(row);
                assert_eq!(written, format!("\u{feff}sku\n{mark}{text}\n"), "{text}");
                assert_eq!(crate::marks::unmarked(&format!("{mark}{text}")), *text);
            }
        }
    }

    #[test]
    fn spreadsheet_gets_switches_as_truth_values() {
        let writer = TableWriter::for_spreadsheet(DecimalMark::Point);
        assert_eq!(
            write(writer, &["title,active\ntrue,true\n"]),
            "\u{feff}title,active\n'true,true\n"
        );
    }

    #[test]
    fn sums_count_each_order_once() {
        let orders = "order,line,unit_price_cents,total_cents\n1,1,100,300\n1,2,200,300\n2,1,5,5\n";
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Point), &[orders]),
            "\u{feff}order,line,unit_price,total\n1,1,1.00,3.00\n1,2,2.00,\n2,1,0.05,0.05\n"
        );
        let charged = "line,catalog_price_cents,line_total_cents,discount_cents\n1,9,8,7\n2,9,8,\n";
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Point), &[charged]),
            "\u{feff}line,catalog_price,line_total,discount\n1,0.09,0.08,0.07\n2,0.09,0.08,\n"
        );
        let cancelled = "status,line,unit_price_cents,line_total_cents,total_cents\n\
                         cancelled,1,100,200,200\nplaced,1,100,200,200\n";
        assert_eq!(
            write(TableWriter::for_spreadsheet(DecimalMark::Point), &[cancelled]),
            "\u{feff}status,line,unit_price,line_total,total\n\
             cancelled,1,1.00,,\nplaced,1,1.00,2.00,2.00\n"
        );
    }
}
