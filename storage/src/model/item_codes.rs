//! The codes besides its SKU by which an item can be found.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Item;

/// The SKUs that an item remembers. Part of the effect of commands, so it never changes.
const FORMER_SKUS_MAX: usize = 4;

/// Most items have none, so they are behind one pointer.
#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemCodes {
    /// Oldest first. No item has had one of them since.
    former_skus: Vec<Arc<str>>,
}

impl Item {
    pub(crate) fn former_skus(&self) -> &[Arc<str>] {
        self.codes.as_ref().map_or(&[], |codes| &codes.former_skus)
    }

    pub(crate) fn remember_sku(&mut self, sku: &str) {
        let former = &mut Arc::make_mut(self.codes.get_or_insert_default()).former_skus;
        if former.len() >= FORMER_SKUS_MAX {
            former.remove(0);
        }
        former.push(sku.into());
    }

    pub(crate) fn forget_sku(&mut self, sku: &str) {
        if let Some(codes) = &mut self.codes {
            Arc::make_mut(codes).former_skus.retain(|former| **former != *sku);
        }
        self.codes.take_if(|codes| **codes == ItemCodes::default());
    }
}
