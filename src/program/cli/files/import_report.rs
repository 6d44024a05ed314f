//! Formats the report of an import.

use pygmy_table::{DELIVERY_WARNING, STOCK_COMMANDS};
use serde_json::Value;

use crate::{
    api::{ImportChange, ImportReport},
    cli::text::show,
};

/// The most changes of one field that a question shows.
const EXAMPLES_MAX: usize = 3;

/// The counts, and in a dry run the first rows as they would be stored and the changes.
pub(super) fn summary(report: &ImportReport) -> String {
    let ImportReport { rows, created, replaced, unchanged, refused, .. } = report;
    let would = if report.dry_run { "would be " } else { "" };
    let mut text = format!(
        "{rows} rows: {created} {would}created, {replaced} {would}replaced, {unchanged} unchanged, \
         {refused} {would}refused"
    );
    if !report.preview.is_empty() {
        text += &format!("\n{}", show::preview(&report.preview, report.currency_decimals));
    }
    if !report.changes.is_empty() {
        let table = changes(report.changes.iter(), report.currency_decimals);
        text += &format!("\nChanges of existing items, the largest of prices first:\n{table}");
    }
    if report.changes_left_out > 0 {
        text += &format!("\nand {} more changes", report.changes_left_out);
    }
    text
}

/// What a person must answer before the import, if its dry run warns of a delivery.
pub(super) fn question(preview: &ImportReport) -> Option<String> {
    preview.notes.iter().find(|note| *note == DELIVERY_WARNING)?;
    let examples = ["stock", "price_cents", "title"].into_iter().flat_map(|field| {
        preview.changes.iter().filter(move |change| change.field == field).take(EXAMPLES_MAX)
    });
    Some(format!(
        "{DELIVERY_WARNING} For example:\n{}\n{STOCK_COMMANDS}\nImport it, and change {} of your \
         items? [y/N]",
        changes(examples, preview.currency_decimals),
        preview.replaced
    ))
}

fn changes<'a>(all: impl Iterator<Item = &'a ImportChange>, decimals: Option<u8>) -> String {
    let rows = all.map(|change| change_row(change, decimals));
    show::table(&["#line", "#item", "sku", "title", "field", "old", "new"], rows)
}

fn change_row(change: &ImportChange, currency_decimals: Option<u8>) -> Vec<String> {
    let is_price = change.field == "price_cents";
    let shown = |value: &Value| match (value, value.as_u64()) {
        (_, Some(cents)) if is_price => show::money(cents, currency_decimals),
        (Value::String(text), _) => text.clone(),
        (Value::Null, _) => String::new(),
        _ => value.to_string(),
    };
    vec![
        change.line.to_string(),
        change.id.map(|id| id.to_string()).unwrap_or_default(),
        change.sku.clone().unwrap_or_default(),
        change.title.clone(),
        if is_price { "price".to_owned() } else { change.field.clone() },
        shown(&change.old),
        shown(&change.new),
    ]
}

/// Which columns fed which field.
fn columns(report: &ImportReport) -> Option<String> {
    let mut fields: Vec<(&str, Vec<&str>)> = Vec::new();
    for column in &report.columns {
        let Some(field) = column.field.as_deref() else { continue };
        match fields.iter_mut().find(|(other, _)| *other == field) {
            Some((_, names)) => names.push(&column.name),
            None => fields.push((field, vec![&column.name])),
        }
    }
    let source = report.source.as_ref().filter(|_| !fields.is_empty())?;
    let mut text = format!("Source: {source}");
    for (field, names) in fields {
        text += &format!("\n  {field} from {}", names.join(", "));
    }
    if !report.fields_without_column.is_empty() {
        text += &format!("\n  no column for {}", report.fields_without_column.join(", "));
    }
    Some(text)
}

/// How the file was read, what was left as it is, and a table of the refused rows.
pub(super) fn notes(report: &ImportReport) -> Option<String> {
    let mut notes = Vec::from_iter(columns(report));
    notes.extend(report.notes.iter().map(|note| with_flags(note)));
    if report.stock_kept > 0 {
        // Any other table may be a delivery, whose units must not replace the stock.
        let is_export =
            report.source.as_deref().is_some_and(|it| !["table", "pygmy"].contains(&it));
        let advice = if is_export { " --stock set takes it from the file." } else { "" };
        notes.push(format!(
            "The stock of {} items differs from the file and was left as it is.{advice}",
            report.stock_kept
        ));
    }
    let has_prices = report
        .columns
        .iter()
        .any(|column| column.field.as_deref().is_some_and(|field| field.starts_with("price")));
    if has_prices
        && report.replaced > 0
        && !report.dry_run
        && report.notes.iter().any(|note| note == STOCK_COMMANDS)
    {
        notes.push(format!(
            "{} existing items were changed. If that has replaced your prices with a supplier's, \
             pygmy restore-prices --at TIME brings yours back.",
            report.replaced
        ));
    }
    if report.repeated > 0 {
        notes.push(format!(
            "Rows for an item that an earlier row has: {} ({}).",
            report.repeated,
            report.repeated_items.join(", ")
        ));
    }
    if !report.problems.is_empty() {
        let rows = report.problems.iter().map(|problem| {
            vec![problem.line.to_string(), problem.pointer.clone(), with_flags(&problem.detail)]
        });
        notes.push(show::table(&["#line", "field", "problem"], rows));
    }
    if report.problems_left_out > 0 {
        notes.push(format!("and {} more rows", report.problems_left_out));
    }
    (!notes.is_empty()).then(|| notes.join("\n"))
}

/// A message about a file, with flags in place of the parameters that it advises.
pub(in crate::cli) fn with_flags(message: &str) -> String {
    let message = message.replace(" encoding=", " --encoding ");
    let message = message.replace(" decimal to point or comma", " --decimal to point or comma");
    let message = message.replace(" own_catalog=true", " --yes");
    message.replace(" map='", " --map '").replace(" stock=set", " --stock set")
}
