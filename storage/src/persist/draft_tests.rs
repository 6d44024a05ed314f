//! Records in the [draft forms](crate::disk::draft) pass through all layers.

use std::sync::Arc;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::{
    apply::{ApplyState, apply},
    disk::{Level, Packer, Record, draft},
    model::{Command, Order, PastChange, PastLine, PastOrder, Proposal, RefundAmounts},
    packed::Chunk,
    state::{Effects, Meta, State},
};

fn at_level(level: u8) -> State {
    let mut state = State::default();
    state.cluster.raise_level(Level::new(level));
    state
}

/// Its numbers are small, because those are easiest to take for a tag or a length.
fn random_order(random: &mut ChaCha8Rng) -> PastOrder {
    let mut small = || random.random_range(0..4u64);
    let some = |number: u64| number.checked_sub(1);
    let text = |number| some(number).map(|length| (0..=length).map(|_| 'a').collect());
    let lines = (0..=small() / 3).map(|_| PastLine {
        item: some(small()),
        sku: text(small()),
        title: text(small()),
        quantity: small() + 1,
        unit_price_cents: small(),
        tax_cents: some(small()),
        ..PastLine::default()
    });
    let lines = lines.collect();
    let refunds = (0..small()).map(|place| PastChange {
        at_ms: place,
        is_cancellation: place == 2,
        lines: (0..small() / 2).map(|_| (0, 1)).collect(),
        refund: RefundAmounts::new(some(small()), None),
        reason: text(small()),
    });
    let refunds = refunds.collect();
    let (number, customer, label) = (small().to_string(), text(small()), text(small()));
    PastOrder { number, lines, refunds, customer, label, is_draft: true, ..Default::default() }
}

#[test]
fn imports_of_draft_are_never_misread() {
    let (mut random, mut packer) = (ChaCha8Rng::seed_from_u64(1), Packer::new().unwrap());
    let mut imported = 0;
    for case in 0..20_000 {
        let orders = (0..=case % 3).map(|_| random_order(&mut random)).collect();
        let entry = Proposal {
            stamp_ms: 9,
            key: None,
            command: Command::ImportOrders(orders),
            author: Default::default(),
        };
        assert_eq!(Proposal::decode(&entry.encode()).unwrap(), entry);

        let mut target = ApplyState::new(at_level(9));
        apply(&mut target, 1, &entry, &mut Effects::default());
        let chunk = target.state.orders.sales().chunk(0);
        imported += chunk.rows.len();
        // As the first build has packed it, and as the next checkpoint does.
        for record in [draft::with(9, || packer.pack(&chunk)), packer.pack(&chunk)] {
            let read: Chunk<Arc<Order>> = record.unwrap().unpack("it").unwrap();
            assert_eq!(read.rows, chunk.rows);
        }
    }
    assert!(imported > 10_000, "{imported}");
}

#[test]
fn meta_of_draft_loses_only_earlier_hashes() {
    let meta = Meta::of(&at_level(10));
    let with_ring = Meta { ring: vec![(1024, 7)], ..meta.clone() };
    assert_eq!(Meta::read(&draft::with(10, || Record::of(&with_ring)), "it").unwrap(), meta);
    assert_eq!(Meta::read(&Record::of(&with_ring), "it").unwrap(), with_ring);
}
