//! The commands that create, change and delete items.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use super::Command;
use crate::{
    disk::{Level, Since, level::DEFAULT_TOPICS},
    model::{Item, ItemId, LogIndex, Metadata, MetadataPatch, NewCodes},
};

/// See [`Command::PutItem`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItem {
    /// The item's number.
    pub id: ItemId,
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock. `None` keeps the current stock, or means 0 for a new item.
    pub stock: Option<u64>,
    /// The condition for the change.
    pub precondition: Precondition,
    /// The SKU; `None` keeps the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The metadata; `None` keeps the current one.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; `None` keeps the current limit.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The units on hand, if the request has them beside another `stock`. The one of the two that
    /// differs from the item counts: a client has changed it in an item that it has read.
    #[serde(with = "Since::<8>")]
    pub on_hand: Option<u64>,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
    /// Its further codes; `None` keeps the current ones.
    #[serde(with = "Since::<16>")]
    pub codes: Option<NewCodes>,
    /// Whether other items lose the texts that it gives to this one.
    #[serde(with = "Since::<17>")]
    pub takes: bool,
}

/// Switches of an item. `None` keeps the current one; a new item is active and tracked.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemFlags {
    /// Whether it is for sale.
    pub is_active: Option<bool>,
    /// Whether orders take units from its stock.
    pub is_tracked: Option<bool>,
    /// See [`Item::requires_shipping`]. `Some(None)` removes it.
    #[serde(with = "Since::<14>")]
    pub requires_shipping: Option<Option<bool>>,
    /// See [`Item::reorder_point`]. `Some(None)` removes it.
    #[serde(with = "Since::<15>")]
    pub reorder_point: Option<Option<u64>>,
}

impl ItemFlags {
    /// These switches.
    pub fn new(is_active: Option<bool>, is_tracked: Option<bool>) -> Self {
        Self { is_active, is_tracked, ..Self::default() }
    }
}

/// See [`Command::CreateItem`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateItem {
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock.
    pub stock: u64,
    /// The SKU.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The metadata.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Units that may be sold beyond the stock.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: u64,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The most units for one customer; 0 for no limit.
    #[serde(with = "Since::<11>")]
    pub customer_limit: u64,
    /// Its further codes; `None` keeps the current ones.
    #[serde(with = "Since::<16>")]
    pub codes: Option<NewCodes>,
    /// In place of `stock`: the units at each location.
    #[serde(with = "Since::<16>")]
    pub stock_at: Vec<(String, u64)>,
    /// Whether the request has neither `stock` nor `stock_at`. The fingerprint leaves this out.
    #[serde(with = "Since::<17>")]
    pub is_stock_omitted: bool,
    /// Whether other items lose the texts that it gives to this one.
    #[serde(with = "Since::<17>")]
    pub takes: bool,
}

/// See [`Command::PatchItem`]. `None` keeps a value. If no value changes, the version stays the
/// same.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PatchItem {
    /// The item's number.
    pub id: ItemId,
    /// The new title.
    pub title: Option<String>,
    /// The new topic.
    pub topic: Option<String>,
    /// The new price in cents.
    pub price_cents: Option<u64>,
    /// The condition for the change.
    pub precondition: Precondition,
    /// The new SKU; `Some(None)` removes the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<Option<String>>,
    /// Changes of the metadata; `Some(None)` removes all of it.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Option<MetadataPatch>>,
    /// The new number of units that may be sold beyond the stock.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// The new stock, in units.
    #[serde(with = "Since::<4>")]
    pub stock: Option<u64>,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The units on hand, if the request has them beside another `stock`. The one of the two that
    /// differs from the item counts: a client has changed it in an item that it has read.
    #[serde(with = "Since::<8>")]
    pub on_hand: Option<u64>,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
    /// Its further codes; `None` keeps the current ones.
    #[serde(with = "Since::<16>")]
    pub codes: Option<NewCodes>,
    /// Whether other items lose the texts that it gives to this one.
    #[serde(with = "Since::<17>")]
    pub takes: bool,
}

/// See [`Command::DeleteItem`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteItem {
    /// The item's number.
    pub id: ItemId,
    /// The condition for the change.
    pub precondition: Precondition,
}

/// See [`Command::PutItems`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItems {
    /// The items, in this order.
    pub rows: Vec<PutItemsRow>,
    /// The items whose stock is set.
    pub stock: ImportStock,
}

/// One item of a [`PutItems`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItemsRow {
    /// The item's number.
    pub id: ItemId,
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock. `None` keeps the current stock, or means 0 for a new item.
    pub stock: Option<u64>,
    /// The SKU; `None` keeps the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The row is for the item that has its SKU, or else for a new one. `id` is ignored.
    #[serde(with = "Since::<2>")]
    pub by_sku: bool,
    /// The metadata; `None` keeps the current one.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; `None` keeps the current limit.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// The fields that the file does not have.
    #[serde(with = "Since::<4>")]
    pub absent: AbsentFields,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
    /// Its further codes; `None` keeps the current ones.
    #[serde(with = "Since::<16>")]
    pub codes: Option<NewCodes>,
    /// Whether other items lose the texts that it gives to this one.
    #[serde(with = "Since::<17>")]
    pub takes: bool,
}

impl PutItemsRow {
    /// Whether it has all that a new item needs.
    pub fn can_create(&self, level: Level) -> bool {
        let has_default = !self.topic.is_empty() && level >= DEFAULT_TOPICS;
        !AbsentFields { topic: self.absent.topic && !has_default, ..self.absent }.any()
    }
}

/// The fields that a [`PutItemsRow`] does not have: an existing item keeps its own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AbsentFields {
    /// The row has no title.
    pub title: bool,
    /// The row has no topic.
    pub topic: bool,
    /// The row has no price.
    pub price: bool,
}

impl AbsentFields {
    /// Whether a field is absent.
    pub fn any(self) -> bool {
        self.title || self.topic || self.price
    }
}

/// The items whose stock an import sets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportStock {
    /// New items only. The others keep their stock, which may have changed since the file was
    /// written.
    OnlyNew,
    /// Every item whose row has a stock.
    Set,
}

/// The condition on an item for a write (RFC 9110, section 13).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Precondition {
    /// No condition.
    #[default]
    None,
    /// The item has this version (`If-Match: "v"`).
    Version(LogIndex),
    /// The item exists (`If-Match: *`).
    Exists,
    /// The item does not exist (`If-None-Match: *`).
    Absent,
}

/// The attributes that a command sets. The item keeps the others: programs of earlier versions
/// replace items without naming all of them.
pub(crate) struct NewAttributes<'a> {
    title: Option<&'a str>,
    topic: Option<&'a str>,
    price_cents: Option<u64>,
    pub(crate) sku: Option<Option<&'a str>>,
    metadata: Option<Metadata>,
    backorder_limit: Option<u64>,
    flags: ItemFlags,
    customer_limit: Option<u64>,
    /// They depend on those of other items, so [`Self::apply`] does not set them.
    pub(crate) codes: Option<&'a NewCodes>,
    pub(crate) takes: bool,
}

impl NewAttributes<'_> {
    pub(crate) fn apply(self, mut item: Item) -> Item {
        for (text, new) in [(&mut item.title, self.title), (&mut item.topic, self.topic)] {
            if let Some(new) = new.filter(|new| **new != **text) {
                *text = new.into();
            }
        }
        item.price_cents = self.price_cents.unwrap_or(item.price_cents);
        if let Some(sku) = self.sku {
            item.sku = sku.map(Arc::from);
        }
        item.metadata = self.metadata.unwrap_or(item.metadata);
        if let Some(limit) = self.backorder_limit {
            item.limit_backorders(limit);
        }
        item.customer_limit = self.customer_limit.unwrap_or(item.customer_limit);
        item.is_inactive = self.flags.is_active.map_or(item.is_inactive, |is_on| !is_on);
        item.is_untracked = self.flags.is_tracked.map_or(item.is_untracked, |is_on| !is_on);
        item.reorder_point = self.flags.reorder_point.unwrap_or(item.reorder_point);
        item.requires_shipping = self.flags.requires_shipping.unwrap_or(item.requires_shipping);
        item
    }
}

impl PutItem {
    pub(crate) fn attributes(&self) -> NewAttributes<'_> {
        NewAttributes {
            title: Some(&self.title),
            topic: Some(&self.topic),
            price_cents: Some(self.price_cents),
            sku: self.sku.as_deref().map(Some),
            metadata: self.metadata.clone(),
            backorder_limit: self.backorder_limit,
            flags: self.flags,
            customer_limit: self.customer_limit,
            codes: self.codes.as_ref(),
            takes: self.takes,
        }
    }
}

impl CreateItem {
    pub(crate) fn attributes(&self) -> NewAttributes<'_> {
        NewAttributes {
            title: Some(&self.title),
            topic: Some(&self.topic),
            price_cents: Some(self.price_cents),
            sku: self.sku.as_deref().map(Some),
            metadata: Some(self.metadata.clone()),
            backorder_limit: Some(self.backorder_limit),
            flags: self.flags,
            customer_limit: Some(self.customer_limit),
            codes: self.codes.as_ref(),
            takes: self.takes,
        }
    }
}

impl PatchItem {
    /// `metadata` is the result of the patch.
    pub(crate) fn attributes(&self, metadata: Option<Metadata>) -> NewAttributes<'_> {
        NewAttributes {
            title: self.title.as_deref(),
            topic: self.topic.as_deref(),
            price_cents: self.price_cents,
            sku: self.sku.as_ref().map(Option::as_deref),
            metadata,
            backorder_limit: self.backorder_limit,
            flags: self.flags,
            customer_limit: self.customer_limit,
            codes: self.codes.as_ref(),
            takes: self.takes,
        }
    }
}

impl PutItemsRow {
    pub(crate) fn attributes(&self, is_new: bool) -> NewAttributes<'_> {
        NewAttributes {
            title: (!self.absent.title).then_some(&*self.title),
            topic: (!self.absent.topic || is_new).then_some(&*self.topic),
            price_cents: (!self.absent.price).then_some(self.price_cents),
            sku: self.sku.as_deref().map(Some),
            metadata: self.metadata.clone(),
            backorder_limit: self.backorder_limit,
            flags: self.flags,
            customer_limit: self.customer_limit,
            codes: self.codes.as_ref(),
            takes: self.takes,
        }
    }
}
