//! What a shop is told about the stock and about its orders, in random histories.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_storage::{
    apply::{ApplyState, apply},
    model::{
        Author, ChannelCall, ChannelOrder, Command, ItemFlags, NewCodes, Outcome, PatchItem,
        Policy, Proposal, Rejection,
    },
    packed::CHUNK_ROWS,
    query::{Orderable, StockCursor, View},
    state::Effects,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{
    Machine,
    channel_orders::{hold, put_with_sku, report},
    random_commands::{KINDS, SETS_POLICY, Step, of_branches, propose},
};

/// SKUs, a code, a barcode in two forms, and a text that no item ever has.
const TEXTS: [&str; 10] = [
    "SKU 0",
    "SKU 1",
    "SKU 2",
    "SKU 3",
    "SKU 4",
    "SKU 5",
    "supplier 7",
    "036000291452",
    "0036000291452",
    "unknown",
];
const CHANNEL: &str = "channel 0";

fn of_channel(name: &str) -> Author {
    Author { channel: Some(name.into()), ..Author::default() }
}

fn proposal(m: &Machine, mut command: Command, author: Author) -> Proposal {
    m.view().search_facts(std::slice::from_mut(&mut command), &author).unwrap();
    Proposal { stamp_ms: m.state().log_time_ms(), key: None, command, author }
}

fn run_as(m: &mut Machine, channel: &str, command: Command) -> Outcome {
    m.apply(&proposal(m, command, of_channel(channel))).outcome
}

fn hold_of(reference: String, text: &str, units: u64) -> Command {
    let call = ChannelCall::Hold { lines: vec![(text.to_owned(), units)], ttl_ms: 500 };
    Command::ChannelOrder(ChannelOrder::new(reference, call))
}

/// Whether a new hold gets these units. The machine stays as it is.
fn is_granted(m: &Machine, text: &str, units: u64) -> bool {
    let asked = proposal(m, hold_of("new".to_owned(), text, units), Author::default());
    let mut copy = ApplyState::new(m.state().clone());
    match apply(&mut copy, m.view().index() + 1, &asked, &mut Effects::default()).outcome {
        Outcome::Reservation(_) => true,
        Outcome::Rejected(
            Rejection::OutOfStock { .. }
            | Rejection::NotForSale { .. }
            | Rejection::CustomerLimit { .. }
            | Rejection::UnknownSku { .. }
            | Rejection::Lines { .. },
        ) => false,
        other => panic!("{other:?}"),
    }
}

fn asked(view: &View, texts: &[String]) -> BTreeMap<String, Orderable> {
    texts.iter().cloned().zip(view.state.orderable(texts, &Some(CHANNEL.into()))).collect()
}

/// The units of an item in the holds of [`CHANNEL`], from all reservations.
fn held(view: &View, item: u64) -> u64 {
    let all = (1..=view.state.reservation_count()).filter_map(|id| view.reservation(id));
    let own = all.filter(|row| {
        row.is_stock_only && row.ended.is_none() && row.source.channel.as_deref() == Some(CHANNEL)
    });
    let lines = own.flat_map(|row| &row.lines);
    lines.filter(|line| line.item == item && !line.is_untracked).map(|line| line.quantity).sum()
}

/// A shop's copy of the stock.
#[derive(Default)]
struct Mirror {
    lines: BTreeMap<String, Orderable>,
    cursor: Option<StockCursor>,
}

impl Mirror {
    /// Returns whether further pages follow.
    fn read_page(&mut self, view: &View, limit: usize) -> bool {
        let page = view.stock_page(self.cursor, limit).unwrap();
        self.lines.extend(asked(view, &Vec::from_iter(page.texts)));
        self.cursor = Some(page.next);
        page.has_more
    }

    fn catch_up(&mut self, view: &View, limit: usize) {
        while self.read_page(view, limit) {}
    }
}

fn random_step(m: &mut Machine, random: &mut ChaCha8Rng) {
    let [item, units] = [(); 2].map(|()| random.random_range(1..6u64));
    let text = TEXTS[random.random_range(0..TEXTS.len())];
    let command = match random.random_range(0..12) {
        0 => of_branches(item, units, random),
        1 => {
            let codes = Some(NewCodes::Only(vec![text.to_owned()]));
            let flags = ItemFlags::new(Some(units > 1), Some(units != 2));
            Command::PatchItem(PatchItem {
                id: item,
                codes,
                flags,
                takes: true,
                ..Default::default()
            })
        }
        2 => put_with_sku(item, units * 4),
        3 | 4 => hold_of(format!("own:{}", random.random_range(0..9)), text, units),
        _ => {
            let kind = random.random_range(0..KINDS);
            let mut step = Step::plain(kind, item, units, random.random_range(0..20));
            step.wait_ms = random.random_range(0..30);
            let proposed = propose(m, step);
            // Maintenance and the limits of the store refuse a hold whatever its goods are.
            let is_barrier = match &proposed.command {
                Command::SetStockPolicy(policy) => policy.open_order_limit < 1000,
                other => kind == SETS_POLICY || matches!(other, Command::SetMaintenance(_)),
            };
            if !is_barrier {
                m.apply(&proposed);
            }
            return;
        }
    };
    run_as(m, CHANNEL, command);
}

#[test]
fn stock_is_judged_like_a_hold() {
    let texts = TEXTS.map(str::to_owned);
    let mut kinds = BTreeMap::<_, u32>::new();
    for seed in 0..12 {
        let (mut m, mut random) = (Machine::latest(), ChaCha8Rng::seed_from_u64(seed));
        let mut mirror = Mirror::default();
        for step in 0..200 {
            random_step(&mut m, &mut random);
            let view = m.view();
            let now = asked(&view, &texts);
            for (text, found) in &now {
                let (most, place) = (found.max_quantity.min(1000), (seed, step, text, found));
                assert!(most == 0 || is_granted(&m, text, most), "{place:?}");
                assert!(most == 1000 || !is_granted(&m, text, most + 1), "{place:?}");
                assert_eq!(found.held, found.item.map_or(0, |id| held(&view, id)), "{place:?}");
                let kind = (found.item.is_some(), most.cmp(&found.available), found.held > 0);
                *kinds.entry(kind).or_default() += 1;
            }
            if mirror.read_page(&view, 2) {
                continue;
            }
            for (text, found) in now {
                let copy = mirror.lines.get(&text).cloned().unwrap_or_default();
                assert_eq!(copy, found, "{seed} {step} {text}");
            }
        }
        m.assert_consistent();
    }
    // Unknown texts; and known ones with less, as much and more than is available, held or not.
    assert_eq!(kinds.len(), 7, "{kinds:?}");
}

/// Old holds are in a list, and the newest are searched.
#[test]
fn held_units_count_old_and_new_holds() {
    let mut m = Machine::latest();
    m.run(put_with_sku(1, 1000));
    for number in 0..400 {
        let channel = if number % 4 == 0 { "other" } else { CHANNEL };
        run_as(&mut m, channel, hold(number, &[(1, [2, 0, 0])].into()));
    }
    run_as(&mut m, CHANNEL, hold(1, &BTreeMap::new()));
    run_as(&mut m, CHANNEL, report(2, 1, &[(1, [1, 0, 0])].into(), false));
    let m = m.restarted();
    assert_eq!(asked(&m.view(), &["SKU 1".to_owned()])["SKU 1"].held, 300 * 2 - 3);
    m.assert_consistent();
}

#[test]
fn mirror_survives_packed_and_pruned_changes() {
    for change_history in [1_000_000, 1] {
        let mut m = Machine::latest();
        m.run(Command::SetPolicy(Policy { change_history, ..m.state().policy().clone() }));
        (1..=5).for_each(|item| drop(m.run(put_with_sku(item, 9))));
        let mut mirror = Mirror::default();
        mirror.catch_up(&m.view(), 2);
        m.run(put_with_sku(2, 0));
        (0..6 * CHUNK_ROWS).for_each(|units| drop(m.run(put_with_sku(4, units))));
        m.checkpoint();
        assert_eq!(m.state().changes_complete_after() > 10, change_history == 1);
        mirror.catch_up(&m.view(), 2);
        let available = Vec::from_iter(mirror.lines.values().map(|line| line.available));
        assert_eq!(available, [9, 0, 9, 6 * CHUNK_ROWS - 1, 9]);
    }
}

/// A full chunk is read in a condensed form, also from its middle and across pages.
#[test]
fn mirror_learns_lost_texts_from_full_chunks() {
    let mut m = Machine::latest();
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut mirrors = [1, 2, 100].map(|limit| (limit, Mirror::default()));
    let texts = TEXTS.map(str::to_owned);
    for round in 0..12 {
        let goal = m.state().change_count() + random.random_range(100..2 * CHUNK_ROWS);
        (0..30).for_each(|_| random_step(&mut m, &mut random));
        for units in 0..goal.saturating_sub(m.state().change_count()) {
            m.run(put_with_sku(6 + units % 3, units));
        }
        if round % 2 == 0 {
            m.checkpoint();
        }
        let view = m.view();
        for (limit, mirror) in &mut mirrors {
            mirror.catch_up(&view, *limit);
            for (text, found) in asked(&view, &texts) {
                let copy = mirror.lines.get(&text).cloned().unwrap_or_default();
                assert_eq!(copy, found, "{round} {limit} {text}");
            }
        }
    }
    assert!(m.state().change_count() > 8 * CHUNK_ROWS);
}

/// The references of a channel's orders that have changed after a log index.
fn changed(view: &View, channel: &str, index: u64) -> Vec<Arc<str>> {
    let (mut found, mut after) = (Vec::new(), Some(0));
    while let Some(last) = after {
        let page = view.changed_channel_orders(&of_channel(channel), index, last, 7).unwrap();
        found.extend(page.rows.iter().map(|row| Arc::from(row.reference().unwrap())));
        after = page.next_after;
    }
    found
}

#[test]
fn changed_orders_are_found_in_memory_and_on_disk() {
    let mut m = Machine::latest();
    m.run(put_with_sku(1, 10_000));
    let channel_of = |number: u64| if number.is_multiple_of(3) { CHANNEL } else { "other" };
    let send = |m: &mut Machine, number: u64, revision: u64, units: [u64; 3]| {
        let command = report(number, revision, &[(1, units)].into(), false);
        assert!(matches!(run_as(m, channel_of(number), command), Outcome::Amended(_)));
    };
    for number in 0..600 {
        send(&mut m, number, 1, [2, if number == 30 { 0 } else { 2 }, 0]);
    }
    let before = m.view().index();
    for number in [30, 31, 300, 597] {
        send(&mut m, number, 2, [2, 1, 1]);
    }
    send(&mut m, 303, 2, [2, 2, 1]);
    for _ in 0..2 {
        let (view, all) = (m.view(), (0..600).step_by(3));
        let named = |number: u64| Arc::from(format!("shop:{number}"));
        assert_eq!(changed(&view, CHANNEL, 0), Vec::from_iter(all.map(named)));
        assert_eq!(changed(&view, CHANNEL, before), [30, 300, 303, 597].map(named));
        assert_eq!(changed(&view, CHANNEL, view.index()), []);
        m.age_orders();
        m = m.restarted();
    }
}
