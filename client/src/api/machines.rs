//! The machines of a cluster that `pygmy cluster init` has set up, and their join tokens.

use serde::{Deserialize, Serialize};

/// What a machine is in its cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MachineRole {
    /// It has the data, the cluster secret and the key of the authority.
    Member,
    /// It has a certificate for clients, and a token with the scope `read`.
    #[default]
    Facade,
}

impl MachineRole {
    /// The name in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Facade => "facade",
        }
    }
}

/// `GET /v1/cluster/machines`, and the reply to each change of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Machines {
    /// The fingerprint of the authority: the BLAKE3 hash of its certificate, in hexadecimal.
    pub authority: String,
    /// The number of completed rotations of the cluster secret.
    pub rotations: u64,
    /// Whether a rotation is requested or running.
    pub rotating: bool,
    /// All machines, by name.
    pub machines: Vec<Machine>,
    /// The join tokens that can be used, oldest first.
    pub join_tokens: Vec<JoinToken>,
}

/// One of [`Machines`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Machine {
    /// Its name.
    pub name: String,
    /// What it is.
    pub role: MachineRole,
    /// The name of its access token.
    pub token: String,
    /// Whether it has completed its join.
    pub joined: bool,
    /// Whether it has the newest state of the cluster secret; null for a facade.
    pub has_secret: Option<bool>,
    /// Its host names and IP addresses; missing for a member that has not started yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
}

/// A join token without its secret.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JoinToken {
    /// The first eight digits of the hash of its secret.
    pub id: String,
    /// What a machine becomes with it.
    pub role: MachineRole,
    /// The number of machines that can still join with it.
    pub uses_left: u32,
    /// The time of its expiry, RFC 3339 UTC.
    pub expires_at: String,
}

/// `POST /v1/cluster/join-tokens`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewJoinToken {
    /// The BLAKE3 hash of a random secret, in hexadecimal. The caller keeps the secret.
    #[cfg_attr(feature = "openapi", schema(pattern = "^[0-9a-f]{64}$"))]
    pub secret_hash: String,
    /// What a machine becomes with it.
    pub role: MachineRole,
    /// The number of machines that can join with it.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100))]
    pub uses: u32,
    /// The time until it expires.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 2_592_000))]
    pub ttl_seconds: u64,
}

impl NewJoinToken {
    /// The most uses of a token.
    pub const USES_MAX: u32 = 100;
    /// The longest life of a token: 30 days.
    pub const TTL_SECONDS_MAX: u64 = 2_592_000;

    /// A token for one machine, which expires in three hours.
    pub fn new(secret_hash: impl Into<String>, role: MachineRole) -> Self {
        Self { secret_hash: secret_hash.into(), role, uses: 1, ttl_seconds: 3 * 3600 }
    }
}
