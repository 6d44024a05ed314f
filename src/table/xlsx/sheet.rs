//! Reads the cells of a worksheet. Its declared dimensions and the texts of its formulas are not
//! used.

use std::ops::Range;

use jiff::{
    SignedDuration,
    civil::{Date, DateTime},
};

use super::{
    Workbook,
    memory::{Budget, Texts},
    strings::{SharedStrings, read_string},
    styles::{Format, Styles},
    unreadable,
    xml::{Element, Token, Xml},
};
use crate::{
    Refusal,
    cells::{Cell, Kind},
    short,
};

/// The most columns that a row is read from.
const COLUMNS_MAX: u16 = 2_000;

/// A cell that is not empty. It is about as small as the shortest XML of one.
#[derive(Clone, Copy)]
pub(super) struct StoredCell {
    /// The number of its row, from 1.
    pub(super) line: u32,
    /// From 0.
    pub(super) column: u16,
    content: Content,
    /// The number of its text, if its content has one.
    text: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Text,
    Number,
    FormattedNumber,
    Error,
    Date,
    Uncalculated,
    TooLong,
}

impl StoredCell {
    pub(super) fn to_cell(self, texts: &Texts) -> Cell<'_> {
        let (text, kind) = match self.content {
            Content::Text => (texts.get(self.text), Kind::Text),
            Content::Number => (texts.get(self.text), Kind::Number),
            Content::FormattedNumber => (texts.get(self.text), Kind::FormattedNumber),
            Content::Error => (texts.get(self.text), Kind::Other("correct the formula")),
            Content::Date => {
                ("a date or time", Kind::Other("format the column as text, and enter it again"))
            }
            Content::Uncalculated => (
                "a formula without a result",
                Kind::Other("open the workbook in a spreadsheet, and save it again"),
            ),
            Content::TooLong => ("a text of more than 128 KiB", Kind::Other("shorten it")),
        };
        Cell { text: text.into(), kind }
    }
}

/// The type that a cell declares for its value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Type {
    /// A number if it is one, and otherwise a text.
    Undeclared,
    Number,
    Shared,
    Inline,
    /// The text that a formula has returned.
    Result,
    Bool,
    Date,
    Error,
    Unknown,
}

impl Type {
    fn of(cell: &Element<'_>) -> Result<Self, Refusal> {
        Ok(match cell.attribute("t")?.as_deref() {
            None => Self::Undeclared,
            Some("n") => Self::Number,
            Some("s") => Self::Shared,
            Some("inlineStr" | "is") => Self::Inline,
            Some("str") => Self::Result,
            Some("b") => Self::Bool,
            Some("d") => Self::Date,
            Some("e") => Self::Error,
            Some(_) => Self::Unknown,
        })
    }
}

/// The value of a cell, before it is stored.
enum Value {
    Empty,
    Shared(u32),
    Own(Content, String),
    WithoutText(Content),
}

/// Adds the cells of sheets to a workbook.
pub(super) struct SheetReader<'a> {
    pub(super) strings: &'a SharedStrings,
    pub(super) styles: &'a Styles,
    pub(super) are_uncalculated: bool,
    /// The day 0 of dates. `None`: the reader of the rows has no use for them.
    pub(super) epoch: Option<Date>,
    pub(super) workbook: &'a mut Workbook,
    pub(super) kept: &'a mut Budget,
    pub(super) expanded: &'a mut Budget,
}

impl SheetReader<'_> {
    /// Reads a sheet, and returns the range of its cells in the workbook.
    pub(super) fn read(&mut self, mut xml: Xml<'_>) -> Result<Range<usize>, Refusal> {
        let first = self.workbook.cells.len();
        while !matches!(xml.next()?, Token::Start(data) if data.name() == "sheetData") {}
        // Without a reference, a row or a cell follows the one before it.
        let (mut next_line, mut next_column) = (1_u32, 0_u32);
        loop {
            match xml.next()? {
                Token::Start(row) if row.name() == "row" => {
                    if let Some(reference) = row.attribute("r")? {
                        (next_line, _) = place(&reference)?;
                    }
                }
                Token::Start(cell) if cell.name() == "c" => {
                    let (line, column) = match cell.attribute("r")? {
                        Some(reference) => place(&reference)?,
                        None => (next_line, None),
                    };
                    let column = column.unwrap_or(next_column);
                    next_column = column.saturating_add(1);
                    let style = cell.attribute("s")?.map(|style| style.parse().unwrap_or(0));
                    let format = style.map_or(Format::General, |style| self.styles.format(style));
                    let declared = Type::of(&cell)?;
                    let value = self.read_cell(&mut xml, declared, format)?;
                    if let Ok(column @ ..COLUMNS_MAX) = u16::try_from(column) {
                        self.store(line, column, value)?;
                    }
                }
                token if token.ends("row") => {
                    (next_line, next_column) = (next_line.saturating_add(1), 0);
                }
                token if token.ends("sheetData") => return Ok(first..self.workbook.cells.len()),
                _ => {}
            }
        }
    }

    /// Reads up to the end of a cell.
    fn read_cell(
        &self,
        xml: &mut Xml<'_>,
        declared: Type,
        format: Format,
    ) -> Result<Value, Refusal> {
        let (mut value, mut has_formula) = (Value::Empty, false);
        let too_long = || Value::WithoutText(Content::TooLong);
        loop {
            match xml.next()? {
                Token::Start(child) if child.name() == "v" && declared != Type::Inline => {
                    value = match xml.text()? {
                        Some(text) => self.value(text, declared, format)?,
                        None => too_long(),
                    };
                }
                Token::Start(child) if child.name() == "is" => {
                    let text = read_string(xml, "is")?;
                    value = text.map_or_else(too_long, |text| Value::Own(Content::Text, text));
                }
                Token::Start(child) => {
                    has_formula |= child.name() == "f";
                    xml.skip()?;
                }
                token if token.ends("c") => break,
                _ => {}
            }
        }
        // The empty result of a formula is a text.
        let has_result = !self.are_uncalculated && !matches!(value, Value::Empty);
        Ok(if has_formula && !has_result {
            Value::WithoutText(Content::Uncalculated)
        } else {
            value
        })
    }

    fn value(&self, text: String, declared: Type, format: Format) -> Result<Value, Refusal> {
        Ok(match declared {
            Type::Result | Type::Inline => Value::Own(Content::Text, text),
            Type::Date if self.epoch.is_some() => Value::Own(Content::Text, text),
            Type::Date => Value::WithoutText(Content::Date),
            Type::Unknown => return Err(unreadable("the type of a cell is unknown")),
            _ if text.is_empty() => Value::Empty,
            Type::Shared => self
                .strings
                .find(&text)?
                .map_or(Value::WithoutText(Content::TooLong), Value::Shared),
            Type::Bool => {
                Value::Own(Content::Text, if text == "0" { "FALSE" } else { "TRUE" }.to_owned())
            }
            Type::Error => Value::Own(Content::Error, format!("the error {}", short(&text))),
            Type::Number | Type::Undeclared => match text.parse() {
                Ok(days) if format == Format::Date => {
                    match self.epoch.and_then(|day| after(day, days)) {
                        Some(time) => Value::Own(Content::Text, time.to_string()),
                        None => Value::WithoutText(Content::Date),
                    }
                }
                Ok(number) => number_value(number, format),
                Err(_) if declared == Type::Undeclared => Value::Own(Content::Text, text),
                Err(_) => return Err(unreadable(format_args!("{:?} is no number", short(&text)))),
            },
        })
    }

    /// Stores a cell, unless it is empty.
    fn store(&mut self, line: u32, column: u16, value: Value) -> Result<(), Refusal> {
        let Workbook { texts, cells } = &mut *self.workbook;
        let (content, text) = match value {
            Value::Empty => return Ok(()),
            Value::Shared(number) => (Content::Text, number),
            Value::Own(_, text) if text.trim().is_empty() => return Ok(()),
            Value::Own(content, text) => (content, texts.push(text.trim(), self.kept)?),
            Value::WithoutText(content) => (content, 0),
        };
        let cell = StoredCell { line, column, content, text };
        let length = cell.to_cell(texts).text.len();
        if length == 0 {
            return Ok(());
        }
        // The empty cells before it count like their separators in CSV.
        let before = cells.len().checked_sub(1).and_then(|last| cells.get(last));
        let before = before.filter(|before| before.line == line).map_or(0, |before| before.column);
        self.expanded.spend(length + usize::from(column.saturating_sub(before)))?;
        cells.push(cell, self.kept)
    }
}

/// A number with the 15 digits that spreadsheets keep. The result of a formula can have more, such
/// as 19.989999999999998.
fn number_value(number: f64, format: Format) -> Value {
    let text = format!("{number:.14e}").parse().unwrap_or(number).to_string();
    let is_as_shown = number.abs() < 1e15 && format.shows_as_it_is(&text);
    Value::Own(if is_as_shown { Content::Number } else { Content::FormattedNumber }, text)
}

/// The time that is a number of days after the start of a day, to the second.
fn after(day: Date, days: f64) -> Option<DateTime> {
    let duration = SignedDuration::try_from_secs_f64((days * 86_400.0).round()).ok()?;
    DateTime::from(day).checked_add(duration).ok()
}

/// The row, from 1, and the column, from 0, of a reference such as `B7` or `7`.
fn place(reference: &str) -> Result<(u32, Option<u32>), Refusal> {
    let digits = reference.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    let column =
        reference.bytes().take(reference.len() - digits.len()).fold(0_u32, |sum, letter| {
            sum.saturating_mul(26).saturating_add(u32::from(letter.to_ascii_uppercase() - b'A') + 1)
        });
    match digits.parse() {
        Ok(line @ 1..) => Ok((line, column.checked_sub(1))),
        _ => Err(unreadable(format_args!("{:?} is not the place of a cell", short(reference)))),
    }
}
