//! Schemas of the replies that are built without a type: health checks and the legacy API.

#![expect(dead_code, reason = "utoipa derives schemas from these types; no value is created")]

use std::collections::BTreeMap;

use serde_json::Value;
use utoipa::ToSchema;

/// `GET /search/{topic}/`: item numbers by title.
#[derive(ToSchema)]
pub(crate) struct Found {
    items: BTreeMap<String, String>,
}

/// `GET /heartbeat/`: by name of a member, 1 if it is up and 0 if not.
#[derive(ToSchema)]
pub(crate) struct Flags(BTreeMap<String, u8>);

/// `GET /lookup/{n}/`. Empty if the item does not exist.
#[derive(ToSchema)]
#[schema(rename_all = "PascalCase")]
pub(crate) struct Lookup {
    item_number: Option<String>,
    title: Option<String>,
    topic: Option<String>,
    /// The price in whole units: `12` or `12.50`.
    cost: Option<String>,
    stock: Option<String>,
    /// An HTTP date.
    time: Option<String>,
}

/// `GET /buy/{n}/`: the item after the sale. Empty if the item does not exist.
#[derive(ToSchema)]
#[schema(rename_all = "PascalCase")]
pub(crate) struct Bought {
    /// `1`: sold. `0`: not sold, because the item is sold out or the store is unavailable.
    #[schema(pattern = "^[01]$")]
    result: Option<String>,
    item_number: Option<String>,
    title: Option<String>,
    topic: Option<String>,
    /// The price in whole units: `12` or `12.50`.
    cost: Option<String>,
    stock: Option<String>,
    /// An HTTP date.
    time: Option<String>,
}

/// `DELETE /invalidate/{n}/`.
#[derive(ToSchema)]
pub(crate) struct Invalidated {
    invalidated: bool,
}

/// `POST /restock/`.
#[derive(ToSchema)]
#[schema(rename_all = "PascalCase")]
pub(crate) struct Restocked {
    /// Whether any item was restocked.
    restocked: bool,
}

/// The reply to a health check.
#[derive(ToSchema)]
pub(crate) struct Health {
    #[schema(pattern = "^ok$")]
    status: String,
    /// The result of each check. Present with `verbose`, and always on a facade.
    checks: Option<BTreeMap<String, Value>>,
}
