//! The codes besides its SKU by which an item can be found.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// The SKUs that an item remembers. Part of the effect of commands, so it never changes.
const FORMER_SKUS_MAX: usize = 4;

/// Most items have none, so they are behind one pointer.
#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemCodes {
    /// Oldest first. No item has had one of them since.
    former_skus: Vec<Arc<str>>,
}

impl ItemCodes {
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
