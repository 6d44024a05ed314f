//! Collects all refused lines of an order, so that a customer can correct them together.

use crate::{
    disk::Level,
    model::{RefusedLine, Rejection},
    state::State,
};

/// The feature level from which an outcome lists all refused lines. Members of earlier versions
/// return the first one, and all members must reach the same outcome.
const LEVEL: Level = Level::new(4);

/// Refused lines that an outcome lists. Outcomes are retained as long as their keys.
const REFUSED_LINES_MAX: usize = 100;

/// The refused lines so far.
#[derive(Default)]
pub(super) struct RefusedLines(Vec<RefusedLine>);

impl RefusedLines {
    /// Adds a line. Below [`LEVEL`], the first one refuses the order at once.
    pub(super) fn add(&mut self, state: &State, line: RefusedLine) -> Result<(), Rejection> {
        if state.level() < LEVEL {
            return Err(line.into());
        }
        if self.0.len() < REFUSED_LINES_MAX {
            self.0.push(line);
        }
        Ok(())
    }

    /// Refuses the order if there are any.
    pub(super) fn finish(self) -> Result<(), Rejection> {
        match self.0.len() {
            0 => Ok(()),
            1 => Err(self.0[0].into()),
            _ => Err(Rejection::Lines { lines: self.0 }),
        }
    }
}
