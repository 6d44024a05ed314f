//! The rows of files that import and export items, and the result of an import.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Advice, Metadata, is_zero};

/// A row of an import or export of items.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ItemFileRow {
    /// The item number. Without it, the row is for the item with its SKU, or for a new item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The title.
    pub title: String,
    /// The topic it is listed under.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units on hand. Also named `on_hand`.
    #[serde(default, alias = "on_hand", skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The shop's own strings by key; JSON in a cell of a table. Without it, an existing item keeps
    /// its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backorder_limit: Option<u64>,
    /// Whether it is for sale. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// Whether orders take units of it. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// The most units for one customer; 0 for no limit. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_limit: Option<u64>,
    /// Whether sold units need a shipment. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
    /// It is to be reordered at this many available units, or fewer.
    /// Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder_point: Option<u64>,
    /// Its barcodes, and the numbers of its suppliers; with `|` between them in a cell of a table.
    /// An existing item also keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub codes: Option<Vec<String>>,
}

/// The result of `POST /v1/import`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Import))]
#[non_exhaustive]
pub struct ImportReport {
    /// Whether this was a dry run, which changes nothing.
    pub dry_run: bool,
    /// Rows of the file, without the header line and empty lines.
    pub rows: u64,
    /// Created items.
    pub created: u64,
    /// Replaced items that differ from before.
    pub replaced: u64,
    /// Rows that equal the present item.
    pub unchanged: u64,
    /// Refused rows; the others were imported.
    pub refused: u64,
    /// The problems of refused rows, by line.
    pub problems: Vec<RowProblem>,
    /// Refused rows that `problems` leaves out.
    pub problems_left_out: u64,
    /// Rows whose stock differs from that of the item, which was left as it is. `stock=set` takes
    /// it from the file.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub stock_kept: u64,
    /// Rows for an item that an earlier row of the file is for, too. Those that contradict the
    /// earlier row are also in `refused`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub repeated: u64,
    /// The numbers or SKUs of the first `repeated` rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repeated_items: Vec<String>,
    /// How the file was read, as far as that was no matter of course: the columns, lines and sheets
    /// that were left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Those of the `notes` that say what to do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
    /// In a dry run: the first valid rows, as they would be stored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub preview: Vec<PreviewRow>,
    /// The decimals with which amounts were read. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// The program whose file this is, by its header: `pygmy`, `legacy`, `shopify`,
    /// `shopify_inventory`, `woocommerce`, `magento`, `square`, `lightspeed`, `loyverse`, `wix`,
    /// `etsy`, `ebay`, `vendure`, or `table` for any other. Later versions may add names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The columns of a table, in its order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<ImportColumn>,
    /// The fields that no column of a table feeds, named as `map` takes them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields_without_column: Vec<String>,
    /// In a dry run: up to 100 changes of existing items. The largest changes of prices are first,
    /// and the other fields follow by line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<ImportChange>,
    /// Changes that `changes` leaves out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub changes_left_out: u64,
}

/// A column of an imported table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ImportColumn {
    /// Its text in the header, up to 200 characters.
    pub name: String,
    /// The field that it feeds, named as `map` takes it. Missing if it feeds none. In the file of
    /// another shop, several columns can feed one field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
}

/// A field of an existing item that an import would change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ImportChange {
    /// The line of the file on which the row begins, from 1.
    pub line: u64,
    /// The number of the item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The present SKU of the item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The present title of the item.
    pub title: String,
    /// The field, such as `price_cents`, `title` or `active`.
    pub field: String,
    /// Its present value; null if the item has none.
    pub old: Value,
    /// Its value after the import.
    pub new: Value,
}

/// A row of an import as it would be stored.
// Unlike an `ItemFileRow`, it may have fields that a client does not know, because a later version
// of the store sends them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PreviewRow {
    /// The item number. Without it, the row is for the item with its SKU, or for a new item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The title. Missing if the file has no titles: then the item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The topic it is listed under. Missing if the file has no topics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// Price in cents. Missing if the file has no prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_cents: Option<u64>,
    /// Units in stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backorder_limit: Option<u64>,
    /// Whether it is for sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// Whether orders take units of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// The most units for one customer; 0 for no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_limit: Option<u64>,
    /// Whether sold units need a shipment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
    /// It is to be reordered at this many available units, or fewer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder_point: Option<u64>,
    /// Its barcodes, and the numbers of its suppliers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub codes: Option<Vec<String>>,
}

/// The problem of a refused row of an import.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RowProblem {
    /// The line of the file on which the row begins, from 1.
    pub line: u64,
    /// The column, or the RFC 6901 JSON pointer into the line; empty for the whole row.
    pub pointer: String,
    /// What is wrong with it.
    pub detail: String,
}
