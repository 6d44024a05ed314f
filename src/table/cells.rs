//! The cells of a record, by strict rules for quotes.
//!
//! A quote opens a cell at its start only, also after spaces; within quotes it is written twice.
//! Anything else is refused instead of guessed. Spaces around a cell without quotes are not part of
//! it.

use std::borrow::Cow;

use crate::{Fault, lines::Record};

/// The most cells of a record.
pub(super) const CELLS_MAX: usize = 2_000;
/// The fault of a record with more.
pub(super) const TOO_MANY_CELLS: &str = "has too many cells";

/// What is known about the value of a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Text that may be a number.
    Text,
    /// A number of a workbook, written with a decimal point.
    Number,
    /// A number that the workbook shows in another form, such as `ART-0042`, or has rounded.
    FormattedNumber,
    /// A value of a workbook that is neither text nor number, such as a date. It has the remedy.
    Other(&'static str),
}

/// A cell of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Cell<'a> {
    pub(super) text: Cow<'a, str>,
    pub(super) kind: Kind,
}

impl<'a> Cell<'a> {
    pub(super) fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self { text: text.into(), kind: Kind::Text }
    }
}

/// Whether a character around a cell is not part of it.
pub(super) fn is_padding(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\u{a0}')
}

/// Whether a character has no width, as those that are copied from web pages with a text.
pub(super) fn is_invisible(c: char) -> bool {
    let is_direction = matches!(c, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}');
    is_direction || matches!(c, '\u{ad}' | '\u{200b}'..='\u{200d}' | '\u{2060}' | '\u{feff}')
}

/// The cells of a record.
pub(super) fn parse(record: &Record, separator: u8) -> Result<Vec<Cell<'_>>, Fault> {
    let text = std::str::from_utf8(&record.bytes).map_err(|_| {
        Fault::row(
            "is not UTF-8; save the file as \"CSV UTF-8\", or name its encoding, for example \
             encoding=windows-1252",
        )
    })?;
    let separator = char::from(separator);
    let is_blank = |c: char| matches!(c, ' ' | '\t') && c != separator;
    let mut cells = Vec::new();
    let mut rest = text;
    loop {
        if cells.len() == CELLS_MAX {
            return Err(Fault::row(TOO_MANY_CELLS));
        }
        let quoted = rest.trim_start_matches(is_blank).strip_prefix('"');
        let (cell, after) = match quoted {
            Some(quoted) => {
                let place = || Place { record, text, quoted };
                let (value, after) = quoted_text(quoted).ok_or_else(|| place().never_closed())?;
                let after = after.trim_start_matches(is_blank);
                if !after.is_empty() && !after.starts_with(separator) {
                    return Err(place().continues(after));
                }
                (value, after)
            }
            None => {
                let (cell, after) = rest.split_at(rest.find(separator).unwrap_or(rest.len()));
                (cell.trim_matches(is_padding).into(), after)
            }
        };
        cells.push(Cell::text(cell));
        match after.strip_prefix(separator) {
            Some(next) => rest = next,
            None => return Ok(cells),
        }
    }
}

/// The text up to the closing quote, and what follows it. `None` without a closing quote.
fn quoted_text(text: &str) -> Option<(Cow<'_, str>, &str)> {
    let mut end = text.find('"')?;
    let mut has_quotes = false;
    while text[end + 1..].starts_with('"') {
        has_quotes = true;
        end += 2 + text[end + 2..].find('"')?;
    }
    let value = &text[..end];
    let value = if has_quotes { value.replace("\"\"", "\"").into() } else { value.into() };
    Some((value, &text[end + 1..]))
}

/// A quoted cell within its record, for the messages about its quotes.
struct Place<'a> {
    record: &'a Record,
    text: &'a str,
    /// The rest of the record after the opening quote.
    quoted: &'a str,
}

impl Place<'_> {
    /// The line on which the rest of the record begins.
    fn line_of(&self, rest: &str) -> u64 {
        self.record.line + line_breaks(&self.text[..self.text.len() - rest.len()])
    }

    fn never_closed(&self) -> Fault {
        let first = self.line_of(self.quoted);
        let last = self.record.line + line_breaks(self.text.trim_end());
        Fault::row(match first >= last {
            true => "has a quote that opens a cell and never closes it".to_owned(),
            false => format!(
                "a quote opens a cell on line {first} and never closes it, so the lines up to \
                 {last} are left out, too"
            ),
        })
    }

    /// The cell continues after its closing quote.
    fn continues(&self, after: &str) -> Fault {
        let (first, last) = (self.line_of(self.quoted), self.line_of(after));
        Fault::row(match first == last {
            true => {
                let after: String = after.chars().take(20).collect();
                format!(
                    "has text after a closing quote: {after:?}; a quote within a quoted cell is \
                     written twice"
                )
            }
            false => format!(
                "a quote opens on line {first} and closes on line {last}; one may be missing, so \
                 none of these lines was read"
            ),
        })
    }
}

/// The number of line breaks in a text.
pub(super) fn line_breaks(text: &str) -> u64 {
    let breaks = text.matches(['\r', '\n']).count() - text.matches("\r\n").count();
    breaks as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(text: &str) -> Record {
        Record { line: 2, bytes: text.to_owned().into() }
    }

    #[test]
    fn quotes_and_spaces_are_removed() {
        for (text, separator, expected) in [
            ("a,b", b',', &["a", "b"][..]),
            (" a , \u{a0}b\t,", b',', &["a", "b", ""][..]),
            ("101, \"Alpha\" ,\" B \"", b',', &["101", "Alpha", " B "][..]),
            ("\"5\"\" disk\",\"\",\"a,\nb\"", b',', &["5\" disk", "", "a,\nb"][..]),
            ("5\" disk;\"\"\"\"", b';', &["5\" disk", "\""][..]),
            ("\ta\t\"b\tc\"", b'\t', &["", "a", "b\tc"][..]),
        ] {
            let record = record(text);
            let cells = parse(&record, separator).unwrap();
            let texts: Vec<_> = cells.iter().map(|cell| &*cell.text).collect();
            assert_eq!(texts, expected, "{text:?}");
        }
    }

    #[test]
    fn unclear_quotes_are_refused_with_their_place() {
        for (text, cause) in [
            ("101,\"12\\\" ruler\",Misc", "after a closing quote: \"ruler"),
            ("102,\"Beta\"x,Misc", "written twice"),
            ("101,\"Alpha,5\n102,Beta\n104,\"Delta\",5", "opens on line 2 and closes on line 4"),
            ("101,\"Alpha,5", "never closes"),
            ("101,\"Alpha,5\r\n102,B\r\n", "up to 3"),
        ] {
            let fault = parse(&record(text), b',').unwrap_err();
            assert!(fault.detail.contains(cause), "{text:?}: {}", fault.detail);
        }
        let record = Record { line: 1, bytes: b"a,\xff".as_slice().into() };
        assert!(parse(&record, b',').unwrap_err().detail.contains("is not UTF-8"));
    }
}
