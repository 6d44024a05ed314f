//! Arguments for the changes of an order after its sale.

use clap::Args;

use super::{
    facts::Fact,
    item_name::{LINES_HELP, parse_line, parse_position_units, parse_sku_units, parse_units},
    orders::Conditional,
    values::parse_entry_change,
};
use crate::{
    api::{LineUnits, NewOrderLineBody},
    cli::text::amounts::TypedAmount,
};

// Lines and --only need each other, so that a script's empty list cannot cancel the whole order.
#[derive(Debug, Args)]
#[group(id = "cancelled", multiple = true, requires = "only", args = ["items", "sku", "line"])]
pub(in crate::cli) struct Cancel {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Cancel only the named units; the others stay in the order
    #[arg(long, requires = "cancelled")]
    pub(in crate::cli) only: bool,
    #[command(flatten)]
    pub(in crate::cli) units: Units,
    /// Refunded amount [default: the rest of the payment, or the share of the unshipped units]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) refund: Option<TypedAmount>,
    /// Tax in the refund [default: the share of the order's tax]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) tax: Option<TypedAmount>,
    /// Reason, stored with the order
    #[arg(long)]
    pub(in crate::cli) reason: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) fact: Fact,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
#[group(
    id = "new",
    multiple = true,
    required = true,
    args = ["label", "metadata", "customer", "reference", "pickup_location"]
)]
pub(in crate::cli) struct PatchOrder {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// The corrected customer; an empty string removes it
    #[arg(long)]
    pub(in crate::cli) customer: Option<String>,
    /// The corrected reference; an empty string removes it
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Move the unshipped units to this location; an empty string moves them to the pool
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) pickup_location: Option<String>,
    /// Your own label, for example paid; an empty string removes it
    #[arg(long)]
    pub(in crate::cli) label: Option<String>,
    /// A string of your own under a key; a key alone removes it. Can be repeated
    #[arg(long, value_name = "KEY[=VALUE]", value_parser = parse_entry_change)]
    pub(in crate::cli) metadata: Vec<(String, Option<String>)>,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
#[group(id = "edited", multiple = true, required = true)]
#[group(args = ["add", "remove", "remove_line", "shipping"])]
pub(in crate::cli) struct EditOrder {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Add units of an item: 5:2 or sku:RR-1. Can be repeated
    #[arg(long, value_name = "ITEM[:QUANTITY]", value_parser = parse_line)]
    pub(in crate::cli) add: Vec<NewOrderLineBody>,
    /// Remove unshipped units of an item. Can be repeated
    #[arg(long, value_name = "ITEM[:QUANTITY]", value_parser = parse_units)]
    pub(in crate::cli) remove: Vec<LineUnits>,
    /// Remove unshipped units of the line at this position, from 0. Can be repeated
    #[arg(long, value_name = "LINE[:QUANTITY]", value_parser = parse_position_units)]
    pub(in crate::cli) remove_line: Vec<LineUnits>,
    /// Price of each added unit [default: the terms of the removed units, then the catalog's]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse, requires = "add")]
    pub(in crate::cli) price: Option<TypedAmount>,
    /// Further shipping
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) shipping: Option<TypedAmount>,
    /// Tax on the addition [default: at the rate of the removed units, or of the order]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) tax: Option<TypedAmount>,
    /// Refund for the removed units [default: what the customer paid for them]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) refund: Option<TypedAmount>,
    /// The added units are sold already, so they are never refused for stock
    #[arg(long, requires = "add")]
    pub(in crate::cli) already_sold: bool,
    /// Your reference of this edit
    #[arg(long)]
    pub(in crate::cli) reference: Option<String>,
    /// Book the edit only once for this --reference [default: true]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", requires = "reference")]
    pub(in crate::cli) unique_reference: Option<bool>,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

/// Units of lines of an order.
#[derive(Debug, Args)]
pub(in crate::cli) struct Units {
    #[arg(value_name = "ITEM[:QUANTITY]", help = LINES_HELP, value_parser = parse_units)]
    items: Vec<LineUnits>,
    /// The line with this SKU; one that ends like :2 needs its quantity. Can be repeated
    #[arg(long, value_name = "SKU[:QUANTITY]", value_parser = parse_sku_units)]
    sku: Vec<LineUnits>,
    /// The line at this position, from 0. Can be repeated
    #[arg(long, value_name = "LINE[:QUANTITY]", value_parser = parse_position_units)]
    line: Vec<LineUnits>,
}

impl Units {
    pub(in crate::cli) fn into_lines(self) -> impl Iterator<Item = LineUnits> {
        self.items.into_iter().chain(self.sku).chain(self.line)
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Ship {
    /// Number of the order
    pub(in crate::cli) number: u64,
    #[command(flatten)]
    pub(in crate::cli) units: Units,
    #[command(flatten)]
    pub(in crate::cli) fact: Fact,
    /// The parcel has left: also accept units that wait for stock
    #[arg(long)]
    pub(in crate::cli) already_shipped: bool,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Unship {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Index of the shipment, which `pygmy order` shows
    pub(in crate::cli) shipment: u64,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Refund {
    /// Number of the order
    pub(in crate::cli) number: u64,
    /// Refunded amount, for example 5.00 [default: what is unrefunded of the named things]
    #[arg(value_parser = TypedAmount::parse)]
    #[arg(required_unless_present_any = ["item", "line", "shipping"])]
    pub(in crate::cli) amount: Option<TypedAmount>,
    /// Pay back units of an item, with their tax: 5:2 or sku:RR-1. Can be repeated
    #[arg(long, value_name = "ITEM[:QUANTITY]", value_parser = parse_units)]
    pub(in crate::cli) item: Vec<LineUnits>,
    /// Pay back units of the line at this position, from 0. Can be repeated
    #[arg(long, value_name = "LINE[:QUANTITY]", value_parser = parse_position_units)]
    pub(in crate::cli) line: Vec<LineUnits>,
    /// Pay back the shipping, with its tax
    #[arg(long)]
    pub(in crate::cli) shipping: bool,
    #[command(flatten)]
    pub(in crate::cli) fact: Fact,
    /// Tax in the refund [default: the share of the order's tax]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) tax: Option<TypedAmount>,
    /// Reason, stored with the order
    #[arg(long)]
    pub(in crate::cli) reason: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}

#[derive(Debug, Args)]
#[group(
    id = "returned",
    multiple = true,
    required = true,
    args = ["items", "sku", "line", "without_order"]
)]
pub(in crate::cli) struct Return {
    /// Number of the order
    #[arg(required_unless_present = "without_order")]
    pub(in crate::cli) number: Option<u64>,
    /// Take these items back without a receipt, in place of an order's. Needs --refund
    #[arg(long, value_name = "ITEM[:QUANTITY]", num_args = 1.., value_parser = parse_units)]
    #[arg(requires = "refund")]
    #[arg(conflicts_with_all = ["number", "sku", "line", "reason", "if_version"])]
    pub(in crate::cli) without_order: Vec<LineUnits>,
    /// Sales channel of a return without an order [default: that of the token]
    #[arg(long, value_name = "NAME", conflicts_with = "number")]
    pub(in crate::cli) channel: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) units: Units,
    /// Write the units off as damaged, instead of returning them to the stock
    #[arg(long)]
    pub(in crate::cli) damaged: bool,
    /// Refunded amount, for example 5.00 [default: what the customer paid for the units]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) refund: Option<TypedAmount>,
    /// Tax in the refund [default: the share of the order's tax]
    #[arg(long, value_name = "AMOUNT", value_parser = TypedAmount::parse)]
    pub(in crate::cli) tax: Option<TypedAmount>,
    /// Reason, stored with the order
    #[arg(long)]
    pub(in crate::cli) reason: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) fact: Fact,
    #[command(flatten)]
    pub(in crate::cli) writing: Conditional,
}
