//! Finds the next unused item number without a scan over the used ones.

use crate::model::ItemId;

/// The last number of each run of two or more consecutive numbers in use. Single numbers are left
/// out, so that a catalog with scattered numbers such as ISBNs needs no memory here.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct IdRuns(imbl::OrdSet<ItemId>);

impl IdRuns {
    /// The runs of these numbers.
    pub(crate) fn of<T>(used: &imbl::OrdMap<ItemId, T>) -> Self {
        let has = |id: Option<ItemId>| id.is_some_and(|id| used.contains_key(&id));
        let is_end = |id: &ItemId| has(id.checked_sub(1)) && !has(id.checked_add(1));
        Self(used.keys().copied().filter(is_end).collect())
    }

    /// Updates the runs after a number was added to `used` or removed from it.
    pub(crate) fn update<T>(&mut self, used: &imbl::OrdMap<ItemId, T>, id: ItemId) {
        let at = |offset| id.checked_add_signed(offset);
        let has = [-2, -1, 0, 1, 2].map(|offset| at(offset).is_some_and(|n| used.contains_key(&n)));
        for (offset, around) in (-1..).zip(has.windows(3)) {
            match (at(offset), around) {
                (Some(id), [true, true, false]) => self.0.insert(id),
                (Some(id), _) => self.0.remove(&id),
                (None, _) => None,
            };
        }
    }

    /// The lowest number from `from` on that is not in `used`; `None` if all are.
    pub(crate) fn next_unused<T>(
        &self,
        used: &imbl::OrdMap<ItemId, T>,
        from: ItemId,
    ) -> Option<ItemId> {
        if !used.contains_key(&from) {
            return Some(from);
        }
        let next = from.checked_add(1)?;
        match used.contains_key(&next) {
            true => self.0.range(next..).next()?.checked_add(1),
            false => Some(next),
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn next_unused_equals_scan() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        for ids in [0..=11, ItemId::MAX - 11..=ItemId::MAX] {
            let (mut used, mut runs) = (imbl::OrdMap::new(), IdRuns::default());
            for _ in 0..2000 {
                let id = random.random_range(ids.clone());
                match random.random_bool(0.7) {
                    true => used.insert(id, ()),
                    false => used.remove(&id),
                };
                runs.update(&used, id);
                assert_eq!(runs, IdRuns::of(&used));
                for from in ids.clone() {
                    let scanned = (from..=ItemId::MAX).find(|id| !used.contains_key(id));
                    assert_eq!(runs.next_unused(&used, from), scanned, "{from} in {used:?}");
                }
            }
        }
    }
}
