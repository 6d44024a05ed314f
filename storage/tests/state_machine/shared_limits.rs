//! One channel or location can fill a shared limit, and each other one still has room.

use pygmy_storage::model::{
    Author, BookStock, Booking, ChannelCall, ChannelOrder, Command, CountPart, DismissedSkus,
    Outcome, Policy, Proposal, ReportedUnits, StockChange, StockFact, StockPolicy, StockReason,
};

use super::{Machine, at, locations::with_branches, order, put, reserve};

const DAY_MS: u64 = 86_400_000;

fn send(m: &mut Machine, channel: &str, command: Command) -> Outcome {
    let name = Some(channel.into());
    let author = Author { actor: name.clone(), channel: name, ..Author::default() };
    m.apply(&Proposal { author, ..at(DAY_MS, command) }).outcome
}

fn refusal(outcome: Outcome) -> Option<String> {
    match outcome {
        Outcome::Rejected(why) => Some(why.to_string()),
        _ => None,
    }
}

fn stocked() -> Machine {
    let mut m = with_branches();
    m.run(put(1, 100, 10_000));
    m
}

/// Reports one shipped unit of each SKU.
fn report(m: &mut Machine, (channel, number): (&str, u64), revision: u64, skus: &[String]) {
    let lines = skus.iter().map(|sku| (sku.clone(), ReportedUnits::new(1, 1, 0))).collect();
    let call = ChannelCall::Report { revision, lines, is_baseline: false };
    let request = ChannelOrder::new(format!("{channel}:{number}"), call);
    assert_eq!(refusal(send(m, channel, Command::ChannelOrder(request))), None);
}

fn waiting(m: &Machine, channel: &str) -> usize {
    let sources = m.state().unknown_sales().filter_map(|sale| sale.source());
    sources.filter(|source| source.channel.as_deref() == Some(channel)).count()
}

#[test]
fn gift_cards_leave_room_for_unknown_skus() {
    let mut m = stocked();
    for number in 1..=20_002 {
        report(&mut m, ("till", number), 1, &[format!("GIFT-{number}")]);
    }
    report(&mut m, ("web", 1), 1, &["TYPO".into()]);
    let mut m = m.restarted();
    assert_eq!([waiting(&m, "till"), waiting(&m, "web")], [20_000, 1]);
    let left_out = |token| m.state().senders().get(token).unwrap().left_out;
    let run = left_out("till").unwrap();
    assert_eq!([run.count, run.first_order, run.last_order], [2, 20_001, 20_002]);
    assert_eq!(left_out("web"), None);

    let which = DismissedSkus { sku: "GIFT-*".into(), token: None };
    assert_eq!(m.run(Command::DismissUnknownSkus(which)), Outcome::SkusDismissed(20_000));
    report(&mut m, ("till", 1), 2, &["GIFT-1".into()]);
    assert_eq!([waiting(&m, "till"), waiting(&m, "web")], [0, 1]);
    assert!(!m.state().are_unknown_sales_full());
}

#[test]
fn kept_order_survives_its_next_report() {
    let mut m = stocked();
    let skus = |count: u64| Vec::from_iter((0..count).map(|line| format!("{line:0>200}")));
    for number in 1..=90 {
        report(&mut m, ("till", number), 1, &skus(1000));
    }
    let kept = waiting(&m, "till");
    assert!(kept < 90 && m.state().senders().get("till").unwrap().left_out.is_some());
    report(&mut m, ("till", 1), 2, &skus(1001));
    assert_eq!(waiting(&m, "till"), kept);
}

#[test]
fn full_channel_leaves_room_for_promises() {
    let mut m = stocked();
    m.run(Command::SetPolicy(Policy { reservation_limit: 200, ..Policy::default() }));
    let policy = StockPolicy { commits: true, open_order_limit: 200, ..StockPolicy::default() };
    m.run(Command::SetStockPolicy(policy));
    for command in [reserve(&[(1, 1)], 1000), order(&[(1, 1)])] {
        let mut accepted = |channel| {
            (0..300).filter(|_| refusal(send(&mut m, channel, command.clone())).is_none()).count()
        };
        assert_eq!([accepted("flood"), accepted("web")], [200, 2]);
    }
    m.assert_consistent();
}

fn part(reference: &str, location: &str, name: &str) -> Command {
    let [reference, location, name] = [reference, location, name].map(str::to_owned);
    Command::SetCountPart(CountPart { reference, location, name, lines: vec![(1, 1, 0)] })
}

#[test]
fn full_location_leaves_room_for_counts() {
    let mut m = stocked();
    for scan in 0..1000 {
        assert_eq!(refusal(m.run(part("year", "town", &scan.to_string()))), None);
    }
    let why = refusal(m.run(part("year", "town", "more"))).unwrap();
    assert!(why.contains("town has 1000 parts"), "{why}");
    let is_taken = |scan: &u64| refusal(m.run(part("year", "van", &scan.to_string()))).is_none();
    assert_eq!((0..150).filter(is_taken).count(), 100);
}

#[test]
fn count_ends_when_all_parts_are_outdated() {
    let mut m = stocked();
    for (day, reference, name) in [(1, "old", "a"), (1, "mixed", "a"), (20, "mixed", "b")] {
        m.apply(&at(day * DAY_MS, part(reference, "town", name)));
    }
    for (day, parts) in [(32, 3), (33, 2), (52, 0)] {
        m.apply(&at(day * DAY_MS, Command::Tick));
        assert_eq!(m.view().count_parts().count(), parts, "day {day}");
    }
    m.assert_consistent();
}

#[test]
fn full_location_leaves_room_for_expected_deliveries() {
    let mut m = stocked();
    let mut accepted = |location: &str| {
        let is_taken = |number: &u64| {
            let reference = Some(format!("{location} {number}"));
            let mut sheet = BookStock::new(StockReason::Received, reference, StockFact::default());
            sheet.lines.insert((1, Some(location.into())), StockChange::Delta(1));
            sheet.booking = Booking::Expected(());
            refusal(m.run(Command::BookStock(sheet))).is_none()
        };
        (0..70).filter(is_taken).count()
    };
    assert_eq!([accepted("town"), accepted("van")], [64, 16]);
}
