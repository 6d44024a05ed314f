//! The columns of a catalog: which of them feed the fields of an item.
//!
//! `names.rs` has the names of each field, and `assign.rs` the rules by which a column gets it. A
//! header that leaves a field unclear is refused by `questions.rs`, with the `map` that decides.

mod assign;
mod keys;
mod locations;
mod names;
mod questions;
mod stock_files;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use pygmy_client::api;

pub(crate) use self::locations::LocationColumn;
use self::names::CODE_NAMES;
pub use self::stock_files::{DELIVERY_WARNING, STOCK_COMMANDS};
use crate::{
    Refusal,
    cells::Cell,
    chooser::{Advice, Column, FirstRows, Header, Map, NO_COLUMN, Question, Shape, Target},
    fields::{COLUMNS, Field, Form, TOPIC_DEFAULT},
    names::is_in,
    profiles::{Origin, Profile, Role},
};

/// The fields that the client gives to columns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ColumnMap {
    pub(crate) pairs: Map<Field>,
    /// Whether the stock of the file replaces that of existing items.
    pub sets_stock: bool,
    /// If the store has several locations: the name of each, by its name and its title in lower
    /// case.
    pub locations: BTreeMap<String, String>,
}

impl ColumnMap {
    /// Parses pairs such as `Artikel=title,Notes=`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(|pairs| Self { pairs, ..Self::default() })
    }
}

impl Target for Field {
    fn parse(name: &str) -> Option<Self> {
        Self::parse(name)
    }

    fn map_name(self) -> String {
        self.column().name.to_owned()
    }

    fn map_names() -> Vec<&'static str> {
        COLUMNS.iter().map(|column| column.name).collect()
    }

    fn is_known(name: &str, map: &Map<Self>) -> bool {
        map.get(name).map_or_else(|| names::is_known(name), |field| field.is_some())
    }
}

type TableColumn = Column<Field>;

impl TableColumn {
    /// Takes the role that the profile has for its name, as far as the map leaves it.
    fn take_role(&mut self, profile: &Profile) {
        self.folded = names::bare(&self.name);
        if let Some((role, derived)) = profile.role_of(&self.folded) {
            (self.role, self.derived) = (Some(role), derived);
        }
        // A `map` that repeats the `columns` of a report changes nothing.
        if self.field == self.derived {
            self.field = None;
        } else if self.is_mapped {
            (self.role, self.derived) = (self.role.filter(|role| role.groups_rows()), None);
        }
        // In a table of any program, these roles are only likely.
        if profile.origin != Origin::Shop && self.is_mapped && self.derived.is_none() {
            self.role = self.role.filter(|role| *role != Role::Choice && self.field.is_none());
        }
    }

    /// Whether its values can be those of a field.
    fn fits(&self, field: Field) -> bool {
        match self.values.shape {
            Shape::Empty => false,
            Shape::Uuids => field == Field::Sku,
            Shape::Words => matches!(field.column().form, Form::Text | Form::Switch),
            Shape::Any => true,
        }
    }

    /// The field, or for a price the form that the name shows, unless the profile knows the name.
    fn form_of(&self, field: Field, profile: &Profile) -> Field {
        let has_cents = field == Field::Price
            && self.is(names::of(Field::PriceCents).certain)
            && !profile.fields.iter().any(|(_, names)| self.is(names));
        if has_cents { Field::PriceCents } else { field }
    }

    /// Whether it is only taken along, so that a cell which does not fit is no fault of the row.
    pub(super) fn is_incidental(&self) -> bool {
        self.field == Some(Field::Codes)
            || self.field == Some(Field::ReorderPoint)
                && !self.is_mapped
                && Field::parse(&self.name).is_none()
    }

    /// Whether its name is that of barcodes, or of a supplier's numbers.
    fn names_codes(&self, profile: &Profile) -> bool {
        let own = profile.fields.iter().filter(|(field, _)| *field == Field::Codes);
        let word = self.folded.trim_end_matches(|c: char| c.is_ascii_digit());
        own.map(|(_, names)| *names).chain([CODE_NAMES]).any(|names| is_in(names, word))
    }

    /// Whether it may have units that feed nothing. `Branch` can have those of a branch in place of
    /// its name.
    fn has_unused_counts(&self) -> bool {
        self.values.has_counts() && (self.is_open() || self.role == Some(Role::Location))
    }

    /// Whether it is open, and has values that a person would miss.
    fn is_unknown(&self) -> bool {
        self.is_open() && self.fits(Field::Title)
    }
}

/// The columns of a table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) all: Header<Field>,
    pub(super) profile: &'static Profile,
    /// Whether a program wrote the names, which are exactly those of the interface.
    pub(super) is_exact: bool,
    /// Whether it has no topics, and creates items nevertheless.
    pub(super) has_default_topic: bool,
    /// Whether it may be a list of changes, whose titles are only for its reader.
    pub(super) keeps_titles: bool,
    sets_stock: bool,
    /// Whether the client says that no column has the SKUs.
    declines_sku: bool,
    /// The column whose values are locations of the store.
    pub(super) locations: Option<LocationColumn>,
    /// The doubtful names that were taken for a field.
    assumed: Vec<(String, Field)>,
}

impl Columns {
    /// Reads the header.
    pub(super) fn read(
        cells: &[Cell<'_>],
        rows: &FirstRows,
        given: &ColumnMap,
    ) -> Result<Self, Refusal> {
        let names: Vec<&str> = cells.iter().map(|cell| cell.text.trim()).collect();
        let read = |map: &Map<Field>| Self::with_questions(&names, rows, map, given);
        let (columns, questions) = read(&given.pairs);
        if questions.is_empty() {
            return Ok(columns);
        }
        let advice = Advice::new(questions, &given.pairs, |map| read(map).1);
        let answered = read(&advice.map).0;
        Err(columns.refusal(advice, &answered))
    }

    fn with_questions(
        names: &[&str],
        rows: &FirstRows,
        map: &Map<Field>,
        ColumnMap { sets_stock, locations, .. }: &ColumnMap,
    ) -> (Self, Vec<Question>) {
        let mut all = Header::new(names, rows, map);
        let mut questions = all.ask_about_map(map);
        let is_own = names.iter().all(|name| name.is_empty() || Field::parse(name).is_some());
        let profile = Profile::of(is_own, &all.folded_names());
        all.iter_mut().for_each(|column| column.take_role(profile));
        let is_exact =
            names.iter().all(|name| Field::parse(name).is_some_and(|field| field != Field::Price));
        let mut columns = Self {
            all,
            profile,
            is_exact,
            has_default_topic: false,
            keeps_titles: false,
            sets_stock: *sets_stock,
            declines_sku: map.has_no_column_for(Field::Sku),
            locations: None,
            assumed: Vec::new(),
        };
        columns.assign_codes(|column| column.name == "codes");
        questions.extend(columns.assign());
        columns.find_locations(locations);
        // An answer may supply a field that is missing now.
        if !questions.iter().any(Question::has_guess) {
            questions.extend(columns.misspellings());
        }
        if !questions.iter().any(Question::has_guess) {
            questions.extend(columns.missing_fields());
        }
        // A list of changes has a key, no stock, and nothing but the fields that it changes.
        let is_other = |it: &TableColumn| {
            it.is_open() || !it.is_mapped && it.role.is_some_and(|it| it != Role::Currency)
        };
        let is_export = profile.origin != Origin::Shop && columns.all.iter().any(is_other);
        columns.has_default_topic = columns.lacks_only_topic()
            && (is_export
                || columns.has("/stock")
                || !columns.has_key()
                || map.has_no_column_for(Field::Topic));
        // Last, because a question may offer the barcode as the SKU.
        if questions.is_empty() {
            columns.assign_codes(|column| column.names_codes(profile));
        }
        (columns, questions)
    }

    fn assign_codes(&mut self, fits: impl Fn(&TableColumn) -> bool) {
        let fitting = self.all.iter_mut().filter(|column| column.is_open() && fits(column));
        fitting.for_each(|column| column.field = Some(Field::Codes));
    }

    fn lacks_only_topic(&self) -> bool {
        self.has("/title") && self.has("/price_cents") && !self.has("/topic")
    }

    /// Whether a column feeds the field at a JSON pointer.
    pub(super) fn has(&self, pointer: &str) -> bool {
        self.feeding(pointer).any(|column| column.role != Some(Role::Choice))
    }

    /// Whether the table has titles and topics, so that it can create items.
    pub(super) fn is_catalog(&self) -> bool {
        self.has("/title") && (self.has("/topic") || self.has_default_topic)
    }

    /// Whether the table has numbers or SKUs. Otherwise the titles become SKUs.
    pub(super) fn has_key(&self) -> bool {
        self.has("/id") || self.has("/sku")
    }

    /// Whether the client has chosen a column for the field at a JSON pointer.
    pub(super) fn is_mapped(&self, pointer: &str) -> bool {
        self.feeding(pointer).any(|column| column.is_mapped)
    }

    /// Whether the numbers of the rows are those of another shop. A shop whose rows follow the
    /// rules of any table leaves that to the map, as any table does.
    pub(super) fn has_foreign_numbers(&self) -> bool {
        self.profile.origin == Origin::Shop && !(self.profile.inherits && self.is_mapped("/id"))
    }

    fn feeding(&self, pointer: &str) -> impl Iterator<Item = &TableColumn> {
        let feeds = move |field: Field| field.column().pointer == pointer;
        self.all.iter().filter(move |column| column.feeds().is_some_and(feeds))
    }

    /// The name of the column that sets the field at a JSON pointer.
    pub(super) fn name<'a>(&'a self, pointer: &'a str) -> &'a str {
        let column = self.feeding(pointer).min_by_key(|column| column.field.is_none());
        column.map_or(pointer, |column| &column.name)
    }

    /// The names of the columns that are left out.
    pub(super) fn left_out(&self) -> Vec<&str> {
        let is_unused = |column: &&TableColumn| {
            let groups_rows = column.role.is_some_and(Role::groups_rows);
            let is_read = self.locations.as_ref().is_some_and(|it| it.at == column.at);
            column.feeds().is_none() && !is_read && (!groups_rows || column.has_unused_counts())
        };
        let names = self.all.iter().filter(is_unused).map(|column| column.name.as_str());
        names.filter(|name| !name.is_empty()).collect()
    }

    /// The columns that were left out, and the names that were not certain.
    pub(super) fn notes(&self) -> Vec<String> {
        let left_out = Some(self.left_out()).filter(|names| !names.is_empty());
        let left_out = left_out.map(|names| crate::listed(&names));
        let assumed = self.assumed.iter().map(|(name, field)| questions::assumed(name, *field));
        let left_out = left_out.map(|names| format!("These columns were left out: {names}."));
        let topic = self.lacks_only_topic().then(|| match self.has_default_topic {
            true => format!("No column has the topic, so new items get {TOPIC_DEFAULT}."),
            false => without_topic(),
        });
        let titles = self.keeps_titles.then(|| {
            let name = crate::short(self.name("/title"));
            format!("Existing items keep their titles. To replace them, add map='{name}=title'.")
        });
        let locations = self.locations.as_ref().map(|column| {
            let name = crate::short(&self.all[column.at].name);
            format!("New items get their stock at the locations in the column {name}.")
        });
        let notes = left_out.into_iter().chain(assumed).chain(topic).chain(titles).chain(locations);
        notes.chain(self.stock_commands()).chain(self.count_by_location()).collect()
    }

    /// The names of the fields that no column feeds.
    pub(super) fn fields_without_column(&self) -> Vec<String> {
        let fields = COLUMNS.iter().filter(|column| column.field != Field::PriceCents);
        let missing = fields.filter(|column| !self.has(column.pointer));
        missing.map(|column| column.name.to_owned()).collect()
    }
}

fn without_topic() -> String {
    format!(
        "No column has the topic, so only existing items are changed. To create the others with \
         the topic {TOPIC_DEFAULT}, add map='{NO_COLUMN}=topic'."
    )
}

/// Names a note of an import that says what to do.
pub fn advice_of_note(note: &str) -> Option<api::Advice> {
    let code = match note {
        STOCK_COMMANDS => "stock_file",
        DELIVERY_WARNING => "may_be_delivery",
        _ if note == without_topic() => "without_topic",
        _ => return None,
    };
    Some(api::Advice::new(code, note))
}
