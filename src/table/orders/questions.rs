//! The questions about the header of a table of order lines, each with its likeliest answer.

use super::columns::{Columns, Field, Source, Use, meanings};
use crate::{
    Refusal,
    advice::{Advice, Question, likeliest},
    folded, listed,
    map::{Map, Target},
};

/// An order needs one field of each list. Beside a field are parts of names that may mean it.
const NEEDED: [&[(Field, &str)]; 5] = [
    &[(Field::PlacedAt, "saledate orderdate transactiondate purchasedate date datum created time")],
    &[(Field::Quantity, "quantit qty units numberofitems menge anzahl stuck")],
    &[(Field::UnitPrice, "price preis itemcost"), (Field::LineTotal, "netsales sales revenue")],
    &[
        (Field::Sku, "sku artikelnr barcode"),
        (Field::Title, "title productname itemname product artikel"),
        (Field::Item, "itemnumber"),
    ],
    &[(Field::Order, "orderid ordern transactionid transactionn receipt invoice beleg bestell")],
];

/// The forms of the discount on a line. A file with two of them shows one discount twice.
const LINE_DISCOUNTS: [&str; 3] = ["line_discount", "discount_rate", "discount_percent"];
/// Parts of names that are about the delivery or the payment, and not about the sale.
const AFTER_SALE: &str = "ship deliver due versand liefer";

/// Reads a header. Errors: a name is unclear, two columns have one meaning, or one is missing.
pub(super) fn read(names: &[String], map: &Map<Use>) -> Result<Columns, Refusal> {
    let columns = Columns::new(names, map);
    let questions = ask(&columns, map);
    if questions.is_empty() {
        return Ok(columns);
    }
    let mut advice = Advice::new(questions, map, |map| ask(&Columns::new(names, map), map));
    let answered = Columns::new(names, &advice.map);
    let Some((column, field)) = answered.unsettled_tax().filter(|_| !advice.pairs.is_empty())
    else {
        return Err(Refusal::malformed(advice.message("--map ")));
    };
    let added = advice.quoted();
    advice.pairs.retain(|(other, _)| other != column);
    advice.pairs.push((column.to_owned(), field));
    Err(Refusal::malformed(format!(
        "{} No column shows whether the prices include the tax. If they do, check and add --map \
         {}. If the tax is added to them, use --map {added}.",
        advice.questions(),
        advice.quoted(),
    )))
}

fn ask(columns: &Columns, map: &Map<Use>) -> Vec<Question> {
    let names: Vec<String> = columns.all.iter().map(|(name, _)| folded(name)).collect();
    let mut questions: Vec<_> = map.missing(&names).map(Question::not_in_file).collect();
    let has_column = |field: &str| Use::parse(field).is_some_and(|one| columns.has(one.field));
    let has_rate = columns.all.iter().any(|(name, _)| is_discount_rate(name));
    for (place, (name, meaning)) in columns.all.iter().enumerate() {
        if let Some(Use { field, .. }) = meaning {
            let mut earlier = columns.all[..place].iter();
            let first = earlier.find(|(_, other)| other.is_some_and(|one| one.field == *field));
            questions.extend(first.map(|(first, _)| Question::twice(first, name, field.name())));
        } else if columns.source == Source::Other
            && map.get(name).is_none()
            && let Some(fields) = meanings(name)
            && fields.first().is_some_and(|first| !has_column(first))
        {
            let is_taken =
                |field: &str| has_column(field) || questions.iter().any(|one| one.guesses(field));
            let has_price =
                names.iter().any(|name| name.contains("price") || name.contains("preis"))
                    || is_taken("unit_price")
                    || is_taken("line_total");
            let field = guess(name, fields, has_price).map(|field| match field {
                "discount_rate" if !is_discount_rate(name) && (has_rate || has_unit(name)) => {
                    "line_discount"
                }
                _ => field,
            });
            let has_discount = LINE_DISCOUNTS.into_iter().any(is_taken);
            let field = field.filter(|field| {
                !(is_taken(field) || has_discount && LINE_DISCOUNTS.contains(field))
            });
            let question = Question::new(format!("{name:?} can be {}.", fields.join(" or ")));
            questions.push(question.guess(name, field.unwrap_or_default()));
        }
    }
    // An answer may supply a field that is missing now.
    if !questions.iter().any(Question::has_guess) {
        questions.extend(ask_for_needed(columns, map));
    }
    questions
}

fn is_discount_rate(name: &str) -> bool {
    meanings(name).is_some_and(|fields| fields.contains(&"discount_rate"))
        && (name.contains('%') || likeliest(&[name], "percent rate").is_some())
}

/// Whether a name has more than words, as `Discount ($)` has.
fn has_unit(name: &str) -> bool {
    name.contains(|c: char| !c.is_alphabetic() && !c.is_whitespace())
}

/// The likeliest of the fields that a name can mean. `None`: it is likelier to mean none.
fn guess(name: &str, fields: &[&'static str], has_price: bool) -> Option<&'static str> {
    let says = |parts| likeliest(&[name], parts).is_some();
    let find = |wanted: fn(&str) -> bool| fields.iter().copied().find(|field| wanted(field));
    let first = fields.first().copied();
    if name.contains('%') || says("percent") {
        find(|field| field.ends_with("_percent"))
    } else if says("shipping") {
        // A discount or a tax on the shipping is usually part of another column.
        find(|field| field == "shipping")
    } else if says("rate") {
        find(|field| field.ends_with("_rate"))
    } else if says("line item") || first == Some("total") && !has_price && !says("order grand") {
        find(|field| field.starts_with("line_")).or(first)
    } else if says("order cart") {
        find(|field| !field.contains('_'))
    } else {
        first
    }
}

fn ask_for_needed(columns: &Columns, map: &Map<Use>) -> Vec<Question> {
    let open = columns.all.iter().filter(|(name, meaning)| {
        meaning.is_none_or(|one| one.field == Field::Time)
            && map.get(name).is_none()
            && !name.is_empty()
    });
    let mut open: Vec<&str> = open.map(|(name, _)| name.as_str()).collect();
    let missing = NEEDED.iter().filter(|any| any.iter().all(|(field, _)| !columns.has(*field)));
    let (mut questions, mut unknown) = (Vec::new(), Vec::new());
    for any in missing {
        let is_of_sale = |name: &&str| likeliest(&[name], AFTER_SALE).is_none();
        let of_sale: Vec<_> = open.iter().copied().filter(is_of_sale).collect();
        let find = |parts| likeliest(&of_sale, parts).or_else(|| likeliest(&open, parts));
        match any.iter().find_map(|(field, parts)| Some((field.name(), find(parts)?))) {
            Some((field, name)) => {
                let text = format!("No column is known for {field}, which may be {name:?}.");
                questions.push(Question::new(text).guess(name, field));
                open.retain(|other| *other != name);
            }
            None => unknown.push(any[0].0.name()),
        }
    }
    if let Some(first) = unknown.first() {
        let remedy = match open.is_empty() {
            true => "Add each to the file".to_owned(),
            false => format!("Map each like COLUMN={first}, to one of {}", listed(&open)),
        };
        let unknown = unknown.join(", ");
        questions.push(Question::new(format!("No column is known for {unknown}. {remedy}.")));
    }
    questions
}
