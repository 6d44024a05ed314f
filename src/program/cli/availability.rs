//! The sum from the units on hand to the available ones, as `pygmy item` shows it.

use crate::{
    api::{Availability, Deduction, ItemDetails, PromisedUnits, WithholdingCount},
    client::{Client, ClientError, request::GetAvailability},
};

/// `None` if all units of the item are available, or if the store is of an earlier version.
pub(super) async fn explain(
    client: &Client,
    item: &ItemDetails,
) -> Result<Option<String>, ClientError> {
    let is_short = item.reserved > 0 || item.committed > Some(0) || item.withheld > 0;
    if item.available == item.stock && !is_short {
        return Ok(None);
    }
    match client.execute(GetAvailability::new(item.id)).await.map_err(ClientError::from) {
        Err(ClientError::Refused(problem)) if problem.status == 404 => Ok(None),
        sum => Ok(Some(text(item, &sum?))),
    }
}

fn text(item: &ItemDetails, sum: &Availability) -> String {
    let most = sum.deductions.iter().map(|one| one.units).fold(sum.on_hand, u64::max);
    let width = most.to_string().len();
    let indent = " ".repeat(width + 5);
    let mut lines = vec![format!("  {:>width$} on hand", sum.on_hand)];
    for deduction in &sum.deductions {
        lines.push(format!("- {:>width$} {}", deduction.units, deduction.text));
        lines.extend(details(item, deduction).iter().map(|line| format!("{indent}{line}")));
    }
    let deducted = sum.deductions.iter().map(|one| one.units).fold(0, u64::saturating_add);
    let short = match deducted.saturating_sub(sum.on_hand) {
        0 => String::new(),
        units => format!(", and {units} short"),
    };
    lines.push(format!("= {:>width$} available{short}", sum.available));
    lines.join("\n")
}

/// Who has the units of a deduction, or what would free them.
fn details(item: &ItemDetails, deduction: &Deduction) -> Vec<String> {
    let promise = |noun: &str, PromisedUnits { id, reference, units, .. }: &PromisedUnits| {
        let reference = reference.as_ref().map(|text| format!(" ({text})"));
        format!("{units} in {noun} {id}{}", reference.unwrap_or_default())
    };
    let mut lines = Vec::from_iter(deduction.step.clone());
    lines.extend(deduction.reservations.iter().map(|one| promise("reservation", one)));
    lines.extend(deduction.orders.iter().map(|one| promise("order", one)));
    let listed: u64 =
        deduction.reservations.iter().chain(&deduction.orders).map(|it| it.units).sum();
    if (1..deduction.units).contains(&listed) {
        lines.push(format!("{} in older ones", deduction.units - listed));
    }
    if deduction.kind == "withheld" {
        lines.push("If they are new goods, offer them:".to_owned());
        lines.extend(item.withheld_by.iter().map(|count| dismissal(item, count)));
        if item.withheld_by.is_empty() {
            lines.push(format!("  pygmy stock {} --dismiss-withheld", item.id));
        }
    }
    lines
}

fn dismissal(item: &ItemDetails, count: &WithholdingCount) -> String {
    let WithholdingCount { location, happened_at, units, .. } = count;
    let by = if count.with_earlier { "several counts together" } else { "one count" };
    format!(
        "  {units} withheld by {by}: pygmy stock {} --dismiss-withheld --location {location} \
         --happened-at {happened_at}",
        item.id
    )
}
