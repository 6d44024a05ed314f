//! Arguments for orders and reservations.

use std::path::PathBuf;

use clap::{Args, value_parser};
use pygmy_rest::timestamp;
use pygmy_storage::{orders::OrderStatus, reservations::ReservationStatus};
use pygmy_table::amount::parse_cents;

use super::{
    Page, Reading, Writing,
    catalog::{parse_entry, parse_entry_change},
};
use crate::api::{NewOrderLine, QUANTITY_MAX, RESERVATION_TTL_SECONDS_DEFAULT};

#[derive(Debug, Args)]
pub(in crate::cli) struct Buy {
    /// Number of the item
    #[arg(required_unless_present = "sku", conflicts_with = "sku")]
    pub(in crate::cli) number: Option<u64>,
    /// SKU of the item, in place of its number
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Number of units
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u64).range(1..=QUANTITY_MAX))]
    pub(in crate::cli) quantity: u64,
    /// Name of the customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Your reference, stored with the order
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// A string of your own under a key, for example gift=yes. Can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_entry)]
    pub(in crate::cli) metadata: Vec<(String, String)>,
    /// Price of one unit that the customer pays, for example 19.99 [default: that of the catalog]
    #[arg(long, value_parser = parse_cents)]
    pub(in crate::cli) price: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) amounts: Amounts,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

/// The amounts of a whole order.
#[derive(Debug, Args)]
pub(in crate::cli) struct Amounts {
    /// Discount on the order, for example 5.00
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents)]
    pub(in crate::cli) discount: Option<u64>,
    /// Shipping, for example 4.90
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents)]
    pub(in crate::cli) shipping: Option<u64>,
    /// Tax that is added to the prices
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents)]
    pub(in crate::cli) tax: Option<u64>,
    /// Tax that the prices include
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents, conflicts_with = "tax")]
    pub(in crate::cli) included_tax: Option<u64>,
    /// Refuse the order if this is not its total
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents)]
    pub(in crate::cli) total: Option<u64>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Confirm {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    #[command(flatten)]
    pub(in crate::cli) amounts: Amounts,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OrderBatch {
    /// File with the orders as JSON; - for standard input
    #[arg(value_name = "ORDERS.json")]
    pub(in crate::cli) orders: PathBuf,
    /// Place all orders or none
    #[arg(long)]
    pub(in crate::cli) atomic: bool,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Cancel {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Reason, stored with the order
    #[arg(long)]
    pub(in crate::cli) reason: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
#[group(id = "new", multiple = true, required = true, args = ["label", "metadata"])]
pub(in crate::cli) struct PatchOrder {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Your own label, for example shipped; an empty string removes it
    #[arg(long)]
    pub(in crate::cli) label: Option<String>,
    /// A string of your own under a key; a key alone removes it. Can be repeated
    #[arg(long, value_name = "KEY[=VALUE]", value_parser = parse_entry_change)]
    pub(in crate::cli) metadata: Vec<(String, Option<String>)>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Return {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Numbers of the returned items, with a number of units other than 1 after a colon: 5:2
    #[arg(value_name = "ITEM[:QUANTITY]", required = true, value_parser = parse_line)]
    pub(in crate::cli) lines: Vec<NewOrderLine>,
    /// Write the units off as damaged, instead of returning them to the stock
    #[arg(long)]
    pub(in crate::cli) damaged: bool,
    /// Refunded amount, for example 5.00 [default: what the customer paid for the units]
    #[arg(long, value_name = "AMOUNT", value_parser = parse_cents)]
    pub(in crate::cli) refund: Option<u64>,
    /// Reason, stored with the order
    #[arg(long)]
    pub(in crate::cli) reason: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

// What stays cannot be found by the customer afterwards, so there is no default.
#[derive(Debug, Args)]
#[group(
    id = "erased",
    multiple = true,
    required = true,
    args = ["reference", "metadata", "name_only"]
)]
pub(in crate::cli) struct EraseCustomer {
    /// The customer, exactly as in the orders
    pub(in crate::cli) customer: String,
    /// Erase the references, too
    #[arg(long)]
    pub(in crate::cli) reference: bool,
    /// Erase the metadata, too
    #[arg(long)]
    pub(in crate::cli) metadata: bool,
    /// Keep the references and the metadata
    #[arg(long, conflicts_with_all = ["reference", "metadata"])]
    pub(in crate::cli) name_only: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Extend {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    /// Time from now on until it expires, in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = RESERVATION_TTL_SECONDS_DEFAULT,
        value_parser = value_parser!(u64).range(1..)
    )]
    pub(in crate::cli) ttl: u64,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Reserve {
    /// Item numbers, with a number of units other than 1 after a colon: 5:2
    #[arg(
        value_name = "ITEM[:QUANTITY]",
        required_unless_present = "sku",
        value_parser = parse_line
    )]
    pub(in crate::cli) lines: Vec<NewOrderLine>,
    /// One unit of the item with this SKU. Can be repeated
    #[arg(long)]
    pub(in crate::cli) sku: Vec<String>,
    /// Duration of the reservation, in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = RESERVATION_TTL_SECONDS_DEFAULT,
        value_parser = value_parser!(u64).range(1..)
    )]
    pub(in crate::cli) ttl: u64,
    /// Name of the customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Your reference, stored with the reservation
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// A string of your own under a key, for example cart=17. Can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_entry)]
    pub(in crate::cli) metadata: Vec<(String, String)>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

/// Parses `5` or `5:2`.
fn parse_line(text: &str) -> Result<NewOrderLine, String> {
    let (item, quantity) = text.split_once(':').unwrap_or((text, "1"));
    match (item.parse(), quantity.parse()) {
        (Ok(item), Ok(quantity)) if (1..=QUANTITY_MAX).contains(&quantity) => {
            Ok(NewOrderLine { item, quantity, expected_price_cents: None })
        }
        _ => Err(format!("write it like 5 or 5:2, with 1 to {QUANTITY_MAX} units")),
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Orders {
    /// Only orders with a line of this item
    #[arg(long, value_name = "NUMBER")]
    pub(in crate::cli) item: Option<u64>,
    /// Only orders of this customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Only orders with this reference
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Only orders with this label
    #[arg(long)]
    pub(in crate::cli) label: Option<String>,
    /// Only orders with this status
    #[arg(long, value_parser = OrderStatus::NAMES)]
    pub(in crate::cli) status: Option<String>,
    /// Only orders placed at or after this time; a date means its first moment in UTC
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(in crate::cli) from: Option<String>,
    /// Only orders placed before this time
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(in crate::cli) to: Option<String>,
    /// Show the newest orders first
    #[arg(long)]
    pub(in crate::cli) newest: bool,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Reservations {
    /// Only reservations of this customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Only reservations with this status
    #[arg(long, value_parser = ReservationStatus::NAMES)]
    pub(in crate::cli) status: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

/// Parses a time or a date, and formats it for the REST interface.
pub(super) fn parse_time(text: &str) -> Result<String, String> {
    match timestamp::parse(text) {
        Some(time) => Ok(time.to_string()),
        None => Err("write it like 2025-01-31T09:30:00Z or 2025-01-31".into()),
    }
}
