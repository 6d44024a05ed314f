//! Shelves whose sales, parcels, returns, deliveries, losses and counts are reported late, in any
//! sequence, and several times. When all reports have arrived, the books agree with them.

use pygmy_storage::model::{
    BookStock, Booking, ChangeOrder, Command, Credit, LineName, OrderChange, Outcome, PlaceOrder,
    RecordedSale, RefundAmounts, Rejection, StockChange, StockFact, StockReason,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::state_machine::{
    Machine, at,
    locations::{self, NAMES},
    order, plain_order, put, sales, stock_policy,
};

struct Week {
    random: ChaCha8Rng,
    store: Machine,
    now_ms: u64,
    shelves: [u64; 3],
    /// The shelf of the current event.
    at: usize,
    /// The units that were stolen since the last count.
    stolen: [u64; 3],
    /// Orders of one unit that are to ship, and orders with a unit that can come back.
    open: Vec<u64>,
    delivered: Vec<u64>,
    /// Reports that are still to send, those between search and entry, and those that are booked.
    unsent: Vec<Command>,
    searched: Vec<Command>,
    booked: Vec<Command>,
}

impl Week {
    fn run(&mut self, command: Command) -> Outcome {
        self.now_ms += 1;
        self.store.apply(&at(self.now_ms, command)).outcome
    }

    fn reference(&self) -> Option<String> {
        Some(format!("at {}", self.now_ms))
    }

    fn location(&self) -> Option<String> {
        self.store.state().locations().are_several().then(|| NAMES[self.at].to_owned())
    }

    fn transfer(&mut self, units: u64) {
        let to = (self.at + self.random.random_range(1..3usize)) % 3;
        self.shelves[self.at] -= units;
        self.shelves[to] += units;
        self.stock(StockChange::Delta(-units.cast_signed()), StockReason::Transfer);
        let Some(Command::BookStock(sheet)) = self.unsent.last_mut() else { unreachable!() };
        sheet.booking = Booking::Transfer { to: NAMES[to].to_owned(), has_moved: true };
    }

    fn stock(&mut self, change: StockChange, reason: StockReason) {
        let mut sheet =
            BookStock::new(reason, self.reference(), StockFact::new(Some(self.now_ms), true));
        sheet.lines.insert((1, None), change);
        sheet.fact.location = self.location();
        self.unsent.push(Command::BookStock(sheet));
    }

    fn till(&mut self, units: u64, credit: Option<Box<Credit>>) {
        self.unsent.push(Command::PlaceOrder(PlaceOrder {
            reference: self.reference(),
            recorded: Some(RecordedSale::HandedOver),
            unique: Some(Default::default()),
            happened_ms: Some(self.now_ms),
            credit,
            location: self.location(),
            ..plain_order(&[(1, units)])
        }));
    }

    /// Reports a marketplace's sale of some time ago. Its unit is still on the shelf, so the counts
    /// since then have found it.
    fn marketplace(&mut self) {
        let happened_ms = Some(self.now_ms - self.random.random_range(0..200));
        let sale = PlaceOrder {
            recorded: Some(RecordedSale::Promised),
            happened_ms,
            ..plain_order(&[(1, 1)])
        };
        let Outcome::Ordered(id) = self.run(Command::PlaceOrder(sale)) else { panic!("refused") };
        if self.random.random_bool(0.3) {
            let mut request = ChangeOrder::new(
                id,
                None,
                OrderChange::Cancel { refund: RefundAmounts::default(), reason: None },
            );
            (request.reference, request.is_unique, request.happened_ms) =
                (self.reference(), true, happened_ms);
            self.unsent.push(Command::ChangeOrder(request));
        } else {
            self.sold(id);
        }
    }

    fn sold(&mut self, id: u64) {
        if self.store.state().stock_policy().commits {
            self.open.push(id);
        } else {
            self.shelves[self.at] -= 1;
            self.delivered.push(id);
        }
    }

    /// Reports a change of an order later, or at once and without a time.
    fn change(&mut self, id: u64, change: OrderChange) {
        let mut request = ChangeOrder::new(id, None, change);
        request.location = self.location();
        if self.random.random_bool(0.4) {
            return assert!(matches!(
                self.run(Command::ChangeOrder(request)),
                Outcome::OrderChanged(_)
            ));
        }
        (request.reference, request.is_unique, request.happened_ms) =
            (self.reference(), true, Some(self.now_ms));
        self.unsent.push(Command::ChangeOrder(request));
    }

    fn happen(&mut self) {
        self.now_ms += 10;
        if self.location().is_some() && self.random.random_bool(0.3) {
            self.at = self.random.random_range(0..3);
        }
        let (units, refund) = (self.random.random_range(1..4u64), RefundAmounts::default());
        let (has_units, lines) = (units <= self.shelves[self.at], vec![(LineName::Item(1), 1)]);
        match self.random.random_range(0..12) {
            0 | 1 => {
                self.shelves[self.at] += units;
                self.stock(StockChange::Delta(units.cast_signed()), StockReason::Received);
            }
            2 | 3 if has_units => {
                self.shelves[self.at] -= units;
                self.till(units, None);
            }
            4 => {
                self.stolen[self.at] = 0;
                self.stock(StockChange::Set(self.shelves[self.at]), StockReason::Count);
            }
            5 if has_units && units == 1 => {
                (self.shelves[self.at], self.stolen[self.at]) =
                    (self.shelves[self.at] - 1, self.stolen[self.at] + 1)
            }
            5 if has_units => {
                self.shelves[self.at] -= 1;
                self.stock(StockChange::Delta(-1), StockReason::Damaged);
            }
            6 if has_units && self.store.state().item(1).unwrap().available() > 0 => {
                self.marketplace()
            }
            6 | 7 if has_units => {
                if let Outcome::Ordered(id) = self.run(order(&[(1, 1)])) {
                    self.sold(id);
                }
            }
            8 if !self.open.is_empty() => {
                let id = self.open.remove(0);
                self.shelves[self.at] -= u64::from(has_units);
                self.change(
                    id,
                    match has_units {
                        true => OrderChange::RecordShipment { lines, reference: self.reference() },
                        false => OrderChange::Cancel { refund, reason: None },
                    },
                );
            }
            9 if !self.delivered.is_empty() => {
                let (id, restock) = (self.delivered.remove(0), units > 1);
                self.shelves[self.at] += u64::from(restock);
                self.change(
                    id,
                    match units {
                        3 => OrderChange::CancelUnits { lines, refund, reason: None },
                        _ => OrderChange::Return { lines, restock, refund, reason: None },
                    },
                );
            }
            11 if !self.open.is_empty() => {
                // A parcel is booked by mistake, and taken back after whatever happens next.
                let id = self.open.remove(0);
                let change = |change| Command::ChangeOrder(ChangeOrder::new(id, None, change));
                self.run(change(OrderChange::RecordShipment { lines, reference: None }));
                let shipment = self.store.view().index();
                self.happen();
                (0..5).for_each(|_| self.report());
                self.run(change(OrderChange::Unship { shipment }));
                self.open.push(id);
            }
            10 if has_units && units > 1 && self.location().is_some() => self.transfer(units),
            10 if units == 1 => {
                let mut credit = Credit::default();
                (credit.restock, credit.refund.cents, self.shelves[self.at]) =
                    (true, 90, self.shelves[self.at] + 1);
                self.till(1, Some(credit.into()));
            }
            _ => {}
        }
    }

    /// Takes a random report one step further.
    fn report(&mut self) {
        match self.random.random_range(0..5) {
            0 | 1 if !self.unsent.is_empty() => {
                let mut command =
                    self.unsent.swap_remove(self.random.random_range(0..self.unsent.len()));
                self.store.view().search_reference(&mut command).unwrap();
                // Two attempts of one report may race.
                self.searched.extend(vec![command; self.random.random_range(1..3)]);
            }
            2 | 3 if !self.searched.is_empty() => {
                let command =
                    self.searched.swap_remove(self.random.random_range(0..self.searched.len()));
                let is_sale =
                    matches!(&command, Command::PlaceOrder(sale) if sale.credit.is_none());
                match self.run(command.clone()) {
                    Outcome::Rejected(
                        Rejection::AlreadyBooked(()) | Rejection::ReferenceTaken { .. },
                    ) => return,
                    Outcome::Rejected(reason) => panic!("{command:?}: {reason}"),
                    Outcome::Ordered(id) if is_sale => self.delivered.push(id),
                    _ => {}
                }
                self.booked.push(command);
            }
            _ => {}
        }
    }

    fn settle(&mut self) {
        while !(self.unsent.is_empty() && self.searched.is_empty()) {
            self.report();
        }
        let expected = [0, 1, 2].map(|at| self.shelves[at] + self.stolen[at]);
        assert_eq!(locations::shelves(&self.store, 1), expected.map(i128::from));
        let item = self.store.state().item(1).unwrap();
        assert_eq!(
            (item.on_hand(), item.committed()),
            (expected.iter().sum(), self.open.len() as u64)
        );
    }
}

#[test]
fn books_agree_with_shelf_after_late_reports() {
    for seed in 0..80 {
        println!("seed {seed}");
        let (open, delivered, unsent, searched, booked) = Default::default();
        let (random, store) = (
            ChaCha8Rng::seed_from_u64(seed),
            if seed < 40 { Machine::latest() } else { locations::with_branches() },
        );
        let mut week = Week {
            random,
            store,
            now_ms: 2000,
            shelves: [5, 0, 0],
            at: 0,
            stolen: [0; 3],
            open,
            delivered,
            unsent,
            searched,
            booked,
        };
        week.run(put(1, 100, 5));
        week.run(stock_policy(seed % 4 > 0));
        for step in 1..=400 {
            week.happen();
            week.report();
            week.report();
            if (seed < 4 || seed == 40) && step % 200 == 115 {
                week.store.age_orders();
                week.store = week.store.restarted();
            }
            if step % 20 == 0 {
                week.settle();
            }
        }
        let total = sales::total(&week.store.view());
        week.unsent = std::mem::take(&mut week.booked);
        week.settle();
        assert_eq!(sales::total(&week.store.view()), total);
        week.store.assert_consistent();
    }
}
