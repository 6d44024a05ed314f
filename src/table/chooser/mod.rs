//! The choice of columns, for catalogs (`columns/`), order history (`orders/`) and stock files
//! (`stock/`). Each of these readers brings its fields, their [`Names`](crate::names::Names), and
//! the rules that only its files need.
//!
//! 1. A [`Header`] joins each name with its first values, and with the field that the client's
//!    [`Map`] gives to it.
//! 2. The reader gives the other fields to open columns: by the names of a known export, then by
//!    certain names, then by usual ones. [`best`] finds the columns of the highest rank.
//! 3. Whatever stays unclear becomes a [`Question`], and an [`Advice`] joins them to a refusal.

mod advice;
mod column;
mod map;
mod values;

use std::ops::{Deref, DerefMut};

use pygmy_client::api::ImportColumn;

pub(crate) use self::{
    advice::{Advice, CHOICES_MAX, Question, quoted},
    column::{Column, best, leave_out, likeliest, listed},
    map::{Map, NO_COLUMN, Target},
    values::{FirstRows, Shape},
};
use crate::{Refusal, folded};

/// The most characters of a name in a report.
const NAME_CHARS_MAX: usize = 200;

/// The columns of a table, in their order. `F` is what a column can be mapped to.
#[derive(Debug)]
pub(crate) struct Header<F>(Vec<Column<F>>);

impl<F> Deref for Header<F> {
    type Target = [Column<F>];

    fn deref(&self) -> &[Column<F>] {
        &self.0
    }
}

impl<F> DerefMut for Header<F> {
    fn deref_mut(&mut self) -> &mut [Column<F>] {
        &mut self.0
    }
}

impl<F: Target> Header<F> {
    /// The columns with the fields of the map alone.
    pub(crate) fn new(names: &[impl AsRef<str>], rows: &FirstRows, map: &Map<F>) -> Self {
        let column = |(at, name): (usize, &str)| Column {
            at,
            name: name.to_owned(),
            folded: folded(name),
            values: rows.of(at),
            is_mapped: map.get(name).is_some(),
            field: map.get(name).flatten(),
            role: None,
            derived: None,
        };
        Self(names.iter().map(AsRef::as_ref).enumerate().map(column).collect())
    }

    pub(crate) fn folded_names(&self) -> Vec<String> {
        self.iter().map(|column| column.folded.clone()).collect()
    }

    /// Whether it has each name of a list, which is how an export is recognized.
    pub(crate) fn has_all(&self, names: &str) -> bool {
        names.split(' ').all(|name| self.iter().any(|column| column.folded == name))
    }

    /// The columns that fit.
    pub(crate) fn select(&self, fits: impl Fn(&Column<F>) -> bool) -> Vec<&Column<F>> {
        self.iter().filter(|column| fits(column)).collect()
    }

    /// Asks about the columns that the map names, and the file lacks.
    pub(crate) fn ask_about_map(&self, map: &Map<F>) -> Vec<Question> {
        map.missing(&self.folded_names()).map(Question::not_in_file).collect()
    }

    /// The columns as a report has them.
    pub(crate) fn reported(&self) -> Vec<ImportColumn> {
        let report = |column: &Column<F>| {
            let mut reported = ImportColumn::default();
            reported.name = column.name.chars().take(NAME_CHARS_MAX).collect();
            reported.field = column.feeds().map(F::map_name);
            reported
        };
        self.iter().map(report).collect()
    }

    /// A refusal that reports the columns, so that a page can let its user choose.
    pub(crate) fn refusal(&self, detail: String) -> Refusal {
        Refusal { columns: self.reported(), ..Refusal::malformed(detail) }
    }
}
