//! The questions about the header of a catalog, each with its likeliest answer.

use super::{Columns, NO_COLUMN, TableColumn, names::misspelled};
use crate::{
    Refusal,
    advice::{Advice, Question, likeliest},
    fields::{COLUMNS, Field},
    listed,
    profiles::{Origin, Role},
    short,
};

/// The most columns that one question offers.
const CHOICES_MAX: usize = 5;

/// Parts of the names of columns that may have a missing field, the likeliest first.
const TITLE_PARTS: &str = "itemname producttitle itemtitle title titel name bezeichnung";
const TOPIC_PARTS: &str = "categor kategor collection department rubrik gruppe group section genre";
const SKU_PARTS: &str = "sku artikelnr productid itemid productnumber partnumber itemno reference \
                         barcode gtin isbn upc";
/// Whole names, because longer ones have other meanings.
const SKU_NAMES: [&str; 7] = ["nr", "no", "number", "nummer", "code", "ref", "ean"];
/// Parts of names that make a column unlikely to have the selling price, or the units on hand.
const UNLIKELY_PARTS: &str = "cost supply purchase einkauf wholesale compare alert reorder min max \
                              new warn";

/// What a field is called in a sentence.
fn meaning(field: Field) -> &'static str {
    match field {
        Field::Price | Field::PriceCents => "selling price",
        _ => field.column().name,
    }
}

/// Asks which of these columns has a field, if any.
pub(super) fn which(candidates: &[(&str, Field)], field: Field) -> Question {
    let choices = candidates.iter().take(CHOICES_MAX);
    let choices: Vec<_> = choices.map(|(name, _)| format!("{:?}", short(name))).collect();
    let question = Question::new(format!(
        "It is unclear whether {} has the {} (field {}).",
        choices.join(" or "),
        meaning(field),
        field.column().name
    ));
    match candidates.iter().find(|(name, _)| likeliest(&[name], UNLIKELY_PARTS).is_none()) {
        Some((name, as_)) => question.guess(name, as_.column().name),
        None => candidates.iter().fold(question, |question, (name, _)| question.guess(name, "")),
    }
}

pub(super) fn mapped_twice(first: &str, other: &str, field: Field) -> Question {
    Question::twice(first, other, meaning(field))
}

/// The note about a doubtful name that was taken for a field.
pub(super) fn assumed(name: &str, field: Field) -> String {
    format!(
        "The column {} was read as the {}, because no other has it.",
        short(name),
        meaning(field)
    )
}

fn names<'a>(columns: impl Iterator<Item = &'a TableColumn>) -> Vec<&'a str> {
    columns.map(|column| column.name.as_str()).collect()
}

impl Columns {
    /// `answered`: the columns with the answers of the advice.
    pub(super) fn refusal(&self, mut advice: Advice<Field>, answered: &Self) -> Refusal {
        // The answers must not turn a catalog into a list of changes.
        if answered.lacks_only_topic() && !answered.has_default_topic && !advice.pairs.is_empty() {
            advice.pairs.push((NO_COLUMN.to_owned(), "topic"));
        }
        let known = self.all.iter().filter_map(|column| {
            Some(format!("{} as {}", short(&column.name), column.field?.column().name))
        });
        let known: Vec<String> = known.take(COLUMNS.len()).collect();
        let mut detail = advice.message("map=");
        if !known.is_empty() {
            detail += &format!(" These columns are clear: {}.", known.join(", "));
        }
        Refusal { columns: self.reported(), ..Refusal::malformed(detail) }
    }

    /// Asks about the columns that look like misspelled fields, whose values would be lost.
    pub(super) fn misspellings(&self) -> impl Iterator<Item = Question> {
        self.unknown().filter(|_| self.profile.origin != Origin::Shop).filter_map(|column| {
            let field = misspelled(&column.bare).find(|field| !self.has(field.column().pointer))?;
            Some(which(&[(&column.name, field)], field))
        })
    }

    /// The columns that have values and no meaning.
    fn unknown(&self) -> impl Iterator<Item = &TableColumn> {
        self.all.iter().filter(|column| column.is_open() && column.values.fit(Field::Title))
    }

    /// The unknown column that is the likeliest to have a field, if its name or its values say so.
    fn guess(&self, field: Field) -> Option<&str> {
        let fitting = || self.unknown().filter(|column| column.values.fit(field));
        let all = names(fitting());
        match field {
            Field::Title => likeliest(&all, TITLE_PARTS),
            Field::Topic => likeliest(&all, TOPIC_PARTS),
            Field::Sku => likeliest(&all, SKU_PARTS)
                .or_else(|| Some(&fitting().find(|it| SKU_NAMES.contains(&&*it.bare))?.name)),
            _ => all.first().copied().filter(|_| all.len() == 1),
        }
    }

    /// Asks for a field that no column has.
    fn ask_for(&self, field: Field) -> Question {
        let name = field.column().name;
        let start = format!("The column {name:?} is missing");
        let unknown = names(self.unknown().filter(|column| column.values.fit(field)));
        match self.guess(field) {
            Some(column) => Question::new(format!("{start}, and may be {:?}.", short(column)))
                .guess(column, name),
            None if unknown.is_empty() => Question::new(format!("{start}; add it to the file.")),
            None => Question::new(format!(
                "{start}. If it is one of {}, add COLUMN={name} to the map.",
                listed(&unknown)
            )),
        }
    }

    /// Asks for a field that a table can do without, if none of its columns is unknown.
    fn ask_or_leave_out(&self, field: Field, without: &str) -> Question {
        if self.guess(field).is_some() {
            return self.ask_for(field);
        }
        let name = field.column().name;
        let text = format!("The column {name:?} is missing. Unless another one has it, {without}.");
        self.unknown().fold(Question::new(text), |question, it| question.guess(&it.name, ""))
    }

    /// Asks for the required fields. A table without titles or prices changes existing items only.
    pub(super) fn missing_fields(&self) -> Vec<Question> {
        let [title, topic, price] = ["/title", "/topic", "/price_cents"].map(|at| self.has(at));
        let has_unknown = self.unknown().next().is_some();
        // An unknown column may be the missing one.
        let may_hide = has_unknown && self.profile.origin != Origin::Shop;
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
        let has_changes = fed.any(|field| !matches!(field, Field::Id | Field::Sku));
        // Each guess changes what the next question can offer, so they come one at a time.
        let question =
            if !title && (may_hide && topic || !self.has_key()) && can_guess(Field::Title) {
                self.ask_for(Field::Title)
            } else if title && !topic && may_hide && can_guess(Field::Topic) {
                self.ask_for(Field::Topic)
            } else if !self.has_key() && can_guess(Field::Sku) {
                self.ask_for(Field::Sku)
            } else if title && !price && (topic || !self.has_key()) {
                self.ask_for(Field::Price)
            } else if !self.has_key() && !title {
                return [Field::Sku, Field::Title].map(|field| self.ask_for(field)).into();
            } else if !self.has_key() && has_unknown {
                self.ask_or_leave_out(Field::Sku, "the titles become the SKUs")
            } else if !title && topic && may_hide {
                self.ask_or_leave_out(Field::Title, "only existing items are changed")
            } else if !(has_changes || self.has("/id") && self.has("/sku")) {
                self.ask_for_changes()
            } else {
                return Vec::new();
            };
        vec![question]
    }

    fn ask_for_changes(&self) -> Question {
        if self.profile.roles.iter().any(|(role, ..)| *role == Role::Location) {
            return self.ask_for(Field::Stock);
        }
        Question::new(format!(
            "The only known column is {:?}. Add those to change, such as price or stock. If one \
             has another name here, add a map with a pair like COLUMN=price.",
            short(self.name(if self.has("/sku") { "/sku" } else { "/id" })),
        ))
    }
}
