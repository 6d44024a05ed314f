//! Access tokens and their scopes.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A permission of a token. Each one includes `read`, and `admin` includes all.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Scope {
    /// Read items, orders, changes, status and metrics.
    Read,
    /// Place and change orders and reservations.
    Order,
    /// Change items, prices and stock.
    Stock,
    /// Manage members, tokens, policy and backups, and erase customers.
    Admin,
}

impl Scope {
    /// All scopes of this version.
    pub const ALL: &[Self] = &[Self::Read, Self::Order, Self::Stock, Self::Admin];

    /// The name in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Order => "order",
            Self::Stock => "stock",
            Self::Admin => "admin",
        }
    }

    /// The scope with a name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|scope| scope.as_str() == name)
    }

    /// Whether this scope allows all that another one allows.
    pub fn includes(self, other: Self) -> bool {
        self == other || self == Self::Admin || other == Self::Read
    }
}

/// `POST /v1/tokens`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CreateToken {
    /// A unique name, which the audit log shows: letters, digits, `-` and `_`.
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub name: String,
    /// Its permissions.
    #[cfg_attr(feature = "openapi", schema(min_items = 1))]
    pub scopes: Vec<Scope>,
}

impl CreateToken {
    /// The longest name, in bytes.
    pub const NAME_BYTES_MAX: usize = 64;

    /// A request for a token.
    pub fn new(name: impl Into<String>, scopes: Vec<Scope>) -> Self {
        Self { name: name.into(), scopes }
    }
}

/// The reply to a [`CreateToken`].
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CreatedToken {
    /// Its name.
    pub name: String,
    /// The value for `Authorization: Bearer`. The store cannot show it again.
    pub secret: String,
}

impl CreatedToken {
    #[doc(hidden)]
    pub fn new(name: String, secret: String) -> Self {
        Self { name, secret }
    }
}

impl fmt::Debug for CreatedToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CreatedToken").field("name", &self.name).finish_non_exhaustive()
    }
}

/// A token without its secret.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Token {
    /// Its name.
    pub name: String,
    /// Its permissions.
    pub scopes: Vec<Scope>,
    /// The time of its creation, RFC 3339 UTC.
    pub created_at: String,
}

impl Token {
    #[doc(hidden)]
    pub fn new(name: String, scopes: Vec<Scope>, created_at: String) -> Self {
        Self { name, scopes, created_at }
    }
}

/// `GET /v1/tokens`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Tokens {
    /// All tokens, by name.
    pub tokens: Vec<Token>,
}

impl Tokens {
    #[doc(hidden)]
    pub fn new(tokens: Vec<Token>) -> Self {
        Self { tokens }
    }
}

/// `GET /v1/identity`: the client, as the store sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Identity {
    /// The name of its token; null if it has no valid one, and the store requires none.
    pub name: Option<String>,
    /// All scopes that it has, also the included ones.
    pub scopes: Vec<Scope>,
}

impl Identity {
    #[doc(hidden)]
    pub fn new(name: Option<String>, granted: &[Scope]) -> Self {
        let has = |scope: &Scope| granted.iter().any(|granted| granted.includes(*scope));
        Self { name, scopes: Scope::ALL.iter().copied().filter(has).collect() }
    }
}
