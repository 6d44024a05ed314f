//! Rows and results of imports.

use serde::{Deserialize, Serialize};

use crate::api::{ImportReport, ItemFileRow, RowProblem};

/// A row of an import or export of items.
///
/// [`ItemFileRow`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ItemRow {
    /// The item number.
    pub id: u64,
    /// The title.
    pub title: String,
    /// The topic it is listed under.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
}

impl From<ItemRow> for ItemFileRow {
    fn from(ItemRow { id, title, topic, price_cents, stock }: ItemRow) -> Self {
        Self { id: Some(id), title, topic, price_cents, stock, ..Self::default() }
    }
}

/// The result of `POST /v1/import`.
///
/// [`ImportReport`] also has the fields that later versions added.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Import {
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
}

impl From<Import> for ImportReport {
    fn from(import: Import) -> Self {
        Self {
            dry_run: import.dry_run,
            rows: import.rows,
            created: import.created,
            replaced: import.replaced,
            unchanged: import.unchanged,
            refused: import.refused,
            problems: import.problems,
            problems_left_out: import.problems_left_out,
            ..Self::default()
        }
    }
}

impl From<ImportReport> for Import {
    fn from(report: ImportReport) -> Self {
        Self {
            dry_run: report.dry_run,
            rows: report.rows,
            created: report.created,
            replaced: report.replaced,
            unchanged: report.unchanged,
            refused: report.refused,
            problems: report.problems,
            problems_left_out: report.problems_left_out,
        }
    }
}
