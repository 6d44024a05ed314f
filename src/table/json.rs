//! Splits JSON into records: the elements of an array, or objects that continue over lines.

use bytes::{Buf, BytesMut};
use pygmy_client::api::Object;
use serde::Deserialize;
use serde_json::Value;

use crate::{Refusal, amount, lines::Record, number};

/// How JSON text holds its records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// One on each line.
    Lines,
    /// The elements of one array.
    Array,
    /// Objects over several lines.
    Objects,
}

/// The layout of text that begins like this, or `None` if it is not JSON. `is_declared`: the client
/// says that it is.
pub(super) fn layout(text: &[u8], is_declared: bool) -> Option<Layout> {
    let text = text.trim_ascii_start();
    match text.first()? {
        b'[' => {
            let first = text[1..].trim_ascii_start().first();
            let is_array = is_declared || first.is_none_or(|byte| matches!(byte, b'{' | b']'));
            is_array.then_some(Layout::Array)
        }
        b'{' => {
            let mut lines = text.split(|byte| matches!(byte, b'\n' | b'\r'));
            let first = lines.next().unwrap_or_default();
            let mut rest = lines.map(<[u8]>::trim_ascii_start).filter(|line| !line.is_empty());
            let is_open = Depth::default().after(first) > 0;
            // Otherwise the first line is damaged, and the others are objects of their own.
            let continues = rest.next().is_some_and(|line| !line.starts_with(b"{"));
            Some(if is_open && continues { Layout::Objects } else { Layout::Lines })
        }
        _ => None,
    }
}

/// The price of an item, of whatever type it is.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Price {
    price_cents: Value,
}

/// Refuses an amount in `price_cents`. The other prices of the file would be a hundredth of what is
/// meant.
pub(super) fn check_cents(record: &Record, decimals: u8) -> Result<(), Refusal> {
    // An invalid row is reported by itself.
    let Ok(Object(Price { price_cents })) = serde_json::from_slice(&record.bytes) else {
        return Ok(());
    };
    let is_amount = match &price_cents {
        Value::Number(number) => number.is_f64(),
        Value::String(text) => number::is_amount(text),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => false,
    };
    match is_amount {
        true => Err(Refusal::malformed(format!(
            "On line {}, price_cents is {price_cents}, but it is in cents: 1999 means {}. Write \
             all prices as whole numbers of cents.",
            record.line,
            amount::format(1999, decimals),
        ))),
        false => Ok(()),
    }
}

/// The message of a JSON parser about a value that begins on this line of a file. The parser counts
/// lines from the beginning of the value.
pub fn locate_error(message: &str, first_line: u64) -> String {
    let place = message.rsplit_once(" at line ").and_then(|(start, place)| {
        let (line, column) = place.split_once(" column ")?;
        Some((start, line.parse::<u64>().ok()?, column))
    });
    match place {
        Some((start, 1, column)) => format!("{start} at column {column}"),
        Some((start, line, column)) => {
            format!("{start} at line {}, column {column}", first_line + line - 1)
        }
        None => message.to_owned(),
    }
}

/// The number of open brackets outside of strings.
#[derive(Default)]
struct Depth {
    open: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Depth {
    /// Adds a byte. Returns whether it completes a value.
    fn add(&mut self, byte: u8) -> bool {
        if self.is_in_string {
            self.is_in_string = byte != b'"' || self.is_escaped;
            self.is_escaped = byte == b'\\' && !self.is_escaped;
            return !self.is_in_string && self.open == 0;
        }
        match byte {
            b'"' => self.is_in_string = true,
            b'{' | b'[' => self.open += 1,
            b'}' | b']' => {
                self.open = self.open.saturating_sub(1);
                return self.open == 0;
            }
            _ => {}
        }
        false
    }

    fn after(mut self, text: &[u8]) -> usize {
        for byte in text {
            self.add(*byte);
        }
        self.open
    }
}

/// The part of the array that was read.
#[derive(PartialEq, Eq)]
enum Array {
    /// The records are in no array.
    None,
    Expected,
    Open,
    Closed,
}

/// Splits JSON that arrives in chunks. Buffers one incomplete value and the last chunk at most.
pub(super) struct ValueSplitter {
    array: Array,
    record_max: usize,
    buffer: BytesMut,
    scanned: usize,
    depth: Depth,
    /// The line of the next byte.
    line: u64,
    /// The line on which the current value begins.
    first_line: u64,
}

impl ValueSplitter {
    pub(super) fn new(is_array: bool, record_max: usize) -> Self {
        Self {
            array: if is_array { Array::Expected } else { Array::None },
            record_max,
            buffer: BytesMut::new(),
            scanned: 0,
            depth: Depth::default(),
            line: 1,
            first_line: 1,
        }
    }

    pub(super) fn push(&mut self, text: &[u8]) {
        self.buffer.extend_from_slice(text);
    }

    /// The next complete value.
    pub(super) fn next(&mut self) -> Result<Option<Record>, Refusal> {
        while let Some(&byte) = self.buffer.get(self.scanned) {
            let is_number_or_word =
                self.scanned > 0 && self.depth.open == 0 && !self.depth.is_in_string;
            if is_number_or_word && matches!(byte, b',' | b']' | b'\n') {
                return Ok(Some(self.take()));
            }
            self.line += u64::from(byte == b'\n');
            if self.scanned == 0 && !self.begins_value(byte)? {
                self.buffer.advance(1);
                continue;
            }
            self.scanned += 1;
            if self.depth.add(byte) {
                return Ok(Some(self.take()));
            }
            if self.scanned > self.record_max {
                let (line, max) = (self.first_line, self.record_max);
                let detail = format!("The value on line {line} is longer than {max} bytes.");
                return Err(Refusal::too_large(detail));
            }
        }
        Ok(None)
    }

    /// Whether a byte between two values begins the next one.
    fn begins_value(&mut self, byte: u8) -> Result<bool, Refusal> {
        match byte {
            b' ' | b'\t' | b'\r' | b'\n' | b',' => return Ok(false),
            b'[' if self.array == Array::Expected => self.array = Array::Open,
            b']' if self.array == Array::Open => self.array = Array::Closed,
            _ if self.array == Array::Closed => {
                let detail = format!("The file continues after its array, on line {}.", self.line);
                return Err(Refusal::malformed(detail));
            }
            _ => {
                self.first_line = self.line;
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn take(&mut self) -> Record {
        let bytes = self.buffer.split_to(self.scanned).freeze();
        (self.scanned, self.depth) = (0, Depth::default());
        Record { line: self.first_line, bytes }
    }

    /// Call once the text has ended. Errors: a value or the array is incomplete.
    pub(super) fn finish(&self) -> Result<(), Refusal> {
        match self.scanned > 0 || self.array == Array::Open {
            true => Err(Refusal::malformed(format!(
                "The file ends on line {} within its JSON. It may be cut off.",
                self.line
            ))),
            false => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(text: &str, size: usize) -> Result<Vec<(u64, String)>, String> {
        let layout = layout(text.as_bytes(), true).expect("JSON");
        let mut splitter = ValueSplitter::new(layout == Layout::Array, 100);
        let mut found = Vec::new();
        for chunk in text.as_bytes().chunks(size) {
            splitter.push(chunk);
            while let Some(Record { line, bytes }) = splitter.next().map_err(|no| no.detail)? {
                found.push((line, String::from_utf8(bytes.to_vec()).expect("UTF-8")));
            }
        }
        splitter.finish().map_err(|no| no.detail)?;
        Ok(found)
    }

    #[test]
    fn layouts_are_told_apart() {
        for (text, is_declared, expected) in [
            ("{\"id\":1}\n{\"id\":2}", false, Some(Layout::Lines)),
            (" {\"id\":1}", false, Some(Layout::Lines)),
            ("{\"id\":1\n{\"id\":2}", false, Some(Layout::Lines)),
            ("{\n  \"id\": 1\n}\n", false, Some(Layout::Objects)),
            ("[{\"id\":1}]", false, Some(Layout::Array)),
            ("\n[\n]", false, Some(Layout::Array)),
            ("[id],title", false, None),
            ("[[1]]", true, Some(Layout::Array)),
            ("id,title", true, None),
            ("", true, None),
        ] {
            assert_eq!(layout(text.as_bytes(), is_declared), expected, "{text:?}");
        }
    }

    #[test]
    fn values_do_not_depend_on_chunk_size() {
        let array = "[\n{\"a\":\"]}\\\\\\\"\"},\n [1,\n[2]] , 25,true\n]\n";
        let objects = "{\n\"a\": 1}\n{\n\"a\": 2}";
        for size in 1..=array.len() {
            let expected =
                [(2, "{\"a\":\"]}\\\\\\\"\"}"), (3, "[1,\n[2]]"), (4, "25"), (4, "true")];
            let expected = expected.map(|(line, text)| (line, text.to_owned()));
            assert_eq!(values(array, size).as_deref(), Ok(&expected[..]), "{size}");
            let found = values(objects, size).expect("two objects");
            assert_eq!(found.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [1, 3], "{size}");
        }
        assert_eq!(values("[]", 1), Ok(Vec::new()));
    }

    #[test]
    fn amounts_are_refused_as_cents() {
        for (text, is_amount) in [
            (r#"{"price_cents":12.50}"#, true),
            (r#"{"id":1,"price_cents":1250.0,"stock":1}"#, true),
            (r#"{"price_cents":"12,50"}"#, true),
            (r#"{"price_cents":1250}"#, false),
            (r#"{"price_cents":"x"}"#, false),
            (r#"{"price_cents":null}"#, false),
            (r#"{"lines":[{"price_cents":1.5}]}"#, false),
            ("[1.5]", false),
            ("{", false),
        ] {
            let record = Record { line: 7, bytes: text.into() };
            let refusal = check_cents(&record, 2).err();
            assert_eq!(refusal.is_some(), is_amount, "{text}: {refusal:?}");
            assert!(refusal.is_none_or(|refusal| refusal.detail.starts_with("On line 7, ")));
        }
    }

    #[test]
    fn messages_name_line_of_file() {
        for (message, expected) in [
            ("expected value at line 1 column 9", "expected value at column 9"),
            (
                "a at line 1 column 2 at line 3 column 19",
                "a at line 1 column 2 at line 9, column 19",
            ),
            ("unknown field at line x", "unknown field at line x"),
        ] {
            assert_eq!(locate_error(message, 7), expected);
        }
    }

    #[test]
    fn incomplete_or_long_json_is_refused() {
        let long = format!("[{{\"a\":\"{}\"}}]", "x".repeat(100));
        for (text, cause) in [
            ("[{\"a\":1},\n{\"a\"", "ends on line 2"),
            ("[{\"a\":1}", "cut off"),
            ("[] x", "continues after its array"),
            (long.as_str(), "longer than 100 bytes"),
        ] {
            let error = values(text, 3).expect_err(text);
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
