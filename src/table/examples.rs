//! The first values of each column. A question shows them, because a name such as `Price` or
//! `Available` does not tell a person what a column holds.

use crate::{cells::Cell, short};

const VALUES_MAX: usize = 3;
const VALUE_CHARS_MAX: usize = 24;
/// The rows that are looked at.
pub(crate) const ROWS_MAX: usize = 1000;

/// Different values of each column.
#[derive(Debug, Default)]
pub(crate) struct Examples {
    columns: Vec<Vec<String>>,
    /// For each column, whether any row has a digit other than 0, also beyond the first rows.
    is_nonzero: Vec<bool>,
    rows: usize,
}

impl Examples {
    /// Notes a row. Returns whether further ones are wanted.
    pub(crate) fn note(&mut self, cells: &[Cell<'_>]) -> bool {
        self.is_nonzero.resize(self.is_nonzero.len().max(cells.len()), false);
        for (is_nonzero, cell) in self.is_nonzero.iter_mut().zip(cells) {
            *is_nonzero = *is_nonzero || cell.text.contains(|c| matches!(c, '1'..='9'));
        }
        if self.rows == ROWS_MAX {
            return false;
        }
        self.rows += 1;
        self.columns.resize(self.columns.len().max(cells.len()), Vec::new());
        for (values, cell) in self.columns.iter_mut().zip(cells) {
            if values.len() < VALUES_MAX && !cell.text.is_empty() {
                let start = cell.text.chars().take(VALUE_CHARS_MAX);
                let value = start.filter(|c| !c.is_control()).collect();
                values.extend((!values.contains(&value)).then_some(value));
            }
        }
        self.rows < ROWS_MAX
    }

    pub(crate) fn of(&self, place: usize) -> &[String] {
        self.columns.get(place).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn is_nonzero(&self, place: usize) -> bool {
        self.is_nonzero.get(place) == Some(&true)
    }

    /// A column in a message: `"Counted" (11; 0)`.
    pub(crate) fn show(&self, place: usize, name: &str) -> String {
        match self.of(place) {
            [] => format!("{:?}", short(name)),
            values => format!("{:?} ({})", short(name), values.join("; ")),
        }
    }
}
