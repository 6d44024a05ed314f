//! Workbooks as spreadsheets write them, and as they must not be.

use std::io::{Cursor, Write};

use calamine::{DataRef, Reader as _, Xlsx};
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use zip::{ZipWriter, write::SimpleFileOptions};

use super::*;
use crate::cells::Kind;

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
pub(crate) fn workbook(sheets: &[(&str, &str)], strings: &str) -> Vec<u8> {
    workbook_with(sheets, strings, "", "")
}

/// A workbook with more XML in its list of sheets and in its styles.
pub(crate) fn workbook_with(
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
        listed +=
            &format!("<sheet name=\"{name}\" sheetId=\"{number}\" r:id=\"rId{number}\"></sheet>");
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

/// The rows of the first sheet that is not empty.
fn rows_of(file: &[u8]) -> Vec<(u64, Vec<Cell<'static>>)> {
    let (workbook, sheets) = read(file).unwrap();
    let owned = |cell: Cell<'_>| Cell { text: cell.text.into_owned().into(), kind: cell.kind };
    let rows = sheets.first().into_iter().flat_map(|sheet| workbook.rows(sheet.rows.clone()));
    rows.map(|(line, cells)| (line, cells.into_iter().map(owned).collect())).collect()
}

fn refusal(file: &[u8], limits: Limits) -> Refusal {
    read_within(file, limits, false).map(drop).unwrap_err()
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
    let (_, sheets) = read(&file).unwrap();
    assert_eq!((sheets.len(), sheets[0].name.as_str()), (1, "Items"));
    let number = |text: &'static str| Cell { text: text.into(), kind: Kind::Number };
    let error = Cell { text: "the error #N/A".into(), kind: Kind::Other("correct the formula") };
    let first = vec![Cell::text("Café & Tee"), Cell::text(""), number("12.5")];
    let second = vec![number("4006381333931"), number("19.99"), error];
    assert_eq!(rows_of(&file), [(2, first), (5, second)]);
}

#[test]
fn declared_number_of_strings_is_not_used() {
    let strings = "uniqueCount = \"10000000000000000\"><si><t>a</t></si>";
    let file = workbook(&[("A", "<row><c t=\"s\"><v>0</v></c></row>")], strings);
    assert_eq!(rows_of(&file), [(1, vec![Cell::text("a")])]);
}

#[test]
fn impossible_workbooks_are_refused() {
    let of_rows = |rows: &str| workbook(&[("A", rows)], ">");
    let file = of_rows("");
    let many: Vec<_> = (0..40).map(|n| (format!("{n:060000}"), String::new())).collect();
    for (file, cause) in [
        (file[..file.len() / 2].to_vec(), "damaged or cut off"),
        (pack(&many), "its list of parts is missing, or longer"),
        (pack(&[("notes.txt".to_owned(), "x".to_owned())]), "a zip archive and no xlsx workbook"),
        (of_rows("<c t=\"s\"><v>0</v></c>"), "the text of a cell is missing"),
        (of_rows("<c r=\"A99999999999\"/>"), "not the place of a cell"),
        (of_rows(&"<a>".repeat(300)), "nests more than"),
        (of_rows(&format!("<{}/>", "a".repeat(300))), "the name of an element"),
        (of_rows(&" ".repeat(4 << 20)), "a text or a tag of more than"),
        (of_rows("<c><v>"), "ends too early"),
    ] {
        let error = refusal(&file, LIMITS);
        assert!(error.detail.contains(cause), "{cause}: {error:?}");
    }
}

#[test]
fn workbook_beyond_a_limit_is_refused() {
    let strings = format!("><si><t>{}</t></si>", "a".repeat(1000));
    let repeated = workbook(&[("A", &"<row><c t=\"s\"><v>0</v></c></row>".repeat(100))], &strings);
    let far = (1..=100).map(|line| format!("<c r=\"BXX{line}\"><v>1</v></c>"));
    let far = workbook(&[("A", &far.collect::<String>())], ">");
    let long_numbers = workbook(&[("A", &"<row><c><v>1e308</v></c></row>".repeat(4000))], ">");
    for (file, limits, measure) in [
        (&repeated, Limits { unpacked: 4000, ..LIMITS }, "unpacked"),
        (&repeated, Limits { expanded: 99_999, ..LIMITS }, "its own text"),
        (&far, Limits { expanded: 99_999, ..LIMITS }, "its own text"),
        (&long_numbers, Limits { kept: 2 << 20, ..LIMITS }, "in memory"),
    ] {
        let error = refusal(file, limits);
        assert!(error.is_too_large && error.detail.contains(measure), "{measure}: {error:?}");
    }
    assert!(read_within(&repeated, Limits { expanded: 100_000, ..LIMITS }, false).is_ok());
}

#[test]
fn overlong_text_affects_only_its_cell() {
    let long = format!("<t>{}</t>", "a".repeat(memory::TEXT_BYTES_MAX + 1));
    let rows = format!("<c t=\"s\"><v>0</v></c><c><is>{long}</is></c><c t=\"s\"><v>1</v></c>");
    let file = workbook(&[("A", &rows)], &format!("><si>{long}</si><si><t>b</t></si>"));
    let long = Cell { text: "a text of more than 128 KiB".into(), kind: Kind::Other("shorten it") };
    assert_eq!(rows_of(&file), [(1, vec![long.clone(), long, Cell::text("b")])]);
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
    assert_eq!(rows_of(&workbook(&[("A", rows)], ">"))[0].1, [missing.clone(), zero]);
    let file = workbook_with(&[("A", rows)], ">", "<calcPr fullCalcOnLoad = '1'/>", "");
    assert_eq!(rows_of(&file)[0].1, [missing.clone(), missing.clone(), missing]);
}

#[test]
fn format_of_cell_decides_how_number_is_shown() {
    let formats = "<numFmts><numFmt numFmtId='164' formatCode='&quot;ART-&quot;0000'/>\
                   <numFmt numFmtId='165' formatCode='00000'/></numFmts><cellXfs><xf numFmtId='0'/>\
                   <xf numFmtId='164'/><xf numFmtId='165'/><xf numFmtId='2'/></cellXfs>";
    for (style, number, kind) in [
        (0, "1001", Kind::Number),
        (0, "1234567890123456", Kind::FormattedNumber),
        (1, "42", Kind::FormattedNumber),
        (2, "42", Kind::FormattedNumber),
        (2, "12345", Kind::Number),
        (3, "10.1", Kind::FormattedNumber),
        (3, "10.15", Kind::Number),
    ] {
        let row = format!("<row><c s='{style}'><v>{number}</v></c></row>");
        let rows = rows_of(&workbook_with(&[("A", &row)], ">", "", formats));
        assert_eq!(rows[0].1[0].kind, kind, "{number} in style {style}");
    }
}

/// The line, the column and the text of each cell of the first sheet, as calamine reads them.
fn reference(file: &[u8]) -> Vec<(u64, usize, String)> {
    let mut workbook = Xlsx::new(Cursor::new(file)).unwrap();
    let name = workbook.sheet_names().remove(0);
    let mut reader = workbook.worksheet_cells_reader(&name).unwrap();
    let mut cells = Vec::new();
    while let Some(cell) = reader.next_cell_with_formula_metadata().unwrap() {
        let text = match cell.value {
            DataRef::Empty if cell.formula.is_some() => "a formula without a result".to_owned(),
            DataRef::Empty => String::new(),
            DataRef::String(text) => text.trim().to_owned(),
            DataRef::SharedString(text) => text.trim().to_owned(),
            DataRef::Int(number) => number.to_string(),
            DataRef::Float(number) => number.to_string(),
            DataRef::Bool(value) => value.to_string().to_uppercase(),
            DataRef::DateTime(_) | DataRef::DateTimeIso(_) | DataRef::DurationIso(_) => {
                "a date or time".to_owned()
            }
            DataRef::Error(error) => format!("the error {error}"),
        };
        if !text.is_empty() {
            cells.push((u64::from(cell.pos.0) + 1, cell.pos.1 as usize, text));
        }
    }
    cells
}

/// A workbook with a random choice of the forms that strings, formats and cells can have.
fn varied_workbook(random: &mut StdRng) -> Vec<u8> {
    const STRINGS: [&str; 9] = [
        "",
        "<t/>",
        "<t> a &lt;b&gt; &#233;&#x20AC; </t>",
        "<t>a\r\nb_x000D_c_x005F_x000D_ _x00zz_ _x00é</t>",
        "<t><![CDATA[<a>]]> b</t>",
        "<r><rPr><b/></rPr><t xml:space=\"preserve\">a </t></r><r><t> b </t></r>",
        "<t>東京</t><rPh sb=\"0\" eb=\"2\"><t>トウキョウ</t></rPh><phoneticPr fontId=\"1\"/>",
        "<x:t xmlns:x=\"urn:x\">a<!-- b -->c</x:t>",
        "\n  <t>\n  a\n  </t>\n",
    ];
    const FORMATS: [&str; 12] = [
        "General",
        "dd/mm/yyyy",
        "[$-409]h:mm AM/PM;@",
        "[hh]",
        "[Red]0.0;[Blue]d",
        "#,##0.00\\ &quot;days&quot;",
        "0\\d",
        "_(* #,##0_)",
        "[$CHF-807] 0.0",
        "[Magenta]General",
        "A/P",
        "0.0E+0",
    ];
    const IDS: [u32; 12] = [0, 2, 13, 14, 22, 23, 45, 46, 47, 49, 164, 165];
    const VALUES: [&str; 16] = [
        "/>",
        "><v/></c>",
        "><v>12.5</v></c>",
        "><v>-1E3</v></c>",
        "><v>text</v></c>",
        " t=\"n\"><v>45000</v></c>",
        " t='b'><v>0</v></c>",
        " t = \"b\"><v>1</v></c>",
        " t=\"e\"><f>1/0</f><v>#DIV/0!</v></c>",
        " t=\"d\"><v>2026-01-31</v></c>",
        " t=\"str\"><f>A1</f><v> a &amp; b </v></c>",
        " t=\"str\"><f>A1</f><v/></c>",
        " t=\"s\"><v/></c>",
        "><f t=\"shared\" si=\"4000000000\" ref=\"A1:XFD1048576\">A1</f><v>3</v></c>",
        "><f t=\"shared\" si=\"0\"/></c>",
        ">\n <v>7</v>\n</c>",
    ];
    let mut styles = "<numFmts>".to_owned();
    for id in [164, 165] {
        let code = FORMATS.choose(random).unwrap();
        styles += &format!("<numFmt numFmtId=\"{id}\" formatCode=\"{code}\"/>");
    }
    styles += "</numFmts><cellStyleXfs><xf numFmtId=\"14\"/></cellStyleXfs><cellXfs>";
    styles.extend(IDS.map(|id| format!("<xf numFmtId=\"{id}\"/>")));
    let (mut rows, mut line) = (String::new(), 0);
    for _ in 0..10 {
        let gap = random.random_range(0..3);
        line += 1 + gap;
        rows += &if gap > 0 { format!("<row r=\"{line}\">") } else { "<row>".to_owned() };
        for column in ["B", "f", "AA", "BC"] {
            rows += "<c";
            if random.random() {
                rows += &format!(" r=\"{column}{line}\"");
            }
            if random.random() {
                rows += &format!(" s=\"{}\"", random.random_range(0..=IDS.len()));
            }
            let string = random.random_range(0..STRINGS.len());
            rows += &match random.random_range(0..6) {
                0 => format!(" t=\"s\"><v>{string}</v></c>"),
                1 => format!(" t=\"inlineStr\"><is>{}</is></c>", STRINGS[string]),
                _ => (*VALUES.choose(random).unwrap()).to_owned(),
            };
        }
        rows += "</row>";
    }
    let strings = format!(">{}", STRINGS.map(|string| format!("<si>{string}</si>")).concat());
    workbook_with(&[("A", &rows)], &strings, "", &(styles + "</cellXfs>"))
}

#[test]
fn cells_are_those_of_the_reference() {
    let varied = (0..200).map(|seed| varied_workbook(&mut StdRng::seed_from_u64(seed)));
    for (seed, file) in varied.enumerate() {
        let cells = rows_of(&file).into_iter().flat_map(|(line, cells)| {
            let filled = cells.into_iter().enumerate().filter(|(_, cell)| !cell.text.is_empty());
            filled.map(move |(column, cell)| (line, column, cell.text.into_owned()))
        });
        assert_eq!(cells.collect::<Vec<_>>(), reference(&file), "seed {seed}");
    }
}
