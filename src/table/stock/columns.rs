//! Chooses the columns that matter in a delivery note or a count sheet, or asks about them.

use super::{
    Purpose, export,
    header::{self, Choice, Columns, Field, StockColumn, only},
    locations::UnitsColumn,
};
use crate::{
    Refusal,
    chooser::{CHOICES_MAX, NO_COLUMN, Question, best, leave_out, quoted},
    quantities::{self, Units},
    skus,
};

/// Parts of the names of numbers that are no units on a shelf.
const NO_UNITS: &str = "price preis prix cost value wert sku code ean gtin upc isbn location \
                        lagerort warehouse aisle bin reorder minimum lowstock date size weight";

/// The columns that are read.
#[derive(Default)]
pub(super) struct Layout {
    /// The place of each field, except for the quantity.
    places: [Option<usize>; Field::ALL.len()],
    /// Without any, each row is one unit.
    pub(super) units: Vec<UnitsColumn>,
    pub(super) time: Option<usize>,
    /// That of the item numbers, for the rows without a SKU.
    pub(super) number: Option<usize>,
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
        let mut sku_question = None;
        for field in
            [Field::Sku, Field::Pack, Field::Packs, Field::From, Field::To, Field::Location]
        {
            let choice = only(self.with(field)).or_else(|| match field {
                Field::Sku => self.choose_sku(),
                Field::From | Field::To | Field::Location => self.choose_location(field),
                _ => None,
            });
            match choice {
                Some(Ok(column)) => layout.places[field as usize] = Some(column.at),
                // A store with one location only notes that it adds them up.
                Some(Err(_)) if field == Field::Location && !self.options.has_locations => {}
                Some(Err(columns)) if field == Field::Sku && self.with(field).is_empty() => {
                    sku_question = Some(self.ask(field, &columns));
                }
                Some(Err(columns)) => questions.push(self.ask(field, &columns)),
                None => {}
            }
            self.give(field, layout.place(field).as_slice());
        }
        let unit_questions = match self.choose_units() {
            Ok(units) => {
                layout.units = units;
                Vec::from_iter(self.doubt_units(&layout.units))
            }
            Err(question) => [question].into_iter().chain(self.doubt_offered_units()).collect(),
        };
        questions.extend(self.ask_about_items(&layout.units).or(sku_question));
        questions.extend(unit_questions);
        self.give(Field::Quantity, &Vec::from_iter(layout.units.iter().map(|(at, _)| *at)));
        if !self.options.has_locations {
            self.give(Field::Location, &[]);
        }
        layout.time = self.all.iter().position(|it| it.is("time") && self.has_differences());
        layout.number = self.item_numbers().map(|column| column.at);
        if questions.is_empty() { Ok(layout) } else { Err(self.refusal(questions)) }
    }

    fn choose_sku(&self) -> Option<Choice<'_>> {
        match only(best(self.unmapped(|_| true), |it| skus::NAMES.rank(&it.folded))) {
            Some(Ok(column)) if !skus::numbers_lines(column) => Some(Ok(column)),
            _ if self.has_imported_skus => None,
            None if self.item_numbers().is_some() => None,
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
        Ok(match self.choose_quantity() {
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
        })
    }

    /// The question about chosen units that the other columns do not bear out.
    fn doubt_units(&self, units: &[UnitsColumn]) -> Option<Question> {
        let is_mapped = !self.with(Field::Quantity).is_empty();
        let by_size = || self.ask_about_packs(units).filter(|_| !is_mapped);
        let needs_evidence = !self.is_of_known_program() && !self.purpose.is_setting();
        self.ask_about_mapped_packs(units).or_else(|| match units {
            [(at, _)] if needs_evidence => {
                let column = &self.all[*at];
                self.ask_about_zeros(column)
                    .or_else(|| self.ask_about_loose_units(column))
                    .or_else(by_size)
                    .or_else(|| self.ask_about_totals(column))
            }
            _ => by_size(),
        })
    }

    /// The question that the totals would raise after the choice of the quantity. With the size of
    /// a pack under a known name, that choice has it already.
    fn doubt_offered_units(&self) -> Option<Question> {
        let mut offered = self.choose_quantity().err().filter(|_| self.pack_size().is_none())?;
        offered.retain(|it| it.units() == Some(Units::Plain) && !self.is_of_known_program());
        self.ask_about_pack_in_totals(offered.first()?)
    }

    /// Goods that are all 0 are those of an order of which nothing has arrived yet.
    fn ask_about_zeros(&self, chosen: &StockColumn) -> Option<Question> {
        if self.purpose == Purpose::Count || chosen.is_mapped || chosen.values.is_nonzero {
            return None;
        }
        let mut columns = self
            .unmapped(|it| it.units().is_some() && it.values.is_nonzero && !self.has_no_units(it));
        if columns.is_empty() || !self.with(Field::Packs).is_empty() {
            return None;
        }
        columns.push(chosen);
        let reason = format!(" {:?} has no units.", crate::short(&chosen.name));
        Some(self.ask(Field::Quantity, &columns).add(&reason))
    }

    /// The units of an order. If a part has arrived, only the client knows what is still expected.
    fn choose_ordered(&self) -> Option<Choice<'_>> {
        let mut columns = self.unmapped(|it| {
            let is_usual = matches!(it.units(), Some(Units::Plain | Units::Delivered));
            let is_ordered = quantities::is_ordered(&it.name) && !it.values.has_dates();
            (is_usual || is_ordered) && it.values.is_nonzero && !self.has_no_units(it)
        });
        columns.sort_by_key(|it| !quantities::is_ordered(&it.name));
        columns.dedup_by(|one, other| self.sample(one) == self.sample(other));
        only(columns)
    }

    /// Whether the name of a column says that its numbers are no units of these goods.
    fn has_no_units(&self, column: &StockColumn) -> bool {
        skus::NAMES.rank(&column.folded).is_some()
            || column.field.is_some()
            || self.is_own_export() && column.is(header::EXPORTED)
            || self.options.has_locations && column.is(Field::Location.names().certain)
            || column.is("id no nr pos line row")
            || column.is(Field::Pack.names().doubtful)
            || column.has_part(NO_UNITS)
    }

    fn choose_quantity(&self) -> Choice<'_> {
        if let Some(choice) = self.options.is_order.then(|| self.choose_ordered()).flatten() {
            return choice;
        }
        let is_count = self.purpose == Purpose::Count;
        // Shopify's current units are only what the books expected, unless no count is filled in.
        let current = self.unmapped(|it| is_count && self.is_inventory() && it.is(export::CURRENT));
        // So are the units on hand in the store's own sheet.
        let has_fallback = !current.is_empty() || self.all.has_all(header::EXPORTED);
        let is_unused = |it: &StockColumn| has_fallback && !self.is_filled(it);
        let certain = self.unmapped(|it| match self.purpose {
            Purpose::Delivery | Purpose::Transfer => it.units() == Some(Units::Delivered),
            Purpose::Count => it.units() == Some(Units::Counted) && !is_unused(it),
            Purpose::Safety => it.is(header::SAFETY_NAMES),
            Purpose::Minimum => it.is(header::MINIMUM_NAMES),
        });
        let imported = self.imported_stock.filter(|_| is_count).map(|at| Ok(&self.all[at]));
        if let Some(choice) = only(certain).or(only(current)).or(imported) {
            return choice;
        }
        let is_other = |it: &StockColumn| self.has_no_units(it) || is_unused(it);
        let named = self.unmapped(|it| it.units().is_some() && !is_other(it));
        let unknown =
            self.unmapped(|it| it.units().is_none() && it.values.are_whole() && !is_other(it));
        // A count may stand beside the figure of the books under any name, such as `Anna`.
        let has_rival = is_count && !unknown.is_empty();
        let suffices = |units| units == Units::Plain || is_count && units == Units::OnHand;
        match named[..] {
            [column] if column.units().is_some_and(suffices) && !has_rival => Ok(column),
            // Without other numbers, `Case qty` can only be the quantity itself.
            [] if unknown.is_empty() => Err(Vec::from_iter(self.pack_size())),
            _ => Err([named, unknown].concat()),
        }
    }

    fn ask(&self, field: Field, columns: &[&StockColumn]) -> Question {
        let what = match (field, self.purpose) {
            (Field::Sku, _) => "the SKUs of this store",
            (Field::Quantity, _) if self.options.is_order => "the single units that are on order",
            (Field::Quantity, Purpose::Delivery) => "the single units that were delivered",
            (Field::Quantity, Purpose::Count) => "the single units that were counted on the shelf",
            (Field::Quantity, Purpose::Transfer) => "the single units to move",
            (Field::Quantity, Purpose::Safety) => "the safety stocks",
            (Field::Quantity, Purpose::Minimum) => "the minimums",
            (Field::Location, _) => "the locations of this store",
            (Field::From, _) => "the locations that give the units",
            (Field::To, _) => "the locations that get the units",
            (Field::Pack, _) => "the size of a pack",
            (Field::Packs, _) => "the full packs",
            (Field::Status, _) => "the status",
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
            !self.purpose.is_setting() && columns.iter().all(|it| it.units().is_none());
        let (code, otherwise) = match (field, self.pack_size().filter(|it| !columns.contains(it))) {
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
