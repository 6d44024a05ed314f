//! Renders the rows of one chunk of an export.

use bytes::Bytes;
use serde::Serialize;

/// The file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Csv,
    Ndjson,
}

/// Renders rows to memory.
pub(super) enum RowWriter {
    Csv(Box<csv::Writer<Vec<u8>>>),
    Ndjson(Vec<u8>),
}

impl RowWriter {
    pub(super) fn new(format: Format) -> Self {
        match format {
            // Otherwise every chunk would begin with a header.
            Format::Csv => {
                let writer = csv::WriterBuilder::new().has_headers(false).from_writer(Vec::new());
                Self::Csv(Box::new(writer))
            }
            Format::Ndjson => Self::Ndjson(Vec::new()),
        }
    }

    pub(super) fn is_csv(&self) -> bool {
        matches!(self, Self::Csv(_))
    }

    /// The size so far, without the few KiB in the buffer of a table.
    pub(super) fn bytes(&self) -> usize {
        match self {
            Self::Csv(writer) => writer.get_ref().len(),
            Self::Ndjson(bytes) => bytes.len(),
        }
    }

    /// Writes a row of a table. NDJSON has none.
    pub(super) fn cells(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        let Self::Csv(writer) = self else { return };
        let written = cells.into_iter().try_for_each(|cell| writer.write_field(cell.as_ref()));
        written
            .and_then(|()| writer.write_record(None::<&[u8]>))
            .expect("a Vec accepts every write, and all rows have the same number of fields");
    }

    pub(super) fn row(&mut self, row: &impl Serialize) {
        match self {
            Self::Csv(writer) => {
                writer.serialize(row).expect(
                    "a Vec accepts every write, and all rows have the same number of fields",
                );
            }
            Self::Ndjson(bytes) => {
                serde_json::to_writer(&mut *bytes, row)
                    .expect("a row has string keys, and a Vec accepts every write");
                bytes.push(b'\n');
            }
        }
    }

    pub(super) fn finish(self) -> Bytes {
        match self {
            Self::Csv(writer) => writer.into_inner().expect("a Vec accepts every write").into(),
            Self::Ndjson(bytes) => bytes.into(),
        }
    }
}
