//! Reads the header of a file, and then its rows as the chunks arrive.

use std::{cmp::Reverse, iter, mem};

use pygmy_client::api::IMPORT_MAP_BYTES_MAX;

use crate::{
    Content, Fault, HeaderReport, ItemValues, Options, Refusal, Row, cells,
    chooser::FirstRows,
    columns::Columns,
    encoding::TextDecoder,
    header,
    input::Input,
    json::{self, Layout},
    listed, profiles,
    rows::RowReader,
    short,
    source::Source,
    xlsx,
};

/// The work between two pauses of a reader, in bytes of the file.
pub(crate) const WORK_BYTES_MAX: usize = 256 << 10;
/// The work of a record or a row besides its bytes.
const ROW_WORK_BYTES: usize = 256;
/// The characters of a file that a message shows.
const START_CHARS: usize = 40;

/// The result of one step of a [`Reader`].
#[allow(clippy::large_enum_variant, reason = "most steps are rows")]
pub enum Step {
    Row(Row),
    /// The reader has worked through `WORK_BYTES_MAX`, so a server should let other tasks run. A
    /// small packed chunk can hold any number of lines that are no rows.
    Pause,
    /// The chunks so far have no further row.
    Exhausted,
}

/// Reads the rows of a file as it arrives.
pub struct Reader {
    source: Source,
    /// `None` for JSON.
    rows: Option<RowReader>,
    separator: u8,
    currency_decimals: u8,
    /// The records up to the header that are still to be skipped.
    skipped: usize,
    /// The records that were surveyed and are still to be read.
    surveyed: usize,
    input: Input,
    /// The bytes that arrived together with the sample.
    rest: Vec<u8>,
    decoder: TextDecoder,
    /// Whether the source has everything up to the end of the file.
    is_ended: bool,
    /// The work since the last pause, in bytes.
    work: usize,
    notes: Vec<String>,
}

impl Reader {
    pub(crate) fn of_text(
        bytes: &[u8],
        rest: Vec<u8>,
        input: Input,
        options: &Options,
    ) -> Result<Self, Refusal> {
        let is_ended = rest.is_empty() && input.is_finished();
        let (decoder, text) = TextDecoder::open(bytes, is_ended, options.encoding)?;
        let mut reader = Self {
            source: Source::of_json(Layout::Lines, options.row_bytes_max),
            rows: None,
            separator: b',',
            currency_decimals: options.currency_decimals,
            skipped: 0,
            surveyed: 0,
            input,
            rest,
            decoder,
            is_ended,
            work: 0,
            notes: Vec::new(),
        };
        match json::layout(&text, options.is_json) {
            Some(layout) => reader.survey_json(layout, &text, options)?,
            None => reader.find_columns(&text, options)?,
        }
        reader.source.push(&text);
        Ok(reader)
    }

    /// Checks the prices of JSON before its first row is read.
    fn survey_json(
        &mut self,
        layout: Layout,
        text: &[u8],
        options: &Options,
    ) -> Result<(), Refusal> {
        let source = || Source::of_json(layout, options.row_bytes_max);
        for record in source().into_records(text, self.is_ended) {
            json::check_cents(&record, self.currency_decimals)?;
            self.surveyed += 1;
        }
        self.source = source();
        Ok(())
    }

    /// Reads the header of a text table, and surveys its numbers.
    fn find_columns(&mut self, text: &[u8], options: &Options) -> Result<(), Refusal> {
        let found = header::find(text, self.is_ended, &options.map, options.row_bytes_max);
        let header = match found {
            Ok(Some(header)) => header,
            Ok(None) if options.is_json => {
                return Err(Refusal::malformed(
                    "The file is empty. A JSON object stands on each line, or all stand in an \
                     array.",
                ));
            }
            Ok(None) => {
                return Err(Refusal::malformed(
                    "The file is empty. The first line names the columns, for example \
                     id,title,topic,price_cents,stock,sku.",
                ));
            }
            Err(refusal) if options.is_json && !refusal.is_too_large => {
                // A character has four bytes at most.
                let start = String::from_utf8_lossy(&text[..text.len().min(4 * START_CHARS)]);
                let start: String = start.chars().take(START_CHARS).collect();
                return Err(Refusal::malformed(format!(
                    "The file is not JSON: it begins with {start:?}. An object stands on each \
                     line, or all stand in an array."
                )));
            }
            Err(_) if text.trim_ascii_start().starts_with(b"<") => {
                return Err(Refusal::malformed(
                    "The file is a web page or XML. Open it in a spreadsheet, and save it as xlsx \
                     or as \"CSV UTF-8\".",
                ));
            }
            Err(refusal) => return Err(refusal),
        };
        self.separator = header.separator;
        self.skipped = header.position + 1;
        let source = || Source::of_table(header.separator, options.row_bytes_max);
        let mut rows = RowReader::new(header.columns, options)?;
        for record in source().into_records(text, self.is_ended) {
            if self.surveyed >= self.skipped
                && let Ok(cells) = cells::parse(&record, header.separator)
            {
                rows.survey(record.line, &cells)?;
            }
            self.surveyed += 1;
        }
        self.source = source();
        if header.position > 0 && !text.starts_with(b"sep=") {
            self.notes.push(format!(
                "The names of the columns are on line {}. The lines above were left out.",
                header.line
            ));
        }
        self.rows = Some(rows);
        Ok(())
    }

    pub(crate) fn of_workbook(
        file: &[u8],
        input: Input,
        options: &Options,
    ) -> Result<Self, Refusal> {
        if !input.is_finished() {
            return Err(Refusal::too_large(format!(
                "The workbook is larger than {} bytes. Save it as \"CSV UTF-8\", which can have \
                 any length.",
                xlsx::PACKED_BYTES_MAX
            )));
        }
        let (workbook, mut sheets) = xlsx::read(file)?;
        // A list of categories has an ID and a name, too, so the sheet with the most columns is it.
        let headers = sheets.iter().enumerate().filter_map(|(index, sheet)| {
            let rows = workbook.rows(sheet.rows.clone()).map(|(_, cells)| as_names(cells));
            header::position(rows, &|cells| options.map.pairs.count_known(cells))
                .map(|(position, known)| (index, position, known))
        });
        let best = headers.max_by_key(|(index, _, known)| (*known, Reverse(*index)));
        let (index, position, _) = best.unwrap_or_default();
        if sheets.is_empty() {
            return Err(Refusal::malformed("The workbook is empty."));
        }
        let xlsx::Sheet { name, mut rows } = sheets.remove(index);
        let header = iter::from_fn(|| workbook.take_row(&mut rows)).nth(position);
        let (line, names) = header.unwrap_or_default();
        let mut first = FirstRows::new(true);
        workbook.rows(rows.clone()).all(|(_, cells)| first.note(&cells));
        let columns = Columns::read(&as_names(names), &first, &options.map)?;
        let mut notes = Vec::new();
        if !sheets.is_empty() {
            let others: Vec<_> = sheets.iter().map(|sheet| sheet.name.as_str()).collect();
            let others = listed(&others);
            notes.push(format!("Only the sheet {name} was read. These were left out: {others}."));
        }
        if position > 0 {
            notes.push(format!(
                "The names of the columns are in row {line}. The rows above were left out."
            ));
        }
        let mut reader = RowReader::new(columns, options)?;
        for (line, cells) in workbook.rows(rows.clone()) {
            reader.survey(line, &cells)?;
        }
        Ok(Self {
            surveyed: 0,
            source: Source::Sheet(workbook, rows),
            rows: Some(reader),
            separator: b',',
            currency_decimals: options.currency_decimals,
            skipped: 0,
            input,
            rest: Vec::new(),
            decoder: TextDecoder::Utf8,
            is_ended: true,
            work: 0,
            notes,
        })
    }

    /// Takes the next chunk.
    pub fn push(&mut self, chunk: &[u8]) {
        self.input.push(chunk);
    }

    /// Call after the last chunk of the file.
    pub fn end(&mut self) {
        self.input.complete();
    }

    /// The next row of the chunks so far.
    ///
    /// Errors: the file cannot be read any further.
    #[allow(clippy::should_implement_trait, reason = "callers use the reader between rows")]
    pub fn next(&mut self) -> Result<Option<Row>, Refusal> {
        loop {
            match self.step()? {
                Step::Row(row) => return Ok(Some(row)),
                Step::Pause => {}
                Step::Exhausted => return Ok(None),
            }
        }
    }

    /// Like [`Reader::next`], with a limit for the work of one call.
    pub fn step(&mut self) -> Result<Step, Refusal> {
        loop {
            let step = self.take_row()?;
            if !matches!(step, Step::Exhausted) {
                return Ok(step);
            }
            if !self.feed()? {
                let rows = self.rows.as_mut().filter(|_| self.is_ended);
                return Ok(rows.and_then(RowReader::finish).map_or(step, Step::Row));
            }
        }
    }

    /// Passes the next bytes to the source. Returns false if there are none at present.
    fn feed(&mut self) -> Result<bool, Refusal> {
        let mut bytes = mem::take(&mut self.rest);
        if bytes.is_empty() && (self.is_ended || !self.input.read(&mut bytes)?) {
            return Ok(false);
        }
        self.is_ended = self.input.is_finished();
        self.work += bytes.len();
        let text = self.decoder.decode(&bytes, self.is_ended)?;
        self.source.push(&text);
        Ok(true)
    }

    fn take_row(&mut self) -> Result<Step, Refusal> {
        loop {
            if self.work >= WORK_BYTES_MAX {
                self.work = 0;
                return Ok(Step::Pause);
            }
            let (line, read) = match (&mut self.source, &mut self.rows) {
                (Source::Sheet(workbook, rows), Some(reader)) => {
                    let Some((line, mut cells)) = workbook.take_row(rows) else {
                        return Ok(Step::Exhausted);
                    };
                    // A workbook has no cells after the last one with a value.
                    let width = reader.columns().all.len().max(cells.len());
                    cells.resize(width, cells::Cell::text(""));
                    let bytes: usize = cells.iter().map(|cell| cell.text.len() + 1).sum();
                    self.work += ROW_WORK_BYTES + bytes;
                    (line, reader.read(line, &cells))
                }
                (source, rows) => {
                    let (record, is_last) = match source.record()? {
                        None if self.is_ended => (source.last_record()?, true),
                        record => (record, false),
                    };
                    let Some(record) = record else { return Ok(Step::Exhausted) };
                    self.work += ROW_WORK_BYTES + record.bytes.len();
                    let is_surveyed = self.surveyed > 0;
                    self.surveyed = self.surveyed.saturating_sub(1);
                    let Some(reader) = rows else {
                        if record.bytes.trim_ascii().is_empty() {
                            continue;
                        }
                        if !is_surveyed {
                            json::check_cents(&record, self.currency_decimals)?;
                        }
                        let content = Ok(Content::Json(record.bytes));
                        return Ok(Step::Row(Row { line: record.line, content }));
                    };
                    if self.skipped > 0 {
                        self.skipped -= 1;
                        continue;
                    }
                    let read = match cells::parse(&record, self.separator) {
                        Ok(cells) => {
                            if !is_surveyed {
                                reader.survey(record.line, &cells)?;
                            }
                            reader.read(record.line, &cells)
                        }
                        Err(fault) => {
                            reader.forget_product();
                            Some(Err(fault))
                        }
                    };
                    let is_cut = is_last && !record.bytes.ends_with(b"\n");
                    (record.line, if is_cut { read.map(may_be_cut) } else { read })
                }
            };
            let row = read.map(|read| Row { line, content: read.map(Content::Item) });
            if let Some(row) = row.and_then(|row| self.rows.as_mut()?.add_up(row)) {
                return Ok(Step::Row(row));
            }
        }
    }

    /// The name of the column that sets the field at a JSON pointer; in JSON the pointer.
    pub fn column_name<'a>(&'a self, pointer: &'a str) -> &'a str {
        self.rows.as_ref().map_or(pointer, |rows| rows.columns().name(pointer))
    }

    /// How the file was read, as far as that is no matter of course.
    pub fn notes(&self) -> Vec<String> {
        let of_rows = self.rows.iter().flat_map(RowReader::notes);
        self.notes.iter().cloned().chain(of_rows).collect()
    }

    /// Two lines in the sample of a table that disagree about the stock of this item.
    pub fn contradiction(&self, item: &ItemValues) -> Option<[u64; 2]> {
        self.rows.as_ref()?.contradiction(item)
    }

    /// Whether the numbers of the rows are those of another shop.
    pub fn has_foreign_numbers(&self) -> bool {
        self.rows.as_ref().is_some_and(|rows| rows.columns().has_foreign_numbers())
    }

    /// Where the file comes from, and what its columns feed.
    pub fn header(&self) -> HeaderReport {
        let columns = self.rows.as_ref().map(RowReader::columns);
        HeaderReport {
            source: columns.map_or(&profiles::PYGMY, |columns| columns.profile).name,
            columns: columns.map(|columns| columns.all.reported()).unwrap_or_default(),
            may_be_delivery: columns.is_some_and(Columns::may_be_delivery),
            stock_offer: columns.map(Columns::stock_offer).unwrap_or_default(),
            title_offer: columns.and_then(Columns::title_offer),
            fields_without_column: columns.map(Columns::fields_without_column).unwrap_or_default(),
        }
    }
}

/// The last row of a file, if no line break follows it. A row that lacks a part shows that the file
/// may lack its end.
fn may_be_cut(read: Result<ItemValues, Fault>) -> Result<ItemValues, Fault> {
    read.map_err(|Fault { column, detail }| match column.is_empty() {
        true => Fault::row(format!("{detail}; the file ends here and may be cut off")),
        false => Fault { column, detail },
    })
}

/// The cells of a workbook as the names of columns. Names are copied, and each cell of a row can
/// repeat a long text, so they are cut where no `map` can name them any more.
fn as_names(mut cells: Vec<cells::Cell<'_>>) -> Vec<cells::Cell<'_>> {
    for cell in cells.iter_mut().filter(|cell| cell.text.len() > IMPORT_MAP_BYTES_MAX) {
        cell.text = short(&cell.text).into();
    }
    cells
}
