//! Sales of an unknown SKU are booked when an item gets it, as if the item had always had it.

use pygmy_storage::model::{
    ChannelCall, ChannelOrder, Command, NewCodes, Outcome, PatchItem, PutItem, Rejection,
    ReportedUnits, StockPolicy,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{
    channel_orders::put_with_sku,
    lamps::{Lamps, hour},
    locations::NAMES,
};

/// A report of the order 1 at an hour and a location, whose lines have neither.
fn report(revision: u64, (time, place): (u64, &str), lines: &[(&str, [u64; 3])]) -> Command {
    let lines = lines.iter().map(|&(sku, [quantity, shipped, restocked])| {
        (sku.to_owned(), ReportedUnits::new(quantity, shipped, restocked))
    });
    let call = ChannelCall::Report { revision, lines: lines.collect(), is_baseline: false };
    let mut request = ChannelOrder::new("till:1".into(), call);
    (request.happened_ms, request.location) = (Some(hour(time)), Some(place.to_owned()));
    Command::ChannelOrder(request)
}

fn give_code() -> Command {
    let codes = Some(NewCodes::Added(vec!["TYPO".into()]));
    Command::PatchItem(PatchItem { id: 1, codes, ..PatchItem::default() })
}

impl Lamps {
    fn book_unknown(&mut self) {
        for order in Vec::from_iter(self.0.state().bookable_sales().map(|sale| sale.order)) {
            self.run(Command::BookUnknownSkus(order));
        }
    }

    fn waiting_skus(&self) -> Vec<String> {
        let skus = self.0.state().unknown_sales().flat_map(|sale| sale.skus());
        skus.map(|(sku, _)| sku.to_string()).collect()
    }
}

#[test]
fn each_report_keeps_its_place_and_time() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "town"), &[("TYPO", [1, 1, 0]), ("OTHER", [1, 1, 0])]));
    lamps.count(2, "town", 2);
    lamps.run(report(2, (3, "van"), &[("TYPO", [3, 3, 0]), ("OTHER", [1, 1, 0])]));
    assert_eq!(lamps.shelves(), [5, 2, 4]);
    lamps.run(give_code());
    lamps.book_unknown();
    assert_eq!((lamps.shelves(), lamps.waiting_skus()), ([5, 2, 2], vec!["OTHER".to_owned()]));
    lamps.run(Command::BookUnknownSkus(1));
    lamps.run(report(2, (3, "van"), &[("TYPO", [3, 3, 0]), ("OTHER", [1, 1, 0])]));
    assert_eq!(lamps.shelves(), [5, 2, 2]);
}

#[test]
fn hold_does_not_overtake_the_kept_reports() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "main"), &[("TYPO", [3, 1, 0])]));
    lamps.run(give_code());
    let hold = ChannelCall::Hold { lines: vec![("TYPO".into(), 4)], ttl_ms: 200 };
    lamps.run(Command::ChannelOrder(ChannelOrder::new("till:1".into(), hold)));
    lamps.book_unknown();
    let item = lamps.0.state().item(1).unwrap();
    assert_eq!((item.on_hand(), item.committed(), item.reserved), (11, 2, 1));
}

#[test]
fn new_item_loses_only_later_units() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "main"), &[("TYPO", [4, 1, 0])]));
    lamps.run(put_with_sku(2, 10));
    lamps.run(report(2, (24, "main"), &[("TYPO", [4, 3, 0])]));
    let Command::PutItem(put) = put_with_sku(2, 0) else { unreachable!() };
    lamps.run(Command::PutItem(PutItem { sku: Some("TYPO".into()), stock: None, ..put }));
    lamps.book_unknown();
    let item = lamps.0.state().item(2).unwrap();
    assert_eq!((item.on_hand(), item.available()), (8, 7));
}

#[test]
fn report_does_not_overtake_the_kept_ones() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "town"), &[("TYPO", [1, 1, 0])]));
    lamps.count(2, "town", 2);
    lamps.run(give_code());
    lamps.run(report(2, (3, "town"), &[("TYPO", [2, 2, 0])]));
    assert_eq!(lamps.shelves(), [5, 1, 4]);
}

#[test]
fn removed_code_keeps_its_sales() {
    let (mut lamps, lines) = (Lamps::new(), [("SKU 1", [1, 1, 0]), ("TYPO", [2, 2, 0])]);
    lamps.run(give_code());
    lamps.run(report(1, (1, "main"), &lines));
    let codes = Some(NewCodes::Only(Vec::new()));
    lamps.run(Command::PatchItem(PatchItem { id: 1, codes, ..PatchItem::default() }));
    lamps.run(report(2, (2, "main"), &lines));
    assert_eq!((lamps.shelves(), lamps.waiting_skus().len()), ([2, 3, 4], 0));
}

#[test]
fn sale_at_removed_location_leaves_main() {
    let mut lamps = Lamps::new();
    let Command::ChannelOrder(mut sale) = report(1, (1, "main"), &[("TYPO", [1, 1, 0])]) else {
        unreachable!()
    };
    sale.gone.entry("TYPO".into()).or_default().insert("van".into(), 1);
    lamps.run(Command::ChannelOrder(sale));
    lamps.count(2, "van", 0);
    lamps.run(Command::SetLocation { name: "van".into(), location: None });
    lamps.run(give_code());
    lamps.book_unknown();
    assert_eq!(lamps.0.state().item(1).unwrap().on_hand(), 7);
}

#[test]
fn corrected_report_leaves_nothing_to_book() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "town"), &[("TYPO", [1, 1, 0])]));
    assert_eq!(lamps.waiting_skus(), ["TYPO"]);
    lamps.run(report(2, (1, "town"), &[("SKU 1", [1, 1, 0])]));
    assert!(lamps.waiting_skus().is_empty());
}

#[test]
fn mistyped_location_is_refused_at_once() {
    let mut lamps = Lamps::new();
    let Command::ChannelOrder(mut sale) = report(1, (1, "town"), &[("TYPO", [2, 2, 0])]) else {
        unreachable!()
    };
    sale.gone.entry("TYPO".into()).or_default().insert("twon".into(), 1);
    let outcome = lamps.try_run(Command::ChannelOrder(sale));
    assert!(matches!(outcome, Outcome::Rejected(Rejection::Location(_))), "{outcome:?}");
}

#[test]
fn refused_booking_changes_nothing() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, (1, "town"), &[("TYPO", [1, 1, 0])]));
    lamps.run(report(2, (2, "town"), &[("TYPO", [2, 1, 0])]));
    let policy = StockPolicy { commits: true, open_order_limit: 1, ..StockPolicy::default() };
    lamps.run(Command::SetStockPolicy(policy));
    lamps.run(super::order(&[(1, 1)]));
    lamps.run(give_code());
    assert!(matches!(lamps.try_run(Command::BookUnknownSkus(1)), Outcome::Rejected(_)));
    assert_eq!((lamps.shelves(), lamps.waiting_skus().len()), ([5, 3, 4], 1));
}

/// One store has the code from the start, and the other gets it after all reports.
#[test]
fn late_code_gives_the_same_stock() {
    for seed in 0..100 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let [mut early, mut late] = [Lamps::new(), Lamps::new()];
        early.run(give_code());
        let has_dated_lines = random.random_bool(0.5);
        let (mut sums, mut dated) = ([[0; 3]; 2], Vec::new());
        for revision in 1..=random.random_range(1..=6) {
            let (place, at) = (NAMES[random.random_range(0..3)], random.random_range(0..2));
            let [quantity, shipped, restocked] = &mut sums[at];
            let is_return = shipped > restocked && random.random_bool(0.4);
            *if is_return { &mut *restocked } else { &mut *shipped } += 1;
            *quantity = *shipped + random.random_range(0..2);
            let moved = ReportedUnits::new(0, (!is_return).into(), is_return.into());
            dated.push((["TYPO", "SKU 1"][at], place, hour(revision), moved));
            let lines = [("TYPO", sums[0]), ("SKU 1", sums[1])];
            let Command::ChannelOrder(mut request) = report(revision, (revision, place), &lines)
            else {
                unreachable!()
            };
            for &(sku, place, at_ms, moved) in dated.iter().filter(|_| has_dated_lines) {
                request.add_dated(sku, Some(place), at_ms, moved);
                *request.gone.entry(sku.into()).or_default().entry(place.into()).or_default() +=
                    if moved.shipped > 0 { 1 } else { -1 };
            }
            for lamps in [&mut early, &mut late] {
                lamps.run(Command::ChannelOrder(request.clone()));
            }
        }
        late.run(give_code());
        late.book_unknown();
        assert_eq!(late.shelves(), early.shelves(), "seed {seed}");
        assert_eq!(late.run(Command::Tick), early.run(Command::Tick), "seed {seed}");
    }
}
