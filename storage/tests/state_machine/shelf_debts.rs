//! Shelves below zero, and the units that their counts leave withheld.

use pygmy_storage::{
    disk::{Level, level::FACTS},
    model::{
        Booking, Command, Dismissal, Item, Location, Outcome, PlaceOrder, Rejection, StockChange,
        StockFact, StockReason,
    },
};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::{
    Machine, at, channel_orders,
    locations::{receipt, set, sheet, shelves, with_branches, withhold_found},
    order, put, released_rules, reserve, stock_policy,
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

    fn bring_to_town(&mut self, time: u64, units: i64) -> [u64; 2] {
        let booking = Booking::Transfer { to: "town".to_owned(), has_moved: true };
        self.book(time, "main", StockChange::Delta(-units), booking)
    }

    fn sell(&mut self, time: u64, place: &str, units: u64) -> [u64; 2] {
        self.run(Command::PlaceOrder(PlaceOrder {
            happened_ms: Some(hour(time)),
            ..receipt(1, place, units)
        }))
    }

    fn withholding_found() -> Self {
        let mut lamps = Self::new();
        for name in ["main", "town", "van"] {
            lamps.run(withhold_found(name));
        }
        lamps
    }

    /// Town has sold 5 at 10:00, and has counted 0 at 11:00.
    fn with_two_withheld() -> Self {
        let mut lamps = Self::new();
        lamps.sell(10, "town", 5);
        assert_eq!(lamps.count(11, "town", 0), [3, 2]);
        Self(lamps.0.restarted())
    }
}

#[test]
fn forgotten_transfer_changes_no_offer() {
    let mut lamps = Lamps::new();
    assert_eq!([lamps.sell(10, "town", 5), lamps.bring_to_town(9, 2)], [[3, 0]; 2]);
}

#[test]
fn unentered_delivery_lowers_the_offer() {
    let mut lamps = Lamps::new();
    assert_eq!([lamps.sell(10, "van", 5), lamps.deliver(9, "van", 1)], [[7, 0], [8, 0]]);
}

#[test]
fn debt_makes_no_customer_wait() {
    let mut lamps = Lamps::new();
    lamps.run(order(&[(1, 8)]));
    lamps.sell(10, "van", 6);
    assert_eq!(lamps.0.state().item(1).unwrap().waiting, 0);
}

#[test]
fn each_explanation_releases_withheld_units() {
    assert_eq!(Lamps::with_two_withheld().bring_to_town(9, 2), [3, 0]);
    assert_eq!(Lamps::with_two_withheld().deliver(9, "town", 2), [5, 0]);
    assert_eq!(Lamps::with_two_withheld().count(12, "main", 3), [3, 0]);
    assert_eq!(Lamps::with_two_withheld().run(Command::DismissWithheld(1.into())), [5, 0]);
    let mut lamps = Lamps::with_two_withheld();
    assert_eq!([lamps.count(12, "main", 5), lamps.count(12, "van", 4)], [[3, 2], [5, 0]]);
}

/// The van's lamps are stolen, and town's have come from the depot.
#[test]
fn loss_on_another_shelf_releases_nothing() {
    let mut lamps = Lamps::with_two_withheld();
    assert_eq!([lamps.count(12, "van", 0), lamps.count(13, "main", 3)], [[3, 2], [3, 0]]);

    let mut lamps = Lamps::new();
    lamps.sell(10, "town", 5);
    assert_eq!([lamps.count(11, "van", 0), lamps.count(12, "town", 0)], [[3, 0], [3, 2]]);

    // Only a late delivery note shows the theft.
    let mut lamps = Lamps::with_two_withheld();
    assert_eq!([lamps.count(12, "van", 4), lamps.deliver(9, "van", 2)], [[3, 2]; 2]);
}

#[test]
fn transfer_explains_debt_and_loss() {
    let mut lamps = Lamps::with_two_withheld();
    lamps.run(set("van", true));
    assert_eq!([lamps.count(12, "main", 3), lamps.bring_to_town(9, 2)], [[5, 2], [7, 0]]);
}

#[test]
fn later_arrivals_release_nothing() {
    let mut lamps = Lamps::with_two_withheld();
    assert_eq!([lamps.bring_to_town(12, 2), lamps.deliver(13, "town", 1)], [[3, 2], [4, 2]]);
}

/// Town is refilled before its count, which then finds the two lamps of the forgotten transfer.
#[test]
fn refill_hides_no_debt_from_count() {
    let refilled = |time| {
        let mut lamps = Lamps::new();
        lamps.sell(10, "town", 5);
        assert_eq!(lamps.deliver(time, "town", 4), [7, 0]);
        Lamps(lamps.0.restarted())
    };
    let mut lamps = refilled(11);
    assert_eq!([lamps.count(12, "town", 4), lamps.bring_to_town(9, 2)], [[7, 2], [7, 0]]);
    // The delivery was the cause, so found units are believed.
    let mut lamps = refilled(11);
    assert_eq!([lamps.count(12, "town", 2), lamps.count(13, "town", 3)], [[7, 0], [8, 0]]);
    assert_eq!(refilled(9).count(12, "town", 3), [8, 0]);
}

#[test]
fn late_refill_explains_only_found_units() {
    let mut lamps = Lamps::new();
    lamps.sell(10, "town", 5);
    assert_eq!([lamps.count(12, "town", 1), lamps.deliver(11, "town", 1)], [[4, 2]; 2]);
}

#[test]
fn other_shelves_limit_withheld_units() {
    let mut lamps = Lamps::new();
    lamps.sell(10, "town", 30);
    assert_eq!(lamps.count(11, "town", 6), [2, 9]);
}

#[test]
fn withheld_units_ignore_sequence_of_reports() {
    let mut lamps = Lamps::new();
    lamps.count(11, "town", 0);
    assert_eq!(lamps.sell(10, "town", 5), [3, 2]);

    let mut lamps = Lamps::new();
    lamps.sell(10, "town", 5);
    lamps.count(12, "main", 3);
    assert_eq!(lamps.count(11, "town", 0), [3, 0]);

    // The van's loss turns out to be a sale, so it does not explain town's.
    let mut lamps = Lamps::with_two_withheld();
    lamps.count(12, "van", 2);
    assert_eq!(lamps.sell(10, "van", 2), [3, 2]);
}

#[test]
fn unrelated_events_release_nothing() {
    // Older losses, and a delivery between the count and the report of an offline till.
    let mut lamps = Lamps::new();
    for (time, place, units) in [(1, "main", 4), (1, "town", 2), (11, "town", 0)] {
        lamps.count(time, place, units);
    }
    lamps.deliver(12, "town", 10);
    assert_eq!(lamps.sell(10, "town", 4), [12, 2]);

    let mut lamps = Lamps::with_two_withheld();
    assert_eq!([lamps.count(13, "van", 8), lamps.deliver(12, "van", 4)], [[3, 2]; 2]);
}

#[test]
fn transfer_with_wrong_time_oversells_nothing() {
    let mut lamps = Lamps::with_two_withheld();
    lamps.bring_to_town(12, 2);
    assert_eq!([lamps.count(13, "main", 3), lamps.count(13, "van", 4)], [[3, 2]; 2]);
    assert_eq!(lamps.count(14, "town", 0), [3, 0]);
}

/// A sale without a location is reported after a delivery to the depot, and after its count.
#[test]
fn guessed_shelves_follow_later_count() {
    for (sold, counted, town) in [(7, 10, 1), (4, 11, 3), (2, 15, 1)] {
        let mut lamps = Lamps::new();
        lamps.deliver(9, "main", 10);
        lamps.count(12, "main", counted);
        let mut sale = receipt(1, "main", sold);
        (sale.location, sale.happened_ms) = (None, Some(hour(10)));
        lamps.run(Command::PlaceOrder(sale));
        assert_eq!(lamps.shelves(), [counted.into(), town, 4]);
    }
}

#[test]
fn found_units_are_believed() {
    let mut lamps = Lamps::new();
    assert_eq!([lamps.count(11, "town", 4), lamps.sell(10, "town", 1)], [[9, 0]; 2]);
}

/// Two lamps have come from the depot, and town is never below zero in the books.
#[test]
fn location_can_withhold_all_found_units() {
    let counted = |is_sale_late: bool| {
        let mut lamps = Lamps::withholding_found();
        lamps.run(set("town", true));
        let mut lamps = Lamps(lamps.0.restarted());
        lamps.deliver(11, "town", 10);
        let [_, offer] = match is_sale_late {
            true => [lamps.count(12, "town", 10), lamps.sell(10, "town", 5)],
            false => [lamps.sell(10, "town", 5), lamps.count(12, "town", 10)],
        };
        assert_eq!(offer, [13, 2]);
        lamps
    };
    for is_sale_late in [false, true] {
        assert_eq!(counted(is_sale_late).bring_to_town(9, 2), [13, 0]);
        assert_eq!(counted(is_sale_late).count(13, "main", 3), [13, 0]);
        assert_eq!(counted(is_sale_late).deliver(9, "town", 2), [15, 0]);
    }
}

#[test]
fn count_of_van_takes_its_goods_from_offer() {
    assert_eq!(Lamps::withholding_found().count(12, "van", 6), [6, 2]);
}

#[test]
fn recount_corrects_miscount() {
    for (wrong, right, withheld) in [(30, 3, 0), (30, 5, 2), (1, 3, 0), (1, 5, 2)] {
        let mut lamps = Lamps::withholding_found();
        lamps.count(11, "town", wrong);
        assert_eq!(lamps.count(12, "town", right), [8, withheld], "{wrong}, then {right}");
    }
}

#[test]
fn stocktake_sets_missed_units_against_found_ones() {
    let mut lamps = Lamps::withholding_found();
    assert_eq!([lamps.count(11, "main", 3), lamps.count(12, "town", 6)], [[6, 0], [8, 1]]);

    // The van's lamps are stolen, and the depot is counted last, after a refill.
    let mut lamps = Lamps::withholding_found();
    assert_eq!([lamps.count(11, "town", 5), lamps.count(12, "van", 0)], [[8, 2]; 2]);
    assert_eq!([lamps.bring_to_town(13, 1), lamps.count(14, "main", 2)], [[8, 2], [8, 0]]);
}

#[test]
fn stocktake_explains_earlier_debt() {
    let mut lamps = Lamps::withholding_found();
    lamps.sell(10, "town", 4);
    assert_eq!([lamps.count(11, "main", 2), lamps.count(12, "town", 2)], [[1, 0], [4, 0]]);
}

/// Town's lamps are from a supplier, and the van's from the depot.
#[test]
fn released_units_release_no_others() {
    let dismissed = || {
        let mut lamps = Lamps::withholding_found();
        lamps.count(11, "town", 23);
        lamps.run(Command::DismissWithheld(1.into()));
        assert_eq!(lamps.count(12, "van", 6), [26, 2]);
        lamps
    };
    assert_eq!(dismissed().deliver(9, "town", 20), [26, 2]);
    assert_eq!(dismissed().count(13, "town", 3), [6, 2]);
    assert_eq!(dismissed().deliver(9, "main", 1), [27, 2]);
}

/// Town has got 20 new lamps, and has passed all of its 23 on to the van.
#[test]
fn dismissed_units_can_be_among_those_of_a_later_count() {
    let mut lamps = Lamps::withholding_found();
    assert_eq!([lamps.count(11, "town", 23), lamps.count(12, "van", 27)], [[19, 9], [0, 28]]);
    let mut town = Dismissal::from(1);
    town.location = Some("town".to_owned());
    assert_eq!(lamps.run(Command::DismissWithheld(town)), [5, 23]);
}

#[test]
fn delivery_with_wrong_time_oversells_nothing() {
    let mut lamps = Lamps::withholding_found();
    lamps.count(11, "town", 5);
    lamps.deliver(12, "town", 2);
    assert_eq!([lamps.count(13, "main", 5), lamps.count(13, "van", 4)], [[10, 2]; 2]);
    assert_eq!(lamps.count(14, "town", 5), [10, 0]);
}

#[test]
fn recount_corrects_after_end_of_setting() {
    let (mut lamps, mut location) = (Lamps::withholding_found(), Location::default());
    lamps.count(11, "town", 8);
    (location.is_pooled, location.withholds_found) = (true, Some(false));
    lamps.run(Command::SetLocation { name: "town".into(), location: Some(location) });
    assert_eq!([lamps.count(12, "town", 3), lamps.count(13, "town", 4)], [[8, 0], [9, 0]]);
}

#[test]
fn log_decides_between_two_places_of_one_delivery() {
    let mut lamps = Lamps::withholding_found();
    let both = ["main", "town"].map(|place| {
        let mut delivery = sheet(1, place, StockChange::Delta(6), Booking::Units);
        (delivery.reason, delivery.reference) = (StockReason::Received, Some("DN".to_owned()));
        delivery.fact = StockFact::new(None, true);
        let mut command = Command::BookStock(delivery);
        lamps.0.view().search_reference(&mut command).unwrap();
        command
    });
    let [_, second] = both.map(|command| lamps.0.apply(&at(NOW_MS, command)).outcome);
    assert!(matches!(second, Outcome::Rejected(Rejection::Location(_))), "{second:?}");
    assert_eq!(lamps.shelves(), [11, 3, 4]);
}

#[test]
fn loss_of_last_week_explains_no_found_units() {
    let mut lamps = Lamps::withholding_found();
    lamps.count(11, "main", 3);
    lamps.0.apply(&at(hour(11) + 4 * 86_400_000, Command::Tick));
    let count = sheet(1, "town", StockChange::Set(5), Booking::Units);
    assert_eq!(lamps.run(Command::BookStock(count)), [6, 2]);
}

/// Town has had 22 lamps too many: 20 of a delivery, and 2 from the depot's shelf.
#[test]
fn delivery_beyond_other_shelves_releases_only_itself() {
    for (place, offer) in [("town", [13, 2]), ("main", [13, 22])] {
        let mut lamps = Lamps::withholding_found();
        lamps.sell(10, "town", 15);
        lamps.count(11, "town", 10);
        assert_eq!(lamps.deliver(9, place, 20), offer);
    }
    for (place, offer) in [("town", [3, 2]), ("main", [3, 22])] {
        let mut lamps = Lamps::new();
        lamps.sell(10, "town", 25);
        lamps.count(11, "town", 0);
        assert_eq!(lamps.deliver(9, place, 20), offer);
    }
}

#[test]
fn newest_hold_hears_of_doubted_units() {
    let mut lamps = Lamps::new();
    let hold_again = |lamps: &mut Lamps| {
        [(1, 3), (2, 2)].map(|(reference, units)| {
            let hold = channel_orders::hold(reference, &[(1, [units, 0, 0])].into());
            matches!(lamps.try_run(hold), Outcome::Reservation(_))
        })
    };
    assert_eq!(hold_again(&mut lamps), [true, true]);
    lamps.run(reserve(&[(1, 1)], 200));
    lamps.sell(10, "town", 4);
    assert_eq!(hold_again(&mut lamps), [true, false]);
    lamps.count(11, "town", 0);
    assert_eq!(hold_again(&mut lamps), [true, false]);
    lamps.deliver(9, "town", 2);
    assert_eq!(hold_again(&mut lamps), [true, true]);
}

#[test]
fn upgrade_lowers_the_offer_of_old_debts() {
    let mut m = Machine::memory();
    for command in [Command::RaiseLevel(FACTS), stock_policy(true), set("town", true)] {
        m.run(command);
    }
    for id in 1..=200 {
        m.run(put(id, 100, 5));
        m.run(Command::PlaceOrder(receipt(id, "town", 2)));
    }
    let offers = |m: &Machine| [1, 200].map(|id| m.state().item(id).unwrap().available());
    assert_eq!(offers(&m), [5, 5]);
    m.run(Command::RaiseLevel(Level::LATEST));
    let mut m = m.restarted();
    m.run(Command::Tick);
    assert_eq!(offers(&m), [3, 3]);
    m.assert_consistent();
}

/// Two stores get the same commands. In one, each item has had a safety stock.
#[test]
fn items_with_and_without_shelves_answer_alike() {
    let numbers = |it: &Item| {
        let offer = [it.available(), it.sellable(), it.backordered(), it.withheld()];
        (it.on_hand(), it.reserved, it.committed(), it.waiting, it.below_zero(), offer)
    };
    for seed in 0..200 {
        let mut twins = [(); 2].map(|()| (Machine::latest(), ChaCha8Rng::seed_from_u64(seed)));
        for step in 0..200 {
            let mut last = None;
            let [plain, shelved] = [0, 1].map(|safety: u8| {
                let (m, random) = &mut twins[usize::from(safety)];
                let first = m.view().index();
                let proposal = released_rules::draw(m, false, random);
                let is_refused = matches!(m.apply(&proposal).outcome, Outcome::Rejected(_));
                let items = m.view().items(None, None, 100).rows;
                for item in items.iter().filter(|item| item.created_index > first) {
                    for units in [safety.into(), 0].map(StockChange::Set) {
                        m.run(Command::BookStock(sheet(
                            item.id,
                            "main",
                            units,
                            Booking::SafetyStock,
                        )));
                    }
                }
                last = Some(proposal.command);
                (is_refused, Vec::from_iter(items.iter().map(|item| numbers(item))))
            });
            assert_eq!(plain, shelved, "seed {seed}, step {step}: {last:?}");
        }
    }
}
