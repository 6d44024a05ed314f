//! The mark of a state database in which a read has found damage.
//!
//! A start reads only the newest history, so it would accept such a database again. The mark is an
//! empty file of the volume, because a write to a damaged database may fail.

use std::sync::{
    Arc, OnceLock, Weak,
    atomic::{AtomicBool, Ordering},
};

use super::{Volume, write_file};
use crate::{Error, Result};

/// The name of a mark is this prefix and the name of its engine.
const MARK_PREFIX: &str = "damaged-";

/// The damage that was found in one state database.
#[derive(Debug, Default)]
pub(crate) struct Damage {
    first: OnceLock<String>,
    /// The volume and the name of the mark. Weak, because a view must not keep a directory locked.
    mark: OnceLock<(Weak<dyn Volume>, String)>,
    is_marked: AtomicBool,
}

impl Damage {
    /// Names the engine that is marked after damage.
    pub(crate) fn attach(&self, volume: &Arc<dyn Volume>, engine: &str) {
        self.mark.get_or_init(|| (Arc::downgrade(volume), mark_name(engine)));
    }

    /// Records a mark that an earlier process has written.
    pub(crate) fn restore(&self, engine: &str) {
        self.is_marked.store(true, Ordering::Release);
        self.first.get_or_init(|| format!("a read before this start found damage in {engine}"));
    }

    /// The first damage.
    pub(crate) fn first(&self) -> Option<&str> {
        self.first.get().map(String::as_str)
    }

    /// Marks the database if the error of a read is damage, and adds the remedy to the error.
    pub(crate) fn record(&self, error: Error) -> Error {
        let Error::Corrupt { what, detail } = &error else { return error };
        self.first.get_or_init(|| error.to_string());
        match self.write_mark() {
            true => Error::corrupt(
                what,
                format!(
                    "{detail}; the state database is marked, and this node rebuilds it from the \
                     snapshot and the log if these are intact"
                ),
            ),
            false => error,
        }
    }

    /// Returns whether the mark exists. After a failure, the next damaged read tries again.
    fn write_mark(&self) -> bool {
        let Some((volume, name)) = self.mark.get() else { return false };
        if self.is_marked.swap(true, Ordering::AcqRel) {
            return true;
        }
        let is_written = volume.upgrade().is_some_and(|to| write_file(&*to, name, &[]).is_ok());
        self.is_marked.store(is_written, Ordering::Release);
        is_written
    }
}

fn mark_name(engine: &str) -> String {
    format!("{MARK_PREFIX}{engine}")
}

/// Removes the marks of all engines except one, and returns whether that one has a mark. The name
/// of a removed engine can be used again.
pub(crate) fn remove_marks_except(volume: &dyn Volume, engine: Option<&str>) -> Result<bool> {
    let mut is_marked = false;
    for name in volume.files()? {
        match name.strip_prefix(MARK_PREFIX) {
            None => {}
            marked if marked == engine => is_marked = true,
            Some(_) => volume.remove_file(&name)?,
        }
    }
    Ok(is_marked)
}
