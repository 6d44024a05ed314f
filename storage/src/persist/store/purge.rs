//! Removes erased data from the stored state.
//!
//! sled keeps replaced values in its file for an unlimited time. So the state is exported, which
//! leaves erased data out, and imported into the database of the next generation. A start loads the
//! newest complete database and deletes the others, so a crash at any point loses nothing.

use std::{io::BufReader, sync::Arc};

use super::{Loaded, StateStore, engine_name, export_throttled, snapshot_name, snapshots};
use crate::{
    Result,
    disk::Volume,
    model::LogIndex,
    packed::{History, Packed, sales_sums},
    persist::{checkpoint::all_packed, snapshot},
    query::View,
};

/// A complete and durable state database that is not in use yet.
#[derive(Debug)]
#[must_use]
pub struct StateCopy(Loaded);

impl StateStore {
    /// Writes a view into a new state database, without erased data. The view is at least as new as
    /// the last checkpoint. [`switch_to`](Self::switch_to) must be the next change of this store.
    /// `throttle` is called after each mebibyte.
    ///
    /// Errors: nothing has changed.
    pub fn copy(&self, view: &View, throttle: &mut dyn FnMut()) -> Result<StateCopy> {
        let name = engine_name(self.generation + 1);
        self.volume.remove_engine(&name)?;
        let copied = copy_into(&*self.volume, &name, view, throttle);
        if copied.is_err() {
            self.volume.remove_engine(&name)?;
        }
        copied
    }

    /// Continues with a copy as the newest checkpoint, and deletes the old database. Returns the
    /// history for the copied state and all later ones. Earlier views keep the old history.
    ///
    /// Errors: the node must stop.
    pub fn switch_to(&mut self, copy: StateCopy) -> Result<(Arc<History>, Packed)> {
        let view = self.replace(copy.0, 0)?;
        Ok((view.history, self.packed))
    }
}

fn copy_into(
    volume: &dyn Volume,
    engine: &str,
    view: &View,
    throttle: &mut dyn FnMut(),
) -> Result<StateCopy> {
    let (mut out, input) = volume.scratch()?;
    export_throttled(view, &mut out, throttle)?;
    let engine = volume.open_engine(engine)?;
    snapshot::import(&mut BufReader::with_capacity(1 << 18, input), &*engine, throttle)?;
    match sales_sums::copy(&**view.history.engine(), &*engine, throttle) {
        // Sums without their progress are derived again.
        Err(error) if error.is_damage() => {}
        copied => copied?,
    }
    // The state is not loaded from the copy, because that would double its memory.
    let packed = all_packed(&view.state);
    let history = History::open(engine, packed, view.state.level(), throttle)?;
    Ok(StateCopy((Arc::new(history), view.state.clone(), packed)))
}

/// Deletes the snapshots that do not contain the entry at an index. The caller has a newer one. A
/// crash at the end of a build can leave such a file.
pub fn remove_snapshots_before(volume: &dyn Volume, index: LogIndex) -> Result<()> {
    let first = snapshot_name(Some(index));
    let names = snapshots(volume)?;
    names.iter().filter(|name| **name < first).try_for_each(|name| volume.remove_file(name))
}
