//! Records of the state database and of the log, in the forms of all feature levels.

use std::{fmt::Debug, sync::Arc};

use pygmy_raft::{identity::Identity, member::ClusterId};
use pygmy_storage::{
    disk::{Level, Record, codec},
    model::{
        Amendment, Applied, Cancellation, ChangeRow, Changes, Item, KeyRecord, LedgerRow, Order,
        PriceHistory, PriceSpan, Proposal, Reservation, StockReason,
    },
    packed::{Chunk, Summary},
    state::ItemPage,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{sample::Sample, split_case, with_case};

type Check = fn(Level, &[u8]) -> bool;

const KINDS: [Check; 13] = [
    proposal,
    is_stable::<Applied>,
    is_stable::<ItemPage>,
    is_stable::<Chunk<Arc<Order>>>,
    is_stable::<Chunk<Arc<LedgerRow>>>,
    is_stable::<Chunk<Arc<Cancellation>>>,
    is_stable::<Chunk<KeyRecord>>,
    is_stable::<Chunk<ChangeRow>>,
    is_stable::<Vec<Arc<Reservation>>>,
    is_stable::<Summary>,
    is_stable::<Identity>,
    unpacked,
    is_stable::<Vec<Arc<Amendment>>>,
];

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let Sample { view, entries } = Sample::new();
    let mut seeds = Vec::new();
    for (proposal, applied) in &entries {
        seeds.push(seed(0, proposal));
        seeds.push(seed(1, applied));
    }
    let items: Vec<Arc<Item>> = view.items(None, None, 10).rows;
    let spans = vec![PriceSpan { price_cents: 1, from_ms: 2, index: 3 }];
    let prices = vec![(1, Arc::new(PriceHistory { spans }))];
    seeds.push(seed(2, &ItemPage { items, prices, deleted: Vec::new() }));
    let orders = (1..=view.state.order_count())
        .map(|id| view.order(id).expect("the order is in memory").expect("the order exists"));
    let orders = Chunk { first: 0, rows: orders.collect() };
    seeds.push(seed(3, &orders));
    let row = LedgerRow {
        item: 1,
        delta: -5,
        reason: StockReason::Count,
        reference: Some("count".into()),
        index: 3,
        at_ms: 4,
        order: Some(1),
        counted: None,
        shelf: None,
        other_location: None,
        takes_back: false,
        note: None,
        is_left_out: false,
        source: Default::default(),
    };
    seeds.push(seed(4, &Chunk { first: 1024, rows: vec![Arc::new(row)] }));
    let cancellation = view.cancellation(2).expect("the cancellation is in memory");
    let cancellation = cancellation.expect("the order is cancelled");
    seeds.push(seed(5, &Chunk { first: 0, rows: vec![cancellation] }));
    let keys = entries.iter().filter_map(|(proposal, applied)| {
        let claim = proposal.key?;
        let Applied { outcome, index, .. } = applied.clone();
        let at_ms = proposal.stamp_ms;
        Some(KeyRecord { key: claim.key, fingerprint: claim.fingerprint, outcome, index, at_ms })
    });
    seeds.push(seed(6, &Chunk { first: 0, rows: keys.collect() }));
    if let Ok(Changes::Page(page)) = view.changes(0, 100) {
        seeds.push(seed(
            7,
            &Chunk { first: 0, rows: page.changes.iter().map(|row| row.change).collect() },
        ));
    }
    let reservations: Vec<_> = (1..=3).filter_map(|id| view.reservation(id).cloned()).collect();
    seeds.push(seed(8, &reservations));
    seeds.push(seed(9, &Summary::of(&orders)));
    let (name, cluster) = ("node1".to_owned(), ClusterId([7; 16]));
    seeds.push(seed(10, &Identity { name, node_id: 1, cluster, level: Level::LATEST }));
    let packed = codec::Packer::new().and_then(|mut packer| packer.pack(&orders));
    seeds.push(record_seed(11, &packed.expect("the compressor works")));
    let amendments: Vec<_> = (1..=3).filter_map(|id| view.state.amendment(id).cloned()).collect();
    seeds.push(seed(12, &amendments));
    seeds
}

fn seed<T: Serialize>(kind: u8, value: &T) -> Vec<u8> {
    record_seed(kind, &Record::of(value))
}

fn record_seed(kind: u8, record: &Record) -> Vec<u8> {
    // Cases are numbered from 0 and levels from 1.
    with_case(kind, with_case(record.level.number() - 1, &record.bytes))
}

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((kind, rest)) = split_case(input, KINDS.len()) else { return false };
    let levels = usize::from(Level::LATEST.number());
    let Some((level, body)) = split_case(rest, levels) else { return false };
    let level = u8::try_from(level + 1).expect("a level is below 256");
    KINDS[kind](Level::new(level), body)
}

/// Whether a body can be decoded. Then the value must be equal after it was encoded and decoded
/// again.
fn is_stable<T: Serialize + DeserializeOwned + PartialEq + Debug>(
    level: Level,
    body: &[u8],
) -> bool {
    let Ok(value) = codec::decode_form::<T>(level, body, "a record") else { return false };
    let again: T = Record::of(&value).decode("a record").expect("an encoded value can be decoded");
    assert_eq!(again, value);
    true
}

/// Like [`is_stable`] for a log entry, which begins with its level.
fn proposal(level: Level, body: &[u8]) -> bool {
    let entry = [&[level.number()], body].concat();
    let Ok(proposal) = Proposal::decode(&entry) else { return false };
    // A proposal that names a feature level unknown to this build is refused.
    if let Ok(again) = Proposal::decode(&proposal.encode()) {
        assert_eq!(again, proposal);
    }
    true
}

/// Whether a compressed chunk can be decoded.
fn unpacked(level: Level, body: &[u8]) -> bool {
    Record { level, bytes: body.to_vec() }.unpack::<Chunk<Arc<Order>>>("a chunk").is_ok()
}
