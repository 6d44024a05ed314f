//! The questions about the header of a table of order lines. An import of orders cannot be taken
//! back, so no amount or quantity is guessed.

use super::{
    columns::{Columns, OrderColumn},
    fields::{Field, Use, meanings},
    sources::Source,
};
use crate::{
    Refusal,
    chooser::{Advice, CHOICES_MAX, FirstRows, Map, Question, Target, likeliest, listed},
    number,
};

/// An order needs one field of each list.
const NEEDED: [&[Field]; 5] = [
    &[Field::PlacedAt],
    &[Field::Quantity],
    &[Field::UnitPrice, Field::LineTotal, Field::LineSubtotal],
    &[Field::Sku, Field::Title, Field::Item],
    &[Field::Order],
];

/// What the user chooses with a field.
const EXPLAINED: [(&str, &str); 17] = [
    ("quantity", "the sold units"),
    ("unit_price", "the price of one unit"),
    ("line_subtotal", "all units of the line, before its discount"),
    ("line_total", "all units of the line, after its discount"),
    ("total", "what the customer paid for the whole order"),
    ("discount_rate", "a share of the line, like 0.15"),
    ("discount_percent", "a percentage of the line, like 15"),
    ("line_discount", "an amount off the line"),
    ("discount", "an amount off the whole order"),
    ("included_tax", "the tax of the order, and the prices include the tax"),
    ("tax", "the tax of the order, which is added to the prices"),
    ("included_line_tax", "the tax of the line, and the prices include the tax"),
    ("line_tax", "the tax of the line, which is added to the prices"),
    ("shipping", "the shipping of the whole order"),
    ("line_shipping", "the shipping of the line, which adds up"),
    ("refunded", "what was refunded for the whole order"),
    ("", "something else, or already part of another column"),
];

/// Parts of names that are about the delivery or the payment, and not about the sale.
const AFTER_SALE: &str = "ship deliver due versand liefer";
/// Parts of names whose numbers are not the price of a line.
const NO_PRICE: &str = "number nummer record date order tax shipping fee discount";
/// Parts of names that are asked about only if a row has an amount there.
const OFTEN_ZERO: &str = "andhandling promotion collected";

/// Errors: a name is unclear, two columns have one meaning, or one is missing.
pub(super) fn check(names: &[String], rows: &FirstRows, map: &Map<Use>) -> Result<(), Refusal> {
    let ask = |map: &Map<Use>| ask(&Columns::new(names, rows, map), map);
    let questions = ask(map);
    if questions.is_empty() {
        return Ok(());
    }
    Err(Refusal::malformed(Advice::new(questions, map, ask).message("\n", "--map ")))
}

/// Errors: the file is Amazon's, whose prices include the tax in some countries and reports only.
pub(super) fn check_tax(columns: &Columns) -> Result<(), Refusal> {
    match columns.unsettled_tax() {
        Some((tax, _)) if columns.source == Source::Amazon && !tax.is_mapped => {
            Err(Refusal::malformed(choices(tax, &["line_tax"])))
        }
        _ => Ok(()),
    }
}

/// A column with its values, and a line for each of these fields.
fn choices(column: &OrderColumn, fields: &[&str]) -> String {
    let offered =
        EXPLAINED.iter().filter(|(it, _)| fields.contains(&it.trim_start_matches("included_")));
    offered.fold(format!("What is {}? Add", column.shown()), |text, (field, meaning)| {
        format!("{text}\n  --map {} if it is {meaning}", column.map_to(field))
    })
}

fn ask(columns: &Columns, map: &Map<Use>) -> Vec<Question> {
    let mut questions = columns.all.ask_about_map(map);
    let has_column = |field: &str| Use::parse(field).is_some_and(|one| columns.has(one.field));
    let is_asked = |fields: &&[&str]| fields.first().is_some_and(|first| !has_column(first));
    let (mut open, mut offered) = (Vec::new(), Vec::new());
    for column in columns.all.iter() {
        let matters = column.values.is_nonzero || !column.has_part(OFTEN_ZERO);
        let may_ask = !column.is_mapped && columns.source == Source::Other && matters;
        match (column.field, meanings(&column.folded).filter(|it| may_ask && is_asked(it))) {
            (Some(Use { field, .. }), _) => {
                questions.extend(ask_if_twice(columns, column, field));
                open.extend((!column.is_mapped && field == Field::Time).then_some(column));
            }
            (None, Some(fields @ ["sku", ..])) => {
                let text = format!("{} can be {}.", column.shown(), fields.join(" or "));
                let field = if offered.contains(&"sku") { "" } else { "sku" };
                questions.push(Question::new(text).guess(&column.name, field));
                offered.push("sku");
            }
            (None, Some(fields)) => {
                let free = fields.iter().copied().filter(|field| !has_column(field));
                let free: Vec<_> = free.chain([""]).collect();
                questions.push(Question::choice(choices(column, &free)));
                offered.extend(free);
            }
            (None, None) => open.extend(column.is_open().then_some(column)),
        }
    }
    // An answer may supply a field that is missing now.
    if !questions.iter().any(Question::has_guess) {
        questions.extend(ask_for_needed(columns, open, &offered));
    }
    questions
}

/// Asks about a column whose field an earlier one has, too.
fn ask_if_twice(columns: &Columns, other: &OrderColumn, field: Field) -> Option<Question> {
    let (first, _) = columns.find(field)?;
    if first == other || columns.source.adds_up(field) {
        return None;
    }
    if first.name == other.name || !field.is_number() {
        return Some(Question::twice(&first.name, &other.name, field.name()));
    }
    let [one, two] = [(other, first), (first, other)]
        .map(|(left_out, kept)| format!("\n  --map {} for {}", left_out.map_to(""), kept.shown()));
    Some(Question::choice(format!("Which column has the {}? Add{one}{two}", field.name())))
}

/// `open`: the columns without a meaning or a question. `offered`: the fields of other questions.
fn ask_for_needed(
    columns: &Columns,
    mut open: Vec<&OrderColumn>,
    offered: &[&str],
) -> Vec<Question> {
    let missing = NEEDED.iter().filter(|any| !any.iter().any(|field| columns.has(*field)));
    let (mut questions, mut unknown) = (Vec::new(), Vec::new());
    for any in missing.filter(|any| !offered.contains(&any[0].name())) {
        let fields: Vec<_> = any.iter().map(|field| field.name()).collect();
        let before = questions.len();
        if any[0].is_number() {
            let fitting = open.extract_if(.., |column| may_have(any, column)).take(CHOICES_MAX);
            questions.extend(fitting.map(|column| Question::choice(choices(column, &fields))));
        } else if let Some((field, name)) = guess(any, &open) {
            let text = format!("No column is known for {field}, which may be {name:?}.");
            questions.push(Question::new(text).guess(name, field));
            open.retain(|other| other.name != name);
        }
        if questions.len() == before && !fields.iter().any(|field| offered.contains(field)) {
            unknown.push(fields[0]);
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

/// Whether the name and the values of a column fit one of these numeric fields.
fn may_have(any: &[Field], column: &OrderColumn) -> bool {
    let values = &column.values;
    let is_named = any.iter().any(|field| column.has_part(field.names().parts))
        && (values.first.is_empty() || values.has_digits());
    let has_amounts = values.first.iter().any(|value| number::is_amount(value));
    match any[0].is_amount() {
        true if column.has_part(NO_PRICE) => is_named && column.has_part("price preis"),
        true => is_named || has_amounts,
        false => is_named && !column.has_part("price"),
    }
}

/// The likeliest of these fields and the name of its column.
fn guess<'a>(any: &[Field], open: &[&'a OrderColumn]) -> Option<(&'static str, &'a str)> {
    let of_sale: Vec<_> = open.iter().copied().filter(|it| !it.has_part(AFTER_SALE)).collect();
    let find = |parts| likeliest(&of_sale, parts).or_else(|| likeliest(open, parts));
    any.iter().find_map(|field| Some((field.name(), &*find(field.names().parts)?.name)))
}
