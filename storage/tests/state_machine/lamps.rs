//! A small store with one item on three shelves, and the clock of its tests.

use pygmy_storage::model::{Booking, Command, Outcome, StockChange, StockFact};

use super::{
    Machine, at, channel_orders,
    locations::{sheet, shelves, with_branches},
};

pub(super) const NOW_MS: u64 = 400 * 86_400_000;

/// The time of an hour of the day before now.
pub(super) fn hour(number: u64) -> u64 {
    NOW_MS - (24 - number) * 3_600_000
}

/// A store with 5 lamps in the depot, 3 in town, and 4 in the unpooled van.
pub(super) struct Lamps(pub(super) Machine);

impl Lamps {
    pub(super) fn new() -> Self {
        let mut lamps = Self(with_branches());
        lamps.0.run(channel_orders::put_with_sku(1, 5));
        lamps.deliver(0, "town", 3);
        lamps.deliver(0, "van", 4);
        lamps
    }

    pub(super) fn try_run(&mut self, mut command: Command) -> Outcome {
        self.0.view().search_reference(&mut command).unwrap();
        let outcome = self.0.apply(&at(NOW_MS, command)).outcome;
        self.0.assert_consistent();
        outcome
    }

    /// Returns the available and the withheld units.
    pub(super) fn run(&mut self, command: Command) -> [u64; 2] {
        let outcome = self.try_run(command);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        let item = self.0.state().item(1).unwrap();
        [item.available(), item.withheld()]
    }

    pub(super) fn shelves(&self) -> [i128; 3] {
        shelves(&self.0, 1)
    }

    fn book(&mut self, time: u64, place: &str, change: StockChange, how: Booking) -> [u64; 2] {
        let mut sheet = sheet(1, place, change, how);
        sheet.fact = StockFact::new(Some(hour(time)), false);
        self.run(Command::BookStock(sheet))
    }

    fn deliver(&mut self, time: u64, place: &str, units: i64) -> [u64; 2] {
        self.book(time, place, StockChange::Delta(units), Booking::Units)
    }

    pub(super) fn count(&mut self, time: u64, place: &str, units: u64) -> [u64; 2] {
        self.book(time, place, StockChange::Set(units), Booking::Units)
    }
}
