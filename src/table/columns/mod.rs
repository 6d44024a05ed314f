//! The columns of a table: which of them feed the fields of an item.
//!
//! The client's `map` decides first, then the profile of the program that wrote the header, then
//! the usual names. A header that leaves a field unclear is refused with the `map` that decides.

mod names;
mod questions;
mod stock_files;
#[cfg(test)]
mod tests;
mod values;

use pygmy_client::api::ImportColumn;

pub use self::stock_files::{DELIVERY_WARNING, STOCK_COMMANDS};
pub(crate) use self::values::FirstRows;
use self::{
    names::{CATALOG_TITLES, CODE_NAMES, LAST_NAMES, NAMES, Names},
    values::Values,
};
use crate::{
    Refusal,
    advice::{Advice, Question},
    cells::Cell,
    fields::{COLUMNS, Field, TOPIC_DEFAULT},
    folded,
    map::{Map, NO_COLUMN, Target},
    profiles::{Origin, Profile, Role, is_in},
    quantities::Units,
    skus::{self, OTHER_SKUS},
};

/// The most characters of a name in a report.
const NAME_CHARS_MAX: usize = 200;

/// The fields that the client gives to columns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ColumnMap {
    pairs: Map<Field>,
    /// The fields that the store does not have yet, so that their names mean nothing.
    unknown: Vec<Field>,
    /// Whether the stock of the file replaces that of existing items.
    pub sets_stock: bool,
}

impl ColumnMap {
    /// Parses pairs such as `Artikel=title,Notes=`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(|pairs| Self { pairs, ..Self::default() })
    }

    /// Treats the columns of these fields like unknown ones, for a store without the fields.
    pub fn ignore<'a>(&mut self, fields: impl Iterator<Item = &'a str>) {
        self.unknown.extend(fields.filter_map(Field::parse));
    }
}

impl Target for Field {
    fn parse(name: &str) -> Option<Self> {
        Self::parse(name)
    }

    fn names() -> Vec<&'static str> {
        COLUMNS.iter().map(|column| column.name).collect()
    }
}

/// A column of a table.
#[derive(Debug)]
pub(super) struct TableColumn {
    /// Without one, the cells must be empty.
    pub(super) name: String,
    /// The name as [`names::bare`] returns it.
    bare: String,
    /// The field whose values the cells are.
    pub(super) field: Option<Field>,
    /// What the cells mean to the profile.
    pub(super) role: Option<Role>,
    /// The field that the profile derives from the cells.
    derived: Option<Field>,
    /// Whether the client has decided on it.
    pub(super) is_mapped: bool,
    values: Values,
    /// Its name with its first values, for a question.
    shown: String,
    /// Whether its first values are like `2025-01-31`.
    has_dates: bool,
    /// Whether one of them is a whole number above 1.
    has_counts: bool,
}

impl TableColumn {
    fn new(name: &str, at: usize, rows: &FirstRows, profile: &Profile, map: &Map<Field>) -> Self {
        let bare = names::bare(name);
        let known = profile.role_of(&bare);
        let (mut role, mut derived) = known.map_or((None, None), |known| (Some(known.0), known.1));
        let (mapped, mut field) = (map.get(name), None);
        // A `map` that repeats the `columns` of a report changes nothing.
        if let Some(mapped) = mapped.filter(|mapped| *mapped != derived) {
            (field, derived) = (mapped, None);
            role = role.filter(|role| role.groups_rows());
        }
        // In a table of any program, these roles are only likely.
        if profile.origin != Origin::Shop && mapped.is_some() && derived.is_none() {
            role = role.filter(|role| *role != Role::Choice && field.is_none());
        }
        let (values, shown) = (rows.of_column(at), rows.examples.show(at, name));
        let (name, is_mapped) = (name.to_owned(), mapped.is_some());
        let has_dates =
            rows.examples.of(at).iter().any(|it| it.matches(['-', '/', '.']).count() > 1);
        let has_counts = rows.examples.of(at).iter().any(|it| it.parse().is_ok_and(|n: u64| n > 1));
        Self { name, bare, field, role, derived, is_mapped, values, shown, has_dates, has_counts }
    }

    /// Whether name and values are those of the present stock. `In stock` can also be a switch of 0
    /// and 1, and `Stock 2025` is history.
    fn shows_stock(&self) -> bool {
        self.has_counts
            && Units::of(&self.name) == Some(Units::OnHand)
            && !self.name.contains(char::is_numeric)
    }

    /// The field that it feeds in any way.
    pub(super) fn feeds(&self) -> Option<Field> {
        self.field.or(self.derived)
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
        let word = self.bare.trim_end_matches(|c: char| c.is_ascii_digit());
        own.map(|(_, names)| *names).chain([CODE_NAMES]).any(|names| is_in(names, word))
    }

    /// Whether it has a name, and no meaning so far.
    fn is_open(&self) -> bool {
        let has_role = self.role.is_some_and(|role| role != Role::Number);
        !self.name.is_empty() && !self.is_mapped && self.field.is_none() && !has_role
    }

    /// Whether it may have units that feed nothing. `Branch` can have those of a branch in place of
    /// its name.
    fn has_unused_counts(&self) -> bool {
        self.has_counts && (self.is_open() || self.role == Some(Role::Location))
    }

    /// Whether it is open, and has values that a person would miss.
    fn is_unknown(&self) -> bool {
        self.is_open() && self.values.fit(Field::Title)
    }
}

/// The columns of a table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) all: Vec<TableColumn>,
    pub(super) profile: &'static Profile,
    /// Whether a program wrote the names, which are exactly those of the interface.
    pub(super) is_exact: bool,
    /// Whether it has no topics, and creates items nevertheless.
    pub(super) has_default_topic: bool,
    /// Whether it may be a list of changes, whose titles are only for its reader.
    pub(super) keeps_titles: bool,
    sets_stock: bool,
    /// The doubtful names that were taken for a field.
    assumed: Vec<(String, Field)>,
}

/// The number of known columns in a row. A header has at least two.
pub(super) fn known(cells: &[Cell<'_>], map: &ColumnMap) -> usize {
    let is_known =
        |name| map.pairs.get(name).map_or_else(|| names::is_known(name), |to| to.is_some());
    cells.iter().filter(|cell| is_known(cell.text.trim())).count()
}

impl Columns {
    /// Reads the header.
    pub(super) fn read(
        cells: &[Cell<'_>],
        rows: &FirstRows,
        ColumnMap { pairs: map, unknown, sets_stock }: &ColumnMap,
    ) -> Result<Self, Refusal> {
        let names: Vec<&str> = cells.iter().map(|cell| cell.text.trim()).collect();
        let read = |map: &Map<Field>| Self::with_questions(&names, rows, map, unknown, *sets_stock);
        let (columns, questions) = read(map);
        if questions.is_empty() {
            return Ok(columns);
        }
        let advice = Advice::new(questions, map, |map| read(map).1);
        let answered = read(&advice.map).0;
        Err(columns.refusal(advice, &answered))
    }

    fn with_questions(
        names: &[&str],
        rows: &FirstRows,
        map: &Map<Field>,
        unknown: &[Field],
        sets_stock: bool,
    ) -> (Self, Vec<Question>) {
        let folded: Vec<String> = names.iter().map(|name| folded(name)).collect();
        let field = |name| Field::parse(name).filter(|field| !unknown.contains(field));
        let is_own = names.iter().all(|name| name.is_empty() || field(name).is_some());
        let profile = Profile::of(is_own, &folded);
        let column = |(at, name): (usize, &&str)| TableColumn::new(name, at, rows, profile, map);
        let all = names.iter().enumerate().map(column).collect();
        let is_exact =
            names.iter().all(|name| field(name).is_some_and(|field| field != Field::Price));
        let mut columns = Self {
            all,
            profile,
            is_exact,
            has_default_topic: false,
            keeps_titles: false,
            sets_stock,
            assumed: Vec::new(),
        };
        let mut questions: Vec<_> = map.missing(&folded).map(Question::not_in_file).collect();
        let has_codes = !unknown.contains(&Field::Codes);
        columns.assign_codes(|column| has_codes && column.name == "codes");
        questions.extend(columns.assign(unknown, rows));
        // An answer may supply a field that is missing now.
        if !questions.iter().any(Question::has_guess) {
            questions.extend(columns.misspellings(unknown));
        }
        if !questions.iter().any(Question::has_guess) {
            questions.extend(columns.missing_fields(has_codes));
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
                || map.get_exact(NO_COLUMN) == Some(Some(Field::Topic)));
        // Last, because a question may offer the barcode as the SKU.
        if has_codes && questions.is_empty() {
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

    /// Finds the column of each field, and returns the questions about the unclear ones.
    fn assign(&mut self, unknown: &[Field], rows: &FirstRows) -> Vec<Question> {
        let mut questions = Vec::new();
        // The stock is that of all locations, unless the client names its columns.
        if self.is_mapped("/stock") {
            let others =
                self.all.iter_mut().filter(|it| it.role == Some(Role::Count) && !it.is_mapped);
            others.for_each(|column| (column.role, column.derived) = (Some(Role::Unused), None));
            // A single one is the stock as in any table, and says nothing about `track_stock`.
            let mut mapped = self.all.iter_mut().filter(|it| it.role == Some(Role::Count));
            if let (Some(only), None) = (mapped.next(), mapped.next()) {
                (only.field, only.role) = (only.derived.take(), None);
            }
        }
        // Otherwise `Low stock` would be offered as the stock.
        let mut fields: Vec<_> = COLUMNS.iter().map(|column| column.field).collect();
        fields.sort_by_key(|field| *field != Field::ReorderPoint);
        // The price in cents is found with the price.
        for field in fields {
            if !matches!(field, Field::PriceCents | Field::Codes) && !unknown.contains(&field) {
                questions.extend(self.assign_field(field).err());
            }
        }
        questions.extend(self.ask_about_delivery());
        let has_other_sku = !unknown.contains(&Field::Sku) && self.assign_other_sku(rows);
        if !self.has("/title") {
            self.assign_catalog_title(has_other_sku);
        }
        if !self.has("/title") {
            // Without another title, an option that the client maps to it is the title itself.
            let mut mapped =
                self.all.iter_mut().filter(|it| it.is_mapped && self.profile.is_generic());
            if let Some(title) = mapped.find(|it| it.derived == Some(Field::Title)) {
                (title.field, title.role) = (title.derived.take(), None);
            }
            self.leave_out_choices();
        }
        questions
    }

    /// Gives a table without a key the column that a count would take, if it has one of the other
    /// names of the SKU. Returns whether it has.
    fn assign_other_sku(&mut self, rows: &FirstRows) -> bool {
        let unknown = (0..self.all.len()).filter(|at| self.all[*at].is_unknown()).collect();
        let [at] = skus::best_named(unknown, |at| &self.all[at].name)[..] else {
            return false;
        };
        let is_needed = !self.has_key() && self.profile.origin != Origin::Shop;
        let only = &mut self.all[at];
        if !is_needed
            || !is_in(OTHER_SKUS, &only.bare)
            || skus::numbers_lines(&only.name, rows.examples.of(at))
        {
            return false;
        }
        only.field = Some(Field::Sku);
        self.assumed.push((only.name.clone(), Field::Sku));
        true
    }

    /// With a usual key and neither topics nor stock, programs rely on a table creating no items.
    fn assign_catalog_title(&mut self, has_other_sku: bool) {
        let has_stock = self.stock_units() == Some(Units::OnHand);
        let is_catalog = self.has_key()
            && self.has("/price_cents")
            && (self.has("/topic") || has_stock || has_other_sku);
        let has_name = self.all.iter().any(|it| is_in(CATALOG_TITLES, &it.bare));
        let is_described = has_other_sku && !has_name && !self.has("/topic");
        let names = if is_described { "description" } else { CATALOG_TITLES };
        let mut named = self.all.iter_mut().filter(|it| it.is_open() && is_in(names, &it.bare));
        if let (Some(only), None, true) = (named.next(), named.next(), is_catalog) {
            only.field = Some(Field::Title);
            self.keeps_titles = !self.has("/topic");
        }
    }

    /// Keeps the options of variants out of the titles.
    pub(super) fn leave_out_choices(&mut self) {
        for column in self.all.iter_mut().filter(|column| column.role == Some(Role::Choice)) {
            column.derived = None;
            if self.profile.origin != Origin::Shop {
                column.role = Some(Role::Unused);
            }
        }
    }

    /// Gives a field to the only column of the highest rank. Errors: the question.
    fn assign_field(&mut self, field: Field) -> Result<(), Question> {
        let is_same = |other: &Field| other.column().pointer == field.column().pointer;
        let mapped = self.all.iter().filter(|column| column.field.as_ref().is_some_and(is_same));
        match &mapped.map(|column| column.name.as_str()).collect::<Vec<_>>()[..] {
            [] => {}
            [_] => return Ok(()),
            [first, other, ..] => return Err(questions::mapped_twice(first, other, field)),
        }
        let usual: Vec<&Names> = NAMES.iter().filter(|names| is_same(&names.field)).collect();
        let own: Vec<_> = self.profile.fields.iter().filter(|(of, _)| is_same(of)).collect();
        let rank = |column: &TableColumn| {
            let listed = |list: fn(&Names) -> &'static str| {
                let found = usual.iter().find(|names| is_in(list(names), &column.bare));
                found.map(|names| names.field)
            };
            let of_profile = own.iter().position(|(_, names)| is_in(names, &column.bare));
            let named = Field::parse(&column.name).or_else(|| names::own_field(&column.bare));
            let certain = named.filter(is_same).or_else(|| listed(|names| names.certain));
            let usual_rank = own.len() + 1 + usize::from(is_in(LAST_NAMES, &column.bare));
            (of_profile.map(|rank| (rank, own[rank].0)))
                .or(certain.map(|field| (own.len(), field)))
                .or(listed(|names| names.usual).map(|field| (usual_rank, field)))
        };
        // A name without letters is in every empty list.
        let open = || (0..).zip(&self.all).filter(|(_, it)| it.is_open() && !it.bare.is_empty());
        let named = open().filter(|(_, it)| field != Field::Id || it.values != Values::Uuids);
        let ranked: Vec<_> = named.filter_map(|(at, it)| Some((at, rank(it)?))).collect();
        let best = ranked.iter().map(|(_, (rank, _))| *rank).min();
        let first = ranked.iter().filter(|(_, (rank, _))| Some(*rank) == best);
        let mut candidates: Vec<(usize, Field)> = first.map(|(at, (_, as_))| (*at, *as_)).collect();
        let mut is_clear = true;
        if best.is_none() && self.profile.origin != Origin::Shop {
            let is_doubtful = |name: &str| usual.iter().any(|names| is_in(names.doubtful, name));
            let hints = usual.iter().flat_map(|names| names.hints.split_whitespace());
            let hints: Vec<&str> = hints.collect();
            let may_be = |name: &str| is_doubtful(name) || hints.iter().any(|it| name.contains(it));
            let likely = open().filter(|(_, it)| may_be(&it.bare) && !is_in(OTHER_SKUS, &it.bare));
            candidates = likely.map(|(at, _)| (at, field)).collect();
            let is_likely = |it: &TableColumn| is_doubtful(&it.bare) || it.shows_stock();
            // A list of a supplier has costs, too, but is no catalog.
            is_clear = candidates.iter().all(|(at, _)| is_likely(&self.all[*at]))
                && (field != Field::Price || self.is_catalog());
        }
        if field == Field::Stock {
            let may_be_count = self.sets_stock || !self.names_price();
            let counted =
                self.with_units(Units::Counted).filter(|_| may_be_count).map(|(at, _)| (at, field));
            let rivals: Vec<_> = counted.filter(|it| !candidates.contains(it)).collect();
            is_clear &= rivals.is_empty();
            candidates.extend(rivals);
            // Delivered units are added to the stock, and must not replace it.
            candidates.retain(|(at, _)| Units::of(&self.all[*at].name) != Some(Units::Delivered));
        }
        if field == Field::ReorderPoint {
            // A column for each location, or one with yes and no, is no reason to refuse a catalog.
            let is_only = candidates.len() == 1;
            candidates.retain(|(at, _)| {
                let TableColumn { bare, values, .. } = &self.all[*at];
                names::own_field(bare).is_some() || is_only && *values != Values::Words
            });
        }
        // The values settle what the names leave unclear.
        if candidates.len() > 1 || !is_clear {
            let fit = |(at, field): &(usize, Field)| self.all[*at].values.fit(*field);
            if best.is_none() || candidates.iter().any(fit) {
                candidates.retain(fit);
            }
        }
        match candidates[..] {
            [] => {}
            [(at, field)] if is_clear => {
                self.all[at].field = Some(field);
                self.assumed.extend(best.is_none().then(|| (self.all[at].name.clone(), field)));
            }
            _ => {
                let named = candidates.iter().map(|(at, field)| (&self.all[*at], *field));
                return Err(self.which(&named.collect::<Vec<_>>(), field));
            }
        }
        Ok(())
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
            column.feeds().is_none() && (!groups_rows || column.has_unused_counts())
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
            false => format!(
                "No column has the topic, so only existing items are changed. To create the others \
                 with the topic {TOPIC_DEFAULT}, add map='{NO_COLUMN}=topic'."
            ),
        });
        let titles = self.keeps_titles.then(|| {
            let name = crate::short(self.name("/title"));
            format!("Existing items keep their titles. To replace them, add map='{name}=title'.")
        });
        let notes = left_out.into_iter().chain(assumed).chain(topic).chain(titles);
        notes.chain(self.stock_commands()).chain(self.count_by_location()).collect()
    }

    /// The columns as a report has them.
    pub(super) fn reported(&self) -> Vec<ImportColumn> {
        let report = |column: &TableColumn| {
            let mut reported = ImportColumn::default();
            reported.name = column.name.chars().take(NAME_CHARS_MAX).collect();
            reported.field = column.feeds().map(|field| field.column().name.to_owned());
            reported
        };
        self.all.iter().map(report).collect()
    }

    /// The names of the fields that no column feeds.
    pub(super) fn fields_without_column(&self) -> Vec<String> {
        let fields = COLUMNS.iter().filter(|column| column.field != Field::PriceCents);
        let missing = fields.filter(|column| !self.has(column.pointer));
        missing.map(|column| column.name.to_owned()).collect()
    }
}
