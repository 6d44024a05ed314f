//! Reports the codes of an import that their items cannot get, or that a SKU hides. Such a code
//! refuses no row.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher, RandomState},
};

use pygmy_client::api::ItemCodes;
use pygmy_storage::{
    disk::level::ONE_MEANING,
    model::{Item, ItemId, NewCodes, PutItemsRow, StockroomRefusal, capital_key, code_key},
    query::View,
};

use super::changes::item_of;

/// The most codes and SKUs that are compared within a file. They fill a map of 25 MiB.
const TEXTS_MAX: usize = 900_000;
/// The most items whose codes are counted over several rows. They fill a map of 4 MiB.
const ITEMS_MAX: usize = 225_000;
/// The codes that a note names.
const NAMED_MAX: usize = 10;

/// How the office gives an item the code of another one, as a part of a sentence.
pub(in crate::handlers) const MOVE_CODE: &str =
    "move it with `pygmy patch-item ITEM --add-code CODE --take`";

/// The first row that has a text.
struct Claim {
    /// The hash of its item.
    item: u64,
    line: u32,
    is_sku: bool,
}

/// The lines of one note.
#[derive(Default)]
struct Findings {
    count: u64,
    first: Vec<String>,
}

impl Findings {
    fn add(&mut self, line: u64, why: &str) {
        self.count += 1;
        if self.first.len() < NAMED_MAX {
            self.first.push(format!("Line {line}: {why}."));
        }
    }

    fn note(&self, subject: &str, effect: &str) -> Option<String> {
        let Self { count, first } = self;
        (*count > 0).then(|| format!("{subject}: {count}. {effect} {}", first.join(" ")))
    }
}

/// The codes of one file.
#[derive(Default)]
pub(super) struct Codes {
    hasher: RandomState,
    /// By the hash of each text.
    claims: HashMap<u64, Claim>,
    /// By the hash of each item that has got a code: the number of all its codes.
    counts: HashMap<u64, usize>,
    /// In a dry run: the hashes of the new SKUs in capitals.
    new_skus: HashSet<u64>,
    left_out: Findings,
    hidden: Findings,
}

impl Codes {
    /// Whether no row has had a text to compare yet.
    pub(super) fn is_empty(&self) -> bool {
        self.claims.is_empty()
    }

    /// Whether the SKU of a row is a code that an earlier row has given to another item. The SKU
    /// comes first, so that the sequence of the rows does not matter. No channel can have sold by
    /// that code before the import.
    pub(super) fn takes_code(&mut self, view: &View, line: u64, row: &PutItemsRow) -> bool {
        let own = self.item_hash(row);
        let Some(sku) = row.sku.as_deref().filter(|sku| view.item_with_sku(sku).is_none()) else {
            return false;
        };
        let claim = self.claims.get(&self.key(sku));
        let earlier = claim.filter(|claim| claim.item != own && !claim.is_sku).map(|it| it.line);
        if let Some(earlier) = earlier {
            self.hidden.add(line, &format!("{sku:?} is a code of the item on line {earlier}"));
        }
        self.claim(sku, (line, own), true);
        earlier.is_some() && view.state.level() >= ONE_MEANING
    }

    /// For a row of a dry run that would create its item: whether the store would refuse it for the
    /// SKU of an earlier row.
    pub(super) fn repeats_in_other_capitals(&mut self, view: &View, row: &PutItemsRow) -> bool {
        let is_compared = view.state.level() >= ONE_MEANING && self.new_skus.len() < TEXTS_MAX;
        let Some(sku) = row.sku.as_deref().filter(|_| is_compared) else { return false };
        !self.new_skus.insert(self.hasher.hash_one(capital_key(sku))) && !row.takes
    }

    /// Returns whether the item of the row gets a code. The view can lack the earlier rows.
    pub(super) fn check(&mut self, view: &View, line: u64, row: &PutItemsRow) -> bool {
        let (own, stored) = (self.item_hash(row), item_of(view, row));
        let Some(offered) = &row.codes else { return false };
        let new = Item { id: ItemId::MAX, ..Item::default() };
        let item = stored.map_or(&new, |item| item);
        let before = self.counts.get(&own).copied().unwrap_or(item.further_codes().len());
        let mut count = before;
        // Only the codes of a row together show that one of them is that of a case.
        let of_row = if offered.texts().len() > 1 {
            view.preview_codes(item, offered).1
        } else {
            Vec::new()
        };
        for code in offered.texts() {
            let as_case = StockroomRefusal::CodeOfCase(code.clone());
            let (changed, refusals) =
                view.preview_codes(item, &NewCodes::Added(vec![code.clone()]));
            let claim = self.claims.get(&self.key(code));
            let why = match (refusals.first().or(of_row.iter().find(|why| **why == as_case)), claim)
            {
                (Some(why), _) => why.to_string(),
                _ if changed.further_codes().len() == item.further_codes().len() => continue,
                (_, Some(claim)) if claim.item != own => {
                    let what = if claim.is_sku { "SKU" } else { "code" };
                    format!("line {} has the {what} {code:?}, too", claim.line)
                }
                (_, Some(claim)) if !claim.is_sku => continue,
                _ if count >= ItemCodes::COUNT_MAX => {
                    format!("its item has {count} codes, and no room for {code:?}")
                }
                _ => {
                    count += 1;
                    self.claim(code, (line, own), false);
                    continue;
                }
            };
            self.left_out.add(line, &why);
        }
        if count > before && (self.counts.len() < ITEMS_MAX || self.counts.contains_key(&own)) {
            self.counts.insert(own, count);
        }
        count > before
    }

    fn item_hash(&self, row: &PutItemsRow) -> u64 {
        self.hasher.hash_one((row.id, row.sku.as_deref().filter(|_| row.by_sku)))
    }

    fn key(&self, text: &str) -> u64 {
        self.hasher.hash_one(code_key(text))
    }

    fn claim(&mut self, text: &str, (line, item): (u64, u64), is_sku: bool) {
        if self.claims.len() < TEXTS_MAX {
            let line = line.try_into().unwrap_or(u32::MAX);
            self.claims.insert(self.key(text), Claim { item, line, is_sku });
        }
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let left_out = self.left_out.note(
            "Codes that were left out",
            &format!(
                "A scan of such a code means the item that has it first. If that is the wrong \
                 one, {MOVE_CODE}."
            ),
        );
        let hidden = self.hidden.note(
            "Codes that were left out for a later row's SKU",
            "In a delivery or a scan, such a text means the item with that SKU, so book the other \
             item by its own SKU or its barcode.",
        );
        left_out.into_iter().chain(hidden)
    }
}
