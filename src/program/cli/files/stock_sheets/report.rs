//! Formats the result of a delivery, a count, a transfer or a list of safety stocks.

use std::{cmp::Reverse, collections::BTreeSet};

use pygmy_table::stock::{Purpose, StockFile};

use crate::{
    api::{StockReport, StockReportLine},
    cli::{files::import_report::with_flags, text::show},
};

/// The most rows of a table, and the most names in a list.
const SHOWN_MAX: usize = 30;

pub(super) const UNDATED: &str = "This count is taken as the shelf of now. Sales since the \
                                  counting are kept only with --happened-at.";

/// Adds the result of a part. An order in several parts counts once, as far as they list it.
pub(super) fn merge(whole: &mut StockReport, part: StockReport) {
    let add = |orders: &mut Vec<u64>, count: u64, listed: Vec<u64>| {
        let (known, new): (Vec<_>, Vec<_>) = listed.into_iter().partition(|id| orders.contains(id));
        orders.extend(new);
        count.saturating_sub(known.len() as u64)
    };
    whole.lines.extend(part.lines);
    whole.notes.extend(part.notes);
    whole.waiting_count += add(&mut whole.waiting_orders, part.waiting_count, part.waiting_orders);
    whole.ready_count += add(&mut whole.ready_orders, part.ready_count, part.ready_orders);
}

/// How the file was read.
pub(super) fn file_notes(file: &StockFile) -> Vec<String> {
    let StockFile { sku_column, quantity_column, .. } = file;
    let mut columns = format!("Read {}", number_of(file.rows.len(), "row"));
    if !quantity_column.is_empty() {
        columns += &format!(": sku from {sku_column:?}, quantity from {quantity_column:?}");
    }
    if let Some(column) = file.columns.iter().find(|it| it.field.as_deref() == Some("location")) {
        columns += &format!(", location from {:?}", column.name);
    }
    [columns + "."].into_iter().chain(file.notes.iter().map(|note| with_flags(note))).collect()
}

pub(super) fn is_repeated(report: &StockReport) -> bool {
    !report.lines.is_empty() && report.lines.iter().all(|line| line.status == "already_booked")
}

/// The text for a file whose items were all booked before.
pub(super) fn repeated(reference: &str, is_derived: bool) -> String {
    let remedy = match is_derived {
        true => "A new count with the same numbers needs its own --reference or --happened-at.",
        false => "If it is a new one, give it another --reference.",
    };
    format!("Nothing was changed: this file is already booked as {reference}.\n{remedy}")
}

pub(super) fn summary(report: &StockReport, purpose: Purpose, reference: Option<&str>) -> String {
    let with = |status| report.lines.iter().filter(move |line| line.status == status);
    let mut changed: Vec<_> = report.lines.iter().filter(|line| line.difference != 0).collect();
    let [added, missing] = [1, -1].map(|sign| {
        changed.iter().map(|line| (sign * i128::from(line.difference)).max(0)).sum::<i128>()
    });
    let booked: BTreeSet<_> = with("booked").map(|line| (line.item, &line.sku)).collect();
    let (items, is_count) = (number_of(booked.len(), "item"), purpose == Purpose::Count);
    let locations: BTreeSet<_> = with("booked").filter_map(|line| line.location.as_ref()).collect();
    let at = match (locations.first(), locations.len()) {
        (None, _) => String::new(),
        (Some(name), 1) => format!(" at {name}"),
        (_, count) => format!(" at {count} locations"),
    };
    let [missing, received] = [missing, added].map(|units| number_of(units, "unit"));
    let start = match reference.filter(|_| !report.dry_run) {
        Some(reference) => format!("Booked as {reference}"),
        None if !report.dry_run => "Done".to_owned(),
        None => "Dry run, nothing was changed".to_owned(),
    };
    let mut texts = vec![match purpose {
        Purpose::Count => format!(
            "{start}: {items} counted{at}, {} changed; {missing} missing, {added} found.",
            changed.len()
        ),
        Purpose::Transfer => format!("{start}: {missing} of {items} moved."),
        Purpose::Safety => format!("{start}: safety stock of {items} set{at}."),
        _ => format!("{start}: {received} of {items} received{at}."),
    }];
    if !changed.is_empty() && (is_count || report.dry_run) {
        changed.sort_by_key(|line| Reverse(line.difference.unsigned_abs()));
        let quantity = match purpose {
            Purpose::Count => "#counted",
            Purpose::Transfer => "#moved",
            _ => "#delivered",
        };
        texts.push(table(&changed, quantity));
    }
    for (status, title) in [
        ("already_booked", "Already booked with this reference"),
        ("before_count", "Unchanged, because they were counted later"),
    ] {
        let skus = with(status).map(|line| {
            let at = line.location.as_ref().map(|name| format!(" at {name}"));
            format!("{}{}", show::cell(line.sku.as_ref()), show::cell(at))
        });
        texts.extend(list(title, skus, with(status).count() as u64));
    }
    let order = |id| format!("#{id}");
    let (waiting, ready) = match report.dry_run {
        true => ("Orders that would wait", "Orders that would be ready"),
        false => ("Orders that now wait", "Orders that are now ready"),
    };
    texts.extend(list(waiting, report.waiting_orders.iter().map(order), report.waiting_count));
    texts.extend(list(ready, report.ready_orders.iter().map(order), report.ready_count));
    texts.join("\n")
}

fn number_of(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}

fn table(lines: &[&StockReportLine], quantity: &str) -> String {
    let headings =
        ["sku", "title", quantity, "#difference", "#on hand", "#committed", "#available"];
    let rows = lines.iter().take(SHOWN_MAX).map(|line| {
        vec![
            show::cell(line.sku.as_ref()),
            line.title.clone(),
            line.quantity.to_string(),
            format!("{:+}", line.difference),
            line.on_hand.to_string(),
            line.committed.to_string(),
            line.available.to_string(),
            show::cell(line.location.as_ref()),
        ]
    });
    let table = show::sparse_table(&headings, &["location"], rows);
    match lines.len().saturating_sub(SHOWN_MAX) {
        0 => table,
        more => format!("{table}\nand {more} more, none with a larger difference"),
    }
}

/// The first of `count` names, if there are any.
fn list(title: &str, names: impl Iterator<Item = impl ToString>, count: u64) -> Option<String> {
    let mut shown: Vec<_> = names.take(SHOWN_MAX).map(|name| name.to_string()).collect();
    let more = count.saturating_sub(shown.len() as u64);
    shown.extend((more > 0).then(|| format!("and {more} more")));
    (count > 0).then(|| format!("{title}: {}.", shown.join(", ")))
}
