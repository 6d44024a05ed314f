//! Splits text into records: lines, which quotes can join in a table.

use bytes::{Buf, Bytes, BytesMut};

use crate::Refusal;

/// A record without its line break.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Record {
    /// The number of its first line, from 1.
    pub(super) line: u64,
    pub(super) bytes: Bytes,
}

/// The state of the scan within a line of a table.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scan {
    /// At the start of a cell: a quote here opens a quoted cell.
    CellStart,
    Plain,
    Quoted,
    /// After a quote in a quoted cell: it has closed the cell unless another quote follows.
    Closed,
}

impl Scan {
    fn next(self, byte: u8, separator: u8) -> Self {
        match (self, byte) {
            (Self::Quoted, b'"') => Self::Closed,
            (Self::Quoted, _) => Self::Quoted,
            (_, byte) if byte == separator => Self::CellStart,
            (Self::CellStart | Self::Closed, b'"') => Self::Quoted,
            (Self::CellStart, b' ' | b'\t') => Self::CellStart,
            (Self::CellStart | Self::Plain | Self::Closed, _) => Self::Plain,
        }
    }
}

/// Splits text that arrives in chunks. Buffers one incomplete record and the last chunk at most.
pub(super) struct LineSplitter {
    /// The separator of the cells. Without one, quotes have no meaning.
    separator: Option<u8>,
    record_max: usize,
    buffer: BytesMut,
    scanned: usize,
    scan: Scan,
    line: u64,
    /// Line breaks inside the current record.
    breaks: u64,
    /// Whether the previous byte was a CR: an LF after it belongs to the same line break.
    is_after_cr: bool,
}

impl LineSplitter {
    pub(super) fn new(separator: Option<u8>, record_max: usize) -> Self {
        Self {
            separator,
            record_max,
            buffer: BytesMut::new(),
            scanned: 0,
            scan: Scan::CellStart,
            line: 1,
            breaks: 0,
            is_after_cr: false,
        }
    }

    pub(super) fn push(&mut self, text: &[u8]) {
        self.buffer.extend_from_slice(text);
    }

    /// The next complete record. Skips empty lines.
    pub(super) fn next(&mut self) -> Result<Option<Record>, Refusal> {
        while let Some(&byte) = self.buffer.get(self.scanned) {
            if byte == b'\n' && self.is_after_cr {
                self.is_after_cr = false;
                match self.scanned {
                    // The CR has ended the previous record.
                    0 => self.buffer.advance(1),
                    _ => self.scanned += 1,
                }
                continue;
            }
            self.is_after_cr = byte == b'\r';
            if !matches!(byte, b'\n' | b'\r') {
                if let Some(separator) = self.separator {
                    self.scan = self.scan.next(byte, separator);
                }
            } else if self.scan == Scan::Quoted {
                self.breaks += 1;
            } else {
                let record = self.take(self.scanned);
                self.buffer.advance(1);
                self.line += 1;
                match record.bytes.len() {
                    0 => continue,
                    length if length > self.record_max => return Err(self.too_long(record.line)),
                    _ => return Ok(Some(record)),
                }
            }
            self.scanned += 1;
        }
        match self.scanned > self.record_max {
            true => Err(self.too_long(self.line)),
            false => Ok(None),
        }
    }

    /// The record after the last line break, once the text has ended.
    pub(super) fn last(&mut self) -> Option<Record> {
        let record = self.take(self.buffer.len());
        (!record.bytes.is_empty()).then_some(record)
    }

    fn take(&mut self, length: usize) -> Record {
        let record = Record { line: self.line, bytes: self.buffer.split_to(length).freeze() };
        self.line += self.breaks;
        (self.scanned, self.breaks, self.scan) = (0, 0, Scan::CellStart);
        record
    }

    fn too_long(&self, line: u64) -> Refusal {
        let advice = if self.separator.is_some() { " Check for a missing quote." } else { "" };
        Refusal::too_large(format!(
            "The row on line {line} is longer than {} bytes.{advice}",
            self.record_max
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The longest record in these tests.
    const RECORD_MAX: usize = 1000;

    /// The lines and texts of the records, with the text split into chunks of this size.
    fn records(text: &str, separator: Option<u8>, size: usize) -> Vec<(u64, String)> {
        let mut splitter = LineSplitter::new(separator, RECORD_MAX);
        let mut all = Vec::new();
        for chunk in text.as_bytes().chunks(size) {
            splitter.push(chunk);
            while let Some(record) = splitter.next().unwrap() {
                all.push(record);
            }
        }
        all.extend(splitter.last());
        all.iter()
            .map(|record| (record.line, String::from_utf8(record.bytes.to_vec()).unwrap()))
            .collect()
    }

    fn expect(text: &str, separator: Option<u8>, expected: &[(u64, &str)]) {
        for size in 1..=text.len().max(1) {
            let found = records(text, separator, size);
            let found: Vec<_> = found.iter().map(|(line, text)| (*line, text.as_str())).collect();
            assert_eq!(found, expected, "{text:?} in chunks of {size} bytes");
        }
    }

    #[test]
    fn records_do_not_depend_on_chunk_size() {
        expect(
            "a,b\r\n\r\n1,\"x\ny\"\"\n,z\"\n2,5\" disk\n\n\"q\"\"\",3\n4,é",
            Some(b','),
            &[
                (1, "a,b"),
                (3, "1,\"x\ny\"\"\n,z\""),
                (6, "2,5\" disk"),
                (8, "\"q\"\"\",3"),
                (9, "4,é"),
            ],
        );
        expect("", Some(b','), &[]);
        expect("x", Some(b','), &[(1, "x")]);
    }

    #[test]
    fn every_kind_of_line_break_ends_a_record() {
        let expected = [(1, "a,b"), (2, "1,\"x\"\"\""), (3, "2,y")];
        for text in
            ["a,b\r1,\"x\"\"\"\r2,y\r", "a,b\n1,\"x\"\"\"\r\n2,y", "a,b\r\n1,\"x\"\"\"\r2,y\n"]
        {
            expect(text, Some(b','), &expected);
        }
        expect("\"a\r\nb\rc\"\rd", Some(b','), &[(1, "\"a\r\nb\rc\""), (4, "d")]);
        expect("{\"a\n\"b\r\n", None, &[(1, "{\"a"), (2, "\"b")]);
    }

    #[test]
    fn separator_decides_where_quotes_open() {
        let text = "1; \"a\nb\"\n2,\"c\nd\"\n";
        expect(text, Some(b';'), &[(1, "1; \"a\nb\""), (3, "2,\"c"), (4, "d\"")]);
    }

    #[test]
    fn record_is_refused_beyond_the_limit() {
        let text = "x".repeat(RECORD_MAX);
        for size in [1, text.len(), text.len() + 1, text.len() + 2] {
            assert_eq!(records(&format!("{text}\r\n"), Some(b','), size), [(1, text.clone())]);
        }
        let mut splitter = LineSplitter::new(Some(b','), RECORD_MAX);
        splitter.push(b"a,b\n\"");
        assert_eq!(splitter.next().unwrap().unwrap().line, 1);
        let mut pushed = 0;
        let refusal = loop {
            splitter.push(b"\n\n\n\n");
            pushed += 4;
            if let Err(refusal) = splitter.next() {
                break refusal;
            }
            assert!(pushed <= RECORD_MAX, "the record is still buffered");
        };
        assert!(refusal.detail.contains("line 2") && refusal.detail.contains("quote"));
    }
}
