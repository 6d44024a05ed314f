//! What the first rows of a table show about its columns. A name such as `Price` or `Available`
//! does not tell a person what a column holds, so a question shows some values. They also keep a
//! column of words from being offered as the stock.

use std::{
    collections::HashSet,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
};

use crate::cells::Cell;

const VALUES_MAX: usize = 3;
const VALUE_CHARS_MAX: usize = 24;
/// The rows that are looked at.
const ROWS_MAX: usize = 1000;
/// The columns whose different values are counted. Their hashes take 4 MiB.
const COUNTED_COLUMNS_MAX: usize = 200;
/// The share of the rows that a key tells apart, in percent. Real exports have gaps and twins.
const KEY_PERCENT_MIN: usize = 75;
/// A shorter number is more likely a count than a code.
const CODE_DIGITS_MIN: usize = 4;

/// What all cells of a column have in common.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Shape {
    /// No row of the file has a value.
    #[default]
    Empty,
    Uuids,
    /// No cell has a digit.
    Words,
    Any,
}

impl Shape {
    fn of(text: &str) -> Self {
        let is_hex = |byte: u8| byte == b'-' || byte.is_ascii_hexdigit();
        if text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.bytes().all(is_hex) {
            Self::Uuids
        } else if text.chars().take(100).any(char::is_numeric) {
            Self::Any
        } else {
            Self::Words
        }
    }
}

/// The values of one column.
#[derive(Debug, Clone, Default)]
pub(crate) struct Values {
    /// The beginnings of its first different values.
    pub(crate) first: Vec<String>,
    pub(crate) shape: Shape,
    /// Whether any row has a digit other than 0, also beyond the first rows.
    pub(crate) is_nonzero: bool,
    /// Whether most rows have a value of their own in it.
    pub(crate) is_key: bool,
}

impl Values {
    fn note(&mut self, text: &str) {
        let shape = Shape::of(text);
        self.shape = if [Shape::Empty, shape].contains(&self.shape) { shape } else { Shape::Any };
        if self.first.len() < VALUES_MAX {
            let value = text.chars().take(VALUE_CHARS_MAX).filter(|c| !c.is_control()).collect();
            self.first.extend((!self.first.contains(&value)).then_some(value));
        }
    }

    pub(crate) fn has_digits(&self) -> bool {
        self.first.iter().any(|value| value.contains(char::is_numeric))
    }

    /// Whether one of the first is a whole number above 1, so that the column is no switch.
    pub(crate) fn has_counts(&self) -> bool {
        self.first.iter().any(|value| value.parse().is_ok_and(|count: u64| count > 1))
    }

    /// Whether the first are all like `V-12` or `70412`, and no words, amounts, dates or addresses.
    pub(crate) fn are_codes(&self) -> bool {
        let is_code = |value: &String| match value.contains(char::is_alphabetic) {
            true => value.contains(char::is_numeric) && !value.contains([' ', ':', '@']),
            false => value.len() >= CODE_DIGITS_MIN && value.chars().all(|c| c.is_ascii_digit()),
        };
        !self.first.is_empty() && self.first.iter().all(is_code)
    }

    /// Whether one of the first is like `2025-01-31`.
    pub(crate) fn has_dates(&self) -> bool {
        self.first.iter().any(|value| value.matches(['-', '/', '.']).count() > 1)
    }

    /// Whether there are any, and the first are all whole numbers.
    pub(crate) fn are_whole(&self) -> bool {
        let is_whole = |value: &String| value.bytes().all(|byte| byte.is_ascii_digit());
        !self.first.is_empty() && self.first.iter().all(is_whole)
    }
}

/// The values of each column.
#[derive(Debug, Default)]
pub(crate) struct FirstRows {
    columns: Vec<Values>,
    /// The hashes of the values of each column.
    hashes: Vec<HashSet<u64>>,
    rows: usize,
    /// The rows that are looked at, and have any value.
    filled_rows: usize,
    /// Whether the caller has all rows of the file.
    is_whole: bool,
}

impl FirstRows {
    pub(crate) fn new(is_whole: bool) -> Self {
        Self { is_whole, ..Self::default() }
    }

    /// Notes a row. Returns whether further ones are wanted.
    pub(crate) fn note(&mut self, cells: &[Cell<'_>]) -> bool {
        self.columns.resize(self.columns.len().max(cells.len()), Values::default());
        for (values, Cell { text, .. }) in self.columns.iter_mut().zip(cells) {
            values.is_nonzero = values.is_nonzero || text.contains(|c| matches!(c, '1'..='9'));
            if self.rows < ROWS_MAX && !text.is_empty() {
                values.note(text);
            }
        }
        if self.rows < ROWS_MAX {
            self.hashes.resize(self.columns.len().min(COUNTED_COLUMNS_MAX), HashSet::new());
            let hasher = BuildHasherDefault::<DefaultHasher>::default();
            for (hashes, Cell { text, .. }) in self.hashes.iter_mut().zip(cells) {
                hashes.extend((!text.is_empty()).then(|| hasher.hash_one(text)));
            }
            self.filled_rows += usize::from(cells.iter().any(|cell| !cell.text.is_empty()));
        }
        self.rows += 1;
        self.rows < ROWS_MAX
    }

    pub(super) fn of(&self, at: usize) -> Values {
        let mut values = self.columns.get(at).cloned().unwrap_or_default();
        let has_seen_all = self.is_whole && (1..ROWS_MAX).contains(&self.rows);
        if values.shape == Shape::Empty && !has_seen_all {
            values.shape = Shape::Any;
        }
        let different = self.hashes.get(at).map_or(0, HashSet::len);
        values.is_key = different > 0 && 100 * different >= KEY_PERCENT_MIN * self.filled_rows;
        values
    }
}
