//! Reports the codes of an import that their items cannot get. Such a code refuses no row.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
};

use pygmy_storage::{
    model::{Item, ItemId, NewCodes, PutItemsRow, code_key},
    query::View,
};

use super::changes::item_of;

/// The most codes that are compared within a file. They fill a map of 25 MiB.
const CODES_MAX: usize = 900_000;
/// The codes that the note names.
const NAMED_MAX: usize = 10;

/// The codes of one file.
#[derive(Default)]
pub(super) struct Codes {
    hasher: RandomState,
    /// For the hash of each code: the hash of the item that has claimed it, and the line.
    claims: HashMap<u64, (u64, u64)>,
    left_out: u64,
    reasons: Vec<String>,
}

impl Codes {
    /// The view can lack the earlier rows of the file.
    pub(super) fn check(&mut self, view: &View, line: u64, row: &PutItemsRow) {
        let Some(offered) = &row.codes else { return };
        let own = self.hasher.hash_one((row.id, row.sku.as_deref().filter(|_| row.by_sku)));
        let new = Item { id: ItemId::MAX, ..Item::default() };
        let mut item = item_of(view, row).map_or(new, |item| Item::clone(item));
        for code in offered.texts() {
            let key = self.hasher.hash_one(code_key(code));
            let (changed, refusals) =
                view.preview_codes(&item, &NewCodes::Added(vec![code.clone()]));
            let rival = self.claims.get(&key).filter(|(claimant, _)| *claimant != own);
            let rival = rival.map(|(_, line)| format!("line {line} has the code {code:?}, too"));
            if let Some(why) = refusals.first().map(ToString::to_string).or(rival) {
                self.left_out += 1;
                let is_named = self.reasons.len() < NAMED_MAX;
                self.reasons.extend(is_named.then(|| format!("Line {line}: {why}.")));
                continue;
            }
            item = changed;
            if self.claims.len() < CODES_MAX {
                self.claims.insert(key, (own, line));
            }
        }
    }

    pub(super) fn note(&self) -> Option<String> {
        (self.left_out > 0).then(|| {
            format!(
                "Codes that were left out: {}. A scan of such a code means the item that has it \
                 first. {}",
                self.left_out,
                self.reasons.join(" ")
            )
        })
    }
}
