//! The names of a file's columns with their first values, and the fields that they can have.

use super::{Purpose, StockOptions};
use crate::{
    cells::Cell, closing, examples::Examples, folded, map::Target, profiles::Profile, short,
};

/// What Shopify writes for a location that does not carry a variant.
pub(super) const NOT_STOCKED: &str = "not stocked";
/// The columns of Pygmy's export of the stock, except for `on_hand`.
pub(super) const EXPORTED: &str = "item sku title location pooled unbooked safetystock";
/// Those of its export of a count's differences.
const DIFFERENCES: &str = "item sku title location expected counted difference time";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Sku,
    Quantity,
    Location,
    From,
    To,
    /// The single units in each of the quantity.
    Pack,
}

impl Field {
    pub(super) const ALL: [Self; 6] =
        [Self::Sku, Self::Quantity, Self::Location, Self::From, Self::To, Self::Pack];

    pub(super) fn name(self) -> &'static str {
        ["sku", "quantity", "location", "from", "to", "pack"][self as usize]
    }
}

impl Target for Field {
    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|field| field.name() == name)
    }

    fn names() -> Vec<&'static str> {
        Self::ALL.map(Self::name).into()
    }
}

/// The names of the columns, and what decides on them.
pub(super) struct Header<'a> {
    pub(super) names: Vec<String>,
    pub(super) purpose: Purpose,
    pub(super) options: &'a StockOptions,
    pub(super) profile: &'static Profile,
    pub(super) examples: Examples,
    /// For each column, whether any row has a value in it.
    filled: Vec<bool>,
    /// Whether an import has given the rows their SKUs, so that they need no column.
    pub(super) has_imported_skus: bool,
    /// The place of the one column that an import takes as the stock.
    pub(super) imported_stock: Option<usize>,
}

/// The place of a column, or the places between which the user must choose.
pub(super) type Choice = Result<usize, Vec<usize>>;

impl<'a> Header<'a> {
    pub(super) fn new(cells: &[Cell<'_>], purpose: Purpose, options: &'a StockOptions) -> Self {
        let names: Vec<_> = cells.iter().map(|cell| short(cell.text.trim())).collect();
        let profile = Profile::of(false, &Vec::from_iter(names.iter().map(|name| folded(name))));
        let (examples, filled) = (Examples::default(), vec![false; names.len()]);
        Self {
            names,
            purpose,
            options,
            profile,
            examples,
            filled,
            has_imported_skus: false,
            imported_stock: None,
        }
    }

    /// Looks at a row.
    pub(super) fn note(&mut self, cells: &[Cell<'_>]) {
        for (is_filled, cell) in self.filled.iter_mut().zip(cells) {
            *is_filled |= !cell.text.is_empty() && !cell.text.eq_ignore_ascii_case(NOT_STOCKED);
        }
        if !closing::is_closing(cells) {
            self.examples.note(cells);
        }
    }

    fn has_all(&self, names: &str) -> bool {
        names.split(' ').all(|own| self.names.iter().any(|name| folded(name) == own))
    }

    pub(super) fn is_own_export(&self) -> bool {
        self.has_all(EXPORTED) || self.has_all(DIFFERENCES)
    }

    pub(super) fn is_filled(&self, at: usize) -> bool {
        self.filled[at]
    }

    pub(super) fn has_numbers(&self, at: usize) -> bool {
        let is_whole = |value: &String| value.bytes().all(|byte| byte.is_ascii_digit());
        self.examples.of(at).iter().map(is_whole).min() == Some(true)
    }

    pub(super) fn shown(&self, at: usize) -> String {
        self.examples.show(at, &self.names[at])
    }

    pub(super) fn has_differences(&self) -> bool {
        self.has_all(DIFFERENCES)
    }

    /// The places of the columns that fit, and that the map does not name.
    pub(super) fn open(&self, fits: impl Fn(usize, &str) -> bool) -> Vec<usize> {
        let open =
            (0..).zip(&self.names).filter(|(_, name)| self.options.map.0.get(name).is_none());
        open.filter(|(at, name)| fits(*at, name)).map(|(at, _)| at).collect()
    }

    /// The places of the columns that the map gives to a field.
    pub(super) fn mapped(&self, field: Field) -> Vec<usize> {
        let is_mapped = |at: &usize| self.options.map.0.get(&self.names[*at]) == Some(Some(field));
        (0..self.names.len()).filter(is_mapped).collect()
    }
}

/// `None` without any place.
pub(super) fn only(places: Vec<usize>) -> Option<Choice> {
    match places[..] {
        [] => None,
        [at] => Some(Ok(at)),
        _ => Some(Err(places)),
    }
}
