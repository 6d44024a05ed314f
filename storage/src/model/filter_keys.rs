//! The keys by which filters and indexes find the rows with an item or a text.

use super::{
    ItemId,
    erased_reference::{Hashes, StandIn},
};
use crate::disk::codec;

/// The key of an item in the filter of a chunk's summary.
pub fn item_key(item: ItemId) -> u64 {
    codec::hash64(1, &item.to_le_bytes())
}

/// The key of a customer in the filter of a chunk's summary.
pub(crate) fn customer_key(customer: &str) -> u64 {
    codec::hash64(2, customer.as_bytes())
}

/// The key of a client's reference in the filter of a chunk's summary.
pub fn reference_key(reference: &str) -> u64 {
    StandIn::parse(reference)
        .map_or_else(|| Hashes::for_filters(reference), |it| it.hashes.in_filters)
}

/// The key of a label in filters and indexes.
pub(crate) fn label_key(label: &str) -> u64 {
    codec::hash64(4, label.as_bytes())
}

/// Two keys of a reference. A filter has both by chance once in a million times, so a search for a
/// thousand references still reads few chunks.
pub(crate) fn reference_keys(reference: &str) -> [u64; 2] {
    [reference_key(reference), codec::hash64(16, reference.as_bytes())]
}

/// The hash of a reference in the index.
pub(crate) fn reference_hash(reference: &str) -> u64 {
    StandIn::parse(reference).map_or_else(|| Hashes::for_index(reference), |it| it.hashes.in_index)
}

/// The same for the ledger, whose summaries keep the hashes of [spellings](super::spelling) in
/// memory. Among a million of them, one search in 4,000 reads a chunk in vain.
pub(crate) fn spelling_hash(spelling: &str) -> u32 {
    (Hashes::for_index(spelling) & 0xffff_ffff) as u32
}

/// The further hash that all parts of a reference share.
pub(crate) fn parts_hash(spelling: &str) -> u32 {
    !spelling_hash(spelling)
}

pub(crate) fn actor_key(actor: &str) -> u64 {
    codec::hash64(17, actor.as_bytes())
}

pub(crate) fn channel_key(channel: &str) -> u64 {
    codec::hash64(18, channel.as_bytes())
}

pub(crate) fn location_key(location: &str) -> u64 {
    codec::hash64(19, location.as_bytes())
}

/// The key of the rows of the ledger that an item has at a location.
pub(crate) fn shelf_key(item: ItemId, location: &str) -> u64 {
    codec::hash64(23, &(item ^ location_key(location)).to_le_bytes())
}

/// The number by which a customer knows an order: `1050` of the reference `web:1050`.
pub fn shop_number(reference: &str) -> Option<&str> {
    reference.rsplit_once(':').map(|(_, number)| number)
}

/// The key of a [`shop_number`] in the filter of a chunk's summary.
pub(crate) fn shop_number_key(number: &str) -> u64 {
    codec::hash64(25, number.as_bytes())
}

/// Rows that a listing would otherwise search among all those of channel orders.
#[derive(Clone, Copy)]
pub(crate) enum RareRow {
    /// An order that is a sale in the journal of its log time.
    JournalSale,
    /// A movement of an item, other than a sale or its shipment.
    NoSale(ItemId),
    /// A row of a deleted item.
    Deletion,
    /// Units that were written off.
    Loss,
}

impl RareRow {
    pub(crate) fn key(self) -> u64 {
        match self {
            Self::JournalSale => codec::hash64(20, &[]),
            Self::NoSale(item) => codec::hash64(21, &item.to_le_bytes()),
            Self::Deletion => codec::hash64(22, &[]),
            Self::Loss => codec::hash64(26, &[]),
        }
    }
}
