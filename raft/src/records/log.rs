//! The records of votes, log ids, log entries, memberships and snapshot metadata.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::{Encode, HasRecord, InvalidRecord};
use crate::{
    member::{Member, NodeId},
    proposal::EntryData,
    records,
    types::{
        Term,
        alias::{
            Entry, LeaderId, LogId, Membership, Payload, SnapshotMeta, StoredMembership, Vote,
        },
    },
};

#[derive(Serialize, Deserialize)]
pub(crate) struct VoteRecord {
    term: Term,
    candidate: NodeId,
    /// Whether a quorum has granted the vote: the candidate is the leader.
    is_elected: bool,
}

impl HasRecord for Vote {
    type Record<'a> = VoteRecord;

    fn to_record(&self) -> VoteRecord {
        let Self { leader_id: LeaderId { term, node_id }, committed } = *self;
        VoteRecord { term, candidate: node_id, is_elected: committed }
    }

    fn from_record(record: VoteRecord) -> Result<Self, InvalidRecord> {
        let leader_id = LeaderId { term: record.term, node_id: record.candidate };
        Ok(Self { leader_id, committed: record.is_elected })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LogIdRecord {
    term: Term,
    leader: NodeId,
    index: u64,
}

impl HasRecord for LogId {
    type Record<'a> = LogIdRecord;

    fn to_record(&self) -> LogIdRecord {
        let Self { leader_id: LeaderId { term, node_id }, index } = *self;
        LogIdRecord { term, leader: node_id, index }
    }

    fn from_record(record: LogIdRecord) -> Result<Self, InvalidRecord> {
        let leader_id = LeaderId { term: record.term, node_id: record.leader };
        Ok(Self { leader_id, index: record.index })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct EntryRecord<D> {
    log_id: LogIdRecord,
    payload: PayloadRecord<D>,
}

#[derive(Serialize, Deserialize)]
enum PayloadRecord<D> {
    /// The first entry of a leader.
    Blank,
    Proposal(D),
    Membership(MembershipRecord),
}

impl HasRecord for Entry {
    type Record<'a> = EntryRecord<Cow<'a, EntryData>>;

    fn to_record(&self) -> Self::Record<'_> {
        let payload = match &self.payload {
            Payload::Blank => PayloadRecord::Blank,
            Payload::Normal(data) => PayloadRecord::Proposal(Cow::Borrowed(data)),
            Payload::Membership(membership) => PayloadRecord::Membership(membership.to_record()),
        };
        EntryRecord { log_id: self.log_id.to_record(), payload }
    }

    fn from_record(record: Self::Record<'_>) -> Result<Self, InvalidRecord> {
        record.into_entry(Cow::into_owned)
    }
}

impl<D> EntryRecord<D> {
    fn data(&self) -> Option<&D> {
        match &self.payload {
            PayloadRecord::Proposal(data) => Some(data),
            PayloadRecord::Blank | PayloadRecord::Membership(_) => None,
        }
    }

    fn into_entry(self, convert: impl FnOnce(D) -> EntryData) -> Result<Entry, InvalidRecord> {
        let payload = match self.payload {
            PayloadRecord::Blank => Payload::Blank,
            PayloadRecord::Proposal(data) => Payload::Normal(convert(data)),
            PayloadRecord::Membership(record) => {
                Payload::Membership(Membership::from_record(record)?)
            }
        };
        Ok(Entry { log_id: LogId::from_record(self.log_id)?, payload })
    }
}

/// The data of an entry, within the input unless that is a stream.
#[derive(Deserialize)]
struct BorrowedData<'a>(#[serde(borrow)] Cow<'a, [u8]>);

/// A sequence of entries. When it is decoded, the data of all entries shares one allocation.
pub(crate) struct Entries<'a>(pub(crate) Cow<'a, [Entry]>);

impl Serialize for Entries<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(self.0.iter().map(Encode))
    }
}

impl<'de> Deserialize<'de> for Entries<'_> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let records = Vec::<EntryRecord<BorrowedData<'de>>>::deserialize(from)?;
        let parts = || records.iter().filter_map(EntryRecord::data);
        let mut all = Vec::with_capacity(parts().map(|data| data.0.len()).sum());
        parts().for_each(|data| all.extend_from_slice(&data.0));
        let (mut all, mut entries) = (Bytes::from(all), Vec::with_capacity(records.len()));
        for record in records {
            let entry = record.into_entry(|data| EntryData(all.split_to(data.0.len())));
            entries.push(entry.map_err(de::Error::custom)?);
        }
        Ok(Self(entries.into()))
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct MembershipRecord {
    /// One set of voters, or two in a joint configuration. Empty before the bootstrap.
    voters: Vec<BTreeSet<NodeId>>,
    /// Voters and learners.
    members: BTreeMap<NodeId, Arc<Member>>,
}

impl HasRecord for Membership {
    type Record<'a> = MembershipRecord;

    fn to_record(&self) -> MembershipRecord {
        let members = self.nodes().map(|(id, member)| (*id, member.clone())).collect();
        MembershipRecord { voters: self.get_joint_config().clone(), members }
    }

    /// Refuses an empty set of voters, and a voter that is no member.
    fn from_record(record: MembershipRecord) -> Result<Self, InvalidRecord> {
        if record.voters.iter().any(BTreeSet::is_empty) {
            return Err(InvalidRecord("invalid membership: a set of voters is empty".to_owned()));
        }
        Self::new(record.voters, record.members)
            .map_err(|error| InvalidRecord(format!("invalid membership: {error}")))
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct StoredMembershipRecord {
    /// The entry that has the membership.
    #[serde(with = "records")]
    log_id: Option<LogId>,
    membership: MembershipRecord,
}

impl HasRecord for StoredMembership {
    type Record<'a> = StoredMembershipRecord;

    fn to_record(&self) -> StoredMembershipRecord {
        StoredMembershipRecord { log_id: *self.log_id(), membership: self.membership().to_record() }
    }

    fn from_record(record: StoredMembershipRecord) -> Result<Self, InvalidRecord> {
        Ok(Self::new(record.log_id, Membership::from_record(record.membership)?))
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct SnapshotMetaRecord {
    #[serde(with = "records")]
    last_log_id: Option<LogId>,
    membership: StoredMembershipRecord,
    /// Written empty, and ignored. Released versions expect it.
    unused: String,
}

impl HasRecord for SnapshotMeta {
    type Record<'a> = SnapshotMetaRecord;

    fn to_record(&self) -> SnapshotMetaRecord {
        let Self { last_log_id, last_membership } = self;
        let membership = last_membership.to_record();
        SnapshotMetaRecord { last_log_id: *last_log_id, membership, unused: String::new() }
    }

    fn from_record(record: SnapshotMetaRecord) -> Result<Self, InvalidRecord> {
        let last_membership = StoredMembership::from_record(record.membership)?;
        Ok(Self { last_log_id: record.last_log_id, last_membership })
    }
}

#[cfg(test)]
mod tests {
    use pygmy_storage::disk::codec;

    use super::*;

    #[test]
    fn decoded_entries_share_one_allocation() {
        let log_id = LogId::new(LeaderId { term: 1, node_id: 1 }, 1);
        let normal = |data: &'static str| Payload::Normal(EntryData(data.into()));
        let entries = [normal("one"), Payload::Blank, normal("three")]
            .map(|payload| Entry { log_id, payload });
        let bytes = codec::encode(&Entries(entries[..].into()));
        let decoded = codec::decode::<Entries<'_>>(&bytes, "entries").unwrap();
        assert_eq!(codec::encode(&decoded), bytes);
        let (Payload::Normal(first), Payload::Normal(last)) =
            (&decoded.0[0].payload, &decoded.0[2].payload)
        else {
            panic!("both have data")
        };
        assert_eq!(first.0.as_ptr_range().end, last.0.as_ptr());
    }

    #[test]
    fn conversions_do_not_copy_data_of_entry() {
        let log_id = LogId::new(LeaderId { term: 1, node_id: 1 }, 1);
        let data = EntryData(Bytes::from(vec![7; 100]));
        let address = data.0.as_ptr();
        let entry = Entry { log_id, payload: Payload::Normal(data) };
        let record = entry.to_record();
        assert!(matches!(record.payload, PayloadRecord::Proposal(Cow::Borrowed(_))));
        let again = Entry::from_record(record).unwrap();
        assert!(matches!(again.payload, Payload::Normal(data) if data.0.as_ptr() == address));
    }
}
