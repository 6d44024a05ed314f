//! The codes besides its SKU by which an item can be found: barcodes, the numbers of its suppliers,
//! and its former SKUs.

use std::{borrow::Cow, fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogIndex, barcode::has_check_digit};
use crate::disk::Since;

/// The SKUs that an item remembers. Part of the effect of commands, so it never changes.
const FORMER_SKUS_MAX: usize = 4;
/// The most codes of an item. It never changes either.
pub const CODES_MAX: usize = 16;
/// The digits of an EAN-8, a UPC, an EAN and a GTIN-14.
const GTIN_DIGITS: [usize; 4] = [8, 12, 13, 14];

/// Most items have none, so they are behind one pointer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemCodes {
    /// Oldest first. No item has had one of them since.
    former_skus: Vec<Arc<str>>,
    /// As they were entered.
    pub(crate) codes: Vec<Arc<str>>,
    /// The last [`CODES_MAX`] texts that no longer mean the item, oldest first, each with the entry
    /// that has ended that. A paper from before that entry may have named the item by the text.
    #[serde(with = "Since::<17>")]
    lost: Vec<(Arc<str>, LogIndex)>,
}

impl ItemCodes {
    /// Changes the field of an item. An item without codes keeps no record of them.
    pub(crate) fn change(all: &mut Option<Arc<Self>>, change: impl FnOnce(&mut Self)) {
        change(Arc::make_mut(all.get_or_insert_default()));
        all.take_if(|all| **all == Self::default());
    }

    pub(super) fn former_skus(&self) -> &[Arc<str>] {
        &self.former_skus
    }

    pub(crate) fn remember_sku(&mut self, sku: &str) {
        if self.former_skus.len() >= FORMER_SKUS_MAX {
            self.former_skus.remove(0);
        }
        self.former_skus.push(sku.into());
    }

    /// Removes the codes and the former SKUs that another item gets.
    pub(crate) fn give_up(&mut self, is_taken: impl Fn(&str) -> bool) {
        self.codes.retain(|code| !is_taken(code));
        self.former_skus.retain(|sku| !is_taken(sku));
    }

    pub(crate) fn lost(&self) -> &[(Arc<str>, LogIndex)] {
        &self.lost
    }

    pub(crate) fn remember_lost(&mut self, text: &Arc<str>, index: LogIndex) {
        self.lost.retain(|(earlier, _)| earlier != text);
        if self.lost.len() >= CODES_MAX {
            self.lost.remove(0);
        }
        self.lost.push((Arc::clone(text), index));
    }

    pub(crate) fn forget_sku(&mut self, sku: &str) {
        self.former_skus.retain(|former| **former != *sku);
    }
}

/// The codes that a command gives to an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewCodes {
    /// They replace the others.
    Only(Vec<String>),
    Added(Vec<String>),
    /// Those that cannot be added are left out, so that no barcode refuses the row of an import.
    Offered(Vec<String>),
}

impl NewCodes {
    pub fn texts(&self) -> &[String] {
        let (Self::Only(codes) | Self::Added(codes) | Self::Offered(codes)) = self;
        codes
    }
}

/// What a text is to an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NameKind {
    Sku,
    Code,
    FormerSku,
}

impl fmt::Display for NameKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Sku => "SKU",
            Self::Code => "code",
            Self::FormerSku => "former SKU",
        })
    }
}

/// The text by which level 16 compares codes: only the zeros before a barcode do not count.
pub(crate) fn padded(code: &str) -> Cow<'_, str> {
    if has_check_digit(code) { format!("{code:0>14}").into() } else { code.into() }
}

/// The SKUs that level 16 takes for a barcode. None for another code.
pub(crate) fn padded_forms(code: &str) -> impl Iterator<Item = String> {
    let digits = code.trim_start_matches('0');
    let fits = move |length: &usize| *length >= digits.len() && has_check_digit(code);
    GTIN_DIGITS.into_iter().filter(fits).map(move |length| format!("{digits:0>length$}"))
}
