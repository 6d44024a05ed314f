//! The stock of an import with `unchanged_since`, which must undo no sale after its dry run.
//!
//! The rows of an entry have no preconditions. So the entries leave the stock of existing items as
//! it is, and a count for one version of the item follows. A count needs no idempotency key: it
//! changes the item, so a retry of the import leaves the item out.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_storage::{
    model::{
        ChangeStock, Command, Item, ItemId, LogIndex, MAIN, Precondition, PutItemsRow, StockChange,
        StockFact, StockReason,
    },
    query::View,
};

use super::changes::{differences, item_of};

/// The stock that a row has for an existing item.
pub(super) struct Count {
    /// The item as the dry run saw it.
    seen: Arc<Item>,
    units: u64,
    row: PutItemsRow,
}

impl Count {
    /// The counts for the items that have not changed after the index `since`. The view is from
    /// before the rows are written, because they can change their items.
    pub(super) fn of_rows<'a>(
        view: &View,
        rows: impl Iterator<Item = &'a PutItemsRow>,
        since: LogIndex,
    ) -> Vec<Self> {
        let count = |row: &PutItemsRow| {
            let seen = item_of(view, row).filter(|item| item.version <= since)?;
            seen.check_only_at_main().ok()?;
            let units = row.stock.filter(|units| *units != seen.on_hand())?;
            Some((seen.id, Self { seen: Arc::clone(seen), units, row: row.clone() }))
        };
        rows.filter_map(count).collect::<BTreeMap<ItemId, _>>().into_values().collect()
    }

    /// The command, by a view from after the row was written. `None` if the stock has changed
    /// meanwhile, or the row was refused.
    pub(super) fn command(&self, view: &View) -> Option<Command> {
        let item = view.item(self.seen.id).filter(|item| item.on_hand() == self.seen.on_hand())?;
        // As in the rows themselves, the location of the token does not count.
        item.check_only_at_main().ok()?;
        let mut fact = StockFact::default();
        fact.location = view.state.locations().are_several().then(|| MAIN.to_string());
        differences(&self.row, item, None).is_empty().then_some(Command::ChangeStock(ChangeStock {
            item: item.id,
            change: StockChange::Set(self.units),
            reason: StockReason::Count,
            reference: None,
            precondition: Precondition::Version(item.version),
            fact,
        }))
    }

    /// Whether the row changes no other field.
    pub(super) fn is_only_change(&self) -> bool {
        differences(&self.row, &self.seen, None).is_empty()
    }
}
