//! The keys by which filters and indexes find the rows with an item or a text.

use super::ItemId;
use crate::disk::codec;

/// The key of an item in the filter of a chunk's summary.
pub fn item_key(item: ItemId) -> u64 {
    codec::hash64(1, &item.to_le_bytes())
}

/// The key of a customer in the filter of a chunk's summary.
pub fn customer_key(customer: &str) -> u64 {
    codec::hash64(2, customer.as_bytes())
}

/// The key of a client's reference in the filter of a chunk's summary.
pub fn reference_key(reference: &str) -> u64 {
    codec::hash64(3, reference.as_bytes())
}

/// The key of a label in filters and indexes.
pub(crate) fn label_key(label: &str) -> u64 {
    codec::hash64(4, label.as_bytes())
}
