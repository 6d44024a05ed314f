//! Variants that follow the row of their product, and leave empty what they share with it.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
};

use super::{Role, SourceRow};
use crate::{adjacent::Link, fields::Field};

/// The most titles that are compared.
const TITLES_MAX: usize = 100_000;

/// The last product of a table.
#[derive(Debug, Default)]
pub(crate) struct LastProduct {
    handle: String,
    title: String,
    topic: String,
    /// Empty if its row is a variant itself, because L need not cost what S costs.
    price: String,
}

impl LastProduct {
    fn key(&self) -> String {
        if self.handle.is_empty() { &self.title } else { &self.handle }.clone()
    }

    /// Completes the row of a variant, or remembers that of a product.
    pub(crate) fn inherit(&mut self, row: &mut SourceRow<'_>) {
        let (handle, title) = (row.role(Role::Handle).unwrap_or_default(), row.text(Field::Title));
        let has_choices = !row.choices().is_empty();
        let is_same = match handle {
            "" => title.is_empty() || title == self.title,
            _ => handle == self.handle,
        };
        if has_choices && is_same {
            row.fill(Field::Title, &self.title);
            row.fill(Field::Topic, &self.topic);
            row.fill(Field::Price, &self.price);
            row.link = Some(Link::Variation(self.key()));
        } else if !title.is_empty() || !handle.is_empty() {
            let price = if has_choices { "" } else { row.text(Field::Price) };
            let [handle, title, topic, price] =
                [handle, title, row.text(Field::Topic), price].map(str::to_owned);
            *self = Self { handle, title, topic, price };
            let has_key = [Field::Id, Field::Sku].iter().any(|key| !row.text(*key).is_empty());
            row.link = (!has_choices && !has_key).then(|| Link::Product(self.key()));
        }
    }
}

/// Finds out whether a table needs its options to tell its items apart. If each row has a title of
/// its own, `Color` is only a description.
#[derive(Debug, Default)]
pub(crate) struct SharedTitles {
    hasher: RandomState,
    /// The hashes of each title and of its first options and key.
    seen: HashMap<u64, [u64; 2]>,
    pub(crate) are_found: bool,
}

impl SharedTitles {
    pub(crate) fn note(&mut self, row: &SourceRow<'_>) {
        let (title, choices) = (row.text(Field::Title), row.choices());
        if title.is_empty() {
            self.are_found |= !choices.is_empty();
        } else if !self.are_found && self.seen.len() < TITLES_MAX {
            let key = [Field::Id, Field::Sku].map(|field| row.text(field));
            let own = [self.hasher.hash_one(choices), self.hasher.hash_one(key)];
            let first = self.seen.entry(self.hasher.hash_one(title)).or_insert(own);
            // Rows with one key are one item, whatever their options.
            self.are_found = first[0] != own[0] && (first[1] != own[1] || key == ["", ""]);
        }
    }
}
