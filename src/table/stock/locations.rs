//! The columns that name locations of the store: in their values, or in their own name.

use super::{
    Purpose,
    header::{Choice, Field, Header, only},
};
use crate::{
    advice::{likeliest, quoted},
    folded,
    profiles::{Role, is_in},
    quantities::Units,
};

pub(super) const LOCATION_NAMES: &str = "location locationname stocklocation warehouse branch \
                                         store outlet lagerort standort filiale emplacement \
                                         entrepot ubicacion almacen locatie magazijn shop \
                                         shopname storename warehousename branchname";
const FROM_NAMES: &str = "from fromlocation fromstore fromwarehouse frombranch fromoutlet fromshop \
                          shipfrom transferfrom sourcelocation sourcewarehouse sourcestore von";
const TO_NAMES: &str = "to tolocation tostore towarehouse tobranch tooutlet toshop shipto \
                        transferto destination* dest targetlocation nach ziel ziellager";
/// Parts of other names that mean a place.
const PLACE_PARTS: &str =
    "location warehouse branch store shop outlet site lager filiale deliverto";
/// What a till writes beside the name of a location for the units that a person has counted.
const NEW_UNITS: &str = "newquantity";

/// A column of units, with the location that its name has.
pub(super) type UnitsColumn = (usize, Option<String>);

impl Header<'_> {
    /// The names and titles of the locations. One of digits alone would match any number.
    fn labels(&self) -> impl Iterator<Item = (&String, String)> {
        let all = self.options.locations.iter().filter(|_| self.options.has_locations);
        all.map(|label| (label, folded(label))).filter(|(_, it)| it.contains(char::is_alphabetic))
    }

    /// Whether at least half of the first values of a column are locations.
    fn has_locations(&self, at: usize) -> bool {
        // An example is only the beginning of a long value.
        let is_label = |value: &&String| {
            let (is_cut, value) = (value.chars().count() > 20, folded(value));
            self.labels().any(|(_, label)| label == value || is_cut && label.starts_with(&value))
        };
        let values = self.examples.of(at);
        !values.is_empty() && 2 * values.iter().filter(is_label).count() >= values.len()
    }

    /// The column of the location, or of one end of a transfer. `taken`: those with other fields.
    pub(super) fn choose_location(&self, field: Field, taken: &[usize]) -> Option<Choice> {
        let is_transfer = self.purpose == Purpose::Transfer;
        let open = |fits: &dyn Fn(usize, &str) -> bool| {
            self.open(|at, name| !taken.contains(&at) && fits(at, &folded(name)))
        };
        if field != Field::Location {
            let names = if field == Field::From { FROM_NAMES } else { TO_NAMES };
            return only(open(&|at, name| is_transfer && self.is_filled(at) && is_in(names, name)));
        }
        let by_values = open(&|at, _| !self.is_own_export() && self.has_locations(at));
        let by_name = open(&|_, name| is_in(LOCATION_NAMES, name));
        // `Made in` or `Ship from` can name a location, too, at which the goods are not.
        let is_place = |at: &usize| {
            let name = folded(&self.names[*at]);
            let has_word = likeliest(&[&name], PLACE_PARTS).is_some() || is_in(TO_NAMES, &name);
            (has_word || by_name.contains(at)) && !is_in(FROM_NAMES, &name)
        };
        let doubtful = (!by_values.is_empty()).then(|| Err([&by_values[..], &by_name].concat()));
        only(by_values.iter().copied().filter(is_place).collect()).or(doubtful).or(only(by_name))
    }

    /// The location in the name of a column of units, and the rest of that name.
    pub(super) fn location_in(&self, at: usize) -> Option<(String, String)> {
        let name = folded(&self.names[at]);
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

    pub(super) fn has_new_units(&self, at: usize) -> bool {
        folded(&self.names[at]).starts_with(NEW_UNITS)
    }

    /// The columns that have the units of one location each. Errors: the question.
    pub(super) fn columns_of_locations(&self) -> Result<Vec<UnitsColumn>, String> {
        let has_digits = |at| self.examples.of(at).iter().any(|it| it.contains(char::is_numeric));
        let named = self.open(|at, _| has_digits(at) || self.role(at) == Some(Role::Count));
        let named: Vec<_> =
            named.into_iter().filter_map(|at| Some((at, self.location_in(at)?))).collect();
        let fact = if self.purpose == Purpose::Count { Units::Counted } else { Units::Delivered };
        // What a person has found wins over what the books expected.
        let is_fact = |rest: &str| rest == NEW_UNITS || Units::of(rest) == Some(fact);
        let current = self.open(|at, _| self.role(at) == Some(Role::Count));
        let new =
            self.open(|at, _| !current.is_empty() && self.is_filled(at) && self.has_new_units(at));
        let has_facts = !new.is_empty() || named.iter().any(|(_, (_, rest))| is_fact(rest));
        let used = named.into_iter().filter(|(_, (_, rest))| is_fact(rest) == has_facts);
        let mut columns: Vec<_> = used.map(|(at, (label, _))| (at, Some(label))).collect();
        let is_one_place = current.len() == 1 || !self.options.has_locations;
        let mut others = if has_facts { new } else { current };
        others.retain(|at| columns.iter().all(|(used, _)| used != at));
        if columns.is_empty() && is_one_place {
            columns.extend(others.drain(..).map(|at| (at, None)));
        }
        let is_repeated = |(place, (_, label)): &(usize, &UnitsColumn)| {
            label.is_some() && columns[..*place].iter().any(|(_, earlier)| earlier == label)
        };
        let twice = columns.iter().enumerate().find(is_repeated).map(|(_, (at, _))| *at);
        let unknown = others.into_iter().filter(|at| self.examples.is_nonzero(*at));
        let twice = twice.map(|at| {
            let map = quoted(&format!("{}=", self.names[at]));
            format!("{} repeats a location. To leave it out, add map={map}.", self.shown(at))
        });
        let questions: Vec<_> =
            twice.into_iter().chain(unknown.map(|at| self.ask_about_place(at))).collect();
        if questions.is_empty() { Ok(columns) } else { Err(questions.join(" ")) }
    }

    pub(super) fn ask_about_place(&self, at: usize) -> String {
        format!(
            "{} may have the units of a location that the store does not have. Add it, or give it \
             that title, with pygmy location set. To leave it out, add map={}.",
            self.shown(at),
            quoted(&format!("{}=", self.names[at]))
        )
    }
}
