//! The tests of shelves below zero that no story in `storage/tests/stories` can tell.

use pygmy_storage::{
    disk::{Level, level::FACTS},
    model::{Booking, Command, Item, Outcome, Rejection, StockChange, StockFact, StockReason},
};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::{
    Machine, at,
    lamps::{Lamps, NOW_MS},
    locations::{NAMES, receipt, set, sheet, withhold_found},
    put, released_rules, stock_policy,
};

#[test]
fn log_decides_between_two_places_of_one_delivery() {
    let mut lamps = Lamps::new();
    for name in NAMES {
        lamps.run(withhold_found(name));
    }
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
