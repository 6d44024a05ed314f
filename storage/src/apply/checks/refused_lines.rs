//! Collects all refused lines of an order, so that a customer can correct them together.

use crate::{
    disk::level::ALL_REFUSED_LINES,
    model::{RefusedLine, Rejection},
    state::State,
};

/// Refused lines that an outcome lists. Outcomes are retained as long as their keys.
const REFUSED_LINES_MAX: usize = 100;

/// The refused lines so far.
#[derive(Default)]
pub(crate) struct RefusedLines(Vec<RefusedLine>);

impl RefusedLines {
    /// Adds a line. Below [`ALL_REFUSED_LINES`], the first one refuses the order at once.
    pub(crate) fn add(&mut self, state: &State, line: RefusedLine) -> Result<(), Rejection> {
        if state.level() < ALL_REFUSED_LINES {
            return Err(line.into());
        }
        if self.0.len() < REFUSED_LINES_MAX {
            self.0.push(line);
        }
        Ok(())
    }

    /// Refuses the order if there are any.
    pub(crate) fn finish(self) -> Result<(), Rejection> {
        match self.0.len() {
            0 => Ok(()),
            1 => Err(self.0[0].into()),
            _ => Err(Rejection::Lines { lines: self.0 }),
        }
    }

    pub(crate) fn into_lines(self) -> Vec<RefusedLine> {
        self.0
    }
}
