//! What the first rows of a table show about its columns. It keeps a column of words from being
//! offered as the stock, or one of UUIDs from being taken for item numbers.

use crate::{
    cells::Cell,
    examples::{Examples, ROWS_MAX},
    fields::{Field, Form},
};

/// What all cells of a column have in common.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Values {
    /// No row of the file has a value.
    Empty,
    Uuids,
    /// No cell has a digit.
    Words,
    #[default]
    Any,
}

impl Values {
    /// Whether they can be those of a field.
    pub(super) fn fit(self, field: Field) -> bool {
        match self {
            Self::Empty => false,
            Self::Uuids => field == Field::Sku,
            Self::Words => matches!(field.column().form, Form::Text | Form::Switch),
            Self::Any => true,
        }
    }

    fn of(text: &str) -> Self {
        let is_hex = |byte: u8| byte == b'-' || byte.is_ascii_hexdigit();
        if text.is_empty() {
            Self::Empty
        } else if text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.bytes().all(is_hex) {
            Self::Uuids
        } else if text.chars().take(100).any(char::is_numeric) {
            Self::Any
        } else {
            Self::Words
        }
    }
}

/// The values of each column.
#[derive(Debug, Default)]
pub(crate) struct FirstRows {
    columns: Vec<Values>,
    pub(super) examples: Examples,
    rows: usize,
    /// Whether the file has no other rows.
    is_whole: bool,
}

impl FirstRows {
    /// `is_whole`: whether the caller has all rows of the file.
    pub(crate) fn new(is_whole: bool) -> Self {
        Self { is_whole, ..Self::default() }
    }

    /// Notes a row. Returns whether further ones are wanted.
    pub(crate) fn note(&mut self, cells: &[Cell<'_>]) -> bool {
        self.columns.resize(self.columns.len().max(cells.len()), Values::Empty);
        for (column, cell) in self.columns.iter_mut().zip(cells) {
            *column = match (*column, Values::of(&cell.text)) {
                (Values::Empty, values) | (values, Values::Empty) => values,
                (one, other) if one == other => one,
                _ => Values::Any,
            };
        }
        self.examples.note(cells);
        self.rows += 1;
        self.is_whole &= self.rows < ROWS_MAX;
        self.rows < ROWS_MAX
    }

    pub(super) fn of_column(&self, place: usize) -> Values {
        match self.columns.get(place).copied().unwrap_or(Values::Empty) {
            Values::Empty if !self.is_whole || self.rows == 0 => Values::Any,
            values => values,
        }
    }
}
