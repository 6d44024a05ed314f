//! The questions about the header of a table of order lines. An import of orders cannot be taken
//! back, so no amount or quantity is guessed.

use super::columns::{Columns, Field, Source, Use, meanings};
use crate::{
    Refusal,
    advice::{Advice, Question, likeliest, quoted},
    examples::Examples,
    folded, listed,
    map::{Map, Target},
    number,
};

/// An order needs one field of each list. Beside a field are parts of names that may mean it.
const NEEDED: [&[(Field, &str)]; 5] = [
    &[(Field::PlacedAt, "saledate orderdate transactiondate purchasedate date datum created time")],
    &[(Field::Quantity, "quantit qty units numberofitems menge anzahl stuck")],
    &[
        (Field::UnitPrice, "price preis itemcost soldfor"),
        (Field::LineTotal, "sales revenue"),
        (Field::LineSubtotal, "subtotal"),
    ],
    &[
        (Field::Sku, "sku artikelnr barcode"),
        (Field::Title, "title productname itemname product artikel"),
        (Field::Item, "itemnumber"),
    ],
    &[(Field::Order, "orderid ordern transactionid transactionn receipt invoice beleg bestell")],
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
/// The most columns that are offered for a missing field.
const CHOICES_MAX: usize = 4;

/// Errors: a name is unclear, two columns have one meaning, or one is missing.
pub(super) fn check(columns: &Columns, map: &Map<Use>, examples: &Examples) -> Result<(), Refusal> {
    let questions = ask(columns, map, examples);
    if questions.is_empty() {
        return Ok(());
    }
    let names: Vec<_> = columns.all.iter().map(|(name, _)| name.clone()).collect();
    let advice = Advice::new(questions, map, |map| ask(&Columns::new(&names, map), map, examples));
    Err(Refusal::malformed(advice.message("\n", "--map ")))
}

/// Errors: the file is Amazon's, whose prices include the tax in some countries and reports only.
pub(super) fn check_tax(
    columns: &Columns,
    map: &Map<Use>,
    examples: &Examples,
) -> Result<(), Refusal> {
    let tax = columns.unsettled_tax().filter(|_| columns.source == Source::Amazon);
    let name = tax.map(|(name, _)| name).filter(|name| map.get(name).is_none());
    let place = columns.all.iter().position(|(other, _)| Some(&**other) == name);
    name.zip(place).map_or(Ok(()), |(name, at)| {
        Err(Refusal::malformed(choices(name, &examples.show(at, name), &["line_tax"])))
    })
}

/// A column with its values, and a line for each of these fields.
fn choices(name: &str, shown: &str, fields: &[&str]) -> String {
    let offered =
        EXPLAINED.iter().filter(|(it, _)| fields.contains(&it.trim_start_matches("included_")));
    offered.fold(format!("What is {shown}? Add"), |text, (field, meaning)| {
        format!("{text}\n  --map {} if it is {meaning}", quoted(&format!("{name}={field}")))
    })
}

fn ask(columns: &Columns, map: &Map<Use>, examples: &Examples) -> Vec<Question> {
    let names: Vec<String> = columns.all.iter().map(|(name, _)| folded(name)).collect();
    let mut questions: Vec<_> = map.missing(&names).map(Question::not_in_file).collect();
    let has_column = |field: &str| Use::parse(field).is_some_and(|one| columns.has(one.field));
    let (mut open, mut offered) = (Vec::new(), Vec::new());
    for (place, (name, meaning)) in columns.all.iter().enumerate() {
        let (shown, is_open) = (examples.show(place, name), map.get(name).is_none());
        let is_asked = |fields: &&[&str]| fields.first().is_some_and(|first| !has_column(first));
        let unclear = meanings(name).filter(|_| is_open && columns.source == Source::Other);
        let matters = examples.is_nonzero(place) || likeliest(&[name], OFTEN_ZERO).is_none();
        match (meaning, unclear.filter(|fields| matters && is_asked(fields))) {
            (Some(Use { field, .. }), _) => {
                questions.extend(ask_if_twice(columns, place, *field, examples));
                open.extend((is_open && *field == Field::Time).then_some((place, &**name)));
            }
            (None, Some(fields @ ["sku", ..])) => {
                let question = Question::new(format!("{shown} can be {}.", fields.join(" or ")));
                questions
                    .push(question.guess(name, if offered.contains(&"sku") { "" } else { "sku" }));
                offered.push("sku");
            }
            (None, Some(fields)) => {
                let free = fields.iter().copied().filter(|field| !has_column(field));
                let free: Vec<_> = free.chain([""]).collect();
                questions.push(Question::choice(choices(name, &shown, &free)));
                offered.extend(free);
            }
            (None, None) => open.extend((is_open && !name.is_empty()).then_some((place, &**name))),
        }
    }
    // An answer may supply a field that is missing now.
    if !questions.iter().any(Question::has_guess) {
        questions.extend(ask_for_needed(columns, open, &offered, examples));
    }
    questions
}

/// Asks about a column whose field an earlier one has, too.
fn ask_if_twice(
    columns: &Columns,
    place: usize,
    field: Field,
    examples: &Examples,
) -> Option<Question> {
    let mut earlier = columns.all[..place].iter();
    let first = earlier.position(|(_, other)| other.is_some_and(|one| one.field == field));
    let both = [first.filter(|_| !columns.source.adds_up(field))?, place];
    let [one, other] = both.map(|at| &*columns.all[at].0);
    if one == other || !field.is_number() {
        return Some(Question::twice(one, other, field.name()));
    }
    let [first, second] = both.map(|at| examples.show(at, &columns.all[at].0));
    let [one, other] = [one, other].map(|name| quoted(&format!("{name}=")));
    Some(Question::choice(format!(
        "Which column has the {}? Add\n  --map {other} for {first}\n  --map {one} for {second}",
        field.name()
    )))
}

/// `open`: the columns without a meaning or a question. `offered`: the fields of other questions.
fn ask_for_needed(
    columns: &Columns,
    mut open: Vec<(usize, &str)>,
    offered: &[&str],
    examples: &Examples,
) -> Vec<Question> {
    let missing = NEEDED.iter().filter(|any| any.iter().all(|(field, _)| !columns.has(*field)));
    let (mut questions, mut unknown) = (Vec::new(), Vec::new());
    for any in missing.filter(|any| !offered.contains(&any[0].0.name())) {
        let fields: Vec<_> = any.iter().map(|(field, _)| field.name()).collect();
        let before = questions.len();
        if any[0].0.is_number() {
            let fitting = open.extract_if(.., |(at, name)| may_have(any, name, examples.of(*at)));
            let texts = fitting.map(|(at, name)| choices(name, &examples.show(at, name), &fields));
            questions.extend(texts.take(CHOICES_MAX).map(Question::choice));
        } else if let Some((field, name)) = guess(any, &open) {
            let text = format!("No column is known for {field}, which may be {name:?}.");
            questions.push(Question::new(text).guess(name, field));
            open.retain(|(_, other)| *other != name);
        }
        if questions.len() == before && !fields.iter().any(|field| offered.contains(field)) {
            unknown.push(fields[0]);
        }
    }
    if let Some(first) = unknown.first() {
        let open: Vec<_> = open.iter().map(|(_, name)| *name).collect();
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
fn may_have(any: &[(Field, &str)], name: &str, values: &[String]) -> bool {
    let says = |parts| likeliest(&[name], parts).is_some();
    let is_named = any.iter().any(|(_, parts)| says(parts))
        && values.iter().map(|value| value.contains(char::is_numeric)).max() != Some(false);
    match any[0].0.is_amount() {
        true => {
            is_named && says("price preis")
                || !says(NO_PRICE) && (is_named || values.iter().any(|it| number::is_amount(it)))
        }
        false => is_named && !says("price"),
    }
}

/// The likeliest column for one of these fields.
fn guess<'a>(any: &[(Field, &str)], open: &[(usize, &'a str)]) -> Option<(&'static str, &'a str)> {
    let all: Vec<_> = open.iter().map(|(_, name)| *name).collect();
    let is_of_sale = |name: &&str| likeliest(&[name], AFTER_SALE).is_none();
    let of_sale: Vec<_> = all.iter().copied().filter(is_of_sale).collect();
    let find = |parts| likeliest(&of_sale, parts).or_else(|| likeliest(&all, parts));
    any.iter().find_map(|(field, parts)| Some((field.name(), find(parts)?)))
}
