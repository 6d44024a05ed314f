//! What the reply to a hold or a report of a channel order shows of the state.

use std::{collections::BTreeSet, sync::Arc};

use super::orderable::{Orderable, add_texts};
use crate::{
    model::{Applied, FullOrder, ItemId, LogIndex, Outcome},
    state::State,
};

/// The freed items whose stock is shown. The list of changes has the others.
const FREED_ITEMS_MAX: usize = 200;

/// The state right after a hold or a report, or later.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Aftermath {
    /// The log index of that state.
    pub index: LogIndex,
    /// The order of a report, if it is in memory.
    pub order: Option<FullOrder>,
    /// The items that the entry has changed, if its changes are in memory.
    pub changed_items: Option<Vec<ItemId>>,
    /// The SKUs of the request, followed by the texts of the other changed items.
    pub texts: Vec<String>,
    /// The stock under each of these texts.
    pub stock: Vec<Orderable>,
}

impl State {
    /// The aftermath of an applied entry in which a channel has named these SKUs.
    pub fn aftermath(
        &self,
        applied: &Applied,
        mut texts: Vec<String>,
        channel: &Option<Arc<str>>,
    ) -> Aftermath {
        texts.sort_unstable();
        texts.dedup();
        let mut stock = self.orderable(&texts, channel);
        let changed_items = self.items_changed_by(applied.index).map(Vec::from_iter);
        let freed = self.freed_texts(changed_items.as_deref().unwrap_or_default(), &stock);
        if !freed.is_empty() {
            stock.extend(self.orderable(&freed, channel));
            texts.extend(freed);
        }
        let order = match applied.outcome {
            Outcome::Amended(id) | Outcome::ReportIgnored(id) => self.recent_order(id),
            _ => None,
        };
        Aftermath { index: self.index(), order, changed_items, texts, stock }
    }

    /// The texts of the changed items that the request has not named.
    fn freed_texts(&self, changed: &[ItemId], named: &[Orderable]) -> Vec<String> {
        let mut named = Vec::from_iter(named.iter().filter_map(|one| one.item));
        named.sort_unstable();
        let freed = changed.iter().filter(|id| named.binary_search(id).is_err());
        let mut texts = BTreeSet::new();
        for item in freed.take(FREED_ITEMS_MAX).filter_map(|id| self.item(*id)) {
            add_texts(&mut texts, item, LogIndex::MAX);
        }
        texts.into_iter().collect()
    }
}
