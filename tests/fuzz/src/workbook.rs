//! Workbooks by structure: the input selects the XML of each part, and the archive is always valid.
//! Random bytes would not get past its checksums.

use std::io::{Cursor, Write};

use axum::body::Body;
use pygmy_rest::parse_items;
use zip::{CompressionMethod, ZipWriter, write::SimpleFileOptions};

use crate::block_on;

/// The most bytes that the input adds to the parts.
const ADDED_BYTES_MAX: usize = 256 << 10;

/// A part of the workbook. In a fragment, `#` stands for one of [`NUMBERS`], `@` for a long text,
/// and `%` for the number of the repetition.
struct Part {
    name: &'static str,
    start: &'static str,
    fragments: &'static [&'static str],
    end: &'static str,
}

const PARTS: [Part; 6] = [
    Part {
        name: "_rels/.rels",
        start: "<Relationships><Relationship Type='x/relationships/officeDocument' \
                Target='xl/workbook.xml'/>",
        fragments: &["<Relationship Type='x/relationships/officeDocument' Target='@/w.xml'/>"],
        end: "</Relationships>",
    },
    Part {
        name: "xl/_rels/workbook.xml.rels",
        start: "<Relationships><Relationship Id='s' Type='x/worksheet' Target='sheet.xml'/>",
        fragments: &[
            "<Relationship Id='%'/>",
            "<Relationship Id='s%' Type='x/worksheet' Target='sheet.xml'/>",
            "<Relationship Id='long' Type='x/chartsheet' Target='@'/>",
        ],
        end: "</Relationships>",
    },
    Part {
        name: "xl/workbook.xml",
        start: "<workbook><sheets><sheet name='Items' r:id='s'/>",
        fragments: &[
            "<sheet name='%' r:id='s'/>",
            "<sheet name='@' r:id='s%'/>",
            "<sheet name='%' r:id='long' state='hidden'/>",
            "<definedName name='%'>@</definedName>",
            "<calcPr fullCalcOnLoad='#'/>",
        ],
        end: "</sheets></workbook>",
    },
    Part {
        name: "xl/sharedStrings.xml",
        start: "<sst count='#' uniqueCount = '#'><si><t>@</t></si>",
        fragments: &["<si/>", "<si><t>@</t></si>", "<si><r><t>_x00#_&amp;</t></r></si>", "<si>"],
        end: "</sst>",
    },
    Part {
        name: "xl/styles.xml",
        start: "<styleSheet>",
        fragments: &[
            "<numFmts count='#'><numFmt numFmtId='%' formatCode='@'/></numFmts>",
            "<numFmt numFmtId='#' formatCode='[[[\"0000'/>",
            "<cellXfs count='#'>",
            "<xf numFmtId='#'/>",
            "</cellXfs>",
        ],
        end: "</styleSheet>",
    },
    Part {
        name: "xl/sheet.xml",
        start: "<worksheet><dimension ref='A1:XFD#'/><sheetData>\
                <row><c t='str'><v>sku</v></c><c t='str'><v>price</v></c></row>\
                <row><c t='str'><v>A</v></c><c><v>1.5</v></c></row>",
        fragments: &[
            "<c t='s'><v>0</v></c>",
            "<row><c/><c/><c t='s'><v>0</v></c></row>",
            "<row><c t='s'><v>0</v></c><c t='s'><v>0</v></c></row>",
            "<c r='BXX%'><v>#</v></c>",
            "<c r='ZZZZZZZZ#' s='#'><v>1</v></c>",
            "<c t='s'><v>#</v></c>",
            "<c><f/></c>",
            "<c><f t='shared' si='#' ref='A1:XFD#'>@</f><v>#</v></c>",
            "<c t='inlineStr'><is><t>@</t></is></c>",
            "<c t='e'><v>@</v></c>",
            "<row r='#' spans='1:#'>",
            "</row>",
        ],
        end: "</sheetData></worksheet>",
    },
];

/// Fragments for any part.
const COMMON: [&str; 8] = [
    "<!--@-->",
    "<a>",
    "</a>",
    "<a b%='@'/>",
    "<![CDATA[@]]>",
    "<!DOCTYPE a [<!ENTITY a '@'>]>",
    "&a;",
    "<?xml version='1.0' encoding='windows-1252'?>",
];

const NUMBERS: [&str; 10] =
    ["1", "2", "0", "14", "1048576", "100000000", "4294967295", "10000000000000000", "-1", "1e308"];

const LETTERS: [&str; 4] = ["a", "0", "€", " "];

/// The workbook for an input, and its size unpacked.
///
/// The first two bytes select the number and the text in the starts of the parts. Each five further
/// bytes add a fragment: its part, which one, its number, its text and its repetitions.
pub fn workbook(input: &[u8]) -> (Vec<u8>, usize) {
    let (first, additions) = input.split_first_chunk().unwrap_or((&[0, 0], &[]));
    let mut texts = PARTS.map(|part| fill(part.start, first[0], first[1]));
    let mut left = ADDED_BYTES_MAX;
    for &[part, fragment, number, text, repetitions] in additions.as_chunks().0 {
        // Half of the additions are for the sheet.
        let part = (usize::from(part) % (2 * PARTS.len() - 2)).min(PARTS.len() - 1);
        let fragment = match fragment {
            ..224 => pick(PARTS[part].fragments, fragment),
            224.. => pick(&COMMON, fragment),
        };
        let fragment = fill(fragment, number, text);
        for repetition in 1..=1_u32 << (repetitions % 13) {
            let fragment = fragment.replace('%', &repetition.to_string());
            let Some(less) = left.checked_sub(fragment.len()) else { break };
            left = less;
            texts[part] += &fragment;
        }
    }
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let mut unpacked = 0;
    for (part, text) in PARTS.iter().zip(texts) {
        let text = text + part.end;
        unpacked += text.len();
        archive.start_file(part.name, options).expect("the names differ");
        archive.write_all(text.as_bytes()).expect("a Vec accepts every write");
    }
    (archive.finish().expect("a Vec accepts every write").into_inner(), unpacked)
}

fn pick(all: &[&'static str], byte: u8) -> &'static str {
    all[usize::from(byte) % all.len()]
}

fn fill(fragment: &str, number: u8, text: u8) -> String {
    let text = pick(&LETTERS, text / 16).repeat(1 << (text % 16));
    fragment.replace('#', pick(&NUMBERS, number)).replace('@', &text)
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    vec![vec![0, 0], vec![0, 3, 3, 1, 0, 4, 2, 4, 0, 0, 0, 1, 5, 1, 0, 0, 3, 5, 7, 1, 2, 0]]
}

pub(crate) fn run(input: &[u8]) -> bool {
    let parsed = block_on(parse_items(true, Body::from(workbook(input).0)));
    // An import survives a panic of the reader, and gives this reason.
    let refusal = parsed.refusal.as_deref().unwrap_or_default();
    assert!(!refusal.starts_with("The file cannot be read. "), "the reader has panicked");
    parsed.refusal.is_none() && !parsed.entries.is_empty()
}
