//! Layer 3: the history. Numbered rows that leave memory in packed chunks, and the summaries that
//! find them again. Knows the records, but no state.

mod abandon;
pub(crate) mod change_chunk;
mod chunk_cache;
mod chunk_index;
pub(crate) mod cold_amendments;
mod history;
mod history_scan;
mod item_changes;
pub(crate) mod order_chunk;
mod reference_index;
pub(crate) mod sales_sums;
mod sequence;
mod shelf_periods;
mod stock_references;
mod summary;
mod undo_log;

pub use self::{
    abandon::read_for,
    chunk_index::ChunkIndex,
    history::{History, Pin},
    history_scan::CHUNKS_READ_MAX,
    reference_index::ReferenceIndex,
    sequence::{CHUNK_ROWS, Chunk, Packed, Sequence, SharedChunk},
    summary::{ImportedSpan, Indexed, Summaries, Summary},
};
pub(crate) use self::{
    chunk_index::*, history::*, history_scan::*, item_changes::*, sequence::*, shelf_periods::*,
    undo_log::*,
};
