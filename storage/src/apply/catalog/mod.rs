//! The commands of the office and the stockroom: items, locations, deliveries and counts.

pub(crate) mod book_stock;
mod correction;
pub(super) mod count_parts;
mod coverage;
pub(super) mod currency;
mod expected;
pub(super) mod items;
pub(super) mod locations;
mod named_order;
pub(crate) mod names;
mod repeated_delivery;
pub(super) mod restock;
pub(crate) mod stock_search;
