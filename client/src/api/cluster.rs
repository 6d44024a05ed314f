//! The change feed, the cluster, its policy and its verification.

use serde::{Deserialize, Serialize};

/// `GET /v1/cluster`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Cluster))]
#[non_exhaustive]
pub struct ClusterStatus {
    /// The cluster's id, generated at bootstrap.
    pub cluster_id: String,
    /// Name of the leader, if one is known.
    pub leader: Option<String>,
    /// The Raft term.
    pub term: u64,
    /// Whether maintenance is on, as far as the answering member has applied the log.
    #[serde(default)]
    pub maintenance: bool,
    /// The feature level in force: the features that members may use.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub level: u8,
    /// The highest level that every member supports, as far as the leader knows. Above `level`
    /// until the leader raises it.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub available_level: u8,
    /// All members.
    pub members: Vec<Member>,
    /// Conditions that need an operator: another cluster of the same name, a member that has lost
    /// log entries, addresses that the cluster does not know.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// The measurements of each member.
    #[serde(default)]
    pub health: Vec<MemberHealth>,
    /// The archive of the log. Missing without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub archive: Option<ArchiveStatus>,
}

/// How far the archive of the log reaches, as the leader has reported it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ArchiveStatus {
    /// The time of the newest write that a restore can reach; null before the first base backup.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub restorable_time: Option<String>,
    /// The log index of that write.
    pub restorable_index: Option<u64>,
    /// The writes of at most this many milliseconds are missing in the archive.
    pub lag_ms: u64,
}

/// A member, as the answering member measures it every second. All values are null if it is down
/// or did not reply to the last call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MemberHealth {
    /// The Raft node id.
    pub id: u64,
    /// The duration of a call to it, in microseconds; null for the answering member itself.
    pub round_trip_us: Option<u64>,
    /// How far its clock is ahead of the members' median, in milliseconds.
    pub clock_offset_ms: Option<i64>,
    /// The space on its disk: `ok`, `low` or `full`.
    pub disk: Option<String>,
    /// Whether an operator has drained or is restarting it.
    pub drained: Option<bool>,
    /// The age of its newest scheduled backup in seconds; null if it has none.
    pub backup_age_s: Option<u64>,
}

impl MemberHealth {
    /// A member without measurements.
    #[doc(hidden)]
    pub fn new(id: u64) -> Self {
        Self {
            id,
            round_trip_us: None,
            clock_offset_ms: None,
            disk: None,
            drained: None,
            backup_age_s: None,
        }
    }
}

/// `POST /v1/cluster/level`, and its reply.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FeatureLevel {
    /// The level to raise the cluster to; if left out, the highest that the replying member
    /// supports. In the reply, the level in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 255))]
    pub level: Option<u8>,
}

impl FeatureLevel {
    /// A level, or `None` for the highest one.
    pub fn new(level: Option<u8>) -> Self {
        Self { level }
    }
}

/// A member of a `Cluster`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Member {
    /// The member's name.
    pub name: String,
    /// The Raft node id. A member that has lost its disk rejoins with a new id.
    pub id: u64,
    /// `catalog`, `order`: the requests that the facade sends to it.
    pub roles: Vec<String>,
    /// `voter` or `learner`.
    pub kind: String,
    /// Address of the REST API, `host:port`.
    pub api: String,
    /// Address for other members, `host:port`.
    pub peer: String,
    /// Whether the leader has heard from it within the failure window.
    pub up: bool,
    /// Milliseconds since the leader last heard from it; null if it never did or there is no
    /// leader.
    pub last_heard_ms: Option<u64>,
    /// The newest log index that it has, as far as the leader knows.
    pub applied_index: Option<u64>,
    /// Entries that it lags behind the leader's log.
    pub lag: Option<u64>,
    /// The version of its program, if known.
    pub version: Option<String>,
}

/// `POST /v1/cluster/members`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct MemberChange {
    /// The change.
    pub action: MemberAction,
    /// The name of the member, or its id.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 64))]
    pub member: String,
    /// Accept an even number of voters, a member that lags behind, or a role without a member. A
    /// membership without a quorum is always refused.
    #[serde(default)]
    pub force: bool,
}

impl MemberChange {
    /// The longest `member`, in bytes.
    pub const MEMBER_BYTES_MAX: usize = 64;

    /// A change without `force`.
    pub fn new(action: MemberAction, member: impl Into<String>) -> Self {
        Self { action, member: member.into(), force: false }
    }
}

/// A change of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberAction {
    /// It leaves the cluster for good, and its process ends.
    Remove,
    /// It becomes a voter.
    Promote,
    /// It becomes a learner, which serves reads and does not vote.
    Demote,
    /// It becomes the leader.
    Transfer,
    /// It gives up leadership, and facades and load balancers avoid it. It still votes.
    Drain,
    /// It is used again after a drain. Refused until it has caught up.
    Resume,
    /// It stops gracefully, and starts the program that is installed now.
    Restart,
}

/// `POST /v1/cluster/maintenance`, and its reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Maintenance {
    /// Whether writes are refused.
    pub on: bool,
}

/// `GET` and `PUT /v1/policy`: the replicated settings. All members use them, whatever their
/// configurations say. A `PUT` replaces all of them. Their version is the ETag.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Policy {
    /// Hours until an idempotency key expires, in log time.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 8760))]
    pub key_retention_hours: u64,
    /// The most idempotency keys that are stored.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100_000_000u64))]
    pub key_limit: u64,
    /// Stock of a sold-out item after a restock.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000_000_000u64))]
    pub restock_quantity: u64,
    /// Seconds between restocks; without it, or with null, there are none.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 86_400))]
    pub restock_interval_s: Option<u64>,
    /// Changes that are retained for the change feed.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100_000_000u64))]
    pub change_history: u64,
    /// Prices that are retained for an item.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 10_000))]
    pub price_history: u64,
    /// The most reservations that are held at the same time.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 10_000_000u64))]
    pub reservation_limit: u64,
    /// Ended reservations that are retained.
    #[cfg_attr(feature = "openapi", schema(maximum = 10_000_000u64))]
    pub reservation_history: u64,
    /// The longest time until a reservation expires, in seconds of log time.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 31_536_000u64))]
    pub reservation_ttl_max_s: u64,
}

/// `GET` and `PUT /v1/policy/currency`: the currency of all amounts in the store.
///
/// It is no field of [`Policy`], because released programs refuse a policy with unknown fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StoreCurrency {
    /// An ISO 4217 code such as `EUR`; null for none.
    #[serde(deserialize_with = "Option::deserialize")]
    #[cfg_attr(feature = "openapi", schema(required = true, pattern = "^[A-Z]{3}$"))]
    pub currency: Option<String>,
}

/// `GET` and `PUT /v1/policy/money`: the currency with its decimals.
///
/// They are no field of [`StoreCurrency`], because released programs refuse unknown fields in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct MoneyPolicy {
    /// An ISO 4217 code such as `EUR`; null for none.
    #[serde(deserialize_with = "Option::deserialize")]
    #[cfg_attr(feature = "openapi", schema(required = true, pattern = "^[A-Z]{3}$"))]
    pub currency: Option<String>,
    /// The decimals of all amounts: 0, 2 or 3. With 3, `price_cents` 1250 means 1.250. Missing
    /// means 2, which is possible only for a currency that usually has two.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 3))]
    pub decimals: Option<u8>,
}

impl StoreCurrency {
    /// A currency, or none.
    pub fn new(currency: Option<String>) -> Self {
        Self { currency }
    }
}

impl MoneyPolicy {
    /// A currency with two decimals, or none.
    pub fn new(currency: Option<String>) -> Self {
        Self { currency, decimals: None }
    }
}

/// `GET /v1/verify`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Verification))]
#[non_exhaustive]
pub struct VerificationReport {
    /// The member that checked itself.
    pub node: String,
    /// The id of its cluster.
    #[serde(default)]
    pub cluster_id: String,
    /// The log index of the checked state.
    pub index: u64,
    /// Whether every check passed.
    pub ok: bool,
    /// The state hash at `index`, as hex. Equal on every replica at the same index.
    pub state_hash: String,
    /// State hashes at fixed earlier indexes, newest last. They compare replicas at different
    /// indexes.
    pub hash_ring: Vec<HashAt>,
    /// The checks.
    pub checks: Vec<Check>,
}

/// The state hash at an index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HashAt {
    /// The log index.
    pub index: u64,
    /// The state hash there, as hex.
    pub hash: String,
}

/// One check of a `Verification`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Check {
    /// The name of the check.
    pub name: String,
    /// Whether it passed.
    pub ok: bool,
    /// The checked number of records, or the differences.
    pub detail: String,
}
