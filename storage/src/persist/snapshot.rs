//! A snapshot: the whole state as one file. Written by [`export`], and read by [`import`] into an
//! empty engine.
//!
//! The file consists of a magic number and frames, each `length: u32 LE | sealed body`. A body
//! starts with the key of its record. The first frame has the meta record. Pages of items and
//! chunks of history follow, encoded as in the state database. The last frame has the number of
//! frames and the BLAKE3 hash of all bytes before it. A truncated or changed file is refused before
//! its data is used.

mod frames;

use std::{
    io::{Read, Write},
    sync::Arc,
};

use serde::Serialize;

use self::frames::{Frame, FrameReader, FrameWriter, damaged};
use super::{Correction, PAGE_KINDS, encode_page, first_page, references};
use crate::{
    Result,
    disk::{Batch, Engine, Key, Level, Record, blob, codec},
    model::{LogTimeMs, OrderId, Pool, Registry, Tokens},
    packed::{
        CHUNK_ROWS, Indexed, Sequence, Summaries, Summary, change_chunk, cold_amendments,
        order_chunk,
    },
    query::View,
    state::Meta,
};

/// Bytes in one batch of an import.
pub(crate) const IMPORT_BATCH_BYTES: usize = 1 << 20;

/// The content of a snapshot according to its first frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Header {
    /// Raft's own data: last log id and membership.
    pub raft: Vec<u8>,
    /// The newest applied log entry.
    pub applied: Option<u64>,
    /// Number of orders ever placed.
    pub orders: u64,
    /// Number of items.
    pub items: u64,
    /// Its log time.
    pub log_time_ms: LogTimeMs,
}

/// Writes a view as a snapshot and returns the number of bytes. Reads packed history from the
/// view's engine. The engine may change in the meantime, but not these rows.
///
/// Errors: [`Gone`](crate::Error::Gone) for a view that is too old; see [`View::pin`].
pub fn export(view: &View, out: &mut dyn Write) -> Result<u64> {
    let _pin = view.pin()?;
    let mut writer = FrameWriter::begin(out, view.state.level())?;
    let state = &view.state;
    writer.frame(Key::Meta, &Record::of(&Meta::of(state)))?;

    for kind in PAGE_KINDS {
        let mut next = 0;
        while let Some(page) = first_page(state, kind(next)) {
            let record = encode_page(state, kind(page), 0, &mut writer.packer)?;
            writer.page(kind(page), record)?;
            next = page + 1;
        }
    }
    export_cold_amendments(view, &mut writer)?;
    export_history(view, &mut writer, state.orders.refunds(), 0, Key::Refunds)?;
    let order_summaries = export_orders(view, &mut writer)?;
    export_history(view, &mut writer, state.catalog.ledger(), 0, Key::Ledger)?;
    let (index, level) = (view.history.index(), state.level());
    export_summaries(&mut writer, state.orders.sales(), &order_summaries, level)?;
    export_summaries(&mut writer, state.catalog.ledger(), &index.ledger(), level)?;
    let stored = references::stored_chunks(&view.history, state)?;
    for number in 0..references::within_reach(state, stored, 0).end {
        writer
            .frame(Key::References(number), &references::export(&view.history, state, number)?)?;
    }
    export_cancellations(view, &mut writer)?;
    export_changes(view, &mut writer)?;
    export_keys(view, &mut writer)?;
    writer.end()
}

/// Like [`export_history`], but without erased data that the packed chunks still have. Returns the
/// summaries of the exported chunks.
fn export_orders(view: &View, writer: &mut FrameWriter<'_>) -> Result<Summaries> {
    let (orders, history) = (view.state.orders.sales(), &view.history);
    let mut summaries = history.index().orders();
    for number in 0..orders.base() / CHUNK_ROWS {
        let key = Key::Orders(number);
        if !view.state.orders.has_erased(number) {
            copy_chunk(view, writer, key)?;
            continue;
        }
        let packed = history.order_chunk(number)?;
        let chunk = view.state.orders.without_erased(packed.clone());
        if Arc::ptr_eq(&packed, &chunk) {
            copy_chunk(view, writer, key)?;
            continue;
        }
        let record = order_chunk::encode(&chunk, &mut writer.packer)?;
        writer.frame(key, &record)?;
        let place = usize::try_from(number).unwrap_or(usize::MAX);
        if let Some(summary) = summaries.get_mut(place) {
            *summary = Arc::new(summary.rebuilt(&chunk));
        }
    }
    for number in orders.chunks_from(orders.base()) {
        let chunk = orders.chunk(number);
        let record = order_chunk::encode(&chunk, &mut writer.packer)?;
        writer.frame(Key::Orders(number), &record)?;
        let place = usize::try_from(number).unwrap_or(usize::MAX);
        if let Some(summary) =
            summaries.get_mut(place).filter(|_| view.state.orders.has_erased(number))
        {
            *summary = Arc::new(summary.rebuilt(&chunk));
        }
    }
    Ok(summaries)
}

/// Writes the cold amendments as they were at the log index of the view.
fn export_cold_amendments(view: &View, writer: &mut FrameWriter<'_>) -> Result<()> {
    for page in view.history.archive_pages().map(Key::number) {
        let Some((mut record, mut summary)) = view.history.cold_record(page)? else { continue };
        if !view.is_valid_page(page, &summary) {
            let rows = view.valid_rows(cold_amendments::decode(page, &record)?);
            if rows.is_empty() {
                continue;
            }
            (record, summary) = cold_amendments::encode(&rows, &mut writer.packer)?;
        }
        writer.frame(Key::Archive(page), &record)?;
        writer.frame(Key::ArchiveSummary(page), &Record::of(&summary))?;
    }
    Ok(())
}

/// Like [`export_history`], but without erased reasons that the packed chunks still have.
fn export_cancellations(view: &View, writer: &mut FrameWriter<'_>) -> Result<()> {
    let rows = view.state.orders.cancellations();
    let has_erased = view.state.orders.erased().values().any(|fields| fields.reasons);
    let rewritten = if has_erased { rows.base() / CHUNK_ROWS } else { 0 };
    for number in 0..rewritten {
        writer.chunk(Key::Cancellations(number), &*view.cancelled_chunk(number)?)?;
    }
    export_history(view, writer, rows, rewritten, Key::Cancellations)
}

/// Like [`export_history`], but in the encoding of [`change_chunk`].
fn export_changes(view: &View, writer: &mut FrameWriter<'_>) -> Result<()> {
    let (rows, level) = (view.state.changes.rows(), view.state.level());
    for number in view.state.changes.first_chunk()..rows.base() / CHUNK_ROWS {
        copy_chunk(view, writer, Key::Changes(number))?;
    }
    for number in rows.chunks_from(rows.base()) {
        let record = change_chunk::encode(&rows.borrowed_chunk(number), level, &mut writer.packer)?;
        writer.frame(Key::Changes(number), &record)?;
    }
    Ok(())
}

/// Like [`export_history`], but without pruned records, and with erasures as the view has them.
fn export_keys(view: &View, writer: &mut FrameWriter<'_>) -> Result<()> {
    let keys = &view.state.keys;
    for pool in Pool::ALL {
        for number in keys.chunks(pool) {
            let key = Key::Keys(number);
            let packed = keys.evicted(pool).contains(&number).then(|| view.history.record(key));
            match packed.transpose()?.filter(|_| keys.is_as_packed(number)) {
                Some(record) => writer.frame(key, &record)?,
                None => writer.chunk(key, &keys.chunk(number, Some(&view.history))?)?,
            }
        }
    }
    Ok(())
}

fn copy_chunk(view: &View, writer: &mut FrameWriter<'_>, key: Key) -> Result<()> {
    writer.frame(key, &view.history.record(key)?)
}

fn export_history<T: Serialize + Clone>(
    view: &View,
    writer: &mut FrameWriter<'_>,
    sequence: &Sequence<T>,
    first_chunk: u64,
    key: impl Fn(u64) -> Key,
) -> Result<()> {
    for number in first_chunk..sequence.base() / CHUNK_ROWS {
        copy_chunk(view, writer, key(number))?;
    }
    for number in sequence.chunks_from(sequence.base()) {
        writer.chunk(key(number), &sequence.chunk(number))?;
    }
    Ok(())
}

/// With the summaries, an import does not need to read the whole history.
fn export_summaries<T: Indexed>(
    writer: &mut FrameWriter<'_>,
    sequence: &Sequence<Arc<T>>,
    known: &Summaries,
    level: Level,
) -> Result<()> {
    for (number, place) in (0..sequence.next() / CHUNK_ROWS).zip(0..) {
        let record = match known.get(place) {
            Some(summary) => Record::of(summary),
            // A full chunk without a checkpoint: its rows are in memory.
            None => Record::of(&Summary::for_level(&sequence.chunk(number), level)),
        };
        writer.frame(T::summary(number), &record)?;
    }
    Ok(())
}

fn decode_meta(record: &Record) -> Result<Meta> {
    Meta::read(record, "the meta frame of a snapshot")
}

impl Header {
    fn of(meta: Meta) -> Self {
        Self {
            raft: meta.raft,
            applied: meta.applied,
            orders: meta.orders_next,
            items: meta.item_count,
            log_time_ms: meta.log_time_ms,
        }
    }
}

/// The [`Header`] of a snapshot, and the other facts of its first frame that an operator needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Contents {
    /// The header.
    pub header: Header,
    /// The number that the next order gets.
    pub next_order_number: OrderId,
    /// The access tokens.
    pub tokens: Arc<Tokens>,
    /// The settings and the machines of the cluster.
    pub registry: Arc<Registry>,
}

/// Reads the first frame only.
pub fn read_header(input: &mut dyn Read) -> Result<Header> {
    read_contents(input).map(|contents| contents.header)
}

/// Reads the first frame only.
pub fn read_contents(input: &mut dyn Read) -> Result<Contents> {
    let Frame::Record(Key::Meta, record) = FrameReader::new(input)?.next()? else {
        return Err(damaged("its first frame is not the meta frame"));
    };
    let meta = decode_meta(&record)?;
    let (tokens, registry) = (meta.tokens.clone(), meta.registry.clone());
    let next_order_number = meta.order_numbers.of_row(meta.orders_next);
    Ok(Contents { header: Header::of(meta), next_order_number, tokens, registry })
}

/// Passes each record to `visit`. The snapshot is complete only if this returns `Ok`.
pub(crate) fn each_record(
    input: &mut dyn Read,
    visit: &mut dyn FnMut(Key, Record) -> Result<()>,
) -> Result<()> {
    let mut reader = FrameReader::new(input)?;
    while let Frame::Record(key, record) = reader.next()? {
        visit(key, record)?;
    }
    Ok(())
}

/// Checks that a snapshot of any feature level is complete and unchanged. Decodes no record.
pub fn verify_checksum(input: &mut dyn Read) -> Result<()> {
    let mut reader = FrameReader::new(input)?;
    while reader.next_sealed()?.is_some() {}
    Ok(())
}

/// Checks a whole snapshot and discards its content.
pub fn verify(input: &mut dyn Read) -> Result<Header> {
    verify_times(input, LogTimeMs::MAX).map(|(header, _)| header)
}

/// Checks a whole snapshot. If its log time is later than the present time, also computes the
/// correction for a copy.
pub fn verify_times(
    input: &mut dyn Read,
    now_ms: LogTimeMs,
) -> Result<(Header, Option<Correction>)> {
    let mut reader = FrameReader::new(input)?;
    let Frame::Record(Key::Meta, meta) = reader.next()? else {
        return Err(damaged("its first frame is not the meta frame"));
    };
    let header = Header::of(decode_meta(&meta)?);
    let is_ahead = header.log_time_ms > now_ms;
    let mut correction = is_ahead.then(|| Correction::new(header.log_time_ms, now_ms));
    let mut packer = codec::Packer::new()?;
    while let Frame::Record(key, record) = reader.next()? {
        if let Some(correction) = &mut correction {
            correction.record(key, &record, &mut packer)?;
        }
    }
    Ok((header, correction))
}

/// Copies a snapshot with other Raft data. The snapshot is checked while it is read: the copy is
/// complete only if this returns `Ok`.
///
/// `correction` is what [`verify_times`] has computed for the same snapshot.
pub fn rewrite(
    input: &mut dyn Read,
    out: &mut dyn Write,
    raft: &[u8],
    correction: Option<&Correction>,
) -> Result<u64> {
    let mut reader = FrameReader::new(input)?;
    // Each record keeps its form.
    let mut writer = FrameWriter::begin(out, Level::FIRST)?;
    let mut repeated = correction.map(Correction::restarted);
    loop {
        match reader.next()? {
            Frame::Record(Key::Meta, record) => {
                let meta = Meta { raft: raft.to_vec(), ..decode_meta(&record)? };
                let meta = match correction {
                    Some(correction) => correction.meta(meta),
                    None => meta,
                };
                writer.frame(Key::Meta, &Record::of(&meta))?;
            }
            Frame::Record(key, record) => {
                let corrected = match &mut repeated {
                    Some(repeated) => repeated.record(key, &record, &mut writer.packer)?,
                    None => None,
                };
                writer.frame(key, corrected.as_ref().unwrap_or(&record))?;
            }
            Frame::End if repeated.as_ref() == correction => return writer.end(),
            Frame::End => return Err(damaged("the correction is for another snapshot")),
        }
    }
}

/// Imports a snapshot into a new, empty engine. Writes the meta record last, after the whole file
/// was checked, so an engine with a meta record is complete. `throttle` is called after each batch.
pub fn import(input: &mut dyn Read, engine: &dyn Engine, throttle: &mut dyn FnMut()) -> Result<()> {
    let mut reader = FrameReader::new(input)?;
    let mut meta = None;
    let mut batch = Batch::default();
    loop {
        match reader.next()? {
            Frame::Record(Key::Meta, record) => meta = Some(record),
            Frame::Record(key, record) => {
                blob::put(engine, &mut batch, key, &record)?;
                if batch.bytes() >= IMPORT_BATCH_BYTES {
                    // A smaller snapshot fits into the space that a new engine takes, so it can be
                    // imported even on a full disk.
                    engine.allocate(batch.bytes() as u64)?;
                    engine.write(std::mem::take(&mut batch))?;
                    throttle();
                }
            }
            Frame::End => break,
        }
    }
    engine.write(batch)?;
    engine.sync()?;
    let Some(meta) = meta else { return Err(damaged("it has no meta frame")) };
    let mut batch = Batch::default();
    blob::put(engine, &mut batch, Key::Meta, &meta)?;
    engine.write(batch)?;
    engine.sync()
}
