//! Says which item a text means, whether the text is a SKU, a code or a former SKU.
//!
//! Texts with the same [`code_key`] are one name, and a name has one item, because
//! `apply/catalog/names.rs` gives it to no second one. But a store from before that rule can have a
//! name on several items. Each text then keeps the item that it has had.
//!
//! A text in other capitals is another name, and means no item. But it is most likely the same
//! product in another system, so only the office can give it to a second item as its SKU.

use std::{borrow::Cow, sync::Arc};

use super::State;
use crate::{
    disk::level::{ONE_MEANING, STOCKROOM},
    model::{
        Item, ItemId, LogIndex, NameKind, barcode, capital_key, code_key, padded, padded_forms,
    },
};

/// One of the names of an item.
#[derive(Debug, Clone, Copy)]
pub struct ItemName<'a> {
    pub item: &'a Arc<Item>,
    pub kind: NameKind,
    /// As the item has it.
    pub text: &'a Arc<str>,
}

impl State {
    /// The item that a text means: in a fact, a channel order, a file or a search.
    #[inline]
    pub fn item_with_code(&self, text: &str) -> Option<&Arc<Item>> {
        self.item_with_exact_sku(text).or_else(|| self.item_with_other_name(text))
    }

    /// The item that a text means, if the text is its present SKU.
    #[inline]
    pub fn item_with_sku(&self, sku: &str) -> Option<&Arc<Item>> {
        self.item_with_exact_sku(sku).or_else(|| {
            let item = self.item_with_other_name(sku).filter(|_| self.level() >= ONE_MEANING)?;
            item.sku.as_ref().is_some_and(|own| own.trim() == sku.trim()).then_some(item)
        })
    }

    /// The item that a text means, if the text is its present SKU or a barcode. A supplier's number
    /// or a former SKU may be another product in the system that asks.
    #[inline]
    pub fn item_with_sku_or_barcode(&self, text: &str) -> Option<&Arc<Item>> {
        self.item_with_sku(text).or_else(|| {
            let is_barcode = barcode::is_barcode(text) || barcode::without_add_on(text).is_some();
            self.item_with_other_name(text).filter(|_| is_barcode && self.level() >= ONE_MEANING)
        })
    }

    /// The item whose units are in the case with this barcode, unless an item is that case.
    pub fn item_in_case(&self, text: &str) -> Option<&Arc<Item>> {
        let content = barcode::content_of_case(text)?;
        self.item_with_code(&content).filter(|_| self.item_with_code(text).is_none())
    }

    /// [`Self::item_with_code`], but below level 17 without the codes.
    pub(crate) fn item_of_fact(&self, text: &str) -> Option<&Arc<Item>> {
        match self.level() >= ONE_MEANING {
            true => self.item_with_code(text),
            false => self.item_with_exact_sku(text).or_else(|| self.item_with_former_sku(text)),
        }
    }

    /// [`Self::item_with_code`], and also below level 17 with the former SKUs.
    pub fn item_of_reported(&self, text: &str) -> Option<&Arc<Item>> {
        self.item_with_code(text).or_else(|| self.item_with_former_sku(text))
    }

    /// [`Self::item_with_code`], but below level 17 only by the SKU.
    pub(crate) fn item_of_line(&self, text: &str) -> Option<&Arc<Item>> {
        match self.level() >= ONE_MEANING {
            true => self.item_with_code(text),
            false => self.item_with_exact_sku(text),
        }
    }

    /// All names that are forms of a text.
    pub(crate) fn names_like(&self, text: &str) -> Vec<ItemName<'_>> {
        self.names_with_key(text, code_key)
    }

    /// All names that are forms of a text in any capitals.
    pub fn names_in_any_capitals(&self, text: &str) -> Vec<ItemName<'_>> {
        self.names_with_key(text, capital_key)
    }

    fn names_with_key(&self, text: &str, key_of: fn(&str) -> Cow<'_, str>) -> Vec<ItemName<'_>> {
        let key = key_of(text);
        let items = self.catalog.named(&key).filter_map(|id| self.item(id));
        let names = items
            .flat_map(|item| item.names().map(move |(kind, text)| ItemName { item, kind, text }));
        names.filter(|name| key_of(name.text) == key).collect()
    }

    /// The name by which an item other than this one has a text.
    pub fn rival_name(&self, item: ItemId, text: &str) -> Option<ItemName<'_>> {
        let mut names = self.names_like(text);
        if let Some(barcode) = barcode::without_add_on(text).filter(|_| names.is_empty()) {
            names = self.names_like(barcode);
        }
        let others = names.into_iter().filter(|name| name.item.id != item);
        others.min_by_key(|name| name.kind != NameKind::Sku)
    }

    /// The texts of an item that another item has, too, each with that item.
    pub fn shared_names<'a>(
        &'a self,
        item: &'a Item,
    ) -> impl Iterator<Item = (&'a Arc<str>, ItemId)> {
        let names = item.names().filter(|_| self.catalog.may_share_names(item.id));
        names.filter_map(|(_, text)| {
            let other = self.names_like(text).into_iter().find(|name| name.item.id != item.id)?;
            Some((text, other.item.id))
        })
    }

    /// The other items that have got a text of this one since an entry.
    pub(crate) fn heirs_of<'a>(
        &'a self,
        item: &'a Item,
        since: LogIndex,
    ) -> impl Iterator<Item = ItemId> {
        let lost = item.codes.iter().flat_map(|codes| codes.lost());
        let texts = lost.filter(move |(_, index)| *index > since).map(|(text, _)| text);
        let heirs = texts.filter_map(|text| Some(self.item_with_code(text)?.id));
        heirs.filter(|heir| *heir != item.id)
    }

    /// The item that has a code among its further ones, as level 16 compares them.
    pub(crate) fn code_owner(&self, code: &str) -> Option<&Arc<Item>> {
        Some(self.names_like(code).into_iter().find(|name| name.is_code(code))?.item)
    }

    pub(crate) fn item_with_former_sku(&self, sku: &str) -> Option<&Arc<Item>> {
        Some(self.names_like(sku).into_iter().find(|name| name.is_former_sku(sku))?.item)
    }

    #[inline]
    fn item_with_exact_sku(&self, sku: &str) -> Option<&Arc<Item>> {
        self.item(*self.catalog.skus().get(sku)?)
    }

    /// The sequence of the searches matters only for a name that several items have.
    #[cold]
    fn item_with_other_name(&self, text: &str) -> Option<&Arc<Item>> {
        let names = self.names_like(text);
        let mut skus = padded_forms(text).filter(|_| self.level() >= STOCKROOM);
        let by_sku = skus.find_map(|sku| self.item_with_exact_sku(&sku));
        let found = by_sku.or_else(|| Some(names.iter().find(|name| name.is_code(text))?.item));
        if found.is_some() || self.level() < ONE_MEANING {
            return found;
        }
        let name = names.iter().find(|name| name.is_former_sku(text)).or(names.first());
        name.map(|name| name.item).or_else(|| self.item_with_code(barcode::without_add_on(text)?))
    }
}

impl ItemName<'_> {
    fn is_code(&self, code: &str) -> bool {
        self.kind == NameKind::Code && padded(self.text) == padded(code)
    }

    fn is_former_sku(&self, sku: &str) -> bool {
        self.kind == NameKind::FormerSku && **self.text == *sku
    }
}
