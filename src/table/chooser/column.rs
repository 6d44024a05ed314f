//! A column of a table: what its name and its values show, and how a message names it.

use super::{advice::quoted, values::Values};
use crate::{names::is_in, profiles::Role, quantities::Units, short};

#[derive(Debug)]
pub(crate) struct Column<F> {
    /// Its place in a row, from 0.
    pub(crate) at: usize,
    pub(crate) name: String,
    /// The name as lists have it.
    pub(crate) folded: String,
    pub(crate) values: Values,
    /// Whether the client has decided on it.
    pub(crate) is_mapped: bool,
    /// The field whose values the cells are.
    pub(crate) field: Option<F>,
    /// What the cells mean to the profile of the table.
    pub(crate) role: Option<Role>,
    /// The field that the profile derives from the cells.
    pub(crate) derived: Option<F>,
}

/// The columns of one header differ in their places.
impl<F> PartialEq for Column<F> {
    fn eq(&self, other: &Self) -> bool {
        self.at == other.at
    }
}

impl<F: Copy> Column<F> {
    /// Whether a list has its name.
    pub(crate) fn is(&self, names: &str) -> bool {
        is_in(names, &self.folded)
    }

    /// Whether a list has a part of its name.
    pub(crate) fn has_part(&self, parts: &str) -> bool {
        parts.split_ascii_whitespace().any(|part| self.folded.contains(part))
    }

    /// What its name says about the units in it.
    pub(crate) fn units(&self) -> Option<Units> {
        Units::of(&self.name)
    }

    /// The field that it feeds in any way.
    pub(crate) fn feeds(&self) -> Option<F> {
        self.field.or(self.derived)
    }

    /// Whether it has a name, and no meaning so far.
    pub(crate) fn is_open(&self) -> bool {
        let has_role = self.role.is_some_and(|role| role != Role::Number);
        !self.name.is_empty() && !self.is_mapped && self.field.is_none() && !has_role
    }

    /// Its name with its first values, for a question: `"Counted" (11; 0)`.
    pub(crate) fn shown(&self) -> String {
        match &self.values.first[..] {
            [] => format!("{:?}", short(&self.name)),
            values => format!("{:?} ({})", short(&self.name), values.join("; ")),
        }
    }

    /// The map that gives it a field. An empty field leaves it out.
    pub(crate) fn map_to(&self, field: &str) -> String {
        quoted(&format!("{}={field}", self.name))
    }

    /// The sentence that offers it for a field. `subject` is `it`, or such as `the stock`.
    pub(crate) fn offer(&self, subject: &str, field: &str) -> String {
        format!(" If {subject} is {}, add map={}.", self.shown(), self.map_to(field))
    }
}

/// The columns with the lowest rank, of those that have one.
pub(crate) fn best<F>(
    mut columns: Vec<&Column<F>>,
    rank: impl Fn(&Column<F>) -> Option<usize>,
) -> Vec<&Column<F>> {
    let best = columns.iter().filter_map(|column| rank(column)).min();
    columns.retain(|column| best.is_some() && rank(column) == best);
    columns
}

/// The first column whose name has one of these parts. An earlier part has precedence.
pub(crate) fn likeliest<'a, F: Copy>(
    columns: &[&'a Column<F>],
    parts: &str,
) -> Option<&'a Column<F>> {
    parts.split(' ').find_map(|part| columns.iter().copied().find(|column| column.has_part(part)))
}

/// The map that leaves these columns out.
pub(crate) fn leave_out<F>(columns: &[&Column<F>]) -> String {
    Vec::from_iter(columns.iter().map(|column| format!("{}=", column.name))).join(",")
}

/// The names of these columns, for a message.
pub(crate) fn listed<F>(columns: &[&Column<F>]) -> String {
    crate::listed(&Vec::from_iter(columns.iter().map(|column| column.name.as_str())))
}
