//! The items that changed in a way that matters to the search index, in the order of the changes.

use std::sync::Arc;

use crate::model::ItemId;

/// The most changes that are kept. An index that is further behind is rebuilt. One million numbers
/// take 8 MB, and an import cannot add as many while an index is built.
const CHANGED_ITEMS_MAX: usize = 1 << 20;

/// The items that were created, deleted or changed in title, topic or price. Not part of the stored
/// state or of its hash: the list is empty after a state is loaded.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChangedItems {
    /// Identifies the state that this list belongs to, including later versions of the state. Marks
    /// are valid for one lineage only.
    lineage: Arc<()>,
    base: u64,
    items: imbl::Vector<ItemId>,
}

impl ChangedItems {
    /// Adds an item.
    pub(crate) fn push(&mut self, item: ItemId) {
        self.items.push_back(item);
        if self.items.len() > CHANGED_ITEMS_MAX {
            self.items.pop_front();
            self.base += 1;
        }
    }

    /// The current end of the list.
    pub(crate) fn mark(&self) -> Mark {
        let number = self.base + self.items.len() as u64;
        Mark { lineage: self.lineage.clone(), number }
    }

    /// The items added after a mark, sorted. `None` if the mark is from another lineage, older than
    /// the list, or after its end.
    pub(crate) fn since(&self, mark: &Mark) -> Option<Vec<ItemId>> {
        if !Arc::ptr_eq(&self.lineage, &mark.lineage) {
            return None;
        }
        let offset = usize::try_from(mark.number.checked_sub(self.base)?).ok()?;
        if offset > self.items.len() {
            return None;
        }
        let mut items: Vec<ItemId> =
            self.items.focus().narrow(offset..).into_iter().copied().collect();
        items.sort_unstable();
        items.dedup();
        Some(items)
    }
}

/// A position in the list of changed items.
#[derive(Debug, Clone)]
pub(crate) struct Mark {
    lineage: Arc<()>,
    number: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_after_mark_are_complete_or_none() {
        let mut changed = ChangedItems::default();
        let start = changed.mark();
        assert_eq!(changed.since(&start), Some(vec![]));
        for item in [5, 3, 5] {
            changed.push(item);
        }
        let middle = changed.mark();
        changed.push(9);
        assert_eq!(changed.since(&start), Some(vec![3, 5, 9]));
        assert_eq!(changed.clone().since(&middle), Some(vec![9]), "a clone continues the list");
        assert_eq!(ChangedItems::default().since(&start), None, "of another state");
        let before = ChangedItems { items: imbl::Vector::new(), ..changed.clone() };
        assert_eq!(before.since(&middle), None, "still to come");
        for item in 0..CHANGED_ITEMS_MAX as u64 {
            changed.push(item);
        }
        assert_eq!(changed.since(&middle), None, "too far back");
        assert_eq!(changed.since(&changed.mark()), Some(vec![]));
    }
}
