//! Arguments for items, catalogs, imports and exports.

use std::path::PathBuf;

use clap::{Args, builder::BoolishValueParser, value_parser};
use pygmy_storage::query::search::Sort;
use pygmy_table::{DecimalMark, Encoding, OptionalFields};

use super::{
    Page, Reading, Remote, Writing,
    facts::{Fact, Source},
    item_name::{ITEM_HELP, ItemName},
    values::{GROUPINGS, parse_encoding, parse_entry, parse_entry_change, parse_local_time},
};
use crate::{
    api::{AMOUNT_MAX, PatchItemBody},
    cli::text::amounts::TypedAmount,
};

/// Reasons for stock changes.
const REASONS: [&str; 8] =
    ["received", "count", "damaged", "stolen", "sent_back", "given_away", "returned", "correction"];

/// Checks a sort order of the REST interface.
fn parse_sort(text: &str) -> Result<String, String> {
    match Sort::parse(text) {
        Some(_) => Ok(text.into()),
        None => Err(format!("choose {}, or one of them with a leading -", Sort::NAMES.join(", "))),
    }
}

/// A number, or its removal. clap would take a nested `Option` for a flag without a value.
type Removable = Option<u64>;

fn parse_removable(text: &str) -> Result<Removable, std::num::ParseIntError> {
    (!text.is_empty()).then(|| text.parse()).transpose()
}

/// File formats.
const FORMATS: [&str; 2] = ["csv", "ndjson"];

#[derive(Debug, Args)]
pub(in crate::cli) struct Search {
    /// The topic, or words of a title
    pub(in crate::cli) topic: String,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Items {
    /// Only items of this topic
    #[arg(long)]
    pub(in crate::cli) topic: Option<String>,
    /// Only items with words that start with these, in title, topic or SKU, or with this code
    #[arg(long, value_name = "WORDS")]
    pub(in crate::cli) q: Option<String>,
    /// Only available items
    #[arg(long)]
    pub(in crate::cli) in_stock: bool,
    /// Only items without available units
    #[arg(long, conflicts_with = "in_stock")]
    pub(in crate::cli) sold_out: bool,
    /// Only items that are for sale; with false, only the others
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    pub(in crate::cli) active: Option<bool>,
    /// Only the item with this SKU
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Only items with fewer available units
    #[arg(long, value_name = "UNITS", value_parser = value_parser!(u64).range(1..=AMOUNT_MAX))]
    pub(in crate::cli) available_below: Option<u64>,
    /// Only items at or below their reorder point; with --location, below its minimum
    #[arg(long)]
    pub(in crate::cli) reorder: bool,
    /// Only items with a shelf below zero or with withheld units
    #[arg(long)]
    pub(in crate::cli) below_zero: bool,
    /// Only items with a SKU or a code that another item has, too
    #[arg(long)]
    pub(in crate::cli) shared_codes: bool,
    /// Only items with units or a safety stock at this location. With --in-stock, --sold-out
    /// or --available-below, these judge the units that are available there
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) location: Option<String>,
    /// Only items that are sold out or low at --location, and that this location can send
    /// [default: any]
    #[arg(long, value_name = "NAME", requires = "location")]
    #[arg(num_args = 0..=1, default_missing_value = "*")]
    pub(in crate::cli) refill_from: Option<String>,
    /// Print all of that list as a file for `pygmy transfer`
    #[arg(long, requires = "refill_from", conflicts_with_all = ["json", "cursor"])]
    pub(in crate::cli) as_transfer: bool,
    /// Sort by id, title, price, updated or available; a leading - reverses the order. With
    /// --below-zero, the items with the fewest available units come first
    #[arg(long, default_value = "id", allow_hyphen_values = true)]
    #[arg(default_value_if("below_zero", "true", "available"))]
    #[arg(value_parser = parse_sort)]
    pub(in crate::cli) sort: String,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Item {
    #[arg(value_name = "ITEM", help = ITEM_HELP)]
    #[arg(required_unless_present = "sku", conflicts_with = "sku")]
    pub(in crate::cli) items: Vec<ItemName>,
    /// SKU of an item, in place of its number. Can be repeated
    #[arg(long)]
    pub(in crate::cli) sku: Vec<String>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ReadItem {
    #[arg(help = ITEM_HELP)]
    pub(in crate::cli) item: ItemName,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Ledger {
    #[arg(help = ITEM_HELP)]
    pub(in crate::cli) item: ItemName,
    /// Leave out the sales, to find deliveries, counts and losses
    #[arg(long)]
    pub(in crate::cli) no_sales: bool,
    #[command(flatten)]
    pub(in crate::cli) source: Source,
    #[command(flatten)]
    pub(in crate::cli) page: Page,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct PutItem {
    /// Number of the item
    pub(in crate::cli) number: u64,
    /// The title
    #[arg(long)]
    pub(in crate::cli) title: String,
    /// The topic
    #[arg(long)]
    pub(in crate::cli) topic: String,
    /// The price, for example 19.99
    #[arg(long, value_parser = TypedAmount::parse)]
    pub(in crate::cli) price: TypedAmount,
    /// Number of units; replaces the current one [default: 0 for a new item, else unchanged]
    #[arg(long)]
    pub(in crate::cli) stock: Option<u64>,
    /// Your stock keeping unit, unique [default: unchanged]
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Take the SKU and the codes from other items' codes or former SKUs, or allow other capitals
    #[arg(long)]
    pub(in crate::cli) take: bool,
    #[command(flatten)]
    pub(in crate::cli) optional: OptionalFlags,
    /// Only create; an existing item stays unchanged
    #[arg(long, conflicts_with = "if_version")]
    pub(in crate::cli) create: bool,
    /// Only replace the item if it has this version
    #[arg(long, value_name = "VERSION")]
    pub(in crate::cli) if_version: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

/// The fields that an item need not have.
#[derive(Debug, Args)]
pub(in crate::cli) struct OptionalFlags {
    /// A string of your own under a key, for example colour=red. Can be repeated; replaces all
    /// others
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_entry)]
    pub(in crate::cli) metadata: Vec<(String, String)>,
    /// Number of units that may be sold beyond the stock
    #[arg(long, value_name = "UNITS")]
    pub(in crate::cli) backorder_limit: Option<u64>,
    /// The most units that one customer may have in orders and reservations; 0 for no limit
    #[arg(long, value_name = "UNITS")]
    pub(in crate::cli) customer_limit: Option<u64>,
    /// List it in `pygmy items --reorder` at this many available units, or fewer
    #[arg(long, value_name = "UNITS")]
    reorder_point: Option<u64>,
    /// Its barcodes and the numbers of its suppliers, separated by commas
    #[arg(long, value_delimiter = ',')]
    codes: Option<Vec<String>>,
    #[command(flatten)]
    switches: Switches,
}

impl From<OptionalFlags> for OptionalFields {
    fn from(flags: OptionalFlags) -> Self {
        let OptionalFlags {
            metadata,
            backorder_limit,
            customer_limit,
            reorder_point,
            codes,
            switches,
        } = flags;
        let Switches { active, track_stock, requires_shipping } = switches;
        let metadata = (!metadata.is_empty()).then(|| metadata.into_iter().collect());
        Self {
            metadata,
            backorder_limit,
            active,
            track_stock,
            customer_limit,
            requires_shipping,
            reorder_point,
            codes: codes.as_deref().map(without_empty),
        }
    }
}

/// An empty argument is an empty list.
fn without_empty(codes: &[String]) -> Vec<String> {
    codes.iter().filter(|code| !code.is_empty()).cloned().collect()
}

/// The switches of an item.
#[derive(Debug, Args)]
pub(in crate::cli) struct Switches {
    /// Whether the item is for sale: true or false [default: unchanged; true for a new item]
    #[arg(long, value_name = "BOOL", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    pub(in crate::cli) active: Option<bool>,
    /// Whether orders take units of it; false for postage and downloads [default: as for --active]
    #[arg(long, value_name = "BOOL", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    pub(in crate::cli) track_stock: Option<bool>,
    /// Whether sold units are packed and shipped [default: unchanged; a new item follows
    /// --track-stock]
    #[arg(long, value_name = "BOOL", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    pub(in crate::cli) requires_shipping: Option<bool>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Stock {
    #[arg(help = ITEM_HELP, required_unless_present = "sku", conflicts_with = "sku")]
    pub(in crate::cli) item: Option<ItemName>,
    /// SKU of the item, in place of its number
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Number of units to add; a negative number removes units
    #[arg(
        long,
        allow_negative_numbers = true,
        required_unless_present_any = ["set", "undo", "dismiss_withheld"],
        conflicts_with = "set"
    )]
    pub(in crate::cli) delta: Option<i64>,
    /// Counted units on hand. Include the sold ones that are not shipped, unless the store reports
    /// no shipments
    #[arg(long)]
    pub(in crate::cli) set: Option<u64>,
    /// Take back the write-off with this index in `pygmy ledger`; name its --reason. With --delta,
    /// correct it to that number
    #[arg(long, value_name = "INDEX", requires = "reason")]
    #[arg(conflicts_with_all = ["set", "dismiss_withheld"])]
    pub(in crate::cli) undo: Option<u64>,
    /// No books have the further units yet, so offer them
    #[arg(long, conflicts_with = "dismiss_withheld")]
    pub(in crate::cli) new_goods: bool,
    /// Has no effect, because this command asks nothing
    #[arg(long, conflicts_with = "dismiss_withheld")]
    pub(in crate::cli) yes: bool,
    /// Offer the units again that a count has withheld; --location and --happened-at select one
    #[arg(long, conflicts_with_all = ["delta", "set", "reason", "if_version", "reference"])]
    pub(in crate::cli) dismiss_withheld: bool,
    /// Reason of the change; with --set the default is count
    #[arg(long, default_value = "received", value_parser = REASONS)]
    #[arg(default_value_if("set", clap::builder::ArgPredicate::IsPresent, "count"))]
    pub(in crate::cli) reason: String,
    /// A remark for the ledger, such as the cause of a loss
    #[arg(long, conflicts_with = "dismiss_withheld")]
    pub(in crate::cli) note: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) fact: Fact,
    /// Only change the item if it has this version
    #[arg(long, value_name = "VERSION")]
    pub(in crate::cli) if_version: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct CreateItem {
    /// The title
    #[arg(long)]
    pub(in crate::cli) title: String,
    /// The topic
    #[arg(long)]
    pub(in crate::cli) topic: String,
    /// The price, for example 19.99
    #[arg(long, value_parser = TypedAmount::parse)]
    pub(in crate::cli) price: TypedAmount,
    /// Number of units that are on hand now [default: none]
    #[arg(long)]
    pub(in crate::cli) stock: Option<u64>,
    /// Your stock keeping unit, unique
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// Take the SKU and the codes from other items' codes or former SKUs, or allow other capitals
    #[arg(long)]
    pub(in crate::cli) take: bool,
    #[command(flatten)]
    pub(in crate::cli) optional: OptionalFlags,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
#[group(
    id = "new",
    multiple = true,
    required = true,
    args = [
        "title", "topic", "price", "sku", "metadata", "backorder_limit", "active", "track_stock",
        "customer_limit", "requires_shipping", "reorder_point", "codes", "add_code",
    ]
)]
pub(in crate::cli) struct PatchItem {
    #[arg(help = ITEM_HELP)]
    pub(in crate::cli) item: ItemName,
    /// The new title
    #[arg(long)]
    pub(in crate::cli) title: Option<String>,
    /// The new topic
    #[arg(long)]
    pub(in crate::cli) topic: Option<String>,
    /// The new price, for example 19.99
    #[arg(long, value_parser = TypedAmount::parse)]
    pub(in crate::cli) price: Option<TypedAmount>,
    /// The new stock keeping unit; an empty string removes it
    #[arg(long)]
    pub(in crate::cli) sku: Option<String>,
    /// A string of your own under a key; a key alone removes it. Can be repeated
    #[arg(long, value_name = "KEY[=VALUE]", value_parser = parse_entry_change)]
    pub(in crate::cli) metadata: Vec<(String, Option<String>)>,
    /// Number of units that may be sold beyond the stock; 0 allows none
    #[arg(long, value_name = "UNITS")]
    pub(in crate::cli) backorder_limit: Option<u64>,
    /// The most units that one customer may have; 0 removes the limit and its counts
    #[arg(long, value_name = "UNITS")]
    pub(in crate::cli) customer_limit: Option<u64>,
    /// The available units at which it is to be reordered; an empty string removes them
    #[arg(long, value_name = "UNITS", value_parser = parse_removable)]
    reorder_point: Option<Removable>,
    /// All of its barcodes and numbers of suppliers, separated by commas; an empty string removes
    /// them
    #[arg(long, value_delimiter = ',')]
    codes: Option<Vec<String>>,
    /// A further barcode or number of a supplier, as the only change. Can be repeated
    #[arg(long, value_name = "CODE", conflicts_with = "if_version")]
    pub(in crate::cli) add_code: Vec<String>,
    /// Take the SKU and the codes from other items' codes or former SKUs, or allow other capitals
    #[arg(long)]
    pub(in crate::cli) take: bool,
    #[command(flatten)]
    pub(in crate::cli) switches: Switches,
    /// Only change the item if it has this version
    #[arg(long, value_name = "VERSION")]
    pub(in crate::cli) if_version: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

impl PatchItem {
    /// The changes, without the price, which depends on the currency.
    pub(in crate::cli) fn body(&self) -> PatchItemBody {
        let mut patch = PatchItemBody::default();
        (patch.title, patch.topic) = (self.title.clone(), self.topic.clone());
        patch.sku = self.sku.clone().map(|sku| Some(sku).filter(|sku| !sku.is_empty()));
        patch.metadata =
            (!self.metadata.is_empty()).then(|| Some(self.metadata.iter().cloned().collect()));
        patch.backorder_limit = self.backorder_limit.map(Some);
        patch.customer_limit = self.customer_limit.map(Some);
        (patch.active, patch.track_stock) = (self.switches.active, self.switches.track_stock);
        patch.requires_shipping = self.switches.requires_shipping.map(Some);
        patch.reorder_point = self.reorder_point;
        patch.codes = self.codes.as_deref().map(without_empty).map(Some);
        patch
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct DeleteItem {
    #[arg(help = ITEM_HELP)]
    pub(in crate::cli) item: ItemName,
    /// Only change the item if it has this version
    #[arg(long, value_name = "VERSION")]
    pub(in crate::cli) if_version: Option<u64>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

/// What a file does not show itself.
#[derive(Debug, Default, Args)]
pub(in crate::cli) struct FileForm {
    /// Field of a column, for example Artikel=title; Notes= leaves a column out
    #[arg(long, value_name = "COLUMN=FIELD")]
    pub(in crate::cli) map: Vec<String>,
    /// Encoding of the text, for example windows-1252 [default: UTF-8]
    #[arg(long, value_name = "NAME", value_parser = parse_encoding)]
    pub(in crate::cli) encoding: Option<&'static Encoding>,
    /// Mark before decimals [default: as the numbers of the file show]
    #[arg(long, value_parser = DecimalMark::NAMES)]
    pub(in crate::cli) decimal: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Load {
    /// The catalog file; - for standard input
    #[arg(value_name = "CATALOG.csv")]
    pub(in crate::cli) catalog: PathBuf,
    #[command(flatten)]
    pub(in crate::cli) form: FileForm,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Import {
    /// The file; - for standard input
    #[arg(value_name = "FILE")]
    pub(in crate::cli) file: PathBuf,
    /// Check the file and show what would change, without changing anything
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    /// Let a file that looks like a delivery change titles and prices, without a question
    #[arg(long)]
    pub(in crate::cli) yes: bool,
    /// Take the stock from the file for new items only, or set it for all items
    #[arg(long, default_value = "new", value_parser = ["new", "set"])]
    pub(in crate::cli) stock: String,
    /// File format [default: by the name and the content of the file]
    #[arg(long, value_parser = FORMATS)]
    pub(in crate::cli) format: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) form: FileForm,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Export {
    /// Data to export
    #[arg(long, default_value = "items")]
    #[arg(value_parser = ["items", "orders", "journal", "ledger", "sales", "stock", "differences"])]
    pub(in crate::cli) what: String,
    /// Name of the count whose differences are exported
    #[arg(long, value_name = "NAME", required_if_eq("what", "differences"))]
    pub(in crate::cli) reference: Option<String>,
    /// Only orders or rows from this time; a date means its first moment
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) from: Option<String>,
    /// Only those before this time; for the stock, the units at this time
    #[arg(long, value_name = "TIME", value_parser = parse_local_time)]
    pub(in crate::cli) to: Option<String>,
    /// Time zone of dates, for example Europe/Berlin [default: that of the store]
    #[arg(long, value_name = "ZONE")]
    pub(in crate::cli) time_zone: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) source: Source,
    /// Groups of the sales, separated by commas [default: item]
    #[arg(long, value_delimiter = ',', value_parser = GROUPINGS)]
    pub(in crate::cli) by: Vec<String>,
    /// File format [default: by the name of the file, else csv]
    #[arg(long, value_parser = FORMATS)]
    pub(in crate::cli) format: Option<String>,
    /// Output file [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    pub(in crate::cli) output: Option<PathBuf>,
    /// Exact, to import it again, or as a table for spreadsheets
    #[arg(long = "for", default_value = "exchange", value_parser = ["exchange", "spreadsheet"])]
    pub(in crate::cli) purpose: String,
    /// Mark before decimals in a table for spreadsheets
    #[arg(long, default_value = "point", value_parser = DecimalMark::NAMES)]
    pub(in crate::cli) decimal: String,
    #[command(flatten)]
    pub(in crate::cli) remote: Remote,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Channels {
    /// Drop the sales that wait for an item with this SKU, such as those of gift cards. With a * at
    /// its end, those of all unknown SKUs that begin with the text before it
    #[arg(long, value_name = "SKU")]
    pub(in crate::cli) dismiss: Option<String>,
    /// Only drop the sales that the token with this name has reported
    #[arg(long, value_name = "NAME", requires = "dismiss")]
    pub(in crate::cli) of_token: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) writing: Writing,
}
