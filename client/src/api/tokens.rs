//! Access tokens and their scopes.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A permission of a token. `order` and `stock` include `read`, and `admin` includes all. The
/// narrow ones, from `catalog` on, do not include `read`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Read items and their prices, and follow their changes.
    Catalog,
    /// Read items, reserve, confirm and place orders at the prices of the catalog.
    Checkout,
    /// Read status and metrics.
    Monitoring,
    /// Download backups.
    Backup,
    /// Read items, and see and change the reservations and orders of one channel.
    Channel,
    /// Read items, add codes to them, and move and put aside the goods of one location.
    Clerk,
    /// Like `Channel`, and create items, add codes to them and change their stock.
    Shop,
    /// Like `Clerk`, and see and hand over the orders of that location, with its ledger and sales.
    Branch,
}

/// Released clients that were generated from the document refuse further values of `Scope`, so the
/// narrow ones have a schema and fields of their own.
#[cfg(feature = "openapi")]
mod schema {
    use utoipa::{
        PartialSchema, ToSchema,
        openapi::{ObjectBuilder, RefOr, Schema, Type},
    };

    use super::Scope;

    pub(super) struct NarrowScope;

    fn names(is_narrow: bool, description: &str) -> RefOr<Schema> {
        let listed = Scope::ALL.iter().filter(|scope| !scope.has_own_field());
        let scopes = listed.filter(|scope| scope.is_narrow() == is_narrow);
        let schema = ObjectBuilder::new().schema_type(Type::String).description(Some(description));
        schema.enum_values(Some(scopes.map(|scope| scope.as_str()))).into()
    }

    impl PartialSchema for Scope {
        fn schema() -> RefOr<Schema> {
            names(false, "A permission. Each one includes `read`, and `admin` includes all.")
        }
    }

    impl PartialSchema for NarrowScope {
        fn schema() -> RefOr<Schema> {
            names(true, "A permission for single routes, without `read`.")
        }
    }

    impl ToSchema for Scope {}
    impl ToSchema for NarrowScope {}
}

impl Scope {
    /// All scopes of this version.
    pub const ALL: &[Self] = &[
        Self::Read,
        Self::Order,
        Self::Stock,
        Self::Admin,
        Self::Catalog,
        Self::Checkout,
        Self::Monitoring,
        Self::Backup,
        Self::Channel,
        Self::Clerk,
        Self::Shop,
        Self::Branch,
    ];

    /// The name in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Order => "order",
            Self::Stock => "stock",
            Self::Admin => "admin",
            Self::Catalog => "catalog",
            Self::Checkout => "checkout",
            Self::Monitoring => "monitoring",
            Self::Backup => "backup",
            Self::Channel => "channel",
            Self::Clerk => "clerk",
            Self::Shop => "shop",
            Self::Branch => "branch",
        }
    }

    /// The scope with a name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|scope| scope.as_str() == name)
    }

    /// Whether this scope allows all that another one allows.
    pub fn includes(self, other: Self) -> bool {
        self == other
            || self == Self::Admin
            || match other {
                Self::Read | Self::Monitoring => !self.is_narrow(),
                Self::Catalog => {
                    !self.is_narrow() || matches!(self, Self::Checkout) || self.has_own_field()
                }
                Self::Checkout => self == Self::Order,
                Self::Channel => matches!(self, Self::Order | Self::Shop),
                Self::Clerk => self == Self::Branch,
                Self::Order
                | Self::Stock
                | Self::Admin
                | Self::Backup
                | Self::Shop
                | Self::Branch => false,
            }
    }

    /// Whether it allows single routes. The API lists these apart, because released programs refuse
    /// a scope that they do not know.
    pub fn is_narrow(self) -> bool {
        !matches!(self, Self::Read | Self::Order | Self::Stock | Self::Admin)
    }

    /// Released programs refuse these names in both lists.
    fn has_own_field(self) -> bool {
        matches!(self, Self::Channel | Self::Clerk | Self::Shop | Self::Branch)
    }
}

/// The wide scopes, the narrow ones, and which of those with fields of their own there are.
fn divide(all: Vec<Scope>) -> (Vec<Scope>, Vec<Scope>, [bool; 4]) {
    let listed = all.iter().filter(|scope| !scope.has_own_field());
    let (narrow, wide) = listed.partition(|scope| scope.is_narrow());
    // A program may ask for all scopes that its client knows.
    let has = |scope| all.contains(&scope) && !all.contains(&Scope::Admin);
    let [clerk, shop, branch] = [Scope::Clerk, Scope::Shop, Scope::Branch].map(has);
    (wide, narrow, [all.contains(&Scope::Channel), clerk, shop, branch])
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
    /// Its permissions. It needs one here or in `narrow_scopes`.
    #[serde(default)]
    pub scopes: Vec<Scope>,
    /// Its narrow scopes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<schema::NarrowScope>))]
    pub narrow_scopes: Vec<Scope>,
    /// Seconds until it expires; without it, never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 315_360_000))]
    pub ttl_seconds: Option<u64>,
    /// The channel of the reservations and orders that it makes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub channel: Option<String>,
    /// Whether it has the scope `channel`, for the sales of its channel only.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub channel_only: bool,
    /// The location of its facts that name none, or `any` for no location. In a store with several
    /// locations, a token with the scope `order`, `channel` or `shop` needs one of the two.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// Whether it has the scope `clerk`, for the goods of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clerk: bool,
    /// Whether it has the scope `shop`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shop: bool,
    /// Whether it has the scope `branch`, for the goods and the orders of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub branch: bool,
    /// The address under which a device reaches the web pages, such as `https://stock.example`.
    /// With it, the reply has a link that signs one device in, and its secret allows nothing else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = r"^https?://[A-Za-z0-9._:\[\]-]{1,200}/?$"))]
    pub sign_in_url: Option<String>,
}

impl CreateToken {
    /// The longest `ttl_seconds`: ten years.
    pub const TTL_SECONDS_MAX: u64 = 3650 * 86_400;

    /// The time in which a link for signing in can be used: a day.
    pub const LINK_TTL_SECONDS: u64 = 86_400;

    /// The `location` of a token that belongs to none.
    pub const ANY_LOCATION: &str = "any";

    /// The longest name, in bytes.
    pub const NAME_BYTES_MAX: usize = 64;

    /// A request for a token.
    pub fn new(name: impl Into<String>, scopes: Vec<Scope>) -> Self {
        let (scopes, narrow_scopes, [channel_only, clerk, shop, branch]) = divide(scopes);
        Self {
            name: name.into(),
            scopes,
            narrow_scopes,
            ttl_seconds: None,
            channel: None,
            location: None,
            channel_only,
            clerk,
            shop,
            branch,
            sign_in_url: None,
        }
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
    /// With `sign_in_url`: the link that signs one device in, within 24 hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// That link as a QR code: a text for each row, with `1` for a dark square and `0` for a light
    /// one. Draw it with a light margin of four squares.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub qr_code: Vec<String>,
}

impl CreatedToken {
    #[doc(hidden)]
    pub fn new(name: String, secret: String) -> Self {
        Self { name, secret, ..Self::default() }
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
    /// Its permissions, without the narrow ones.
    pub scopes: Vec<Scope>,
    /// The time of its creation, RFC 3339 UTC.
    pub created_at: String,
    /// Its narrow scopes; missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<schema::NarrowScope>))]
    pub narrow_scopes: Vec<Scope>,
    /// The time at which it expires, RFC 3339 UTC; missing for never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
    /// The channel of the reservations and orders that it makes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// Whether it has the scope `channel`, for the sales of its channel only.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub channel_only: bool,
    /// The location of its facts that name none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Whether it has the scope `clerk`, for the goods of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clerk: bool,
    /// Whether it has the scope `shop`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shop: bool,
    /// Whether it has the scope `branch`, for the goods and the orders of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub branch: bool,
    /// While its link for signing in is unused: the end of that link, RFC 3339 UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_expires_at: Option<String>,
}

impl Token {
    #[doc(hidden)]
    pub fn new(name: String, scopes: Vec<Scope>, created_at: String) -> Self {
        let (scopes, narrow_scopes, [channel_only, clerk, shop, branch]) = divide(scopes);
        Self {
            name,
            scopes,
            created_at,
            narrow_scopes,
            channel_only,
            clerk,
            shop,
            branch,
            ..Self::default()
        }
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
    /// All scopes that it has, also the included ones, without the narrow ones.
    pub scopes: Vec<Scope>,
    /// The narrow scopes that its other scopes do not include; missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<schema::NarrowScope>))]
    pub narrow_scopes: Vec<Scope>,
    /// The time at which it expires, RFC 3339 UTC; missing for never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
    /// The channel of the reservations and orders that it makes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// Whether it has the scope `channel`, for the sales of its channel only.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub channel_only: bool,
    /// The location of its facts that name none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Whether it has the scope `clerk`, for the goods of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clerk: bool,
    /// Whether it has the scope `shop`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shop: bool,
    /// Whether it has the scope `branch`, for the goods and the orders of its location.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub branch: bool,
    /// Whether the secret is that of a link, which allows only `POST /v1/sign-in`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sign_in: bool,
}

impl Identity {
    #[doc(hidden)]
    pub fn new(name: Option<String>, granted: &[Scope]) -> Self {
        let includes = |all: &[Scope], scope: Scope| all.iter().any(|one| one.includes(scope));
        let held = || Scope::ALL.iter().copied().filter(|scope| includes(granted, *scope));
        let scopes: Vec<_> = held().filter(|scope| !scope.is_narrow()).collect();
        let (_, narrow_scopes, [channel_only, clerk, shop, branch]) =
            divide(held().filter(|scope| !includes(&scopes, *scope)).collect());
        Self { name, scopes, narrow_scopes, channel_only, clerk, shop, branch, ..Self::default() }
    }
}
