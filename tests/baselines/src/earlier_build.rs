//! The table that compares Pygmy with an earlier build of it.

use crate::{
    figures::grouped,
    phase::{PHASES, Phase, SystemName},
    results::{Results, median, range},
};

const NOW: &str = SystemName::Pygmy.name();
const BEFORE: &str = SystemName::Before.name();

/// Empty if no earlier build was measured.
pub(crate) fn table(results: &Results) -> String {
    let Some(label) = results.settings.versions.get(BEFORE) else { return String::new() };
    let rows: String = PHASES.iter().filter_map(|phase| row(results, phase)).collect();
    if rows.is_empty() {
        return rows;
    }
    format!(
        "| per second | now | before ({label}) | Pygmy now / before | CPU µs now | CPU µs before \
         |\n|---|--:|--:|--:|--:|--:|\n{rows}"
    )
}

fn row(results: &Results, phase: &Phase) -> Option<String> {
    let both = [results.summary(phase.name, NOW)?, results.summary(phase.name, BEFORE)?];
    let [now, before] = both
        .map(|one| grouped(one.per_second) + if one.errors > 0 { " (some failed)" } else { "" });
    let cpu =
        both.map(|one| one.server_cpu_us.map_or(" |".into(), |us| format!(" {} |", grouped(us))));
    let ratios = results.ratios(phase.name, NOW, BEFORE);
    let (least, most) = range(&ratios);
    Some(format!(
        "| {} | {now} | {before} | **{:.2}** ({least:.2} to {most:.2}) |{}\n",
        phase.full_title(),
        median(ratios)?,
        cpu.concat(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::results;

    #[test]
    fn table_has_only_phases_of_both_builds() {
        let mut results = results(&[
            (1, "checkout-64", NOW, 3000.0),
            (1, "checkout-64", BEFORE, 2000.0),
            (2, "checkout-64", NOW, 2000.0),
            (2, "checkout-64", BEFORE, 1000.0),
            (1, "put-64", NOW, 9000.0),
        ]);
        assert_eq!(table(&results), "");
        results.settings.versions.insert(BEFORE.into(), "abc".into());
        results.measurements[1].server_cpu_us = [("leader".into(), 800.0)].into();
        let text = table(&results);
        assert!(text.contains("before (abc)"), "{text}");
        assert!(text.ends_with("| 2,500 | 1,500 | **1.75** (1.50 to 2.00) | | 800 |\n"), "{text}");
    }
}
