//! The codes besides its SKU by which an item can be found: barcodes, the numbers of its suppliers,
//! and its former SKUs.

use std::{borrow::Cow, sync::Arc};

use serde::{Deserialize, Serialize};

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
    /// As they were entered. No two codes in a store have the same [`code_key`].
    pub(crate) codes: Vec<Arc<str>>,
}

impl ItemCodes {
    /// Replaces the further codes in the field of an item.
    pub(crate) fn set(all: &mut Option<Arc<Self>>, codes: Vec<Arc<str>>) {
        Arc::make_mut(all.get_or_insert_default()).codes = codes;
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

/// Whether a text is a barcode with a right check digit. A spreadsheet may have cut its zeros.
fn is_gtin(code: &str) -> bool {
    let weighted = |(digit, weight): (u8, u32)| u32::from(digit - b'0') * weight;
    (8..=14).contains(&code.len())
        && code.bytes().all(|byte| byte.is_ascii_digit())
        && code.bytes().rev().zip([1, 3].into_iter().cycle()).map(weighted).sum::<u32>() % 10 == 0
}

/// The text by which codes are compared. A scanner may send the UPC `036000291452` as the EAN
/// `0036000291452`, so the zeros before a barcode do not count.
pub fn code_key(code: &str) -> Cow<'_, str> {
    if is_gtin(code) { format!("{code:0>14}").into() } else { code.into() }
}

/// The usual ways to write a barcode. None for another code.
pub(crate) fn gtin_forms(code: &str) -> impl Iterator<Item = String> {
    let digits = code.trim_start_matches('0');
    let lengths = GTIN_DIGITS.into_iter().filter(move |it| *it >= digits.len() && is_gtin(code));
    lengths.map(move |length| format!("{digits:0>length$}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_barcodes_ignore_leading_zeros() {
        for upc in ["36000291452", "036000291452", "0036000291452"] {
            assert_eq!(code_key(upc), "00036000291452");
            assert!(gtin_forms(upc).eq(["036000291452", "0036000291452", "00036000291452"]));
        }
        for other in ["036000291453", "0042", "A36000291452", "", "000036000291452"] {
            assert_eq!((&*code_key(other), gtin_forms(other).count()), (other, 0));
        }
    }
}
