//! The tables that compare channel orders under two conditions, such as an old and a new store.

use crate::{
    figures::grouped,
    phase::SystemName,
    results::{Results, median, range},
};

const SYSTEMS: [SystemName; 3] = [SystemName::Pygmy, SystemName::Before, SystemName::Postgres];

/// A title, a phase, and the phase with which it is compared.
const SHARES: [(&str, &str, &str); 3] = [
    ("old store / new store", "old-channel-64", "channel-64"),
    ("dated lines and three locations / plain", "branch-channel-64", "channel-64"),
    ("beside the till / alone", "resend", "old-channel-64"),
];

/// The share of its rate that each system keeps. Empty without measurements.
pub(crate) fn shares(results: &Results) -> String {
    let is_measured = |system: &SystemName| {
        SHARES.iter().any(|(_, phase, _)| results.summary(phase, system.name()).is_some())
    };
    let systems: Vec<_> = SYSTEMS.into_iter().filter(is_measured).collect();
    let mut rows = String::new();
    for (title, phase, plain) in SHARES {
        let cell = |system: &SystemName| {
            let ratios = results.ratios_between((phase, system.name()), (plain, system.name()));
            let (least, most) = range(&ratios);
            median(ratios).map(|ratio| format!(" {ratio:.2} ({least:.2} to {most:.2})"))
        };
        let cells: Vec<_> = systems.iter().map(cell).collect();
        if cells.iter().any(Option::is_some) {
            let cells: String = cells.into_iter().map(|it| it.unwrap_or_default() + " |").collect();
            rows += &format!("| {title} |{cells}\n");
        }
    }
    let names: Vec<_> = systems.iter().map(|system| system.title()).collect();
    let (names, rule) = (names.join(" | "), "--:|".repeat(systems.len()));
    if rows.is_empty() {
        rows
    } else {
        format!("| ratio of rates | {names} |\n|---|{rule}\n{rows}")
    }
}

/// The sales and the till of the phase `resend`. Empty without measurements.
pub(crate) fn resend(results: &Results) -> String {
    let row = |system: &SystemName| {
        let sales = results.summary("resend", system.name())?;
        let tills = || results.of("resend", system.name()).map(|one| &one.figures["till"]);
        let rates = tills().filter_map(|till| till["operations_per_second"].as_f64());
        Some(format!(
            "| {} | {} | {:.1} | {}{} |\n",
            system.title(),
            grouped(sales.per_second),
            sales.p99_us? / 1e3,
            grouped(median(rates.collect())?),
            if tills().any(|till| till["errors"] != 0) { " (some failed)" } else { "" },
        ))
    };
    let rows: String = SYSTEMS.iter().filter_map(row).collect();
    let head = "| while a till resends | new orders per second | their p99 ms | resent reports per \
                second |\n|---|--:|--:|--:|\n";
    if rows.is_empty() { rows } else { format!("{head}{rows}") }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::results::tests::results;

    #[test]
    fn shares_compare_phases_within_rounds() {
        let results = results(&[
            (1, "channel-64", "pygmy", 1000.0),
            (1, "old-channel-64", "pygmy", 900.0),
            (2, "channel-64", "pygmy", 2000.0),
            (2, "old-channel-64", "pygmy", 1000.0),
            (2, "old-channel-64", "postgres", 1000.0),
        ]);
        let table = "| ratio of rates | Pygmy | PostgreSQL |\n|---|--:|--:|\n\
                     | old store / new store | 0.70 (0.50 to 0.90) | |\n";
        assert_eq!(shares(&results), table);
        assert_eq!(resend(&results), "");
    }

    #[test]
    fn resend_shows_failures_of_till() {
        let mut results = results(&[(1, "resend", "pygmy", 1000.0)]);
        let till = json!({ "operations_per_second": 2500.0, "errors": 1 });
        results.measurements[0].figures["till"] = till;
        assert!(resend(&results).ends_with("| Pygmy | 1,000 | 4.0 | 2,500 (some failed) |\n"));
        assert_eq!(shares(&results), "");
    }
}
