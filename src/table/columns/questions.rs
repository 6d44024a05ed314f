//! The refusals of unclear headers. Each names the `map` that answers it.

use super::{Columns, map::advice, names::misspelled};
use crate::{
    Refusal,
    fields::{COLUMNS, Field},
    listed,
    profiles::{Origin, Role},
    short,
};

/// The most columns that one question offers.
const CHOICES_MAX: usize = 5;

/// What a field is called in a sentence.
fn meaning(field: Field) -> &'static str {
    match field {
        Field::Price | Field::PriceCents => "selling price",
        _ => field.column().name,
    }
}

/// Asks which of these columns has a field, if any.
pub(super) fn which(candidates: &[(&str, Field)], field: Field) -> String {
    let choices = candidates.iter().take(CHOICES_MAX);
    let choices: Vec<_> = choices.map(|(name, as_)| advice([*name], as_.column().name)).collect();
    format!(
        "It is unclear which column has the {}. Add {}; if none has it, add {}.",
        meaning(field),
        choices.join(" or "),
        advice(candidates.iter().map(|(name, _)| *name), ""),
    )
}

pub(super) fn mapped_twice(names: &[&str], field: Field) -> String {
    format!("The columns {} are all mapped to the {}. Map only one.", listed(names), meaning(field))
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
    pub(super) fn refusal(&self, questions: &[String]) -> Refusal {
        let known = self.all.iter().filter_map(|column| {
            Some(format!("{} as {}", short(&column.name), column.field?.column().name))
        });
        let known: Vec<String> = known.take(COLUMNS.len()).collect();
        let mut detail = questions.join(" ");
        if !known.is_empty() {
            detail += &format!(" These columns are clear: {}.", known.join(", "));
        }
        Refusal { columns: self.reported(), ..Refusal::malformed(detail) }
    }

    /// Asks about a column that looks like a misspelled field, whose values would be lost.
    pub(super) fn misspelling(&self) -> Option<String> {
        let open = self.all.iter().filter(|column| column.is_open());
        open.filter(|_| self.profile.origin != Origin::Shop).find_map(|column| {
            let field = misspelled(&column.bare).find(|field| !self.has(field.column().pointer))?;
            Some(which(&[(&column.name, field)], field))
        })
    }

    /// Asks for a required field. A table without titles or topics changes existing items only, for
    /// example their prices.
    pub(super) fn missing_field(&self) -> Option<String> {
        let unknown = self.all.iter().filter(|column| column.is_open());
        let unknown: Vec<&str> = unknown.map(|column| column.name.as_str()).collect();
        let example = |field: &str| advice([unknown.first().copied().unwrap_or("NAME")], field);
        let missing = |field: &str, without: &str| {
            let mut question = format!(
                "The column {field:?} is missing. If it has another name here, add for example {}.",
                example(field)
            );
            if !without.is_empty() {
                let others = advice(unknown.iter().copied(), "");
                question += &format!(" To {without}, leave the unknown columns out: {others}.");
            }
            Some(question)
        };
        if self.all.iter().all(|column| column.feeds().is_none()) {
            return Some(format!(
                "The column {:?} is unknown. The columns are id,title,topic,price_cents,stock,sku, \
                 with price in place of price_cents for amounts like 19.99. To use other names, \
                 add for example {}.",
                short(self.all.first().map_or("", |column| &column.name)),
                example("title"),
            ));
        }
        // An unknown column may be the missing one.
        let may_hide = !unknown.is_empty() && self.profile.origin != Origin::Shop;
        let only_changes = "change existing items without it";
        match (self.has("/title"), self.has("/topic")) {
            (true, true) if !self.has("/price_cents") => missing("price", ""),
            (true, true) if !self.has_key() && !unknown.is_empty() => {
                missing("sku", "use the titles as SKUs")
            }
            (true, true) => None,
            _ if !self.has_key() => missing("sku", ""),
            (true, false) if may_hide => missing("topic", only_changes),
            (false, true) if may_hide => missing("title", only_changes),
            _ => {
                let mut fed = self.all.iter().filter_map(|column| column.feeds());
                let has_changes = fed.any(|field| !matches!(field, Field::Id | Field::Sku));
                let counts = self.profile.roles.iter().any(|(role, ..)| *role == Role::Location);
                (!(has_changes || self.has("/id") && self.has("/sku"))).then(|| {
                    format!(
                        "The only known column is {:?}. Add those to change, such as price or \
                         stock. If one has another name here, add for example {}.",
                        short(self.name(if self.has("/sku") { "/sku" } else { "/id" })),
                        example(if counts { "stock" } else { "price" }),
                    )
                })
            }
        }
    }
}
