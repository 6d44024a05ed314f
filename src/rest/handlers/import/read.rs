//! The reading half of an import: parses the body and sends its rows in groups of log entries.

use std::sync::Arc;

use axum::body::{Body, BodyDataStream, Bytes};
use futures_util::StreamExt;
use pygmy_client::api::{IMPORT_PREVIEW_ROWS, IMPORT_ROW_BYTES_MAX, RowProblem};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::model::{ImportStock, Metadata, NewCodes, PutItemsRow};
use pygmy_table::{HeaderReport, Inferred, ItemValues, Reader, Refusal, Sample, Step};
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::{
    ENTRY_BYTES_MAX, ENTRY_ROWS_MAX, EntryRows, GROUP_ENTRIES_MAX, Problems,
    parameters::{Options, too_large},
    rows,
    shelves::SHELF_BYTES,
};
use crate::item_fields;

/// What the reading half found.
pub(super) struct File {
    /// The number of rows.
    pub(super) rows: u64,
    /// The problems of the invalid ones.
    pub(super) problems: Problems,
    pub(super) header: HeaderReport,
    pub(super) notes: Vec<String>,
    /// In a dry run, the first valid rows.
    pub(super) preview: Vec<ItemValues>,
    /// Why the rest of the body was not read.
    pub(super) result: Result<(), ApiError>,
}

/// Parses a body of this length and sends its rows in groups.
pub(super) async fn read(
    options: &Options,
    length: Option<u64>,
    body: &mut BodyDataStream,
    groups: mpsc::Sender<Vec<EntryRows>>,
    permit: Option<Arc<OwnedSemaphorePermit>>,
) -> File {
    let bytes_max = options.table.bytes_max;
    let mut parser = Parser {
        body,
        bytes_left: bytes_max,
        bytes_max,
        sets_stock: options.stock == ImportStock::Set,
        guards_catalog: !options.is_own_catalog && !options.dry_run,
        count: 0,
        problems: Problems::default(),
        header: HeaderReport::default(),
        preview: Vec::new(),
        preview_max: if options.dry_run { IMPORT_PREVIEW_ROWS } else { 0 },
        notes: Vec::new(),
        entries: vec![EntryRows::default()],
        groups,
    };
    let result = parser.read(Sample::new(options.table.clone(), length), permit).await;
    let Parser { count: rows, problems, header, notes, preview, .. } = parser;
    File { rows, problems, header, notes, preview, result }
}

/// The result of parsing a file, as an import does.
#[derive(Debug, PartialEq, Eq)]
pub struct ParsedItems {
    /// The rows of each log entry, with their lines.
    pub entries: Vec<Vec<(u64, PutItemsRow)>>,
    /// The problems of invalid rows.
    pub problems: Vec<RowProblem>,
    /// How the file was read, as far as that is no matter of course.
    pub notes: Vec<String>,
    /// Why the rest of the file is refused.
    pub refusal: Option<String>,
}

/// Parses a body like an import, without writing anything.
pub async fn parse_items(is_csv: bool, body: Body) -> ParsedItems {
    let options = Options {
        table: pygmy_table::Options::new(!is_csv, u64::MAX, IMPORT_ROW_BYTES_MAX),
        stock: ImportStock::OnlyNew,
        dry_run: false,
        unchanged_since: None,
        is_own_catalog: false,
    };
    let (groups, mut queue) = mpsc::channel::<Vec<EntryRows>>(1);
    let mut body = body.into_data_stream();
    let collect = async {
        let mut entries = Vec::new();
        while let Some(group) = queue.recv().await {
            let filled = group.into_iter().filter(|entry| !entry.rows.is_empty());
            entries.extend(filled.map(|entry| entry.lines.into_iter().zip(entry.rows).collect()));
        }
        entries
    };
    let (file, entries) = tokio::join!(read(&options, None, &mut body, groups, None), collect);
    let refusal = file.result.err().map(|error| error.to_problem().detail);
    ParsedItems { entries, problems: file.problems.reported, notes: file.notes, refusal }
}

/// The state of the reading half.
struct Parser<'a> {
    body: &'a mut BodyDataStream,
    bytes_left: u64,
    bytes_max: u64,
    /// Whether the rows replace the stock of existing items.
    sets_stock: bool,
    /// Whether a file that may be a delivery must leave titles and prices alone.
    guards_catalog: bool,
    /// The number of rows so far.
    count: u64,
    problems: Problems,
    header: HeaderReport,
    preview: Vec<ItemValues>,
    preview_max: usize,
    notes: Vec<String>,
    /// The next group. New rows go into its last entry.
    entries: Vec<EntryRows>,
    groups: mpsc::Sender<Vec<EntryRows>>,
}

impl Parser<'_> {
    async fn read(
        &mut self,
        mut sample: Sample,
        permit: Option<Arc<OwnedSemaphorePermit>>,
    ) -> Result<(), ApiError> {
        let mut is_complete = false;
        while !is_complete {
            match self.chunk().await? {
                Some(chunk) => is_complete = sample.push(&chunk).map_err(refused)?,
                None => {
                    sample.end().map_err(refused)?;
                    break;
                }
            }
        }
        let mut file = open(sample, permit).await?;
        self.add_rows(&mut file).await?;
        if is_complete {
            while let Some(chunk) = self.chunk().await? {
                file.push(&chunk);
                self.add_rows(&mut file).await?;
            }
            file.end();
            self.add_rows(&mut file).await?;
        }
        (self.header, self.notes) = (file.header(), file.notes());
        self.send().await;
        Ok(())
    }

    /// The next chunk of the body. `None` at its end, or if the writing half has failed and returns
    /// the error.
    async fn chunk(&mut self) -> Result<Option<Bytes>, ApiError> {
        let chunk = tokio::select! {
            chunk = self.body.next() => chunk,
            () = self.groups.closed() => None,
        };
        let Some(chunk) = chunk else { return Ok(None) };
        let chunk = chunk.map_err(|error| {
            ApiError::new(Code::Malformed, format!("The body was truncated: {error}."))
        })?;
        let left = self.bytes_left.checked_sub(chunk.len() as u64);
        self.bytes_left = left.ok_or_else(|| too_large(self.bytes_max))?;
        Ok(Some(chunk))
    }

    /// Adds the rows that have arrived.
    async fn add_rows(&mut self, file: &mut Reader) -> Result<(), ApiError> {
        while !self.groups.is_closed() {
            let row = match file.step().map_err(refused)? {
                Step::Row(row) => row,
                Step::Pause => {
                    tokio::task::yield_now().await;
                    continue;
                }
                Step::Exhausted => break,
            };
            self.count += 1;
            let line = row.line;
            let parsed = rows::parse(row, file).and_then(|values| match self.sets_stock {
                true => rows::check_stock(line, &values, file).map(|()| values),
                false => Ok(values),
            });
            match parsed {
                Ok(values) => self.add(line, values, file),
                Err(problem) => self.problems.add(|| problem),
            }
            if self.is_group_complete() {
                self.send().await;
            }
        }
        Ok(())
    }

    /// Adds a row to the last entry, or to a new one if that is full.
    fn add(&mut self, line: u64, mut values: ItemValues, file: &Reader) {
        if self.preview.len() < self.preview_max {
            self.preview.push(values.clone());
        }
        let stock_at = std::mem::take(&mut values.stock_at);
        let inferred = (values.inferred != Inferred::default()).then(|| values.clone());
        let row = item_fields::entry_row(values);
        let bytes = row.title.len()
            + row.topic.len()
            + row.sku.as_ref().map_or(0, String::len)
            + row.metadata.as_ref().map_or(0, Metadata::bytes)
            + row.codes.iter().flat_map(NewCodes::texts).map(String::len).sum::<usize>()
            + stock_at.iter().map(|(location, _)| location.len() + SHELF_BYTES).sum::<usize>();
        let has_space = |entry: &&mut EntryRows| {
            entry.rows.len() < ENTRY_ROWS_MAX && entry.bytes + bytes <= ENTRY_BYTES_MAX
        };
        if self.entries.last_mut().filter(has_space).is_none() {
            self.entries.push(EntryRows::default());
        }
        if let Some(entry) = self.entries.last_mut() {
            entry.bytes += bytes;
            entry.inferred.extend(inferred.map(|values| (entry.rows.len(), values)));
            entry.stock_at.extend((!stock_at.is_empty()).then_some((line, stock_at)));
            entry.rows.push(row);
            entry.lines.push(line);
            entry.has_foreign_numbers = file.has_foreign_numbers();
            if entry.rows.len() == 1 {
                entry.may_be_delivery = self.guards_catalog && file.header().may_be_delivery;
            }
        }
    }

    /// Whether the first entry after the group has been started.
    fn is_group_complete(&self) -> bool {
        self.entries.len() > GROUP_ENTRIES_MAX
    }

    /// Sends the group to the writing half. If that has failed, the rows are dropped.
    async fn send(&mut self) {
        // The entry after the group stays and is filled further: the boundaries of entries, which
        // their keys depend on, must not depend on the chunks of the body.
        let next = if self.is_group_complete() { self.entries.pop() } else { None };
        let group = std::mem::replace(&mut self.entries, vec![next.unwrap_or_default()]);
        let _ = self.groups.send(group).await;
    }
}

/// Opens a file, on a blocking thread if that takes long. The thread continues if the client
/// disconnects, so it keeps the permit of the import until its memory is free.
async fn open(
    sample: Sample,
    permit: Option<Arc<OwnedSemaphorePermit>>,
) -> Result<Reader, ApiError> {
    if !sample.takes_long() {
        return sample.open().map_err(refused);
    }
    match tokio::task::spawn_blocking(move || (sample.open(), permit)).await {
        Ok((opened, _permit)) => opened.map_err(refused),
        Err(error) => {
            tracing::warn!(%error, "the file of an import could not be opened");
            let detail = "The file cannot be read. If it is a workbook, save it again, or as CSV.";
            Err(ApiError::new(Code::Malformed, detail))
        }
    }
}

pub(in crate::handlers) fn refused(refusal: Refusal) -> ApiError {
    let code = if refusal.is_too_large { Code::TooLarge } else { Code::Malformed };
    let error = ApiError::new(code, refusal.detail).columns(refusal.columns);
    error.advice(refusal.advice)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use tokio::sync::Semaphore;

    use super::*;

    #[test]
    fn abandoned_import_keeps_permit_while_file_opens() {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        builder.max_blocking_threads(1).build().unwrap().block_on(async {
            let (release, released) = std::sync::mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || released.recv());
            let imports = Arc::new(Semaphore::new(1));
            let permit = Arc::new(Arc::clone(&imports).try_acquire_owned().unwrap());
            let mut sample = Sample::new(pygmy_table::Options::new(false, u64::MAX, 100), None);
            sample.push(b"PK\x03\x04").unwrap();
            assert!(open(sample, Some(permit)).now_or_never().is_none());
            assert_eq!(imports.available_permits(), 0);
            drop(release);
            drop(imports.acquire().await.unwrap());
        });
    }
}
