//! A judge that knows no rule of the store. It plays histories with real units on real shelves,
//! lets their truthful reports arrive late, twice and out of order, and compares the books with
//! them. No unit may be promised twice, and none may be refused without a reason.
//!
//! `PYGMY_STORIES=100000` sets the number of histories. A wrong one is shrunk, and then printed.

mod books;
mod world;

use proptest::{
    prelude::*,
    test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner},
};
use pygmy_storage::disk::{
    Level,
    level::{FACTS, STOCKROOM},
};

use self::world::{Act, Event, Late, PLACES, Setup, World};

fn events() -> impl Strategy<Value = Vec<Event>> {
    let act = prop_oneof![
        4 => Just(Act::Deliver),
        10 => (0..PLACES.len()).prop_map(|to| Act::Transfer { to }),
        6 => Just(Act::Count),
        3 => Just(Act::FullCount),
        2 => (0..PLACES.len()).prop_map(|first| Act::Stocktake { first }),
        3 => Just(Act::AskAtTill),
        2 => (0..PLACES.len()).prop_map(|place| Act::SellAsTypo { place }),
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

/// The setting `withhold_found` of a store with its default.
const DEFAULT: Option<bool> = None;

fn setups(withholds_found: Option<bool>) -> impl Strategy<Value = Setup> {
    // A store with one place keeps its books in another way.
    let places = prop_oneof![1 => 1..4usize, 2 => Just(PLACES.len())];
    // A history is within one day, or lasts for up to three weeks.
    let event_ms = prop_oneof![1 => Just(1000), 2 => Just(9 * 3_600_000)];
    (places, 0..7u64, event_ms).prop_map(move |(places, units, event_ms)| Setup {
        places,
        units,
        event_ms,
        withholds_found,
    })
}

/// The verdict on the shortest wrong history, if there is one.
#[expect(clippy::disallowed_methods, reason = "the variable reaches no command")]
fn verdict(
    level: Level,
    late: Late,
    withholds_found: Option<bool>,
    allows: fn(&Act) -> bool,
) -> Option<String> {
    let usual = if level == Level::LATEST { 500 } else { 5000 };
    let cases = std::env::var("PYGMY_STORIES").map_or(usual, |text| text.parse().unwrap());
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let is_known = |act: &Act| match act {
        Act::HoldToCollect { .. } | Act::Move { .. } | Act::AskAtTill | Act::FullCount => {
            level > FACTS
        }
        // No store can keep its promises while it believes a wrong report.
        Act::Mistake { .. } | Act::SellAsTypo { .. } => level > FACTS && late == Late::All,
        _ => true,
    };
    let histories = (setups(withholds_found), events());
    let result = TestRunner::new_with_rng(config, random).run(&histories, |(setup, all)| {
        let events = all.iter().filter(|event| allows(&event.act) && is_known(&event.act));
        World::new(level, late, setup).play(events).map_err(TestCaseError::fail)
    });
    let verdict = result.err().as_ref().map(TestError::to_string)?;
    Some(Vec::from_iter(verdict.split_whitespace()).join(" "))
}

#[test]
fn books_equal_shelves_after_late_reports() {
    assert_eq!(verdict(Level::LATEST, Late::All, DEFAULT, |_| true), None);
}

#[test]
fn late_transfers_oversell_nothing() {
    assert_eq!(verdict(Level::LATEST, Late::Transfers, DEFAULT, |_| true), None);
}

#[test]
fn judge_passes_store_that_believes_counts() {
    for late in [Late::All, Late::Transfers] {
        assert_eq!(verdict(Level::LATEST, late, Some(false), |_| true), None);
    }
}

/// Whether level 16 books an act rightly.
fn is_right_at_16(act: &Act) -> bool {
    !matches!(act, Act::FullCount | Act::SellAsTypo { .. } | Act::AskAtTill | Act::Stocktake { .. })
}

fn assert_finds(level: Level, late: Late, allows: fn(&Act) -> bool, fault: &str) {
    let withholds_found = (level > FACTS).then_some(true);
    let verdict = verdict(level, late, withholds_found, allows);
    assert!(verdict.as_ref().is_some_and(|text| text.contains(fault)), "{verdict:?}");
}

#[test]
fn judge_finds_uncovered_items_at_level_16() {
    let allows = |act: &Act| is_right_at_16(act) || *act == Act::FullCount;
    assert_finds(STOCKROOM, Late::All, allows, "the shelves have");
}

#[test]
fn judge_finds_lost_corrections_at_level_16() {
    let allows = |act: &Act| is_right_at_16(act) || matches!(act, Act::SellAsTypo { .. });
    assert_finds(STOCKROOM, Late::All, allows, "the shelves have");
}

#[test]
fn judge_finds_refused_goods_at_level_16() {
    let allows = |act: &Act| is_right_at_16(act) || *act == Act::AskAtTill;
    assert_finds(STOCKROOM, Late::All, allows, "refused without a promise");
}

#[test]
fn judge_finds_withheld_stocktake_at_level_16() {
    let allows = |act: &Act| is_right_at_16(act) || matches!(act, Act::Stocktake { .. });
    assert_finds(STOCKROOM, Late::All, allows, "are unpromised");
}

#[test]
fn judge_finds_overselling_at_level_15() {
    assert_finds(FACTS, Late::Transfers, |_| true, "are promised or on offer");
}

#[test]
fn judge_finds_overtaken_reports_at_level_15() {
    let allows = |act: &Act| *act != Act::Hold { is_channel: false };
    assert_finds(FACTS, Late::All, allows, "the shelves have");
}

#[test]
fn judge_finds_refused_parcels_at_level_15() {
    let allows =
        |act: &Act| !matches!(act, Act::Hold { is_channel: true } | Act::SellAtTill { .. });
    assert_finds(FACTS, Late::All, allows, "a true report is refused");
}
