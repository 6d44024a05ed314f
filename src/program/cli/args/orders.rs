//! Arguments for orders and reservations.

use std::path::PathBuf;

use clap::{Args, value_parser};
use pygmy_storage::model::{OrderStatus, ReservationStatus};
use pygmy_table::Encoding;

use super::{
    Page, Reading, Writing,
    facts::{Author, FactPlace, FactTime, Pickup, SalesChannel, Source},
    item_name::{ItemName, LINES_HELP, parse_line},
    values::{GROUPINGS, parse_encoding, parse_entry, parse_local_time},
};
use crate::{
    api::{NewOrderLineBody, QUANTITY_MAX, RESERVATION_TTL_SECONDS_DEFAULT},
    cli::text::amounts::TypedAmount,
    client::request::JournalFilter,
};

#[derive(Debug, Args)]
pub(in crate::cli) struct Buy {
    #[arg(value_name = "ITEM[:QUANTITY]", help = LINES_HELP, value_parser = parse_line)]
    #[arg(required_unless_present = "sku", conflicts_with = "sku")]
    pub(in crate::cli) lines: Vec<NewOrderLineBody>,
    /// SKU of the item, in place of its number
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Number of units of a single item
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
    #[arg(long, value_parser = TypedAmount::parse)]
    pub(in crate::cli) price: Option<TypedAmount>,
    /// Keep lines of the same item apart, each with its own amounts
    #[arg(long)]
    pub(in crate::cli) separate_lines: bool,
    #[command(flatten)]
    pub(in crate::cli) report: SaleReport,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) pickup: Pickup,
    #[command(flatten)]
    pub(in crate::cli) sales: SalesChannel,
    #[command(flatten)]
    pub(in crate::cli) amounts: Amounts,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

/// How another system reports a sale.
#[derive(Debug, Args)]
pub(in crate::cli) struct SaleReport {
    /// Record a sale that has happened, as at a marketplace. It is never refused for stock, and
    /// takes units from reservations if it must
    #[arg(long)]
    pub(in crate::cli) already_sold: bool,
    /// Record that the customer has the goods, as at a till. The sale also takes units from
    /// unshipped orders, and needs no shipment
    #[arg(long, requires = "already_sold")]
    pub(in crate::cli) handed_over: bool,
    /// Refuse the sale if any order has its reference [default: true with --already-sold]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true")]
    pub(in crate::cli) unique_reference: Option<bool>,
}

/// The amounts of an order and its lines.
#[derive(Debug, Args)]
pub(in crate::cli) struct Amounts {
    /// Discount on the order, for example 5.00
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) discount: Option<TypedAmount>,
    /// Shipping, for example 4.90
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) shipping: Option<TypedAmount>,
    /// Tax that is added to the prices
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) tax: Option<TypedAmount>,
    /// Tax that the prices include
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse, conflicts_with = "tax")]
    pub(in crate::cli) included_tax: Option<TypedAmount>,
    /// Refuse the order if this is not its total
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) total: Option<TypedAmount>,
    /// Price of one unit in the line at a position, from 0: 0=19.99. Can be repeated
    #[arg(long, value_name = "LINE=AMOUNT", value_parser = parse_line_amount)]
    pub(in crate::cli) line_price: Vec<(u32, TypedAmount)>,
    /// Discount on all units of a line. Can be repeated
    #[arg(long, value_name = "LINE=AMOUNT", value_parser = parse_line_amount)]
    pub(in crate::cli) line_discount: Vec<(u32, TypedAmount)>,
    /// Tax on all units of a line, as a part of --tax or --included-tax; without both it is added.
    /// Can be repeated
    #[arg(long, value_name = "LINE=AMOUNT", value_parser = parse_line_amount)]
    pub(in crate::cli) line_tax: Vec<(u32, TypedAmount)>,
}

/// Parses seconds, or a number with a unit. The store limits the time.
fn parse_ttl(text: &str) -> Result<u64, &'static str> {
    let with_unit = || super::parse_duration(text, 1..=u64::MAX).map(|time| time.as_secs());
    let seconds = text.parse().ok().filter(|seconds| *seconds > 0).or_else(with_unit);
    seconds.ok_or("write at least 1 second, as a number or with one of the units s, m, h and d")
}

/// Parses `0=19.99`.
fn parse_line_amount(text: &str) -> Result<(u32, TypedAmount), String> {
    let wrong = "write it like 0=19.99, with the position of the line from 0";
    let (line, amount) = text.split_once('=').ok_or(wrong)?;
    Ok((line.parse().map_err(|_| wrong)?, TypedAmount::parse(amount)?))
}

/// [`Writing`] for commands that change an order or a reservation.
#[derive(Debug, Args)]
pub(in crate::cli) struct Conditional {
    /// Only change it if it has this version, which --json shows
    #[arg(long, value_name = "VERSION")]
    pub(in crate::cli) if_version: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) write: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Release {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Confirm {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    /// Name of the customer [default: that of the reservation]
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Your reference, for example of the payment [default: that of the reservation]
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Refuse the sale if any order has this --reference
    #[arg(long, requires = "reference")]
    pub(in crate::cli) unique_reference: bool,
    /// Add a string of your own under a key, for example payment=17. Can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_entry)]
    pub(in crate::cli) metadata: Vec<(String, String)>,
    /// Sell an expired reservation at its prices, if a new order could get its units
    #[arg(long)]
    pub(in crate::cli) after_expiry: bool,
    #[command(flatten)]
    pub(in crate::cli) amounts: Amounts,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OrderBatch {
    /// File with the orders as JSON or CSV; - for standard input
    #[arg(value_name = "FILE")]
    pub(in crate::cli) orders: PathBuf,
    /// Encoding of the text, for example windows-1252 [default: UTF-8]
    #[arg(long, value_name = "NAME", value_parser = parse_encoding)]
    pub(in crate::cli) encoding: Option<&'static Encoding>,
    /// Place all orders or none
    #[arg(long, conflicts_with_all = ["already_sold", "handed_over", "unique_reference"])]
    pub(in crate::cli) atomic: bool,
    #[command(flatten)]
    pub(in crate::cli) report: SaleReport,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sales: SalesChannel,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

// What stays cannot be found by the customer afterwards, so there is no default.
#[derive(Debug, Args)]
pub(in crate::cli) struct EraseCustomer {
    /// The customer, exactly as in the orders
    pub(in crate::cli) customer: String,
    #[command(flatten)]
    pub(in crate::cli) erased: Erased,
    /// Keep the references, the metadata and the reasons
    #[arg(long, conflicts_with_all = ["reference", "metadata", "reasons"])]
    pub(in crate::cli) name_only: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct EraseOrder {
    /// Number of the order
    pub(in crate::cli) number: u64,
    #[command(flatten)]
    pub(in crate::cli) erased: Erased,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

/// What an erasure removes besides the customer.
#[derive(Debug, Args)]
pub(in crate::cli) struct Erased {
    /// Erase the references, also those of shipments and refunds; --reference=false keeps them
    #[arg(long, value_name = "BOOL", default_value_t = true, action = clap::ArgAction::Set)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(in crate::cli) reference: bool,
    /// Erase the metadata; --metadata=false keeps it
    #[arg(long, value_name = "BOOL", default_value_t = true, action = clap::ArgAction::Set)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(in crate::cli) metadata: bool,
    /// Erase the reasons of cancellations, returns and refunds; --reasons=false keeps them
    #[arg(long, value_name = "BOOL", default_value_t = true, action = clap::ArgAction::Set)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(in crate::cli) reasons: bool,
    /// Also erase an order that is still to be shipped, or a reservation that is still held
    #[arg(long)]
    pub(in crate::cli) unshipped: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Journal {
    /// Show the sums of each day in place of the rows
    #[arg(long)]
    pub(in crate::cli) days: bool,
    #[command(flatten)]
    pub(in crate::cli) rows: BookRows,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sales {
    /// Groups, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "item", value_parser = GROUPINGS)]
    pub(in crate::cli) by: Vec<String>,
    #[command(flatten)]
    pub(in crate::cli) rows: BookRows,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

/// A part of the journal or of the sales.
#[derive(Debug, Args)]
pub(in crate::cli) struct BookRows {
    /// Only rows at or after this time; a date means its first moment
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) from: Option<String>,
    /// Only rows before this time
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) to: Option<String>,
    /// Time zone of dates, for example Europe/Berlin [default: that of the store]
    #[arg(long, value_name = "ZONE")]
    pub(in crate::cli) time_zone: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) source: Source,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
}

impl From<BookRows> for JournalFilter {
    fn from(BookRows { from, to, time_zone, source, page }: BookRows) -> Self {
        let mut filter = Self::default();
        (filter.from, filter.to, filter.time_zone) = (from, to, time_zone);
        (filter.limit, filter.cursor) = (Some(page.limit.into()), page.cursor);
        filter.source = source.into();
        filter
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Extend {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    /// Time from now on until it expires, in seconds or like 30m, 2h and 3d
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = RESERVATION_TTL_SECONDS_DEFAULT,
        value_parser = parse_ttl
    )]
    pub(in crate::cli) ttl: u64,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Cart {
    #[arg(
        value_name = "ITEM[:QUANTITY]",
        help = LINES_HELP,
        required_unless_present = "sku",
        value_parser = parse_line
    )]
    pub(in crate::cli) lines: Vec<NewOrderLineBody>,
    /// One unit of the item with this SKU. Can be repeated
    #[arg(long)]
    pub(in crate::cli) sku: Vec<String>,
    /// Keep lines of the same item apart, each with its own amounts
    #[arg(long)]
    pub(in crate::cli) separate_lines: bool,
}

impl Cart {
    /// The lines in the order of the request.
    pub(in crate::cli) fn into_lines(self) -> Vec<NewOrderLineBody> {
        let by_sku = self.sku.into_iter().map(|sku| NewOrderLineBody::of_sku(sku, 1));
        self.lines.into_iter().chain(by_sku).collect()
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ReplaceLines {
    /// Number of the reservation
    pub(in crate::cli) number: u64,
    #[command(flatten)]
    pub(in crate::cli) cart: Cart,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Reserve {
    #[command(flatten)]
    pub(in crate::cli) cart: Cart,
    /// Duration of the reservation, in seconds or like 30m, 2h and 3d
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = RESERVATION_TTL_SECONDS_DEFAULT,
        value_parser = parse_ttl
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
    pub(in crate::cli) pickup: Pickup,
    #[command(flatten)]
    pub(in crate::cli) sales: SalesChannel,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Orders {
    /// Only orders with a line of this item: 5 or sku:RR-1
    #[arg(long)]
    pub(in crate::cli) item: Option<ItemName>,
    /// Only orders with a line of the item that has this SKU
    #[arg(long, conflicts_with = "item")]
    pub(in crate::cli) sku: Option<String>,
    /// Only orders with unshipped units, also channel orders. Below them are their counts
    #[arg(long, group = "work")]
    pub(in crate::cli) open: bool,
    /// Only open orders that are ready for a parcel, also channel orders
    #[arg(long, group = "work")]
    pub(in crate::cli) to_ship: bool,
    /// Only open orders that are ready for their customer at a location
    #[arg(long, group = "work")]
    pub(in crate::cli) to_collect: bool,
    /// Only orders that Pygmy keeps, and whose unshipped units are all on the shelf
    #[arg(long, group = "work")]
    pub(in crate::cli) ready: bool,
    /// Only orders with units that wait for stock
    #[arg(long, group = "work")]
    pub(in crate::cli) waiting: bool,
    /// Add up the unshipped units of all these orders by item, without those that wait for stock
    #[arg(long, requires = "work", conflicts_with_all = ["json", "cursor"])]
    pub(in crate::cli) pick_list: bool,
    /// Only orders that are collected or shipped at this location
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) fulfillment_location: Option<String>,
    /// Only orders with this number in their shop: 1050 finds web:1050
    #[arg(long, value_name = "NUMBER")]
    pub(in crate::cli) shop_number: Option<String>,
    /// Only orders that wait to be collected at this location
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) pickup_location: Option<String>,
    /// Only channel orders whose sales wait for an item with this SKU, or with any unknown one
    #[arg(long, value_name = "SKU", num_args = 0..=1, default_missing_value = "*")]
    pub(in crate::cli) unknown_sku: Option<String>,
    /// Only orders of this customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Only orders whose customer contains these words, in any case
    #[arg(long, value_name = "TEXT")]
    pub(in crate::cli) customer_contains: Option<String>,
    /// Only orders with this reference
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Only orders with this label
    #[arg(long)]
    pub(in crate::cli) label: Option<String>,
    /// Only orders that are cancelled as a whole or in all of their units, also channel orders
    #[arg(long, conflicts_with_all = ["status", "work"])]
    pub(in crate::cli) cancelled: bool,
    /// Only orders with this status
    #[arg(long, value_parser = OrderStatus::NAMES)]
    pub(in crate::cli) status: Option<String>,
    /// Only orders placed at or after this time; a date means its first moment
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) from: Option<String>,
    /// Only orders placed before this time
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) to: Option<String>,
    /// Like --from, by the time of the sale, as `pygmy sales` counts it
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    #[arg(conflicts_with_all = ["from", "to"])]
    pub(in crate::cli) sold_from: Option<String>,
    /// Like --to, by the time of the sale
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    #[arg(conflicts_with_all = ["from", "to"])]
    pub(in crate::cli) sold_to: Option<String>,
    /// Time zone of the dates [default: that of the store]
    #[arg(long, value_name = "ZONE")]
    pub(in crate::cli) time_zone: Option<String>,
    /// Show the newest orders first
    #[arg(long)]
    pub(in crate::cli) newest: bool,
    #[command(flatten)]
    pub(in crate::cli) source: Source,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ShowOrder {
    /// Its number, its reference, or # and the number that its shop has given it
    #[arg(value_name = "NUMBER", value_parser = parse_order_name)]
    pub(in crate::cli) name: String,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

/// A word without a digit is more likely the guess of a command, as in `pygmy order list`.
fn parse_order_name(name: &str) -> Result<String, &'static str> {
    if !name.contains(|character: char| character.is_ascii_digit()) {
        return Err("it has no digit; `pygmy orders --reference` finds any reference");
    }
    Ok(name.to_owned())
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Losses {
    /// Only losses at or after this time; a date means its first moment
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) from: Option<String>,
    /// Only losses before this time
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) to: Option<String>,
    /// Time zone of dates, for example Europe/Berlin [default: that of the store]
    #[arg(long, value_name = "ZONE")]
    pub(in crate::cli) time_zone: Option<String>,
    /// Only losses at this location
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) location: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Reservations {
    /// Only reservations of this customer
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// Only reservations with this reference
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Only reservations that have lost units to a count or to a sale elsewhere
    #[arg(long)]
    pub(in crate::cli) short: bool,
    /// Only what is put aside or held at this location
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) pickup_location: Option<String>,
    /// Only reservations with this status
    #[arg(long, value_parser = ReservationStatus::NAMES)]
    pub(in crate::cli) status: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) source: Author,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}
