//! The draft forms of feature levels 9 and 10.
//!
//! The first builds of these two levels wrote records without some fields that the level has now.
//! Both forms have the same number in front. So a record that cannot be decoded is decoded once
//! more, without the fields that are marked [`Late`]. Its checksum has ruled out damage before.
//!
//! Serde's derives pass no context, so the current draft belongs to the thread.

use std::cell::Cell;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Level, Since};
use crate::Result;

/// The levels that have a draft. No other one may get one.
const LEVELS: [u8; 2] = [9, 10];

thread_local! {
    static DRAFT: Cell<Option<u8>> = const { Cell::new(None) };
}

/// Encodes or decodes in the draft form of a level.
pub(crate) fn with<T>(level: u8, work: impl FnOnce() -> T) -> T {
    let before = DRAFT.replace(Some(level));
    let value = work();
    DRAFT.set(before);
    value
}

/// Whether the current encoding or decoding has the draft form of a level.
pub(crate) fn is_current<const LEVEL: u8>() -> bool {
    DRAFT.get() == Some(LEVEL)
}

/// Decodes a record in the form of its level, or else in the draft of that form.
pub(crate) fn read<T>(level: Level, decode: impl Fn() -> Result<T>) -> Result<T> {
    let decoded = decode();
    if decoded.is_err() && LEVELS.contains(&level.number()) {
        return with(level.number(), decode).or(decoded);
    }
    decoded
}

/// Like [`Since`], for a field that the draft of its level lacks.
pub(crate) struct Late<const LEVEL: u8>;

impl<const LEVEL: u8> Late<LEVEL> {
    pub(crate) fn serialize<T, S>(value: &T, to: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize + Default + PartialEq,
        S: Serializer,
    {
        match is_current::<LEVEL>() {
            true => to.serialize_unit(),
            false => Since::<LEVEL>::serialize(value, to),
        }
    }

    pub(crate) fn deserialize<'de, T, D>(from: D) -> Result<T, D::Error>
    where
        T: Deserialize<'de> + Default,
        D: Deserializer<'de>,
    {
        match is_current::<LEVEL>() {
            true => Ok(T::default()),
            false => Since::<LEVEL>::deserialize(from),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rand::{Rng, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::{
        apply::{ApplyState, Effects, apply},
        disk::{Packer, Record},
        model::{Command, Order, PastChange, PastLine, PastOrder, Proposal, RefundAmounts},
        packed::Chunk,
        persist::checkpoint::Meta,
        state::State,
    };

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
            let entry = Proposal { stamp_ms: 9, key: None, command: Command::ImportOrders(orders) };
            assert_eq!(Proposal::decode(&entry.encode()).unwrap(), entry);

            let mut target = ApplyState::new(State { level: Level::new(9), ..State::default() });
            apply(&mut target, 1, &entry, &mut Effects::default());
            let chunk = target.state.orders.chunk(0);
            imported += chunk.rows.len();
            // As the first build has packed it, and as the next checkpoint does.
            for record in [with(9, || packer.pack(&chunk)), packer.pack(&chunk)] {
                let read: Chunk<Arc<Order>> = record.unwrap().unpack("it").unwrap();
                assert_eq!(read.rows, chunk.rows);
            }
        }
        assert!(imported > 10_000, "{imported}");
    }

    #[test]
    fn meta_of_draft_loses_only_earlier_hashes() {
        let meta = Meta::of(&State { level: Level::new(10), ..State::default() });
        let with_ring = Meta { ring: vec![(1024, 7)], ..meta.clone() };
        assert_eq!(Meta::read(&with(10, || Record::of(&with_ring)), "it").unwrap(), meta);
        assert_eq!(Meta::read(&Record::of(&with_ring), "it").unwrap(), with_ring);
    }
}
