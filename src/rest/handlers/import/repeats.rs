//! Rows of one file that are for the same item.
//!
//! An item never gets its fields from different rows. Two products can share a SKU in another shop,
//! so a row that repeats a SKU must equal the first one. Of rows with one number the last one
//! counts, but an item takes its stock from the row that creates it, so their stock must be equal.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
};

use pygmy_client::api::{IMPORT_REPEATED_MAX, RowProblem};
use pygmy_storage::model::PutItemsRow;

use crate::item_fields::OPTIONAL_COLUMNS;

/// The most items that are compared. They fill a map of 25 MiB.
const ITEMS_MAX: usize = 900_000;

/// How a row relates to the earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Occurrence {
    First,
    /// It equals the last row for its item.
    Same,
    /// It replaces the last row for its item.
    Other,
}

/// The last accepted row for an item.
struct Earlier {
    line: u64,
    /// The hashes of the stock that the item has from the file, and of the other fields.
    stock: u32,
    fields: u32,
}

/// Finds the rows for an item that an earlier row is for, too.
#[derive(Default)]
pub(super) struct Repeats {
    hasher: RandomState,
    seen: HashMap<u64, Earlier>,
    pub(super) count: u64,
    /// The first repeated numbers and SKUs.
    pub(super) first: Vec<String>,
}

impl Repeats {
    /// Errors: the row contradicts an earlier one.
    pub(super) fn check(&mut self, line: u64, row: &PutItemsRow) -> Result<Occurrence, RowProblem> {
        let sku = row.sku.as_deref().filter(|_| row.by_sku);
        let key = self.hasher.hash_one((row.id, sku));
        let optional: Vec<_> = OPTIONAL_COLUMNS.iter().map(|(_, _, value)| value(row)).collect();
        let fields = self.hasher.hash_one((&row.title, &row.topic, row.price_cents, optional));
        #[allow(clippy::cast_possible_truncation, reason = "any bits of a hash serve")]
        let (stock, fields) = (self.hasher.hash_one(row.stock) as u32, fields as u32);
        let Some(earlier) = self.seen.get_mut(&key) else {
            if self.seen.len() < ITEMS_MAX {
                self.seen.insert(key, Earlier { line, stock, fields });
            }
            return Ok(Occurrence::First);
        };
        self.count += 1;
        let name = sku.map_or_else(|| row.id.to_string(), str::to_owned);
        if self.first.len() < IMPORT_REPEATED_MAX && !self.first.contains(&name) {
            self.first.push(name);
        }
        let problem = |pointer: &str, detail: &str| {
            let detail = format!("line {} {detail}", earlier.line);
            Err(RowProblem { line, pointer: pointer.to_owned(), detail })
        };
        if row.by_sku && fields != earlier.fields {
            return problem("sku", "has this SKU with other values; give each product its own");
        }
        if row.stock.is_some() && stock != earlier.stock {
            return problem("stock", "has another stock for this item; keep one row, with the sum");
        }
        if fields == earlier.fields {
            return Ok(Occurrence::Same);
        }
        (earlier.line, earlier.fields) = (line, fields);
        Ok(Occurrence::Other)
    }
}
