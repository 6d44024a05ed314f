//! Keeps the sums of sales equal to the orders.
//!
//! No write touches the sums. An update finds the chunks with an order that has changed since the
//! last update, and derives them again. Each chunk keeps its moves, so an update reads only the new
//! rows of the ledger.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::{
    moves::{Move, MoveReader},
    piece::{Piece, PieceWriter},
    shares::{Share, visit_shares},
};
use crate::{
    Error, Result,
    disk::{Key, Packer, Record},
    model::{FullOrder, LogIndex, Order},
    packed::{CHUNK_ROWS, cold_amendments::orders_of},
    query::{AmendmentReader, View, rows::Rows},
    state::{Check, Findings},
};

const WHAT: &str = "the sums of sales";

/// The view up to which all sums are complete: its log index, and the lengths of its histories.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Progress {
    index: LogIndex,
    orders: u64,
    ledger: u64,
    cancellations: u64,
}

/// What is needed to derive the pieces of a chunk again.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Sources {
    /// The log index of the view that has given them.
    index: LogIndex,
    /// The length of its ledger.
    ledger: u64,
    /// The numbers of the pieces.
    pieces: Vec<u64>,
    /// Sorted by order and row.
    moves: Vec<Move>,
}

/// The orders of a chunk with their moves.
struct OrderChunk {
    number: u64,
    orders: Vec<FullOrder>,
    moves: Vec<Move>,
}

impl OrderChunk {
    fn orders_with_moves(&self) -> impl Iterator<Item = (&FullOrder, &[Move])> {
        let mut later = &self.moves[..];
        self.orders.iter().map(move |row| {
            let count = later.iter().take_while(|one| one.order <= row.order.id).count();
            let own;
            (own, later) = later.split_at(count);
            (row, own)
        })
    }

    fn pieces(&self) -> BTreeMap<u64, Record> {
        let Some(FullOrder { order: first, .. }) = self.orders.first() else {
            return BTreeMap::new();
        };
        let mut writer = PieceWriter::new(first.id, first.index);
        for (row, moves) in self.orders_with_moves() {
            visit_shares(row, moves, &mut |share| writer.add(share));
            writer.end_order(row.order.id);
        }
        writer.finish(self.number)
    }
}

impl View {
    /// The number of log entries that the sums of sales lack. May wait for the disk.
    pub fn unsummed_entries(&self) -> Result<u64> {
        Ok(self.index().saturating_sub(self.sales_progress()?.index))
    }

    /// Brings the sums of sales up to this view, so that no report has to. The first update of a
    /// state database reads the whole history.
    ///
    /// Errors: also [`Error::Gone`] if a newer view has updated the sums.
    pub fn update_sales(&self) -> Result<()> {
        let _turn = self.history.sales.take_turn();
        self.update_sales_in_turn()
    }

    pub(super) fn update_sales_in_turn(&self) -> Result<()> {
        let (sums, before) = (&self.history.sales, self.sales_progress()?);
        if self.index() < before.index.max(sums.newest_index()) {
            return Err(Error::Gone { what: "an earlier state of the sums of sales" });
        }
        let (index, ledger) = (self.index(), self.state.catalog.ledger().next());
        if index == before.index && index > 0 {
            return Ok(());
        }
        let (mut reader, mut packer) = (MoveReader::new(self, before.ledger), Packer::new()?);
        for number in self.changed_chunks(before)?.into_iter().rev() {
            let kept = self.sales_sources(number)?.unwrap_or_default();
            let chunk = self.read_chunk(number, &mut reader, kept.ledger, kept.moves)?;
            let mut pieces = chunk.pieces();
            for former in kept.pieces {
                pieces.entry(former).or_insert_with(Piece::empty);
            }
            let numbers = pieces.keys().copied().collect();
            let sources = Sources { index, ledger, pieces: numbers, moves: chunk.moves };
            let pieces = pieces.into_iter().map(|(at, record)| (Key::SalesPiece(at), record));
            sums.put(index, pieces.chain([(Key::SalesSources(number), packer.pack(&sources)?)]));
        }
        let (orders, cancellations) =
            (self.state.order_count(), self.state.orders.cancellations().next());
        let progress = Progress { index, orders, ledger, cancellations };
        sums.put(index, [(Key::SalesProgress, Record::of(&progress))]);
        Ok(())
    }

    /// Visits every share of every order, without the sums. A report must equal such a plain scan.
    pub fn walk_sales(&self, visit: &mut dyn FnMut(Share<'_>)) -> Result<()> {
        self.walk_chunks(&mut |chunk| {
            chunk.orders_with_moves().for_each(|(row, moves)| visit_shares(row, moves, visit));
            Ok(())
        })
    }

    /// Compares the sums with a plain scan, where they claim to have the orders of this view.
    pub(crate) fn check_sales_sums(&self) -> Result<Check> {
        let (mut findings, progress) = (Findings::default(), self.sales_progress()?);
        if progress != Progress::default() {
            self.walk_chunks(&mut |chunk| {
                let is_right = self.has_sums_of(&chunk, progress)?;
                findings.expect(is_right, || {
                    let orders = self.state.orders.ids_of_chunk(chunk.number);
                    format!("the sums differ from the orders {orders:?}")
                });
                Ok(())
            })?;
        }
        let counted = format!("{} chunks", self.state.order_count().div_ceil(CHUNK_ROWS));
        Ok(findings.into_check("sums of sales", counted))
    }

    /// Also `true` if the sums of this chunk are for another view.
    fn has_sums_of(&self, chunk: &OrderChunk, progress: Progress) -> Result<bool> {
        let version = chunk.orders.iter().map(FullOrder::version).max().unwrap_or(0);
        let kept = self.sales_sources(chunk.number)?.unwrap_or_default();
        if kept.index > self.index() || version > kept.index.max(progress.index) {
            return Ok(true);
        }
        let (mut pieces, mut is_equal) = (chunk.pieces(), kept.moves == chunk.moves);
        for number in kept.pieces {
            let derived = pieces.remove(&number).unwrap_or_else(Piece::empty);
            let stored = self.history.sum_record(Key::SalesPiece(number))?;
            is_equal &= stored.as_deref() == Some(&derived);
        }
        let is_replaced = || {
            let present = self.sales_sources(chunk.number)?.unwrap_or_default();
            Ok(present.index != kept.index)
        };
        if is_equal && pieces.is_empty() { Ok(true) } else { is_replaced() }
    }

    fn walk_chunks(&self, visit: &mut dyn FnMut(OrderChunk) -> Result<()>) -> Result<()> {
        let mut reader = MoveReader::new(self, 0);
        for number in self.state.orders.sales().chunks_from(0).rev() {
            visit(self.read_chunk(number, &mut reader, 0, Vec::new())?)?;
        }
        Ok(())
    }

    /// `moves` has those of the rows of the ledger below `known_rows`.
    fn read_chunk(
        &self,
        number: u64,
        reader: &mut MoveReader<'_>,
        known_rows: u64,
        mut moves: Vec<Move>,
    ) -> Result<OrderChunk> {
        let (rows, mut records) = (number * CHUNK_ROWS..(number + 1) * CHUNK_ROWS, Vec::new());
        self.state.walk_orders(Some(&self.history), (rows, &|_| true), &mut |order| {
            records.push(Arc::<Order>::clone(order));
            Ok(())
        })?;
        moves.extend(reader.take(number, &records)?.into_iter().filter(|it| it.row >= known_rows));
        moves.sort_by_key(|one| (one.order, one.row));
        let (cancellations, mut amendments) =
            (self.cancellations_of(&records)?, AmendmentReader::new(self));
        let orders = records.into_iter().zip(cancellations).map(|(record, cancellation)| {
            let amendment = amendments.get(record.id)?;
            Ok(FullOrder::new(record, amendment, cancellation))
        });
        Ok(OrderChunk { number, orders: orders.collect::<Result<_>>()?, moves })
    }

    /// The chunks with an order that is new, amended or cancelled. Each row of the ledger that
    /// belongs to an order comes with one of these changes.
    fn changed_chunks(&self, since: Progress) -> Result<BTreeSet<u64>> {
        let orders = &self.state.orders;
        let mut chunks = BTreeSet::new();
        if since.orders < self.state.order_count() {
            chunks.extend(orders.sales().chunks_from(since.orders));
        }
        if since.orders == 0 {
            return Ok(chunks);
        }
        let mut add = |order| chunks.extend(orders.row_of(order).map(|row| row / CHUNK_ROWS));
        let amended = orders.amendments().range(0..=u64::MAX);
        amended.filter(|row| row.index > since.index).for_each(|row| add(row.order));
        for (page, summary) in &self.history.cold_summaries() {
            if summary.index > since.index {
                orders_of(*page).for_each(&mut add);
            }
        }
        let mut cancelled =
            Rows::new(self, orders.cancellations(), Self::cancelled_chunk, since.cancellations);
        while let Some(row) = cancelled.peek()? {
            add(row.order);
            cancelled.next += 1;
        }
        Ok(chunks)
    }

    fn sales_progress(&self) -> Result<Progress> {
        let record = self.history.sum_record(Key::SalesProgress)?;
        record.map_or_else(|| Ok(Progress::default()), |record| record.decode(WHAT))
    }

    fn sales_sources(&self, chunk: u64) -> Result<Option<Sources>> {
        let record = self.history.sum_record(Key::SalesSources(chunk))?;
        record.map(|record| record.unpack(WHAT)).transpose()
    }
}
