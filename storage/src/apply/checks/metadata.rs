//! Patches of metadata, and its limits.

use crate::model::{METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch, Rejection};

/// The metadata after a patch; `None` without one. `Some(None)` removes all entries.
pub(crate) fn patched_metadata(
    before: &Metadata,
    patch: Option<&Option<MetadataPatch>>,
) -> Result<Option<Metadata>, Rejection> {
    let metadata = match patch {
        None => return Ok(None),
        Some(None) => Metadata::default(),
        Some(Some(patch)) => before.patched(patch),
    };
    checked_metadata(metadata).map(Some)
}

/// Refuses metadata that has grown beyond its limits.
pub(crate) fn checked_metadata(metadata: Metadata) -> Result<Metadata, Rejection> {
    let (entries, bytes) = (metadata.len(), metadata.bytes());
    match entries <= METADATA_ENTRIES_MAX && bytes <= METADATA_BYTES_MAX {
        true => Ok(metadata),
        false => Err(Rejection::MetadataTooLarge { entries: entries as u64, bytes: bytes as u64 }),
    }
}
