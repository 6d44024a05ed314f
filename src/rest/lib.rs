//! Internal to Pygmy: the REST interface of a node, thin handlers over the node of [`pygmy_raft`].
//!
//! A handler parses the request, reads from or writes to the node, and renders the reply. It never
//! accesses the log or the storage engine, and every error is rendered by [`pygmy_http::problem`].
//! The modules beside `handlers` are below it, except `interface`, which calls the handlers.

// Most items are public for the other crates of Pygmy only.
#![allow(missing_docs)]

mod attention;
mod authentication;
pub mod backup_record;
mod blocking;
mod body;
mod charges;
mod checkout;
pub mod cluster_settings;
mod conditions;
mod deductions;
mod errors;
mod extract;
mod facts;
mod feed;
#[cfg(any(test, feature = "fixtures"))]
pub mod fixtures;
mod handlers;
mod interface;
mod item_fields;
mod line_names;
mod listing;
pub mod machines;
mod node_api;
mod openapi;
mod pause;
mod query;
mod refusal_log;
pub mod registry;
mod render;
mod sales_upkeep;
mod settings;
mod shelf_filter;
mod shortage;
mod since;
#[cfg(test)]
mod tests;
pub mod time_zone;
pub mod timestamp;
mod token_expiry;
mod unique;
mod unrouted;
mod validation;

pub use pygmy_raft::production::Node;

pub use self::{
    extract::parse_json_in_file,
    handlers::{
        export::write_items,
        import::{ParsedItems, parse_items, parse_row},
    },
    interface::app,
    render::time,
    settings::Settings,
};
