//! A segment: consecutive committed entries as one file.
//!
//! The file is a magic number and one sealed, compressed record. Its checksum covers all of it, so
//! a truncated or changed segment is refused before an entry is used.

use std::ops::RangeInclusive;

use openraft::EntryPayload;
use pygmy_storage::{
    Error, Result,
    disk::{
        Packer, Record,
        codec::{self, RECORD_BYTES_MAX},
    },
    model::{LogIndex, Proposal},
};
use serde::{Deserialize, Serialize};

use crate::{member::ClusterId, records::Entries, types::alias::Entry};

const MAGIC: &[u8; 8] = b"PYGMYLG1";
const WHAT: &str = "the segment";

/// No valid file of a segment is longer.
pub const SEGMENT_BYTES_MAX: usize = RECORD_BYTES_MAX;

#[derive(Serialize, Deserialize)]
struct SegmentRecord<'a> {
    cluster: ClusterId,
    state_hash: Option<u128>,
    entries: Entries<'a>,
}

/// At least one entry of a cluster's log, without gaps.
#[derive(Debug)]
pub struct Segment {
    pub(crate) cluster: ClusterId,
    /// The state hash after the last entry. Missing if the writer had applied later ones.
    pub(crate) state_hash: Option<u128>,
    pub(crate) entries: Vec<Entry>,
}

impl Segment {
    /// The bytes of its file.
    pub fn encode(&self) -> Result<Vec<u8>> {
        let Self { cluster, state_hash, ref entries } = *self;
        let record = SegmentRecord { cluster, state_hash, entries: Entries(entries.into()) };
        let Record { level, bytes } = Packer::new()?.pack(&record)?;
        Ok([&MAGIC[..], &codec::seal_body(level, &bytes)].concat())
    }

    /// Checks and decodes a file.
    pub fn decode(file: &[u8]) -> Result<Self> {
        let Some(sealed) = file.strip_prefix(MAGIC) else {
            return Err(Error::corrupt(WHAT, "it does not start with the magic number"));
        };
        let (level, body) = codec::unseal_body(sealed, WHAT)?;
        let SegmentRecord { cluster, state_hash, entries } =
            Record { level, bytes: body.to_vec() }.unpack(WHAT)?;
        let entries = entries.0.into_owned();
        let follows =
            |one: &Entry, next: &Entry| one.log_id.index.checked_add(1) == Some(next.log_id.index);
        match !entries.is_empty() && entries.is_sorted_by(follows) {
            true => Ok(Self { cluster, state_hash, entries }),
            false => Err(Error::corrupt(WHAT, "its entries are not consecutive")),
        }
    }

    /// The cluster of its entries.
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// The indexes of its entries.
    pub fn indexes(&self) -> RangeInclusive<LogIndex> {
        let index = |entry: Option<&Entry>| entry.map_or(0, |entry| entry.log_id.index);
        index(self.entries.first())..=index(self.entries.last())
    }

    /// The proposals of the entries after an index.
    pub fn proposals_after(
        &self,
        index: LogIndex,
    ) -> impl DoubleEndedIterator<Item = Result<Proposal>> {
        let later = self.entries.iter().filter(move |entry| entry.log_id.index > index);
        later.filter_map(|entry| proposal(entry).transpose())
    }
}

pub(super) fn proposal(entry: &Entry) -> Result<Option<Proposal>> {
    match &entry.payload {
        EntryPayload::Normal(data) => Proposal::decode(&data.0).map(Some),
        EntryPayload::Blank | EntryPayload::Membership(_) => Ok(None),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use pygmy_storage::{disk::Level, model::Command};

    use super::*;
    use crate::{
        proposal::EntryData,
        types::alias::{LeaderId, LogId},
    };

    /// Entry `n` has the log time `10 * n`.
    pub(in crate::archive) fn ticks(indexes: impl IntoIterator<Item = u64>) -> Segment {
        let entry = |index: u64| {
            let data = Proposal::encode_parts(index.wrapping_mul(10), None, &Command::Tick);
            let log_id = LogId::new(LeaderId { term: 1, node_id: 2 }, index);
            Entry { log_id, payload: EntryPayload::Normal(EntryData(data.into())) }
        };
        let entries = indexes.into_iter().map(entry).collect();
        Segment { cluster: ClusterId([7; 16]), state_hash: None, entries }
    }

    fn file_of(body: &[u8]) -> Vec<u8> {
        let packed = zstd::bulk::compress(body, 1).unwrap();
        [&MAGIC[..], &codec::seal_body(Level::FIRST, &packed)].concat()
    }

    fn body_of(segment: &Segment) -> Vec<u8> {
        let file = segment.encode().unwrap();
        zstd::decode_all(&file[MAGIC.len() + codec::HEADER_BYTES..]).unwrap()
    }

    #[test]
    fn segment_has_golden_bytes() {
        let body = body_of(&Segment { state_hash: Some(9), ..ticks([5]) });
        assert_eq!(body, [&[7; 16][..], &[1, 9, 1, 1, 2, 5, 1, 4, 1, 50, 0, 17]].concat());
        assert_eq!(Segment::decode(&file_of(&body)).unwrap().indexes(), 5..=5);
    }

    #[test]
    fn damaged_file_is_refused() {
        let file = ticks(1..=40).encode().unwrap();
        assert_eq!(Segment::decode(&file).unwrap().indexes(), 1..=40);
        for at in 0..file.len() {
            assert!(Segment::decode(&file[..at]).unwrap_err().is_damage(), "cut at {at}");
            let mut changed = file.clone();
            changed[at] ^= 1 << (at % 8);
            assert!(Segment::decode(&changed).unwrap_err().is_damage(), "changed at {at}");
        }
        for indexes in [&[][..], &[1, 3], &[2, 2], &[u64::MAX, 0]] {
            let file = ticks(indexes.iter().copied()).encode().unwrap();
            assert!(Segment::decode(&file).unwrap_err().is_damage(), "{indexes:?}");
        }
    }

    /// The checksums are right, so the damage reaches the parser.
    #[test]
    fn damaged_content_yields_error_or_consecutive_entries() {
        let (body, mut refused) = (body_of(&ticks(1..=40)), 0);
        for seed in 0..3000_u64 {
            let mut changed = body.clone();
            let random = codec::hash128(0, &seed.to_le_bytes()).to_le_bytes();
            for change in random.chunks(4).take(1 + usize::from(random[3] % 4)) {
                let at = usize::from(u16::from_le_bytes([change[0], change[1]])) % body.len();
                changed[at] = change[2];
            }
            let Ok(segment) = Segment::decode(&file_of(&changed)) else {
                refused += 1;
                continue;
            };
            assert_eq!(segment.indexes().count(), segment.entries.len(), "seed {seed}");
            segment.proposals_after(0).for_each(drop);
        }
        assert!((500..3000).contains(&refused), "{refused} were refused");
    }
}
