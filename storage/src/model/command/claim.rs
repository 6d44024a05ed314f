//! Idempotency keys in log entries: the hash of the key, and the fingerprint of the request.

use std::{
    fmt,
    sync::{Arc, LazyLock},
};

use blake3::hazmat::{ContextKey, HasherExt, hash_derive_key_context};
use serde::{Deserialize, Serialize};

use crate::{
    disk::{Since, codec},
    model::{
        AmendOrder, Author, BatchOrder, CancelOrder, Command, CreateItem, LogIndex, Metadata,
        PlaceOrderOfBatch, PlaceOrders, ReturnUnits, Sold,
    },
};

/// BLAKE3 of an idempotency key, truncated to 128 bits. The key itself is not stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyHash(#[serde(with = "codec::bytes16")] pub [u8; 16]);

impl fmt::Debug for KeyHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeyHash({:032x})", u128::from_be_bytes(self.0))
    }
}

impl KeyHash {
    /// The same key in the set of a channel.
    fn in_channel(self, channel: &str) -> Self {
        Self(hash16(&KEYS_OF_CHANNELS, &[&self.0, channel.as_bytes()].concat()))
    }
}

/// An idempotency key with the request that uses it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyClaim {
    /// The hash of the key.
    pub key: KeyHash,
    /// BLAKE3 of the request, truncated to 128 bits. The same key with another request is refused.
    #[serde(with = "codec::bytes16")]
    pub fingerprint: [u8; 16],
    /// No attempt of the request has an entry at this log index or before it. If a record of a
    /// later entry may be missing, the key is not taken for a new one.
    #[serde(with = "Since::<7>")]
    pub since: Option<LogIndex>,
    /// Whether a server has generated the key. Its record then displaces no record of a client.
    #[serde(with = "Since::<7>")]
    pub is_generated: bool,
}

impl KeyClaim {
    /// A claim with these hashes, and without the fields that later levels added.
    pub const fn of(key: KeyHash, fingerprint: [u8; 16]) -> Self {
        Self { key, fingerprint, since: None, is_generated: false }
    }

    /// Its key in the set of a channel. Generated keys are random, so they need no such set.
    pub(crate) fn key_in(&self, channel: Option<&Arc<str>>) -> KeyHash {
        match channel {
            Some(channel) if !self.is_generated => self.key.in_channel(channel),
            _ => self.key,
        }
    }

    /// A claim of `key` for `command`.
    pub fn new(key: &str, command: &Command) -> Self {
        Self::of(
            KeyHash(hash16(&KEYS, key.as_bytes())),
            hash16(&REQUESTS, &requested_part(command)),
        )
    }
}

/// The encoded part of a command that the client sent.
fn requested_part(command: &Command) -> Vec<u8> {
    match command {
        // The proposer adds the lines and the index, and below the facts of the sale.
        Command::CancelOrder(CancelOrder { order, reason, .. }) => {
            codec::encode(&Command::CancelOrder(CancelOrder {
                order: *order,
                lines: Vec::new(),
                placed_index: 0,
                reason: reason.clone(),
            }))
        }
        Command::AmendOrder(amend) => {
            let sold = Metadata::default();
            codec::encode(&Command::AmendOrder(AmendOrder { sold, ..amend.clone() }))
        }
        Command::ReturnUnits(returned) => {
            let sold = Sold::default();
            codec::encode(&Command::ReturnUnits(ReturnUnits { sold, ..returned.clone() }))
        }
        // A retry after an upgrade has the fingerprint of its first attempt.
        Command::CreateItem(create) => {
            let create = CreateItem { is_stock_omitted: false, ..create.clone() };
            codec::encode(&Command::CreateItem(create))
        }
        Command::ChangeOrder(change) => {
            codec::encode(change.as_earlier_command().as_ref().unwrap_or(command))
        }
        _ => codec::encode(command),
    }
}

/// The context of a hash: equal input has different hashes in different contexts. Derived once from
/// its name.
type Domain = LazyLock<ContextKey>;

static KEYS: Domain = Domain::new(|| hash_derive_key_context("pygmy idempotency key"));
static REQUESTS: Domain = Domain::new(|| hash_derive_key_context("pygmy request fingerprint"));
static BATCHES: Domain =
    Domain::new(|| hash_derive_key_context("pygmy separate batch fingerprint"));
static KEYS_OF_CHANNELS: Domain =
    Domain::new(|| hash_derive_key_context("pygmy idempotency key of a channel"));
static KEYS_OF_POSITIONS: Domain =
    Domain::new(|| hash_derive_key_context("pygmy idempotency key in a batch"));

fn hash16(domain: &Domain, bytes: &[u8]) -> [u8; 16] {
    let hash = blake3::Hasher::new_from_context_key(domain).update(bytes).finalize();
    let mut cut = [0; 16];
    cut.copy_from_slice(&hash.as_bytes()[..16]);
    cut
}

impl PlaceOrders {
    /// The orders as separate commands, for a batch that is not atomic. Each one has the order's
    /// own key, a key derived from the key of the batch, or none.
    ///
    /// With a key for the batch, the first order has that key. The keys of the others are derived
    /// from it and from their positions. All have the fingerprint of the whole batch, so a retry
    /// replays each order, and another request with the same key is refused as a whole.
    pub fn into_single_orders(self, key: Option<&str>) -> Vec<(Option<KeyClaim>, Command)> {
        let Some(key) = key else {
            let each = self.orders.into_iter();
            return each.map(|one| (one.key, Command::PlaceOrder(one.order))).collect();
        };
        let fingerprint = hash16(&BATCHES, &codec::encode(&self));
        let batch = KeyClaim::of(KeyHash(hash16(&KEYS, key.as_bytes())), fingerprint);
        let each = (0u64..).zip(self.orders).map(|(position, BatchOrder { order, .. })| {
            if position == 0 {
                return (Some(batch), Command::PlaceOrder(order));
            }
            let derived = [key.as_bytes(), &position.to_le_bytes()].concat();
            let derived = KeyHash(hash16(&KEYS_OF_POSITIONS, &derived));
            let claim = KeyClaim { key: derived, ..batch };
            (Some(claim), Command::PlaceOrderOfBatch(PlaceOrderOfBatch { batch, order }))
        });
        each.collect()
    }
}

impl Author {
    /// Gives a confined author keys of its own, so that it cannot replay the request of another.
    /// `apply` does the same for other authors with a channel.
    pub fn confine_keys(&self, key: &mut Option<KeyClaim>, command: &mut Command) {
        let Some(channel) = self.channel.as_deref().filter(|_| self.is_confined) else { return };
        let confine = |claim: &mut KeyClaim| claim.key = claim.key.in_channel(channel);
        key.iter_mut().for_each(confine);
        match command {
            Command::PlaceOrderOfBatch(one) => confine(&mut one.batch),
            Command::PlaceOrders(batch) => {
                batch.orders.iter_mut().flat_map(|one| &mut one.key).for_each(confine)
            }
            _ => {}
        }
    }
}
