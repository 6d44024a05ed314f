//! The columns that name locations of the store: in their values, or in their own name.

use super::{
    Purpose,
    header::{Choice, Columns, Field, StockColumn, only},
};
use crate::{folded, profiles::Role, quantities::Units};

/// What a till writes beside the name of a location for the units that a person has counted.
const NEW_UNITS: &str = "newquantity";

/// The place of a column of units, with the location that its name has.
pub(super) type UnitsColumn = (usize, Option<String>);

impl StockColumn {
    pub(super) fn has_new_units(&self) -> bool {
        self.folded.starts_with(NEW_UNITS)
    }

    pub(super) fn ask_about_place(&self) -> String {
        format!(
            "{} may have the units of a location that the store does not have. Add it, or give it \
             that title, with pygmy location set. To leave it out, add map={}.",
            self.shown(),
            self.map_to("")
        )
    }
}

impl Columns<'_> {
    /// The names and titles of the locations. One of digits alone would match any number.
    fn labels(&self) -> impl Iterator<Item = (&String, String)> {
        let all = self.options.locations.iter().filter(|_| self.options.has_locations);
        all.map(|label| (label, folded(label))).filter(|(_, it)| it.contains(char::is_alphabetic))
    }

    /// Whether at least half of the first values of a column are locations.
    fn has_locations(&self, column: &StockColumn) -> bool {
        // An example is only the beginning of a long value.
        let is_label = |value: &&String| {
            let (is_cut, value) = (value.chars().count() > 20, folded(value));
            self.labels().any(|(_, label)| label == value || is_cut && label.starts_with(&value))
        };
        let values = &column.values.first;
        !values.is_empty() && 2 * values.iter().filter(is_label).count() >= values.len()
    }

    /// The column of the location, or of one end of a transfer.
    pub(super) fn choose_location(&self, field: Field) -> Option<Choice<'_>> {
        let mut by_name = self.unmapped(|it| it.field.is_none() && it.is(field.names().certain));
        if field != Field::Location {
            by_name.retain(|it| self.purpose == Purpose::Transfer && self.is_filled(it));
            return only(by_name);
        }
        let by_values = self
            .unmapped(|it| it.field.is_none() && !self.is_own_export() && self.has_locations(it));
        // `Made in` or `Ship from` can name a location, too, at which the goods are not.
        let is_place = |it: &&StockColumn| {
            let has_word = it.has_part(field.names().parts) || it.is(Field::To.names().certain);
            (has_word || by_name.contains(it)) && !it.is(Field::From.names().certain)
        };
        let doubtful = (!by_values.is_empty()).then(|| Err([&by_values[..], &by_name].concat()));
        only(by_values.iter().copied().filter(is_place).collect()).or(doubtful).or(only(by_name))
    }

    /// The location in the name of a column of units, and the rest of that name.
    pub(super) fn location_in(&self, column: &StockColumn) -> Option<(String, String)> {
        let name = &column.folded;
        let fitting = self.labels().filter_map(|(label, plain)| {
            let rest = name.strip_suffix(&plain).or_else(|| name.strip_prefix(&plain))?;
            let is_units = rest.is_empty()
                || rest == NEW_UNITS
                || self.profile.role_of(rest).is_some_and(|(role, _)| role == Role::Count)
                || Units::of(rest).is_some_and(|units| units != Units::Other);
            is_units.then(|| (label.clone(), rest.to_owned()))
        });
        fitting.min_by_key(|(_, rest)| rest.len())
    }

    /// The columns that have the units of one location each. Errors: the question.
    pub(super) fn columns_of_locations(&self) -> Result<Vec<UnitsColumn>, String> {
        let named = self.unmapped(|it| it.values.has_digits() || it.role == Some(Role::Count));
        let named: Vec<_> =
            named.iter().filter_map(|it| Some((it.at, self.location_in(it)?))).collect();
        let fact = if self.purpose == Purpose::Count { Units::Counted } else { Units::Delivered };
        // What a person has found wins over what the books expected.
        let is_fact = |rest: &str| rest == NEW_UNITS || Units::of(rest) == Some(fact);
        let current = self.unmapped(|it| it.role == Some(Role::Count));
        let new =
            self.unmapped(|it| !current.is_empty() && self.is_filled(it) && it.has_new_units());
        let has_facts = !new.is_empty() || named.iter().any(|(_, (_, rest))| is_fact(rest));
        let used = named.into_iter().filter(|(_, (_, rest))| is_fact(rest) == has_facts);
        let mut columns: Vec<_> = used.map(|(at, (label, _))| (at, Some(label))).collect();
        let is_one_place = current.len() == 1 || !self.options.has_locations;
        let mut others = if has_facts { new } else { current };
        others.retain(|it| columns.iter().all(|(used, _)| *used != it.at));
        if columns.is_empty() && is_one_place {
            columns.extend(others.drain(..).map(|it| (it.at, None)));
        }
        let is_repeated = |(place, (_, label)): &(usize, &UnitsColumn)| {
            label.is_some() && columns[..*place].iter().any(|(_, earlier)| earlier == label)
        };
        let twice = columns.iter().enumerate().find(is_repeated).map(|(_, (at, _))| {
            let (shown, map) = (self.all[*at].shown(), self.all[*at].map_to(""));
            format!("{shown} repeats a location. To leave it out, add map={map}.")
        });
        let unknown = others.iter().filter(|it| it.values.is_nonzero);
        let questions: Vec<_> =
            twice.into_iter().chain(unknown.map(|it| it.ask_about_place())).collect();
        if questions.is_empty() { Ok(columns) } else { Err(questions.join(" ")) }
    }
}
