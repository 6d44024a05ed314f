//! The questions about the header of a catalog.

use pygmy_client::api::IMPORT_MAP_BYTES_MAX;

use super::{Columns, TableColumn, names};
use crate::{
    Refusal,
    chooser::{Advice, CHOICES_MAX, NO_COLUMN, Question, leave_out, likeliest, listed, quoted},
    fields::{COLUMNS, Field},
    profiles::{Origin, Role},
    quantities::Units,
    short,
};

/// Names that may mean the title. They are no parts, because longer ones have other meanings.
const TITLE_NAMES: &str = "product produkt description";

/// What a field is called in a sentence.
fn meaning(field: Field) -> &'static str {
    match field {
        Field::Price | Field::PriceCents => "selling price",
        _ => field.column().name,
    }
}

pub(super) fn mapped_twice(first: &TableColumn, other: &TableColumn, field: Field) -> Question {
    if field != Field::Stock || first.name == other.name {
        return Question::twice(&first.name, &other.name, meaning(field));
    }
    let (one, two) = (short(&first.name), short(&other.name));
    let text = format!("{one:?} and {two:?} are both the stock. {}", count_of_location(other));
    Question::new(text).guess(&other.name, "")
}

fn count_of_location(column: &TableColumn) -> String {
    format!(
        "If each location has a column, import the column of main. Then `pygmy count FILE` sets \
         the stock of each location that a column is named after. If a column has another name, \
         run: pygmy count FILE --location NAME --map {}.",
        column.map_to("quantity")
    )
}

/// The note about a doubtful name that was taken for a field.
pub(super) fn assumed(name: &str, field: Field) -> String {
    format!(
        "The column {} was read as the {}, because no other has it.",
        short(name),
        meaning(field)
    )
}

impl Columns {
    /// Offers each column for a field. `without`: what it means that none has it, if the table can
    /// do without.
    fn offer(&self, columns: &[&TableColumn], field: Field, without: Option<&str>) -> Question {
        let mut text = format!("It is unclear which column has the {}.", meaning(field));
        let name = |column: &TableColumn| column.form_of(field, self.profile).column().name;
        let (first, others) = columns.split_at(columns.len().min(CHOICES_MAX));
        text.extend(first.iter().map(|column| column.offer("it", name(column))));
        if !others.is_empty() {
            text += &format!(" Or map one of {}.", listed(others));
        }
        let none = leave_out(columns);
        if let Some(without) = without.filter(|_| none.len() <= IMPORT_MAP_BYTES_MAX) {
            text += &format!(" If none has it{without}, add map={}.", quoted(&none));
        } else if matches!(field, Field::Price) {
            text += " If none has it, add a column price to the file.";
        }
        first.iter().take(1).fold(Question::choice(text), |ask, it| ask.guess(&it.name, name(it)))
    }

    /// Asks which of these columns has a field, if any.
    pub(super) fn which(&self, candidates: &[&TableColumn], field: Field) -> Question {
        let is_needed = field.column().pointer == "/price_cents"
            && self.has("/title")
            && (self.has("/topic") || !self.has_key());
        let mut fed = self.all.iter().filter_map(TableColumn::feeds);
        let has_more = fed.any(|field| !matches!(field, Field::Id | Field::Sku));
        self.offer(candidates, field, (has_more && !is_needed).then_some(""))
    }

    /// Offers the likeliest column to a table that has prices, and no titles for new items.
    pub(crate) fn title_offer(&self) -> Option<String> {
        let is_lacking = !self.has("/title") && self.has("/price_cents");
        let column = self.guess(Field::Title).filter(|_| is_lacking)?;
        let topic = if self.has("/topic") { String::new() } else { format!(",{NO_COLUMN}=topic") };
        let map = column.map_to(&format!("title{topic}"));
        Some(format!("No column has the title, so no item is created. For that, add map={map}."))
    }

    /// Offers the unknown columns with whole numbers to a table without a stock.
    pub(crate) fn stock_offer(&self) -> String {
        let counts = self.all.select(TableColumn::has_unused_counts);
        let offers = counts.iter().take(CHOICES_MAX).map(|it| it.offer("the stock", "stock"));
        offers.chain(counts.get(1).map(|it| format!(" {}", count_of_location(it)))).collect()
    }

    /// The unknown columns whose values can be those of a field.
    fn candidates(&self, field: Field) -> Vec<&TableColumn> {
        self.all.select(|column| column.is_unknown() && column.fits(field))
    }

    /// `answered`: the columns with the answers of the advice.
    pub(super) fn refusal(&self, mut advice: Advice<Field>, answered: &Self) -> Refusal {
        // The answers must not turn a catalog into a list of changes.
        if answered.lacks_only_topic() && !answered.has_default_topic {
            advice.pairs.push((NO_COLUMN.to_owned(), "topic"));
        }
        let known = self.all.iter().filter_map(|column| {
            Some(format!("{} as {}", short(&column.name), column.field?.column().name))
        });
        let known: Vec<String> = known.take(COLUMNS.len()).collect();
        let mut detail = advice.message(" ", "map=");
        let commands = answered.stock_commands();
        if let Some(commands) = &commands {
            detail = format!("{commands} {detail}");
        }
        if !known.is_empty() {
            detail += &format!(" These columns are clear: {}.", known.join(", "));
        }
        let advice = Vec::from_iter(commands.as_deref().and_then(super::advice_of_note));
        Refusal { advice, ..self.all.refusal(detail) }
    }

    /// Asks about the columns that look like misspelled fields, whose values would be lost.
    pub(super) fn misspellings(&self) -> impl Iterator<Item = Question> {
        self.unknown().into_iter().filter(|_| self.profile.origin != Origin::Shop).filter_map(
            |column| {
                let field = names::misspelled(&column.folded)
                    .find(|field| !self.has(field.column().pointer))?;
                Some(self.which(&[column], field))
            },
        )
    }

    /// The columns that have values and no meaning.
    pub(super) fn unknown(&self) -> Vec<&TableColumn> {
        self.all.select(TableColumn::is_unknown)
    }

    /// The unknown column that is the likeliest to have a text, if its name says so.
    fn guess(&self, field: Field) -> Option<&TableColumn> {
        let mut fitting = self.candidates(field);
        fitting.retain(|column| !column.is("tax*"));
        let named = |names| fitting.iter().copied().find(|column| column.is(names));
        let by_part = likeliest(&fitting, names::of(field).parts);
        match field {
            Field::Title => by_part.or_else(|| TITLE_NAMES.split(' ').find_map(named)),
            Field::Sku => self.guess_sku(&fitting),
            _ => by_part.filter(|_| field == Field::Topic),
        }
    }

    /// Asks for a field that no column has.
    fn ask_for(&self, field: Field) -> Question {
        let name = field.column().name;
        let start = format!("The column {name:?} is missing");
        let mut unknown = self.candidates(field);
        match self.guess(field) {
            Some(column) => {
                Question::new(format!("{start}, and may be {:?}.", short(&column.name)))
                    .guess(&column.name, name)
            }
            None if unknown.is_empty() => Question::new(format!("{start}; add it to the file.")),
            None if matches!(field, Field::Price | Field::Stock) => {
                unknown.retain(|column| field == Field::Stock || column.units().is_none());
                self.offer(&unknown, field, None)
            }
            None => Question::new(format!(
                "{start}. If it is one of {}, add COLUMN={name} to the map.",
                listed(&unknown)
            )),
        }
    }

    /// Asks for the required fields. A table without titles or prices changes existing items only.
    pub(super) fn missing_fields(&self) -> Vec<Question> {
        let [title, topic, price] = ["/title", "/topic", "/price_cents"].map(|at| self.has(at));
        let has_unknown = !self.unknown().is_empty();
        let is_stock_list = self.has_key() && self.has("/stock") && !price;
        // An unknown column may be the missing one.
        let may_hide = has_unknown && self.profile.origin != Origin::Shop && !is_stock_list;
        let (wants_sku, overlooked_skus) = (!self.declines_sku, self.overlooked_skus());
        let can_guess = |field| self.guess(field).is_some();
        let mut fed = self.all.iter().filter_map(TableColumn::feeds).peekable();
        if fed.peek().is_none() && !can_guess(Field::Title) && !can_guess(Field::Sku) {
            return vec![Question::new(format!(
                "The column {:?} is unknown. The columns are id,title,topic,price_cents,stock,sku, \
                 with price in place of price_cents for amounts like 19.99. To use other names, \
                 add a map with pairs like COLUMN=title.",
                short(self.all.first().map_or("", |column| &column.name)),
            ))];
        }
        // A delivery has its own question, and must not be advised to map a stock.
        let has_changes = fed.any(|field| !matches!(field, Field::Id | Field::Sku))
            || !self.with_units(Units::Delivered).is_empty()
            || has_unknown && self.unknown().iter().all(|it| it.names_codes(self.profile));
        // Each guess changes what the next question can offer, so they come one at a time.
        let question =
            if !title && (may_hide && topic || !self.has_key()) && can_guess(Field::Title) {
                self.ask_for(Field::Title)
            } else if title && !topic && may_hide && can_guess(Field::Topic) {
                self.ask_for(Field::Topic)
            } else if !self.has_key() && wants_sku && can_guess(Field::Sku) {
                self.ask_for(Field::Sku)
            } else if title && !price && (topic || !self.has_key()) {
                self.ask_for(Field::Price)
            } else if !self.has_key() && !title {
                return [Field::Sku, Field::Title].map(|field| self.ask_for(field)).into();
            } else if !self.has_key() && wants_sku && has_unknown {
                self.ask_for_key()
            } else if wants_sku && !overlooked_skus.is_empty() {
                self.offer(&overlooked_skus, Field::Sku, Some(", so that new items get none"))
            } else if !title && topic && may_hide {
                let without = ", so that no item is created";
                self.offer(&self.candidates(Field::Title), Field::Title, Some(without))
            } else if !(has_changes || self.has("/id") && self.has("/sku")) {
                self.ask_for_changes()
            } else {
                return Vec::new();
            };
        vec![question]
    }

    fn ask_for_changes(&self) -> Question {
        let has_locations = self.profile.roles.iter().any(|(role, ..)| *role == Role::Location);
        if has_locations && self.profile.origin == Origin::Shop {
            return self.ask_for(Field::Stock);
        }
        Question::new(format!(
            "The only known column is {:?}. Add those to change, such as price or stock. If one \
             has another name here, add a map with a pair like COLUMN=price.",
            short(self.name(if self.has("/sku") { "/sku" } else { "/id" })),
        ))
    }
}
