//! The records of a file, whether it has lines, JSON values or the rows of a workbook.

use std::iter;

use crate::{
    PIECE_BYTES, Refusal,
    json::{Layout, ValueSplitter},
    lines::{LineSplitter, Record},
    xlsx,
};

/// Where the rows come from.
pub(crate) enum Source {
    Lines(LineSplitter),
    Values(ValueSplitter),
    Sheet(xlsx::Workbook, xlsx::Rows),
}

impl Source {
    pub(crate) fn of_table(separator: u8, record_max: usize) -> Self {
        Self::Lines(LineSplitter::new(Some(separator), record_max))
    }

    pub(crate) fn of_json(layout: Layout, record_max: usize) -> Self {
        match layout {
            Layout::Lines => Self::Lines(LineSplitter::new(None, record_max)),
            Layout::Array | Layout::Objects => {
                Self::Values(ValueSplitter::new(layout == Layout::Array, record_max))
            }
        }
    }

    pub(crate) fn push(&mut self, text: &[u8]) {
        match self {
            Self::Lines(splitter) => splitter.push(text),
            Self::Values(splitter) => splitter.push(text),
            Self::Sheet(..) => {}
        }
    }

    /// The next complete record of a text.
    pub(crate) fn record(&mut self) -> Result<Option<Record>, Refusal> {
        match self {
            Self::Lines(splitter) => splitter.next(),
            Self::Values(splitter) => splitter.next(),
            Self::Sheet(..) => Ok(None),
        }
    }

    /// The record at the end of a text, if no line break follows it.
    pub(crate) fn last_record(&mut self) -> Result<Option<Record>, Refusal> {
        match self {
            Self::Lines(splitter) => Ok(splitter.last()),
            Self::Values(splitter) => splitter.finish().map(|()| None),
            Self::Sheet(..) => Ok(None),
        }
    }

    /// The records of a text up to the first error, which stops a reader as well. `is_whole`: the
    /// file ends with the text.
    pub(crate) fn into_records(
        mut self,
        text: &[u8],
        is_whole: bool,
    ) -> impl Iterator<Item = Record> {
        let mut pieces = text.chunks(PIECE_BYTES);
        iter::from_fn(move || {
            loop {
                if let Some(record) = self.record().ok()? {
                    return Some(record);
                }
                match pieces.next() {
                    Some(piece) => self.push(piece),
                    None if is_whole => return self.last_record().ok()?,
                    None => return None,
                }
            }
        })
    }
}
