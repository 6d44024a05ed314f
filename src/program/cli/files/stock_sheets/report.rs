//! Formats the result of a delivery, a count, a transfer or a list of safety stocks.

use std::{cmp::Reverse, collections::BTreeSet};

use pygmy_table::stock::{Purpose, StockFile};

use super::Job;
use crate::{
    api::{StockReport, StockReportLine},
    cli::{files::import_report::with_flags, text::show},
};

/// The most rows of a table, and the most names in a list.
const SHOWN_MAX: usize = 30;

pub(super) const UNDATED: &str = "This count is taken as the shelf of now. Sales since the \
                                  counting are kept only with --happened-at.";

const RECOUNT: &str = "Unchanged, because they have moved during the count. Count them again";

const COUNTED_SINCE: &str = "If you book these goods again, give the time of the original with \
                             --happened-at, because a later count has seen them";

/// Adds the result of a part. An order in several parts counts once, as far as they list it.
pub(super) fn merge(whole: &mut StockReport, part: StockReport) {
    let add = |orders: &mut Vec<u64>, count: u64, listed: Vec<u64>| {
        let (known, new): (Vec<_>, Vec<_>) = listed.into_iter().partition(|id| orders.contains(id));
        orders.extend(new);
        count.saturating_sub(known.len() as u64)
    };
    whole.lines.extend(part.lines);
    let is_new = |note: &String| !whole.notes.contains(note);
    let notes: Vec<_> = part.notes.into_iter().filter(is_new).collect();
    whole.notes.extend(notes);
    let advice: Vec<_> = part.advice.into_iter().filter(|it| !whole.advice.contains(it)).collect();
    whole.advice.extend(advice);
    let is_new = |order: &String| !whole.open_orders.contains(order);
    let orders: Vec<_> = part.open_orders.into_iter().filter(is_new).collect();
    whole.open_orders.extend(orders);
    // The last request knows what all have counted.
    (whole.uncounted_count, whole.uncounted) = (part.uncounted_count, part.uncounted);
    whole.waiting_count += add(&mut whole.waiting_orders, part.waiting_count, part.waiting_orders);
    whole.ready_count += add(&mut whole.ready_orders, part.ready_count, part.ready_orders);
}

/// How a file was read.
pub(super) fn file_notes(file: &StockFile) -> Vec<String> {
    let mut used: Vec<_> =
        file.columns.iter().filter_map(|it| Some((it.field.as_ref()?, &it.name))).collect();
    used.sort_by_key(|(field, _)| (*field != "sku", *field != "quantity"));
    let used: Vec<_> = used.iter().map(|(field, name)| format!("{field} from {name:?}")).collect();
    let lines: BTreeSet<_> = file.rows.iter().map(|row| row.line).collect();
    let colon = if used.is_empty() { "" } else { ": " };
    let mut notes =
        vec![format!("Read {}{colon}{}.", number_of(lines.len(), "row"), used.join(", "))];
    notes.extend(list(
        "These columns were left out",
        file.left_out.iter(),
        file.left_out.len() as u64,
    ));
    notes.extend(file.notes.iter().map(|note| with_flags(note)));
    notes
}

/// The note about a count that has the time of its file.
pub(super) fn dated_by_saving(time: &str) -> String {
    format!(
        "This count is taken as of {}, when its file was saved, and later sales are kept. \
         --happened-at gives it another time.",
        show::time(time)
    )
}

/// The text for a file whose items were all booked before.
pub(super) fn repeated(report: &StockReport, job: &Job, is_derived: bool) -> String {
    let reference = job.terms.reference.as_deref().unwrap_or_default();
    let what = if job.terms.finish { "count" } else { "file" };
    let remedy = match is_derived {
        true => "A new count with the same numbers needs --happened-at.",
        false => "If it is a new one, give it another --reference.",
    };
    let text =
        format!("Nothing was changed: this {what} is already booked as {reference}.\n{remedy}");
    [text].into_iter().chain(with_status(report, "recount", RECOUNT)).collect::<Vec<_>>().join("\n")
}

/// Lists the lines with a status, if there are any.
fn with_status(report: &StockReport, status: &str, title: &str) -> Option<String> {
    let lines = || report.lines.iter().filter(|line| line.status == status);
    let skus = lines().map(|line| {
        let at = line.location.as_ref().map(|name| format!(" at {name}"));
        format!("{}{}", name(line), show::cell(at))
    });
    list(title, skus, lines().count() as u64)
}

/// The first line of a result.
fn headline(report: &StockReport, Job { purpose, terms, .. }: &Job) -> String {
    let changed = || report.lines.iter().filter(|line| line.difference != 0);
    let [added, missing] = [1, -1].map(|sign| {
        changed().map(|line| (sign * i128::from(line.difference)).max(0)).sum::<i128>()
    });
    let is_new =
        |line: &&StockReportLine| ["booked", "expected", "collected"].contains(&&*line.status);
    let is_named = |line: &&StockReportLine| line.quantity > 0 || !terms.expected;
    let booked = || report.lines.iter().filter(is_new).filter(is_named);
    let items = number_of(
        booked().map(|line| (line.item, &line.sku)).collect::<BTreeSet<_>>().len(),
        "item",
    );
    let locations: BTreeSet<_> = booked().filter_map(|line| line.location.as_ref()).collect();
    let at = match (locations.first(), locations.len()) {
        (None, _) => String::new(),
        (Some(name), 1) => format!(" at {name}"),
        (_, count) => format!(" at {count} locations"),
    };
    let given = booked().map(|line| i128::from(line.quantity)).sum();
    let [missing, received, given] = [missing, added, given].map(|units| number_of(units, "unit"));
    let reference = terms.reference.as_deref().unwrap_or_default();
    let is_correction = terms.replace || terms.undo;
    let start = match report.dry_run {
        true => "Dry run, nothing was changed".to_owned(),
        false if reference.is_empty() || is_correction || terms.part.is_some() => "Done".to_owned(),
        false => format!("Booked as {reference}"),
    };
    let part = terms.part.as_ref().map(|name| format!("the part {name} of "));
    let is_old = |line: &StockReportLine| {
        ["already_booked", "released", "attached"].contains(&&*line.status)
    };
    let result = match purpose {
        _ if !is_correction && !report.lines.is_empty() && report.lines.iter().all(is_old) => {
            "no unit has moved".to_owned()
        }
        Purpose::Count if terms.undo => {
            format!("{}the open count {reference} discarded", show::cell(part))
        }
        Purpose::Count if part.is_some() => {
            let flag = locations.first().map(|name| format!(" --location {name}"));
            format!(
                "{given} of {items}{at} kept as {}{reference}. After the last part, use --finish \
                 --reference {reference:?}{}",
                show::cell(part),
                show::cell(flag)
            )
        }
        Purpose::Count => {
            // A count that raises a shelf from -2 to 0 has found nothing.
            let below_zero: i128 = changed()
                .map(|line| (i128::from(line.difference) - i128::from(line.quantity)).max(0))
                .sum();
            let settled = (below_zero > 0).then(|| {
                format!(", and the books had been {} below zero", number_of(below_zero, "unit"))
            });
            format!(
                "{items} counted{at}, {} changed; {missing} missing, {} found{}",
                changed().count(),
                added - below_zero,
                show::cell(settled)
            )
        }
        _ if terms.expected && terms.undo => format!("{reference} expects nothing more"),
        _ if terms.expected => format!("{given} of {items} expected{at}"),
        _ if is_correction => {
            let verb = if terms.undo { "taken back" } else { "replaced" };
            match purpose {
                Purpose::Transfer => format!("{reference} {verb}; {received} moved"),
                _ => format!("{reference} {verb}; {missing} removed, {received} added"),
            }
        }
        Purpose::Transfer => format!("{given} of {items} moved"),
        Purpose::Safety => format!("safety stock of {items} set{at}"),
        Purpose::Minimum => format!("minimum of {items} set{at}"),
        Purpose::Delivery => format!("{received} of {items} received{at}"),
    };
    format!("{start}: {result}.")
}

/// The SKU of a line, or the number of its item.
pub(super) fn name(line: &StockReportLine) -> String {
    line.sku.clone().unwrap_or_else(|| format!("item {}", line.item))
}

pub(super) fn summary(report: &StockReport, job: &Job) -> String {
    let mut changed: Vec<_> = report.lines.iter().filter(|line| line.difference != 0).collect();
    let mut texts = vec![headline(report, job)];
    let is_correction = job.terms.replace || job.terms.undo;
    if !changed.is_empty() && (job.purpose == Purpose::Count || report.dry_run || is_correction) {
        changed.sort_by_key(|line| Reverse(line.difference.unsigned_abs()));
        let quantity = match job.purpose {
            Purpose::Count => "#counted",
            Purpose::Transfer => "#moved",
            _ => "#delivered",
        };
        texts.push(table(&changed, quantity));
    }
    for (status, title) in [
        ("already_booked", "Already booked with this reference"),
        ("before_count", "Unchanged, because they were counted later"),
        ("uncounted", "Not counted, and therefore set to 0"),
        ("recount", RECOUNT),
        ("released", "Booked before, and now offered as new goods"),
        ("attached", "Booked before, and now counted for the order"),
    ] {
        texts.extend(with_status(report, status, title));
    }
    if job.terms.undo && !job.terms.expected && job.purpose != Purpose::Count {
        let counted = || report.lines.iter().filter(|line| line.difference == 0);
        texts.extend(list(COUNTED_SINCE, counted().map(name), counted().count() as u64));
    }
    if let Some(count) = report.uncounted_count {
        let places: BTreeSet<_> = report.lines.iter().map(|line| &line.location).collect();
        let title = format!(
            "{} with stock not counted{}, and unchanged without --full",
            number_of(count, "item"),
            if places.len() > 1 { ", once for each location" } else { "" }
        );
        let all = || "All items with stock there were counted.".to_owned();
        texts.push(list(&title, report.uncounted.iter(), count).unwrap_or_else(all));
    }
    let (waiting, ready) = match report.dry_run {
        true => ("Orders that would wait", "Orders that would be ready"),
        false => ("Orders that now wait", "Orders that are now ready"),
    };
    texts.extend(list(waiting, report.waiting_orders.iter(), report.waiting_count));
    texts.extend(list(ready, report.ready_orders.iter(), report.ready_count));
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
