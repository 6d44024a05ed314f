//! The columns of a table of order lines.
//!
//! The exports of known programs are recognized by their whole header. In another table a name is
//! taken only if it has one meaning. For one with several, the user is asked.

use super::{
    fields::{Field, Use},
    sources::Source,
};
use crate::{
    chooser::{Column, FirstRows, Header, Map, Target},
    currency::split_name,
};

/// The meanings that the user gives to columns.
#[derive(Debug, Clone, Default)]
pub struct OrderColumnMap(pub(super) Map<Use>);

impl OrderColumnMap {
    /// Parses pairs such as `Invoice=order,Notes=`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(Self)
    }
}

pub(super) type OrderColumn = Column<Use>;

/// The header of a table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) source: Source,
    pub(super) all: Header<Use>,
    /// The amounts whose names end with a currency, each with the codes that this can mean.
    pub(super) currencies: Vec<(Field, &'static str)>,
}

impl Columns {
    /// A column that the map names takes its field from the others.
    pub(super) fn new(names: &[String], rows: &FirstRows, map: &Map<Use>) -> Self {
        let mut all = Header::new(names, rows, map);
        let source = Source::of(&all);
        let mapped: Vec<_> = all.iter().filter_map(|column| Some(column.field?.field)).collect();
        let meaning = source.meanings();
        let is_free = |one: &Use| source.adds_up(one.field) || !mapped.contains(&one.field);
        for column in all.iter_mut().filter(|column| !column.is_mapped) {
            column.field = meaning(&column.folded).filter(is_free);
        }
        let currencies = all.iter().filter_map(|Column { name, field, .. }| {
            Some((field.filter(|one| one.field.is_amount())?.field, split_name(name)?.1))
        });
        Self { source, currencies: currencies.collect(), all }
    }

    /// Whether it is the exact form of an export, whose texts have no marks for spreadsheets.
    pub(super) fn is_exact(&self) -> bool {
        self.source == Source::Pygmy
            && self.find(Field::UnitPrice).is_some_and(|(_, one)| one.in_cents)
    }

    /// The columns of a field.
    pub(super) fn with(&self, field: Field) -> impl Iterator<Item = &OrderColumn> {
        self.all.iter().filter(move |column| column.field.is_some_and(|one| one.field == field))
    }

    /// The first of them, with its meaning.
    pub(super) fn find(&self, field: Field) -> Option<(&OrderColumn, Use)> {
        self.with(field).find_map(|column| Some((column, column.field?)))
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.find(field).is_some()
    }

    /// Whether the field of a column says that the prices include its tax.
    pub(super) fn includes_tax(&self) -> bool {
        self.all.iter().any(|column| column.field.is_some_and(|one| one.is_included))
    }

    /// The column of the tax, if nothing shows whether the prices include it, and the field that
    /// would say that they do.
    pub(super) fn unsettled_tax(&self) -> Option<(&OrderColumn, String)> {
        let is_settled = self.has(Field::Total) || self.has(Field::TaxIncluded);
        if is_settled
            || self.includes_tax()
            || !matches!(self.source, Source::Other | Source::Amazon)
        {
            return None;
        }
        let (column, tax) = self.find(Field::Tax).or_else(|| self.find(Field::LineTax))?;
        Some((column, Use { is_included: true, ..tax }.map_name()))
    }
}
