//! The numbers of the orders in their rows.
//!
//! Rows have no gaps. Numbers have one after each restore that skips those of lost orders, so that
//! no payment or invoice names the wrong order.

use serde::{Deserialize, Serialize};

use super::OrderId;

/// The highest number that a skip leads to. JSON readers hold numbers up to 2^53 exactly.
pub const SKIPPED_NUMBER_MAX: u64 = 1 << 52;

/// The row after each gap, with its number. Both ascend. Without a gap, row `n` is order `n + 1`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OrderNumbers(Vec<(u64, OrderId)>);

impl OrderNumbers {
    /// The number of the order in a row.
    pub(crate) fn of_row(&self, row: u64) -> OrderId {
        let run = self.0.iter().rfind(|(first_row, _)| *first_row <= row);
        let (first_row, first) = run.copied().unwrap_or((0, 1));
        first.saturating_add(row - first_row)
    }

    /// The number of rows whose orders have a number up to this one.
    pub(crate) fn rows_up_to(&self, id: OrderId) -> u64 {
        let (mut first_row, mut before, mut end) = (0, 0, u64::MAX);
        for &(row, number) in &self.0 {
            if number > id {
                end = row;
                break;
            }
            (first_row, before) = (row, number.saturating_sub(1));
        }
        first_row.saturating_add(id - before).min(end)
    }

    /// The row of an order; `None` for a skipped number.
    pub(crate) fn row_of(&self, id: OrderId) -> Option<u64> {
        self.rows_up_to(id).checked_sub(1).filter(|row| self.of_row(*row) == id)
    }

    /// Gives the next row at least this number.
    pub(crate) fn skip(&mut self, next_row: u64, id: OrderId) {
        if id > self.of_row(next_row) {
            self.0.pop_if(|(row, _)| *row == next_row);
            self.0.push((next_row, id));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_rows_agree_around_gaps() {
        let mut numbers = OrderNumbers::default();
        for (row, id) in [(0, 3), (2, 7), (2, 10), (3, 4), (4, 20)] {
            numbers.skip(row, id);
        }
        let ids = [3, 4, 10, 11, 20, 21, 22];
        assert!((0..7).map(|row| numbers.of_row(row)).eq(ids));
        for id in 0..=22 {
            let row = ids.iter().position(|one| *one == id).map(|row| row as u64);
            let rows = ids.iter().filter(|one| **one <= id).count() as u64;
            assert_eq!((numbers.row_of(id), numbers.rows_up_to(id)), (row, rows), "order {id}");
        }
        assert_eq!(OrderNumbers::default().rows_up_to(u64::MAX), u64::MAX);
    }
}
