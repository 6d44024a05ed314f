//! A judge that knows no rule of the store. It plays stories with real units on real shelves, lets
//! their truthful reports arrive late, twice and out of order, and compares the books with them.
//!
//! `PYGMY_STORIES=100000` sets the number of stories. A wrong one is shrunk, and then printed.

mod books;
mod world;

use proptest::{
    prelude::*,
    test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner},
};
use pygmy_storage::disk::{Level, level::FACTS};

use self::world::{Act, Event, Late, PLACES, World};

fn events() -> impl Strategy<Value = Vec<Event>> {
    let act = prop_oneof![
        4 => Just(Act::Deliver),
        10 => (0..PLACES.len()).prop_map(|to| Act::Transfer { to }),
        8 => Just(Act::Count),
        8 => any::<bool>().prop_map(|is_channel| Act::SellAtTill { is_channel }),
        4 => any::<bool>().prop_map(|is_channel| Act::Hold { is_channel }),
        4 => any::<bool>().prop_map(|is_channel| Act::HoldToCollect { is_channel }),
        2 => any::<bool>().prop_map(|to_pool| Act::Move { to_pool }),
        7 => Just(Act::Pay),
        7 => Just(Act::Ship),
        4 => Just(Act::Return),
        2 => Just(Act::AddUnits),
        2 => Just(Act::RemoveUnits),
        2 => Just(Act::Cancel),
        3 => Just(Act::Steal),
        4 => (prop::option::of(0..PLACES.len()), 0..PLACES.len(), 1..9u64)
            .prop_map(|(to, place, written)| Act::Mistake { to, place, written }),
    ];
    let delays = prop::collection::vec(prop_oneof![0..3u64, 0..40u64], 0..3);
    let event = (act, 0..PLACES.len(), 1..4u64, 0..3usize, delays)
        .prop_map(|(act, at, units, order, delays)| Event { act, at, units, order, delays });
    prop::collection::vec(event, 1..60)
}

/// The verdict on the shortest wrong story, if there is one.
#[expect(clippy::disallowed_methods, reason = "the variable reaches no command")]
fn wrong_story(level: Level, late: Late, allows: fn(&Act) -> bool) -> Option<String> {
    let cases = std::env::var("PYGMY_STORIES").map_or(500, |text| text.parse().unwrap());
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    // A store with one place keeps its books in another way.
    let places = prop_oneof![1 => 1..4usize, 2 => Just(PLACES.len())];
    let stories = ((places, 0..7u64, any::<bool>()), events());
    let result = TestRunner::new_with_rng(config, random).run(&stories, |(store, all)| {
        let (places, units, withholds_found) = store;
        let mut world = World::new(level, late, places, units);
        if withholds_found && level > FACTS {
            world.withhold_found();
        }
        let is_known = |act: &Act| match act {
            Act::HoldToCollect { .. } | Act::Move { .. } => level > FACTS,
            // No store can keep its promises while it believes a wrong delivery.
            Act::Mistake { .. } => level > FACTS && late == Late::All,
            _ => true,
        };
        let events = all.iter().filter(|event| allows(&event.act) && is_known(&event.act));
        world.play(events).map_err(TestCaseError::fail)
    });
    result.err().as_ref().map(TestError::to_string)
}

#[test]
fn books_equal_shelves_after_late_reports() {
    assert_eq!(wrong_story(Level::LATEST, Late::All, |_| true), None);
}

#[test]
fn late_transfers_oversell_nothing() {
    assert_eq!(wrong_story(Level::LATEST, Late::Transfers, |_| true), None);
}

#[test]
fn judge_finds_overselling_at_level_15() {
    let verdict = wrong_story(FACTS, Late::Transfers, |_| true).unwrap();
    assert!(verdict.contains("are promised or on offer"), "{verdict}");
}

#[test]
fn judge_finds_overtaken_reports_at_level_15() {
    let verdict = wrong_story(FACTS, Late::All, |act| *act != Act::Hold { is_channel: false });
    assert!(verdict.as_ref().unwrap().contains("the shelves have"), "{verdict:?}");
}

#[test]
fn judge_finds_refused_parcels_at_level_15() {
    let verdict = wrong_story(FACTS, Late::All, |act| {
        !matches!(act, Act::Hold { is_channel: true } | Act::SellAtTill { .. })
    });
    assert!(verdict.as_ref().unwrap().contains("a true report is refused"), "{verdict:?}");
}
