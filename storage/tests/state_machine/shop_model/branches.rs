//! Three shelves and one pool, by the formulas of the manual.

use pygmy_storage::model::{
    Booking, ChangeOrder, Command, OrderChange, Outcome, PlaceOrder, RecordedSale, Rejection,
    StockChange, StockroomRefusal,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::state_machine::{
    Machine,
    locations::{NAMES, set, sheet, shelves, with_branches},
    order, plain_order, put, reserve,
};

#[derive(Debug, Clone, Default)]
struct Business {
    /// Negative for unbooked units.
    shelves: [i64; 3],
    safety: [i64; 3],
    is_pooled: [bool; 3],
    /// The number and the units of each.
    orders: Vec<(u64, i64)>,
    holds: Vec<(u64, i64)>,
}

impl Business {
    /// The pooled units above these, less the claimed ones.
    fn spare(&self, kept: [i64; 3]) -> i64 {
        let pooled = (0..3).filter(|at| self.is_pooled[*at]);
        let claimed = self.orders.iter().chain(&self.holds).map(|(_, units)| units);
        pooled.map(|at| (self.shelves[at] - kept[at]).max(0)).sum::<i64>() - claimed.sum::<i64>()
    }

    /// The units below zero, and the withheld ones, whose rules the judge checks.
    fn doubted(&self, m: &Machine) -> i64 {
        let withheld = m.state().item(1).unwrap().withheld().cast_signed();
        withheld - self.shelves.iter().map(|units| units.min(&0)).sum::<i64>()
    }

    fn waiting(&self) -> i64 {
        (-self.spare([0; 3])).max(0)
    }

    /// Does something. Returns its command, and whether the store must accept that.
    fn act(&mut self, m: &Machine, random: &mut ChaCha8Rng) -> (Command, bool) {
        let (before, at, units) =
            (self.clone(), random.random_range(0..3usize), random.random_range(1..4i64));
        let (lines, location) = ([(1, units.unsigned_abs())], Some(NAMES[at].to_owned()));
        let book = |change, booking| Command::BookStock(sheet(1, NAMES[at], change, booking));
        let is_available = units <= self.spare(self.safety) - self.doubted(m);
        match random.random_range(0..14) {
            0 | 1 => {
                self.orders.push((m.state().order_count() + 1, units));
                (order(&lines), is_available)
            }
            2 => {
                self.holds.push((m.state().reservation_count() + 1, units));
                (reserve(&lines, 60_000), is_available)
            }
            3 if !self.holds.is_empty() => {
                (Command::ReleaseReservation { id: self.holds.remove(0).0 }, true)
            }
            4 if !self.orders.is_empty() => {
                let (id, units) = self.orders.remove(0);
                self.shelves[at] -= units;
                let change = OrderChange::RecordShipment { lines: Vec::new(), reference: None };
                let mut request = ChangeOrder::new(id, None, change);
                request.location = location;
                (Command::ChangeOrder(request), true)
            }
            5 => {
                self.shelves[at] -= units;
                let recorded = Some(RecordedSale::HandedOver);
                (
                    Command::PlaceOrder(PlaceOrder { recorded, location, ..plain_order(&lines) }),
                    true,
                )
            }
            6 => {
                self.shelves[at] = units - 1;
                (book(StockChange::Set(lines[0].1 - 1), Booking::Units), true)
            }
            7 => {
                self.safety[at] = units - 1;
                (book(StockChange::Set(lines[0].1 - 1), Booking::SafetyStock), true)
            }
            8 => {
                self.is_pooled[at] ^= true;
                (set(NAMES[at], self.is_pooled[at]), at > 0)
            }
            kind @ 9..12 => {
                let (to, has_moved) = ((at + random.random_range(1..3usize)) % 3, kind == 9);
                self.shelves[at] -= units;
                self.shelves[to] += units;
                let booking = Booking::Transfer { to: NAMES[to].to_owned(), has_moved };
                let is_harmless = self.shelves[at] >= 0 && self.waiting() <= before.waiting();
                (book(StockChange::Delta(-units), booking), has_moved || is_harmless)
            }
            _ => {
                self.shelves[at] += units;
                (book(StockChange::Delta(units), Booking::Units), true)
            }
        }
    }
}

#[test]
fn pool_follows_its_shelves() {
    for seed in 0..30 {
        let (mut m, mut random) = (with_branches(), ChaCha8Rng::seed_from_u64(seed));
        let mut model =
            Business { shelves: [5, 0, 0], is_pooled: [true, true, false], ..Business::default() };
        m.run(put(1, 100, 5));
        for _ in 0..200 {
            let mut next = model.clone();
            let (command, is_valid) = next.act(&m, &mut random);
            let step = format!("seed {seed}: {command:?} in {model:?}");
            let outcome = m.run(command);
            // The stories say when a past transfer needs its time.
            if let Outcome::Rejected(Rejection::Stockroom(StockroomRefusal::TransferNeedsTime {
                ..
            })) = outcome
            {
                continue;
            }
            assert_eq!(!matches!(outcome, Outcome::Rejected(_)), is_valid, "{step}");
            if is_valid {
                model = next;
            }
            let item = m.state().item(1).unwrap();
            let on_hand = model.shelves.map(|units| units.max(0)).iter().sum();
            let lacking = (item.waiting + item.reserved).saturating_sub(item.stock);
            let stored = [item.on_hand(), item.available(), lacking];
            let available = (model.spare(model.safety) - model.doubted(&m)).max(0);
            let expected = [on_hand, available, model.waiting()];
            assert_eq!(stored, expected.map(i64::unsigned_abs), "{step}");
        }
        assert_eq!(shelves(&m, 1), model.shelves.map(i128::from));
        m.restarted().assert_consistent();
    }
}
