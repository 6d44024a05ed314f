//! Reads the rows of a workbook (xlsx).
//!
//! A workbook is read as a whole, so its sizes are limited. They are checked before the library
//! opens it, because a small file can unpack to any size.

use std::{
    borrow::Cow,
    io::{self, Cursor, Read},
};

use calamine::{DataRef, Reader as _, SheetType, SheetVisible, Xlsx, XlsxError};
use zip::ZipArchive;

use super::{
    Refusal,
    cells::{Cell, Kind},
};

/// The largest workbook, as it arrives.
pub(super) const PACKED_BYTES_MAX: usize = 16 << 20;
/// The largest workbook, unpacked. It has about 300,000 items.
const UNPACKED_BYTES_MAX: u64 = 64 << 20;
/// The most columns that a row is read from.
const COLUMNS_MAX: usize = 2_000;
/// The beginning of the shared strings, which has their number.
const STRINGS_HEAD_BYTES: u64 = 4096;
/// The remedies for values that are neither a text nor a number.
const ENTER_AS_TEXT: &str = "format the column as text, and enter it again";
const CORRECT_FORMULA: &str = "correct the formula";
const CALCULATE: &str = "open the workbook in a spreadsheet, and save it again";
/// The shortest shared string: `<si/>`.
const STRING_BYTES_MIN: u64 = 5;
/// The beginning of every zip archive with files.
pub(super) const MAGIC: &[u8] = b"PK\x03\x04";

/// A row that is not empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Row {
    /// Its number in the sheet, from 1.
    pub(super) line: u64,
    /// The cells that are not empty, with their columns from 0.
    cells: Vec<(usize, Cell<'static>)>,
}

impl Row {
    /// All cells up to the last one that is not empty.
    pub(super) fn cells(&self) -> Vec<Cell<'_>> {
        let width = self.cells.iter().map(|(column, _)| column + 1).max().unwrap_or(0);
        let mut all = vec![Cell::text(""); width];
        for (column, cell) in &self.cells {
            all[*column] = Cell { text: Cow::Borrowed(&cell.text), kind: cell.kind };
        }
        all
    }
}

/// A visible sheet that is not empty.
#[derive(Debug)]
pub(super) struct Sheet {
    pub(super) name: String,
    pub(super) rows: Vec<Row>,
}

/// What a workbook says about the values of its cells.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Values {
    /// Whether the program that wrote it left the formulas to the next spreadsheet. Until then,
    /// their results are missing or 0.
    are_uncalculated: bool,
    /// The most digits of a format that fills numbers with zeros, as in `00042`.
    padded_digits: usize,
}

/// Reads the visible sheets of a workbook.
pub(super) fn read(file: &[u8]) -> Result<Vec<Sheet>, Refusal> {
    let values = check_parts(file, UNPACKED_BYTES_MAX)?;
    let mut workbook = Xlsx::new(Cursor::new(file)).map_err(unreadable)?;
    let visible = workbook.sheets_metadata().iter().filter(|sheet| {
        sheet.visible == SheetVisible::Visible && sheet.typ == SheetType::WorkSheet
    });
    let names: Vec<String> = visible.map(|sheet| sheet.name.clone()).collect();
    let mut sheets = Vec::new();
    for name in names {
        let rows = rows(&mut workbook, &name, values).map_err(unreadable)?;
        if !rows.is_empty() {
            sheets.push(Sheet { name, rows });
        }
    }
    Ok(sheets)
}

fn unreadable(error: XlsxError) -> Refusal {
    Refusal::malformed(match error {
        XlsxError::Password => "The workbook has a password. Save it without one.".to_owned(),
        // Every xlsx file has this part, and no other kind of zip archive.
        XlsxError::FileNotFound(part) if part == "_rels/.rels" => {
            "The file is a zip archive and no xlsx workbook. If another program has saved a table \
             in it, save that as xlsx or as \"CSV UTF-8\". Otherwise unpack it, and import its \
             files."
                .to_owned()
        }
        error => format!(
            "The file cannot be read as an xlsx workbook: {error}. Save it again as xlsx, or as \
             \"CSV UTF-8\"."
        ),
    })
}

/// Unpacks every part of the workbook once, without keeping it.
fn check_parts(file: &[u8], unpacked_max: u64) -> Result<Values, Refusal> {
    let damaged = |error: &dyn std::fmt::Display| {
        Refusal::malformed(format!("The workbook is damaged or cut off: {error}. Save it again."))
    };
    let mut archive = ZipArchive::new(Cursor::new(file)).map_err(|error| damaged(&error))?;
    let mut left = unpacked_max;
    let mut values = Values::default();
    for index in 0..archive.len() {
        let mut part = archive.by_index(index).map_err(|error| damaged(&error))?;
        let name = part.name().to_ascii_lowercase();
        let is_kept = name.ends_with("workbook.xml") || name.ends_with("styles.xml");
        let head_max = if is_kept { left + 1 } else { STRINGS_HEAD_BYTES };
        let mut head = Vec::new();
        let read = part.by_ref().take(head_max).read_to_end(&mut head);
        read.map_err(|error| damaged(&error))?;
        let rest = io::copy(&mut part.take(left + 1), &mut io::sink());
        let length = head.len() as u64 + rest.map_err(|error| damaged(&error))?;
        left = left.checked_sub(length).ok_or_else(|| {
            Refusal::too_large(format!(
                "The workbook is larger than {unpacked_max} bytes unpacked. Save it as \"CSV \
                 UTF-8\", which can have any length."
            ))
        })?;
        let is_strings = name.ends_with("sharedstrings.xml");
        if is_strings && declared_strings(&head) > length / STRING_BYTES_MIN {
            return Err(damaged(&"its number of texts is impossible"));
        }
        if is_kept {
            let text = String::from_utf8_lossy(&head);
            values.are_uncalculated |=
                ["1", "true"].iter().any(|yes| text.contains(&format!("fullCalcOnLoad=\"{yes}\"")));
            values.padded_digits = values.padded_digits.max(padded_digits(&text));
        }
    }
    Ok(values)
}

/// The most digits of a number format that consists of zeros.
fn padded_digits(styles: &str) -> usize {
    let formats = styles.split("formatCode=\"").skip(1);
    let formats = formats.filter_map(|format| format.split(['"', ';']).next());
    let padded = formats.filter(|format| format.len() > 1 && format.bytes().all(|b| b == b'0'));
    padded.map(str::len).max().unwrap_or(0)
}

/// The number of shared strings as the workbook declares it. The library reserves memory for it.
fn declared_strings(head: &[u8]) -> u64 {
    let head = String::from_utf8_lossy(head);
    let Some((_, value)) = head.split_once("uniqueCount=") else { return 0 };
    let digits: String =
        value.chars().skip(1).take_while(|c| c.is_ascii_digit()).take(20).collect();
    digits.parse().unwrap_or(if digits.is_empty() { 0 } else { u64::MAX })
}

fn rows(
    workbook: &mut Xlsx<Cursor<&[u8]>>,
    sheet: &str,
    values: Values,
) -> Result<Vec<Row>, XlsxError> {
    let mut reader = workbook.worksheet_cells_reader(sheet)?;
    let mut rows: Vec<Row> = Vec::new();
    while let Some(found) = reader.next_cell_with_formula_metadata()? {
        let (row, column) = found.pos;
        let (line, column) = (u64::from(row) + 1, column as usize);
        let cell = cell(&found.value, found.formula.is_some(), values);
        let Some(cell) = cell.filter(|_| column < COLUMNS_MAX) else { continue };
        match rows.last_mut().filter(|last| last.line == line) {
            Some(row) => row.cells.push((column, cell)),
            None => rows.push(Row { line, cells: vec![(column, cell)] }),
        }
    }
    Ok(rows)
}

/// The value of a cell. `None`: it is empty.
fn cell(value: &DataRef<'_>, has_formula: bool, values: Values) -> Option<Cell<'static>> {
    // The empty result of a formula is a text.
    let has_result = !values.are_uncalculated && !matches!(value, DataRef::Empty);
    if has_formula && !has_result {
        let (text, kind) = ("a formula without a result", Kind::Other(CALCULATE));
        return Some(Cell { text: text.into(), kind });
    }
    let (text, kind) = match value {
        DataRef::Empty => return None,
        DataRef::String(text) => (text.trim().to_owned(), Kind::Text),
        DataRef::SharedString(text) => (text.trim().to_owned(), Kind::Text),
        DataRef::Int(number) => number_cell(number.to_string(), values),
        DataRef::Float(number) => number_cell(shown(*number), values),
        DataRef::Bool(value) => (value.to_string().to_uppercase(), Kind::Text),
        DataRef::DateTime(_) | DataRef::DateTimeIso(_) | DataRef::DurationIso(_) => {
            ("a date or time".to_owned(), Kind::Other(ENTER_AS_TEXT))
        }
        DataRef::Error(error) => (format!("the error {error}"), Kind::Other(CORRECT_FORMULA)),
    };
    (!text.is_empty()).then(|| Cell { text: text.into(), kind })
}

fn number_cell(text: String, values: Values) -> (String, Kind) {
    let is_short = text.len() < values.padded_digits && text.bytes().all(|b| b.is_ascii_digit());
    (text, if is_short { Kind::PaddedNumber } else { Kind::Number })
}

/// A number with the 15 digits that spreadsheets show. The result of a formula can have more, such
/// as 19.989999999999998.
fn shown(number: f64) -> String {
    format!("{number:.14e}").parse().unwrap_or(number).to_string()
}

#[cfg(test)]
pub(super) mod tests {
    use std::io::Write;

    use zip::{ZipWriter, write::SimpleFileOptions};

    use super::*;

    const MAIN: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
    const OFFICE: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    const PACKAGE: &str = "http://schemas.openxmlformats.org/package/2006/relationships";

    /// Packs the parts of a workbook.
    fn pack(parts: &[(String, String)]) -> Vec<u8> {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in parts {
            archive.start_file(name.as_str(), SimpleFileOptions::default()).unwrap();
            archive.write_all(text.as_bytes()).unwrap();
        }
        archive.finish().unwrap().into_inner()
    }

    /// A workbook with these sheets: a name, and the XML of the rows.
    pub(in crate::table) fn workbook(sheets: &[(&str, &str)], strings: &str) -> Vec<u8> {
        workbook_with(sheets, strings, "", "")
    }

    /// A workbook with more XML in its list of sheets and in its styles.
    fn workbook_with(
        sheets: &[(&str, &str)],
        strings: &str,
        settings: &str,
        formats: &str,
    ) -> Vec<u8> {
        let target = |kind: &str, id: &str, target: &str| {
            format!("<Relationship Id=\"{id}\" Type=\"{OFFICE}/{kind}\" Target=\"{target}\"/>")
        };
        let relationships =
            |all: &str| format!("<Relationships xmlns=\"{PACKAGE}\">{all}</Relationships>");
        let (mut listed, mut targets, mut parts) = (String::new(), String::new(), Vec::new());
        for (number, (name, rows)) in (1..).zip(sheets) {
            listed += &format!(
                "<sheet name=\"{name}\" sheetId=\"{number}\" r:id=\"rId{number}\"></sheet>"
            );
            let file = format!("worksheets/sheet{number}.xml");
            targets += &target("worksheet", &format!("rId{number}"), &file);
            let sheet =
                format!("<worksheet xmlns=\"{MAIN}\"><sheetData>{rows}</sheetData></worksheet>");
            parts.push((format!("xl/{file}"), sheet));
        }
        let book = format!(
            "<workbook xmlns=\"{MAIN}\" xmlns:r=\"{OFFICE}\"><sheets>{listed}</sheets>{settings}\
             </workbook>"
        );
        let root = relationships(&target("officeDocument", "rId1", "xl/workbook.xml"));
        for (name, text) in [
            ("_rels/.rels", root),
            ("xl/_rels/workbook.xml.rels", relationships(&targets)),
            ("xl/workbook.xml", book),
            ("xl/sharedStrings.xml", format!("<sst xmlns=\"{MAIN}\" {strings}</sst>")),
            ("xl/styles.xml", format!("<styleSheet xmlns=\"{MAIN}\">{formats}</styleSheet>")),
        ] {
            parts.push((name.to_owned(), text));
        }
        pack(&parts)
    }

    #[test]
    fn rows_keep_their_numbers_and_types() {
        let file = workbook(
            &[
                ("Empty", ""),
                (
                    "Items",
                    "<row r=\"2\"><c r=\"A2\" t=\"s\"><v>0</v></c><c r=\"C2\"><v>12.5</v></c></row>\
                     <row r=\"5\"><c r=\"A5\"><v>4006381333931</v></c>\
                     <c r=\"B5\"><v>19.989999999999998</v></c>\
                     <c r=\"C5\" t=\"e\"><v>#N/A</v></c></row>",
                ),
            ],
            "count=\"1\" uniqueCount=\"1\"><si><t>Café &amp; Tee </t></si>",
        );
        let sheets = read(&file).unwrap();
        assert_eq!((sheets.len(), sheets[0].name.as_str()), (1, "Items"));
        let rows: Vec<_> = sheets[0].rows.iter().map(|row| (row.line, row.cells())).collect();
        let number = |text: &'static str| Cell { text: text.into(), kind: Kind::Number };
        let error = Cell { text: "the error #N/A".into(), kind: Kind::Other(CORRECT_FORMULA) };
        let first = vec![Cell::text("Café & Tee"), Cell::text(""), number("12.5")];
        assert_eq!(rows, [(2, first), (5, vec![number("4006381333931"), number("19.99"), error])]);
    }

    #[test]
    fn impossible_workbooks_are_refused() {
        let strings = "uniqueCount=\"99999999999\"><si><t>a</t></si>";
        let error = read(&workbook(&[("A", "")], strings)).unwrap_err();
        assert!(error.detail.contains("impossible"), "{error:?}");
        let file = workbook(&[("A", "")], ">");
        let error = read(&file[..file.len() / 2]).unwrap_err();
        assert!(error.detail.contains("damaged or cut off"), "{error:?}");
        let file = pack(&[("a".to_owned(), " ".repeat(900)), ("b".to_owned(), " ".repeat(200))]);
        assert_eq!(check_parts(&file, 1100), Ok(Values::default()));
        let error = check_parts(&file, 1099).unwrap_err();
        assert!(error.is_too_large && error.detail.contains("CSV"), "{error:?}");
        let other = read(&pack(&[("notes.txt".to_owned(), "x".to_owned())])).unwrap_err();
        assert!(other.detail.contains("a zip archive and no xlsx workbook"), "{other:?}");
    }

    #[test]
    fn formulas_without_results_are_known() {
        let rows = "<row r=\"1\"><c r=\"A1\"><f>1+1</f><v></v></c>\
                    <c r=\"B1\"><f>1+1</f><v>0</v></c>\
                    <c r=\"C1\" t=\"str\"><f>IF(1,\"\",\"\")</f><v></v></c></row>";
        let missing = Cell {
            text: "a formula without a result".into(),
            kind: Kind::Other("open the workbook in a spreadsheet, and save it again"),
        };
        let zero = Cell { text: "0".into(), kind: Kind::Number };
        let first_row = |file: &[u8]| read(file).unwrap()[0].rows[0].clone();
        let file = workbook(&[("A", rows)], ">");
        assert_eq!(first_row(&file).cells(), [missing.clone(), zero]);
        let file = workbook_with(&[("A", rows)], ">", "<calcPr fullCalcOnLoad=\"1\"/>", "");
        assert_eq!(first_row(&file).cells(), [missing.clone(), missing.clone(), missing]);
    }

    #[test]
    fn numbers_may_be_shown_with_zeros() {
        let rows = "<row r=\"1\"><c r=\"A1\"><v>42</v></c><c r=\"B1\"><v>12345</v></c></row>";
        let formats = "<numFmts><numFmt numFmtId=\"164\" formatCode=\"0.00\"/>\
                       <numFmt numFmtId=\"165\" formatCode=\"00000\"/></numFmts>";
        for (formats, kind) in [("", Kind::Number), (formats, Kind::PaddedNumber)] {
            let sheets = read(&workbook_with(&[("A", rows)], ">", "", formats)).unwrap();
            let kinds: Vec<_> = sheets[0].rows[0].cells().iter().map(|cell| cell.kind).collect();
            assert_eq!(kinds, [kind, Kind::Number]);
        }
    }
}
