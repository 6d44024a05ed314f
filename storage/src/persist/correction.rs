//! Corrects a snapshot whose log time is in the future: times later than the present are set to the
//! present.
//!
//! Log time never decreases, and histories, keys and summaries rely on that. So no store is
//! corrected in place: a copy of its snapshot is. A first pass over the frames computes the change
//! of the state hash, because the meta frame comes first and contains the hash. A second pass
//! writes the copy. Both passes hold one frame at a time in memory.

use std::sync::Arc;

use serde::de::DeserializeOwned;

use super::{decode_reservations, encode_reservations};
use crate::{
    Result,
    disk::{Key, Packer, Record},
    model::{
        Amendment, Cancellation, Growth, Hashed, Item, KeyRecord, LedgerRow, LogTimeMs, Order,
        Outcome, RefundRow, Reservation, StateHash,
    },
    packed::{Chunk, Summary},
    state::{ItemPage, Meta},
};

/// The correction for one snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Correction {
    times: Times,
    /// The sums over the corrected records minus the sums over the original ones.
    change: StateHash,
    /// The time of the oldest record, before its correction.
    oldest_ms: LogTimeMs,
}

/// The log time of a snapshot and the present time, which is earlier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Times {
    log_time_ms: LogTimeMs,
    now_ms: LogTimeMs,
}

impl Times {
    /// The corrected time of an event.
    fn event(self, at_ms: LogTimeMs) -> LogTimeMs {
        at_ms.min(self.now_ms)
    }

    /// The corrected time of an expiry: the remaining time is counted from the present.
    fn expiry(self, at_ms: LogTimeMs) -> LogTimeMs {
        match at_ms.checked_sub(self.log_time_ms) {
            Some(left) => self.now_ms.saturating_add(left),
            None => self.event(at_ms),
        }
    }

    fn optional(self, time: &mut Option<LogTimeMs>) {
        *time = time.map(|ms| self.event(ms));
    }
}

impl Correction {
    /// A correction from this log time to the present, before the first record.
    pub(crate) fn new(log_time_ms: LogTimeMs, now_ms: LogTimeMs) -> Self {
        let times = Times { log_time_ms, now_ms };
        Self { times, change: StateHash::default(), oldest_ms: LogTimeMs::MAX }
    }

    /// The same correction, before the first record.
    pub(crate) fn restarted(&self) -> Self {
        Self::new(self.times.log_time_ms, self.times.now_ms)
    }

    /// Whether there are records, and all of them are later than the present. Then the store never
    /// had the right time, or the present time is wrong.
    pub fn changes_all(&self) -> bool {
        self.times.now_ms < self.oldest_ms && self.oldest_ms < LogTimeMs::MAX
    }

    /// The corrected meta record. All other records must have been corrected before.
    pub(crate) fn meta(&self, mut meta: Meta) -> Meta {
        Arc::make_mut(&mut meta.locations).times_mut().for_each(|ms| *ms = self.times.event(*ms));
        Meta {
            log_time_ms: self.times.now_ms,
            hash: meta.hash.plus(self.change),
            // These are hashes of states that the corrected store never had.
            ring: Vec::new(),
            skipped: meta.skipped.map(|(from, to)| (self.times.event(from), self.times.event(to))),
            ..meta
        }
    }

    /// Corrects a record other than the meta record. `None` if none of its times is later than the
    /// present.
    pub(crate) fn record(
        &mut self,
        key: Key,
        record: &Record,
        packer: &mut Packer,
    ) -> Result<Option<Record>> {
        match key {
            Key::ItemPage(_) => self.item_page(key, record),
            Key::ReservationPage(_) => {
                let mut rows = decode_reservations(key, record)?;
                let is_changed = self.rows(&mut rows);
                is_changed.then(|| encode_reservations(&rows, record.level, packer)).transpose()
            }
            Key::AmendmentPage(_) => {
                let mut rows: Vec<Amendment> = record.decode(&format!("{key:?}"))?;
                Ok(self.rows(&mut rows).then(|| Record::of(&rows)))
            }
            Key::Archive(_) => {
                let mut rows: Vec<Amendment> = record.unpack(&format!("{key:?}"))?;
                self.rows(&mut rows).then(|| packer.pack_from(record.level, &rows)).transpose()
            }
            Key::Refunds(_) => self.chunk::<RefundRow>(key, record, packer),
            Key::Orders(_) => self.chunk::<Order>(key, record, packer),
            Key::Ledger(_) => self.chunk::<LedgerRow>(key, record, packer),
            Key::Cancellations(_) => self.chunk::<Cancellation>(key, record, packer),
            Key::Keys(_) => self.chunk::<KeyRecord>(key, record, packer),
            Key::OrderSummary(_) | Key::LedgerSummary(_) => self.summary(key, record),
            // Some have no times, and snapshots contain neither the log nor erased data. The times
            // of a count's part and of an unknown sale are limited when they are booked.
            Key::Meta
            | Key::Changes(_)
            | Key::ArchiveSummary(_)
            | Key::CustomerCountPage(_)
            | Key::CountPartPage(_)
            | Key::UnknownSalePage(_)
            | Key::References(_)
            | Key::SalesPiece(_)
            | Key::SalesSources(_)
            | Key::SalesProgress
            | Key::ErasedData(_)
            | Key::LogEntries(_)
            | Key::LogVote
            | Key::LogCommitted
            | Key::LogPurged => Ok(None),
        }
    }

    fn chunk<T: Dated + DeserializeOwned>(
        &mut self,
        key: Key,
        record: &Record,
        packer: &mut Packer,
    ) -> Result<Option<Record>> {
        let mut chunk: Chunk<T> = record.unpack(&format!("{key:?}"))?;
        self.rows(&mut chunk.rows).then(|| packer.pack_from(record.level, &chunk)).transpose()
    }

    fn item_page(&mut self, key: Key, record: &Record) -> Result<Option<Record>> {
        let mut page: ItemPage = record.decode(&format!("{key:?}"))?;
        let mut corrected = false;
        for item in &mut page.items {
            corrected |= self.row(Arc::make_mut(item));
        }
        for (id, prices) in &mut page.prices {
            let before = prices.hash(*id);
            for span in &mut Arc::make_mut(prices).spans {
                span.from_ms = self.times.event(span.from_ms);
            }
            let change = prices.hash(*id).wrapping_sub(before);
            self.change.prices = self.change.prices.wrapping_add(change);
            corrected |= change != 0;
        }
        Ok(corrected.then(|| Record::of(&page)))
    }

    fn summary(&self, key: Key, record: &Record) -> Result<Option<Record>> {
        let before: Summary = record.decode(&format!("{key:?}"))?;
        let mut after = before.clone();
        self.times.optional(&mut after.happened_ms);
        let imported = after.imported.iter_mut();
        let imported = imported
            .flat_map(|span| [&mut span.first_ms, &mut span.last_sale_ms, &mut span.last_ms]);
        for at_ms in [&mut after.first_ms, &mut after.last_ms].into_iter().chain(imported) {
            *at_ms = self.times.event(*at_ms);
        }
        Ok((after != before).then(|| Record::of(&after)))
    }

    /// Corrects rows. Returns whether one of them changed.
    fn rows<T: Dated>(&mut self, rows: &mut [T]) -> bool {
        let mut corrected = false;
        for row in rows {
            corrected |= self.row(row);
        }
        corrected
    }

    fn row<T: Dated>(&mut self, row: &mut T) -> bool {
        self.oldest_ms = self.oldest_ms.min(row.created_ms());
        let before = row.clone();
        row.correct(self.times);
        if *row == before {
            return false;
        }
        let change = row.hash().wrapping_sub(before.hash());
        let sum = self.change.sum_mut(T::KIND);
        *sum = sum.wrapping_add(change);
        true
    }
}

/// A record with times.
trait Dated: Clone + PartialEq + Hashed {
    /// The earliest time in the record.
    fn created_ms(&self) -> LogTimeMs;

    fn correct(&mut self, times: Times);
}

impl Dated for Item {
    fn created_ms(&self) -> LogTimeMs {
        self.created_ms
    }

    fn correct(&mut self, times: Times) {
        self.created_ms = times.event(self.created_ms);
        times.optional(&mut self.counted_ms);
        if let Some(shelves) = &mut self.shelves {
            let mut all = shelves.all().to_vec();
            all.iter_mut().for_each(|shelf| shelf.counted_ms = times.event(shelf.counted_ms));
            *shelves = Arc::new((all, shelves.since).into());
        }
        if let Some(known) = self.discrepancies.as_mut().map(Arc::make_mut) {
            known.times_mut().for_each(|ms| *ms = times.event(*ms));
        }
        for line in self.expected.iter_mut().flat_map(Arc::make_mut) {
            line.arrived_ms = times.event(line.arrived_ms);
        }
        self.updated_ms = times.event(self.updated_ms);
    }
}

impl Dated for Order {
    fn created_ms(&self) -> LogTimeMs {
        self.placed_ms
    }

    fn correct(&mut self, times: Times) {
        times.optional(&mut self.source.happened_ms);
        self.placed_ms = times.event(self.placed_ms);
        if let Some(imported) = &mut self.imported {
            imported.placed_ms = times.event(imported.placed_ms);
            imported.refunds.iter_mut().for_each(|one| one.at_ms = times.event(one.at_ms));
        }
    }
}

impl Dated for LedgerRow {
    fn created_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn correct(&mut self, times: Times) {
        times.optional(&mut self.source.happened_ms);
        self.at_ms = times.event(self.at_ms);
    }
}

impl Dated for Cancellation {
    fn created_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn correct(&mut self, times: Times) {
        times.optional(&mut self.source.happened_ms);
        self.imported_ms = self.imported_ms.map(|at_ms| times.event(at_ms));
        self.at_ms = times.event(self.at_ms);
    }
}

impl Dated for Amendment {
    fn created_ms(&self) -> LogTimeMs {
        let shipped = self.shipments.first().map(|first| first.at_ms);
        let returned = self.returns.first().map(|first| first.at_ms);
        shipped.into_iter().chain(returned).min().unwrap_or(LogTimeMs::MAX)
    }

    fn correct(&mut self, times: Times) {
        match self.growth.as_mut().map(Arc::make_mut) {
            Some(Growth::Added(additions)) => {
                additions.iter_mut().for_each(|one| one.at_ms = times.event(one.at_ms))
            }
            Some(Growth::Reported(report)) => {
                for line in &mut report.lines {
                    line.shipped_ms = times.event(line.shipped_ms);
                    // The reported time stays, because the next report has it again.
                    for (at, one) in &mut line.dated {
                        if one.booked.or(at).happened_ms > Some(times.now_ms) {
                            one.booked.happened_ms = Some(times.now_ms);
                        }
                    }
                }
            }
            None => {}
        }
        for one in &mut self.returns {
            one.at_ms = times.event(one.at_ms);
            times.optional(&mut one.source.happened_ms);
        }
        for one in &mut self.shipments {
            one.at_ms = times.event(one.at_ms);
            times.optional(&mut one.source.happened_ms);
            one.taken_back = one.taken_back.map(|(index, at_ms)| (index, times.event(at_ms)));
        }
    }
}

impl Dated for RefundRow {
    fn created_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn correct(&mut self, times: Times) {
        times.optional(&mut self.source.happened_ms);
        self.at_ms = times.event(self.at_ms);
    }
}

impl Dated for Reservation {
    fn created_ms(&self) -> LogTimeMs {
        self.created_ms
    }

    fn correct(&mut self, times: Times) {
        self.created_ms = times.event(self.created_ms);
        self.expires_ms = match &mut self.ended {
            None => times.expiry(self.expires_ms),
            Some((_, ended_ms)) => {
                *ended_ms = times.event(*ended_ms);
                times.event(self.expires_ms)
            }
        };
    }
}

impl Dated for KeyRecord {
    fn created_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn correct(&mut self, times: Times) {
        self.at_ms = times.event(self.at_ms);
        match &mut self.outcome {
            Outcome::Item(item) => Arc::make_mut(item).correct(times),
            Outcome::Cancelled(cancellation) => Arc::make_mut(cancellation).correct(times),
            Outcome::Reservation(reservation) => Arc::make_mut(reservation).correct(times),
            Outcome::Ordered(_)
            | Outcome::Restocked(_)
            | Outcome::PolicySet
            | Outcome::NodeId(_)
            | Outcome::Rejected(_)
            | Outcome::Batch(_)
            | Outcome::Deleted { .. }
            | Outcome::Imported(_)
            | Outcome::MaintenanceSet(_)
            | Outcome::TokenChanged(())
            | Outcome::StockBooked(_)
            | Outcome::NothingHeld(())
            | Outcome::RegistryChanged(())
            | Outcome::NumbersSkipped(())
            | Outcome::Ticked
            | Outcome::PurgeStarted(())
            | Outcome::OrdersImported(_)
            | Outcome::Level(_)
            | Outcome::Amended(_)
            | Outcome::ReportIgnored(_)
            | Outcome::SkusDismissed(_)
            | Outcome::OrderChanged(_)
            | Outcome::Erased { .. } => {}
        }
    }
}
