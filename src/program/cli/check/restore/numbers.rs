//! The numbers of orders and reservations with which a restored store continues.
//!
//! Payments and invoices may name lost orders, so a new order must not get such a number. Neither a
//! backup nor an archive knows all of them, and none knows the orders of an earlier restore from
//! the same file. Only the clock is common to all restores, so the numbers continue at the count of
//! milliseconds since [`EPOCH_MS`]. A store that gives fewer than 1,000 numbers a second, on
//! average since its last restore, stays below that count.

use anyhow::ensure;
use pygmy_raft::archive::Position;
use pygmy_rest::time;
use pygmy_storage::model::{LogTimeMs, SKIPPED_NUMBER_MAX};

/// 2027-01-01T00:00:00Z. A later epoch would give the numbers of earlier restores again.
const EPOCH_MS: LogTimeMs = 1_798_761_600_000;

/// The highest numbers that count as given.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LastNumbers {
    pub(super) order: u64,
    pub(super) reservation: u64,
}

impl LastNumbers {
    pub(super) fn at(position: Position) -> Self {
        Self { order: position.last_order, reservation: position.last_reservation }
    }

    /// The higher number of each kind.
    pub(super) fn max(self, other: Self) -> Self {
        Self {
            order: self.order.max(other.order),
            reservation: self.reservation.max(other.reservation),
        }
    }

    fn highest(self) -> u64 {
        self.order.max(self.reservation)
    }

    /// The numbers after a restore: `skip` further ones if the operator says so, else by the clock.
    pub(super) fn skipped(self, skip: Option<u64>, now_ms: LogTimeMs) -> anyhow::Result<Self> {
        let skipped = match skip {
            Some(count) => Self {
                order: self.order.saturating_add(count),
                reservation: self.reservation.saturating_add(count),
            },
            None => self.by_clock(now_ms)?,
        };
        ensure!(
            skipped.highest() <= SKIPPED_NUMBER_MAX,
            "the skipped numbers exceed the limit of {SKIPPED_NUMBER_MAX}"
        );
        Ok(skipped)
    }

    fn by_clock(self, now_ms: LogTimeMs) -> anyhow::Result<Self> {
        let number = now_ms.saturating_sub(EPOCH_MS);
        ensure!(
            number > self.highest(),
            "new order numbers come from the clock of this machine, which shows {}, and the store \
             has already given higher ones, up to {}. Set the clock, or pass --skip-orders with \
             more than the number of lost orders",
            time(now_ms),
            self.highest()
        );
        Ok(Self { order: number, reservation: number })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKUP: LastNumbers = LastNumbers { order: 7, reservation: 3 };
    const HOUR_MS: LogTimeMs = 3_600_000;

    #[test]
    fn older_backup_continues_above_earlier_restore() {
        let newer = LastNumbers { order: 90_000, reservation: 200_000 };
        let first = newer.skipped(None, EPOCH_MS + HOUR_MS).unwrap();
        let second = BACKUP.skipped(None, EPOCH_MS + 2 * HOUR_MS).unwrap();
        assert_eq!(first, LastNumbers { order: 3_600_000, reservation: 3_600_000 });
        assert_eq!(second, LastNumbers { order: 7_200_000, reservation: 7_200_000 });
        assert_eq!(time(EPOCH_MS), "2027-01-01T00:00:00.000Z");
    }

    #[test]
    fn clock_behind_numbers_needs_flag() {
        let error = BACKUP.skipped(None, 0).unwrap_err().to_string();
        assert!(error.contains("1970-01-01") && error.contains("--skip-orders"), "{error}");
        assert_eq!(BACKUP.skipped(Some(0), 0).unwrap(), BACKUP);
        let skipped = BACKUP.skipped(Some(10), 0).unwrap();
        assert_eq!(skipped, LastNumbers { order: 17, reservation: 13 });
    }
}
