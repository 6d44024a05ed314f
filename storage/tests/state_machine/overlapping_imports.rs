//! Imports of orders that share numbers, sales or refunds with earlier ones.

use pygmy_storage::{
    disk::codec,
    model::{
        ChangeOrder, EntryKind, LineName, OrderChange, OrderCharge, PastChange, PastOrder,
        PastRefusal, RefundAmounts, Rejection,
    },
    query::Searches,
};
use rand::{RngExt, SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;

use super::{
    past_orders::{DAY_MS, NOW_MS, change, counts, import, past, rows, with},
    *,
};

const HOUR_MS: u64 = DAY_MS / 24;
const SOLD_MS: u64 = 9 * DAY_MS;

/// A return of one unit, as a file without the sale has it.
fn note(number: u64, at_ms: u64) -> PastOrder {
    let (mut note, mut refund) = (past(number, at_ms), change(at_ms, 1));
    refund.refund = RefundAmounts::new(Some(500), None);
    (note.lines[0].quantity, note.lines[0].unit_price_cents) = (1, 0);
    note.is_credit_note = true;
    with(note, &[refund])
}

fn amount(at_ms: u64, cents: u64) -> PastChange {
    let mut change = PastChange::default();
    (change.at_ms, change.refund) = (at_ms, RefundAmounts::new(Some(cents), None));
    change
}

fn refund_by_hand(m: &mut Machine) {
    let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(500), None));
    let by_hand = OrderChange::Return { lines, restock: false, refund, reason: None };
    m.run(Command::ChangeOrder(ChangeOrder::new(1, None, by_hand)));
}

/// Imports an order as a node does: with the result of its own search.
fn verdict(m: &mut Machine, order: PastOrder) -> Result<u32, PastRefusal> {
    let mut orders = [order];
    Searches::default().search(&m.view(), &mut orders).unwrap();
    let mut outcome = import(m, &orders);
    outcome.refusals.pop().map_or(Ok(outcome.created), |(_, refusal)| Err(refusal))
}

#[test]
fn credit_note_lowers_what_its_sale_can_refund() {
    let mut m = Machine::latest();
    import(&mut m, &[past(1, SOLD_MS), past(2, SOLD_MS)]);
    let returned = with(past(1, SOLD_MS), &[change(40 * DAY_MS, 2)]);
    assert_eq!(verdict(&mut m, returned), Ok(1));
    m.age_orders();

    let mut refund = |order, cents| {
        let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(cents), None));
        let by_hand = OrderChange::Return { lines, restock: false, refund, reason: None };
        m.run(Command::ChangeOrder(ChangeOrder::new(order, None, by_hand)))
    };
    let too_high = Rejection::RefundTooHigh { refund_cents: 1000, left_cents: 500 };
    assert_eq!(refund(1, 1000), Outcome::Rejected(too_high));
    assert!(matches!(refund(2, 1000), Outcome::OrderChanged(_)));

    let cancel = OrderChange::Cancel { refund: RefundAmounts::default(), reason: None };
    m.run(Command::ChangeOrder(ChangeOrder::new(1, None, cancel)));
    let journal = rows(&m.view(), 0..u64::MAX, 100);
    let of_sale = journal.iter().filter(|row| row.1 == 1).map(|row| row.3);
    assert_eq!(of_sale.collect::<Vec<_>>(), [1500, 500]);
}

/// Each sale has 3 units. Of the first one 2 were returned, and the second one was cancelled.
#[test]
fn credit_note_lowers_what_its_sale_can_return() {
    let mut m = Machine::latest();
    import(&mut m, &[past(1, SOLD_MS), past(2, SOLD_MS)]);
    for (number, units) in [(1, 2), (2, 0)] {
        let later = with(past(number, SOLD_MS), &[change(40 * DAY_MS, units)]);
        assert_eq!(verdict(&mut m, later), Ok(1));
    }

    let mut take_back = |order, units| {
        let (lines, refund) = (vec![(LineName::Position(0), units)], RefundAmounts::default());
        let goods = OrderChange::Return { lines, restock: true, refund, reason: None };
        m.run(Command::ChangeOrder(ChangeOrder::new(order, None, goods)))
    };
    let left = |outcome| match outcome {
        Outcome::Rejected(Rejection::LineNotReturnable { left, .. }) => left,
        other => panic!("{other:?}"),
    };
    assert_eq!([left(take_back(1, 2)), left(take_back(2, 1))], [1, 0]);
    assert!(matches!(take_back(1, 1), Outcome::OrderChanged(_)));
}

#[test]
fn only_same_sale_is_skipped() {
    use PastRefusal::{Differs, Resembles};
    let sale = |later_ms, item, customer: &str| {
        let mut order = past(1, SOLD_MS + later_ms);
        (order.lines[0].item, order.customer) = (Some(item), Some(customer.to_owned()));
        order
    };
    for (order, expected) in [
        (sale(59_000, 1, "ada"), [Ok(0), Ok(0)]),
        (sale(0, 2, "ada"), [Err(Differs(1)), Err(Differs(1))]),
        (sale(0, 1, "bob"), [Err(Differs(1)), Err(Differs(1))]),
        (sale(2 * HOUR_MS, 1, "ada"), [Ok(0), Err(Differs(1))]),
        (sale(2 * HOUR_MS, 2, "ada"), [Err(Resembles(1)), Ok(1)]),
        (sale(17 * HOUR_MS, 2, "bob"), [Ok(1), Ok(1)]),
        (sale(DAY_MS, 1, "ada"), [Err(Resembles(1)), Ok(1)]),
        (sale(2 * DAY_MS, 1, "ada"), [Ok(1), Ok(1)]),
    ] {
        let found = [false, true].map(|numbers_repeat| {
            let (mut m, mut order) = (Machine::latest(), order.clone());
            order.numbers_repeat = numbers_repeat;
            import(&mut m, &[sale(0, 1, "ada")]);
            verdict(&mut m, order)
        });
        assert_eq!(found, expected, "{order:?}");
    }
}

#[test]
fn doubtful_refund_is_refused() {
    let sale = |refunds: &[PastChange]| with(past(1, SOLD_MS), refunds);
    let (early, late) = (amount(SOLD_MS, 400), amount(20 * DAY_MS, 1000));
    let mut discounted = sale(&[]);
    discounted.charge = Some(OrderCharge { discount_cents: 500, ..OrderCharge::default() });
    for (stored, order) in [
        // A shop that exports the sum of all refunds so far.
        (vec![sale(std::slice::from_ref(&early))], sale(std::slice::from_ref(&late))),
        (vec![sale(&[]), sale(std::slice::from_ref(&late))], sale(&[early])),
        (vec![sale(&[late])], note(1, 20 * DAY_MS)),
        (vec![note(1, SOLD_MS)], note(1, SOLD_MS + HOUR_MS)),
        (vec![discounted.clone()], note(1, SOLD_MS + HOUR_MS)),
        (vec![note(1, SOLD_MS + HOUR_MS)], discounted),
        // One of the files has no dates of refunds.
        (vec![sale(&[amount(SOLD_MS, 500)])], note(1, 50 * DAY_MS)),
        (vec![note(1, 50 * DAY_MS)], sale(&[change(SOLD_MS, 0)])),
        (vec![sale(&[change(SOLD_MS, 1)])], note(1, 50 * DAY_MS)),
        (vec![note(1, 50 * DAY_MS)], sale(&[change(SOLD_MS, 1)])),
        // The money of a cancellation is paid on another day.
        (vec![sale(&[change(60 * DAY_MS, 0)])], note(1, 50 * DAY_MS)),
        (vec![sale(&[]), sale(&[change(40 * DAY_MS, 0)])], note(1, 50 * DAY_MS)),
        (vec![note(1, 50 * DAY_MS)], sale(&[change(40 * DAY_MS, 0)])),
        // A file without this sale has booked its return on a later one with the number.
        (
            vec![with(past(1, 15 * DAY_MS), &[amount(20 * DAY_MS, 500)])],
            sale(&[change(20 * DAY_MS, 1)]),
        ),
    ] {
        let mut m = Machine::latest();
        assert_eq!(import(&mut m, &stored).refused, 0);
        m.age_orders();
        assert_eq!(verdict(&mut m, order), Err(PastRefusal::MayBeRefunded(stored.len() as u64)));
    }
}

/// A replica that packs the stored order before it applies the import is offered that order again.
#[test]
fn refund_of_other_sale_is_booked_by_each_replica() {
    for (is_packed, units) in [(false, 1), (true, 1), (true, 0)] {
        let sale = |placed_ms| [with(past(1, placed_ms), &[change(20 * DAY_MS, units)])];
        let (mut m, mut later) = (Machine::latest(), sale(15 * DAY_MS));
        import(&mut m, &sale(SOLD_MS));
        Searches::default().search(&m.view(), &mut later).unwrap();
        if is_packed {
            m.age_orders();
        }
        let refunds = import(&mut m, &later).sums.unwrap()[0].refunds;
        assert_eq!(refunds.cents, if units == 0 { 1500 } else { 500 });
    }
}

#[test]
fn titles_tell_sale_without_skus_apart() {
    let sale = |later_ms, sku: Option<&str>, title: &str| {
        let mut order = past(1, SOLD_MS + later_ms);
        (order.lines[0].sku, order.lines[0].title) = (sku.map(Into::into), Some(title.into()));
        order
    };
    let mut m = Machine::latest();
    import(&mut m, &[sale(0, Some("A"), "Cap")]);
    assert_eq!(verdict(&mut m, sale(HOUR_MS, None, "Cap")), Ok(0));
    assert_eq!(verdict(&mut m, sale(HOUR_MS, None, "Mug")), Err(PastRefusal::Resembles(1)));
}

#[test]
fn own_export_is_refused_until_lost_refund_is_recorded() {
    let (mut m, mut searches) = (Machine::latest(), Searches::default());
    import(&mut m, &[past(1, SOLD_MS)]);
    let mut exported = with(past(1, SOLD_MS), &[amount(20 * DAY_MS, 500)]);
    (exported.number, exported.exported_index) = ("1".into(), m.state().applied());
    let mut refusals = |m: &mut Machine| {
        let mut orders = [exported.clone()];
        searches.search(&m.view(), &mut orders).unwrap();
        let outcome = import(m, &orders);
        assert_eq!(outcome.created, 0);
        outcome.refusals
    };
    assert_eq!(refusals(&mut m), [(0, PastRefusal::Differs(1))]);
    refund_by_hand(&mut m);
    assert_eq!(refusals(&mut m), []);
}

#[test]
fn other_reading_of_rows_books_nothing_twice() {
    let (mut m, mut taxed) = (Machine::latest(), with(past(1, SOLD_MS), &[change(20 * DAY_MS, 1)]));
    taxed.charge = Some(OrderCharge { tax_cents: 300, ..OrderCharge::default() });
    import(&mut m, &[taxed.clone()]);
    assert_eq!(verdict(&mut m, note(1, 20 * DAY_MS)), Ok(0), "the return without its tax");
    let mut timed = with(taxed, &[change(20 * DAY_MS + 15 * HOUR_MS, 1)]);
    (timed.placed_ms, timed.date_alone_ms) = (SOLD_MS + 17 * HOUR_MS, Some(SOLD_MS));
    assert_eq!(verdict(&mut m, timed), Ok(0), "with the times of day");
    let mut half = past(1, SOLD_MS + DAY_MS);
    (half.numbers_repeat, half.namesakes) = (true, vec![(SOLD_MS, 300)]);
    assert_eq!(verdict(&mut m, half), Err(PastRefusal::Differs(1)), "as two orders");
}

#[test]
fn refund_by_clerk_is_not_imported_again() {
    let mut m = Machine::latest();
    import(&mut m, &[past(1, SOLD_MS)]);
    refund_by_hand(&mut m);
    m.age_orders();
    assert_eq!(verdict(&mut m, past(1, SOLD_MS)), Ok(0));
    let returned = with(past(1, SOLD_MS), &[change(20 * DAY_MS, 1)]);
    assert_eq!(verdict(&mut m, returned), Err(PastRefusal::MayBeRefunded(1)));
}

#[test]
fn other_time_zone_adds_no_refund() {
    let file = |ms| [with(past(1, ms), &[change(ms + 5 * DAY_MS, 1)]), note(2, ms + DAY_MS)];
    let mut m = Machine::latest();
    import(&mut m, &file(SOLD_MS));
    assert_eq!(counts(&import(&mut m, &file(SOLD_MS - 2 * HOUR_MS))), [0, 2, 0]);
}

#[test]
fn search_from_below_level_is_repeated() {
    let (mut m, mut orders) = (Machine::memory(), [note(1, 20 * DAY_MS)]);
    m.run(Command::RaiseLevel(Level::new(12)));
    import(&mut m, &[with(past(1, SOLD_MS), &[change(20 * DAY_MS, 1)])]);
    // The log of that level is replayed by its own rule.
    let old_rule = import(&mut m, &[past(1, SOLD_MS)]);
    assert_eq!((old_rule.refusals, old_rule.sums), (vec![(0, PastRefusal::Differs(1))], None));
    m.age_orders();
    Searches::default().search(&m.view(), &mut orders).unwrap();
    m.run(Command::RaiseLevel(Level::new(13)));
    assert_eq!(counts(&import(&mut m, &orders)), [0, 1, 0]);
}

/// The pieces meet packed chunks, restarts, and searches that another import has overtaken.
#[test]
fn overlapping_pieces_book_each_row_once() {
    for seed in 0..4 {
        let (mut m, mut random) = (Machine::latest(), ChaCha8Rng::seed_from_u64(seed));
        let mut orders = Vec::new();
        for number in 0..200 {
            let mut day = random.random_range(1..60);
            let mut order = past(number, day * DAY_MS);
            for units in [1, 1, 0] {
                day += random.random_range(2..12);
                order.refunds.extend(random.random_bool(0.5).then(|| change(day * DAY_MS, units)));
            }
            orders.push(order);
        }
        let piece = |days: std::ops::Range<u64>| -> Vec<PastOrder> {
            let has = |ms: u64| days.contains(&(ms / DAY_MS));
            let of_order = |(number, order): (u64, &PastOrder)| {
                let refunds = order.refunds.iter().filter(|one| has(one.at_ms)).cloned();
                if has(order.placed_ms) {
                    return vec![with(order.clone(), &refunds.collect::<Vec<_>>())];
                }
                refunds
                    .filter(|one| !one.is_cancellation)
                    .map(|one| note(number, one.at_ms))
                    .collect()
            };
            (0..).zip(&orders).flat_map(of_order).collect()
        };
        let mut pieces = [0..20, 10..40, 30..55, 15..70, 50..100, 0..100].map(piece);
        pieces.shuffle(&mut random);
        let mut net_cents = 0;
        for pair in pieces.chunks_mut(2) {
            Searches::default().search(&m.view(), &mut pair[1]).unwrap();
            for piece in pair {
                let outcome = import(&mut m, piece);
                assert_eq!(outcome.refusals, [], "{seed}");
                for sums in outcome.sums.unwrap() {
                    net_cents += i128::from(sums.sales.cents) - i128::from(sums.refunds.cents);
                }
            }
            m.age_orders();
            m = m.restarted();
        }
        let mut whole = Machine::latest();
        let sums = import(&mut whole, &orders).sums.unwrap()[0];
        let [found, expected] = [&m, &whole].map(|m| {
            let rows = rows(&m.view(), 0..NOW_MS, 1000).into_iter();
            let mut rows: Vec<_> =
                rows.map(|row| (row.0, row.2 == EntryKind::Sale, row.3)).collect();
            rows.sort_unstable();
            rows
        });
        assert_eq!(found, expected, "{seed}");
        assert_eq!(net_cents, i128::from(sums.sales.cents - sums.refunds.cents));
        m.assert_consistent();
    }
}

#[test]
fn records_of_overlaps_have_golden_bytes() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(13)));
    import(&mut m, &[with(past(1, 5), &[change(6, 1)])]);
    let mut orders = vec![with(past(1, 5), &[change(6, 1), change(DAY_MS, 0)]), past(1, DAY_MS)];
    (orders[0].numbers_repeat, orders[0].date_alone_ms) = (true, Some(1));
    orders[0].namesakes = vec![(DAY_MS, 1500)];
    Searches::default().search(&m.view(), &mut orders).unwrap();
    let command = Command::ImportOrders(orders);
    let outcome = m.run(command.clone());
    let hash = format!("{:032x}", m.state().state_hash());
    let golden = [
        "0d2002024e3100050000010101000003fbf40100000000000000000000020600010001000000fc00\
         5c260501000000000101000102010505fbdc050000000000010506fbf40100010001010101fc005c\
         2605fbdc05024e3100fc005c26050000010101000003fbf401000000000000000000000001010001\
         01010505fbdc050000000000000000",
        "0d130201000101010701010101000000fbe80300",
        "899f95316c622ce42d1d1df1e5b5ecad",
    ];
    assert_eq!([hex(codec::seal(&command)), hex(codec::seal(&outcome)), hash], golden);
}
