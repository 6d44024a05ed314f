//! Chooses the columns that matter in a delivery note or a count sheet, or asks about them.

use super::{
    Purpose, export,
    header::{self, Choice, Columns, Field, StockColumn, only},
    locations::UnitsColumn,
};
use crate::{
    Refusal,
    chooser::{Advice, CHOICES_MAX, NO_COLUMN, Question, best, leave_out, quoted},
    folded,
    names::is_in,
    quantities::Units,
    skus,
};

/// Parts of the names of numbers that are no units on a shelf.
const NO_UNITS: &str = "price preis prix cost value wert sku code ean gtin upc isbn location \
                        lagerort warehouse aisle bin reorder minimum lowstock date size weight";
/// The names of a column that says what the quantity counts, and the words there for several units.
const MEASURE_NAMES: &str = "uom unit unitofmeasure einheit mengeneinheit";
const PACK_WORDS: &str = "case* cs box* carton* ctn pack* pk karton* doz*";

/// The columns that are read.
#[derive(Default)]
pub(super) struct Layout {
    /// The place of each field, except for the quantity.
    places: [Option<usize>; Field::ALL.len()],
    /// Without any, each row is one unit.
    pub(super) units: Vec<UnitsColumn>,
    pub(super) time: Option<usize>,
}

impl Layout {
    /// That of a list without a header, whose lines have this many cells.
    pub(super) fn of_list(width: usize) -> Self {
        let mut layout =
            Self { units: Vec::from_iter((width > 1).then_some((1, None))), ..Self::default() };
        layout.places[Field::Sku as usize] = Some(0);
        layout
    }

    pub(super) fn place(&self, field: Field) -> Option<usize> {
        self.places[field as usize]
    }
}

impl Columns<'_> {
    /// Gives each field to its column. Errors: all questions about the header.
    pub(super) fn choose(&mut self) -> Result<Layout, Refusal> {
        let map = &self.options.map.0;
        let (mut questions, mut layout) = (self.all.ask_about_map(map), Layout::default());
        for field in [Field::Sku, Field::Pack, Field::From, Field::To, Field::Location] {
            let choice = only(self.with(field)).or_else(|| match field {
                Field::Sku => self.choose_sku(),
                Field::Pack | Field::Quantity => None,
                _ => self.choose_location(field),
            });
            match choice {
                Some(Ok(column)) => layout.places[field as usize] = Some(column.at),
                // A store with one location only notes that it adds them up.
                Some(Err(_)) if field == Field::Location && !self.options.has_locations => {}
                Some(Err(columns)) => questions.push(self.ask(field, &columns)),
                None => {}
            }
            self.give(field, layout.place(field).as_slice());
        }
        match self.choose_units() {
            Ok(units) => layout.units = units,
            Err(question) => questions.push(question),
        }
        self.give(Field::Quantity, &Vec::from_iter(layout.units.iter().map(|(at, _)| *at)));
        if !self.options.has_locations {
            self.give(Field::Location, &[]);
        }
        layout.time = self.all.iter().position(|it| it.is("time") && self.has_differences());
        if questions.is_empty() {
            return Ok(layout);
        }
        // Units are never guessed, so there are no answers that could raise further questions.
        let advice = questions.iter().flat_map(|question| question.advice.clone()).collect();
        let detail = Advice::new(questions, map, |_| Vec::new()).message(" ", "map=");
        Err(Refusal { advice, ..self.all.refusal(detail) })
    }

    fn choose_sku(&self) -> Option<Choice<'_>> {
        match only(best(self.unmapped(|_| true), |it| skus::NAMES.rank(&it.folded))) {
            Some(Ok(column)) if !skus::numbers_lines(column) => Some(Ok(column)),
            _ if self.has_imported_skus => None,
            Some(Err(columns)) => Some(Err(columns)),
            _ => {
                let mut columns = self.unmapped(|it| it.units().is_none());
                columns.sort_by_key(|it| !it.has_part(skus::NAMES.parts));
                Some(Err(columns))
            }
        }
    }

    fn choose_units(&self) -> Result<Vec<UnitsColumn>, Question> {
        let is_transfer = self.purpose == Purpose::Transfer;
        let located = |column: &StockColumn| {
            (column.at, self.location_in(column).filter(|_| !is_transfer).map(|it| it.0))
        };
        let mapped = self.with(Field::Quantity);
        let chosen: Vec<_> = mapped.iter().copied().map(located).collect();
        if chosen.len() > 1 && chosen.iter().any(|(_, location)| location.is_none()) {
            return Err(self.ask(Field::Quantity, &mapped));
        }
        if !chosen.is_empty() || self.options.map.0.has_no_column_for(Field::Quantity) {
            return Ok(chosen);
        }
        let by_location = self.columns_of_locations()?;
        let is_stock = matches!(self.purpose, Purpose::Count | Purpose::Delivery);
        let wide = Vec::from_iter(by_location.iter().map(|(at, _)| &self.all[*at]));
        let is_added = |it: &&StockColumn| it.role.is_none() && !it.has_new_units();
        let units = match self.choose_quantity() {
            Err(_) if self.is_inventory() && self.purpose == Purpose::Count => {
                return Err(export::NEEDS_ALL_STATES.to_owned().into());
            }
            Ok(column) if wide.is_empty() || wide == [column] => vec![located(column)],
            Ok(column) if !self.is_of_shop() || wide.iter().all(is_added) => {
                let each = is_stock.then(|| {
                    let map = column.map_to("");
                    format!(" To book each such column at its location, add map={map}.")
                });
                return Err(format!(
                    "{} has the name of a location. To book only {}, add map={}.{}",
                    wide[0].shown(),
                    column.shown(),
                    column.map_to("quantity"),
                    each.unwrap_or_default()
                )
                .into());
            }
            choice if is_stock && !wide.is_empty() => {
                // Beside the columns of locations, a further one of numbers may be misspelled.
                let is_odd = |it: &&StockColumn| !wide.contains(it) && it.units().is_none();
                let odd = choice.err().into_iter().flatten().find(is_odd);
                odd.filter(|_| !self.is_of_shop())
                    .map_or(Ok(by_location), |column| Err(column.ask_about_place()))?
            }
            Ok(column) => return Err(self.ask(Field::Quantity, &[column])),
            Err(columns) => return Err(self.ask(Field::Quantity, &columns)),
        };
        self.ask_about_packs(&units).map_or(Ok(units), Err)
    }

    /// A column that has the sizes of packs by its name and its values.
    fn pack_size(&self) -> Option<&StockColumn> {
        let sizes = self.unmapped(|it| it.is(Field::Pack.names().doubtful));
        sizes.into_iter().find(|it| it.values.has_counts())
    }

    /// Beside the size of a pack, a quantity can mean packs or single units.
    fn ask_about_packs(&self, units: &[UnitsColumn]) -> Option<Question> {
        if !self.with(Field::Pack).is_empty() {
            return None;
        }
        if let Some(pack) = self.pack_size() {
            let text = format!("It is unclear what {} counts.", self.all[units.first()?.0].shown());
            let answers = format!(
                " If it is single units, add map={}. If it is packs of {}, add map={}.",
                pack.map_to(""),
                pack.shown(),
                pack.map_to("pack")
            );
            return Some(Question::new(text).advise("pack_size", &answers));
        }
        let is_pack = |value: &String| is_in(PACK_WORDS, &folded(value));
        let measures = self.unmapped(|it| it.is(MEASURE_NAMES));
        let measure = measures.iter().find(|it| it.values.first.iter().any(is_pack))?;
        Some(Question::new(format!(
            "By {}, a quantity may count packs. If it counts the items of your catalog, add \
             map={}. Otherwise add a column Pack size to the file.",
            measure.shown(),
            measure.map_to("")
        )))
    }

    fn choose_quantity(&self) -> Choice<'_> {
        let is_count = self.purpose == Purpose::Count;
        // Shopify's current units are only what the books expected, unless no count is filled in.
        let current = self.unmapped(|it| is_count && self.is_inventory() && it.is(export::CURRENT));
        let certain = self.unmapped(|it| match self.purpose {
            Purpose::Delivery | Purpose::Transfer => it.units() == Some(Units::Delivered),
            Purpose::Count => {
                it.units() == Some(Units::Counted) && (current.is_empty() || self.is_filled(it))
            }
            Purpose::Safety => it.is(header::SAFETY_NAMES),
        });
        let imported = self.imported_stock.filter(|_| is_count).map(|at| Ok(&self.all[at]));
        if let Some(choice) = only(certain).or(only(current)).or(imported) {
            return choice;
        }
        let is_other = |it: &StockColumn| {
            skus::NAMES.rank(&it.folded).is_some()
                || it.field.is_some()
                || self.is_own_export() && it.is(header::EXPORTED)
                || self.options.has_locations && it.is(Field::Location.names().certain)
                || it.is("id no nr pos line row")
                || it.is(Field::Pack.names().doubtful)
                || it.has_part(NO_UNITS)
        };
        let named = self.unmapped(|it| it.units().is_some() && !is_other(it));
        let unknown =
            self.unmapped(|it| it.units().is_none() && it.values.are_whole() && !is_other(it));
        // A count may stand beside the figure of the books under any name, such as `Anna`.
        let has_rival = is_count && !unknown.is_empty();
        let suffices = |units| units == Units::Plain || is_count && units == Units::OnHand;
        match named[..] {
            [column] if column.units().is_some_and(suffices) && !has_rival => Ok(column),
            _ => Err([named, unknown].concat()),
        }
    }

    fn ask(&self, field: Field, columns: &[&StockColumn]) -> Question {
        let what = match (field, self.purpose) {
            (Field::Sku, _) => "the SKUs of this store",
            (Field::Quantity, Purpose::Delivery) => "the single units that were delivered",
            (Field::Quantity, Purpose::Count) => "the single units that were counted on the shelf",
            (Field::Quantity, Purpose::Transfer) => "the single units to move",
            (Field::Quantity, Purpose::Safety) => "the safety stocks",
            (Field::Location, _) => "the locations of this store",
            (Field::From, _) => "the locations that give the units",
            (Field::To, _) => "the locations that get the units",
            (Field::Pack, _) => "the size of a pack",
        };
        let mut question = Question::new(match columns {
            [] => format!("No column has {what}. Add one with the name {}.", field.name()),
            _ => format!("It is unclear which one column has {what}."),
        });
        for column in columns.iter().take(CHOICES_MAX) {
            question = match self.all.select(|other| other.folded == column.folded).len() {
                1 => question.advise("choose_column", &column.offer("it", field.name())),
                _ => {
                    let shown = column.shown();
                    let text = format!(" If it is {shown}, give that column a name of its own.");
                    question.advise("rename_column", &text)
                }
            };
        }
        // The log of a scanner has a row for each unit.
        let may_be_log =
            self.purpose != Purpose::Safety && columns.iter().all(|it| it.units().is_none());
        let (code, otherwise) = match (field, self.pack_size()) {
            (Field::Location, _) => {
                let map = quoted(&leave_out(columns));
                ("choose_column", format!(" If none has them, add map={map}."))
            }
            (Field::Quantity, Some(pack)) => {
                let (shown, map) = (pack.shown(), pack.map_to("pack"));
                (
                    "pack_size",
                    format!(" If that column counts packs of {shown}, also add map={map}."),
                )
            }
            (Field::Quantity, None) if may_be_log => (
                "unit_per_row",
                format!(" If each row is one unit, add map='{NO_COLUMN}=quantity'."),
            ),
            _ => return question,
        };
        question.advise(code, &otherwise)
    }
}
