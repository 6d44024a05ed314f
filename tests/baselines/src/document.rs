//! Writes the results into a document. Each of its parts is from one run, between two marks.

use std::{collections::BTreeSet, fmt::Write, fs, path::Path};

use anyhow::{Context, Result, bail};

use crate::{
    channel::tables,
    chart::{self, Picture, SALES},
    earlier_build,
    figures::{cells, grouped},
    headline,
    phase::{PHASES, Phase, SystemName},
    results::Results,
};

const PYGMY: &str = "pygmy";
/// Both parts show this phase, because other checkouts are compared with it.
const PLAIN_CHECKOUT: &str = "checkout-64";
const OTHERS: [SystemName; 2] = [SystemName::Etcd, SystemName::Postgres];

/// A part of the document, which a run can replace without the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// Channel orders and checkouts, beside their peers.
    Sales,
    /// The other ways to check out, a day of sales, and single operations.
    Operations,
}

impl Part {
    /// The name in its marks.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sales => "sales",
            Self::Operations => "bench",
        }
    }

    /// The phases that it shows.
    pub fn phases(self) -> impl Iterator<Item = &'static Phase> {
        PHASES.iter().filter(move |phase| match self {
            Self::Sales => phase.compares_sales(),
            Self::Operations => !phase.compares_sales() || phase.name == PLAIN_CHECKOUT,
        })
    }

    /// The parts of which the results have all phases.
    pub fn complete(results: &Results) -> Vec<Self> {
        let has = |phase: &Phase| results.measurements.iter().any(|one| one.phase == phase.name);
        [Self::Sales, Self::Operations].into_iter().filter(|part| part.phases().all(has)).collect()
    }

    fn marks(self) -> [String; 2] {
        ["begin", "end"].map(|edge| format!("<!-- {}:{edge} -->", self.name()))
    }

    fn markdown(self, results: &Results, pictures: &[Picture]) -> String {
        let mut own = results.clone();
        own.measurements.retain(|one| self.phases().any(|phase| phase.name == one.phase));
        match self {
            Self::Sales => sales(&own, pictures),
            Self::Operations => markdown(&own, pictures),
        }
    }
}

/// Replaces a part of a document, and its charts in the same directory.
pub fn update(file: &Path, results: &Results, part: Part) -> Result<()> {
    let text =
        fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let is_own = |chart: &str| (chart == SALES) == (part == Part::Sales);
    let pictures = chart::write(file.parent().unwrap_or(file), results, is_own)?;
    let Some(text) = replace_between_marks(&text, part, &part.markdown(results, &pictures)) else {
        let [begin, end] = part.marks();
        bail!("{} has no line `{begin}` followed by a line `{end}`", file.display());
    };
    fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}

fn replace_between_marks(text: &str, part: Part, new: &str) -> Option<String> {
    let [begin, end] = part.marks();
    let (before, rest) = text.split_once(&begin)?;
    let (_, after) = rest.split_once(&end)?;
    Some(format!("{before}{begin}\n\n{new}\n{end}{after}"))
}

/// All results as Markdown, without pictures.
pub fn printed(results: &Results) -> String {
    let has = |is_wanted: fn(&&Phase) -> bool| {
        PHASES.iter().filter(is_wanted).any(|phase| results.summary(phase.name, PYGMY).is_some())
    };
    let of = |part: Part| part.markdown(results, &[]);
    let has_sales = has(|phase| phase.compares_sales() && phase.name != PLAIN_CHECKOUT);
    match (has_sales, has(|phase| !phase.compares_sales())) {
        (false, _) => of(Part::Operations),
        (true, false) => of(Part::Sales),
        (true, true) => of(Part::Sales) + "\n" + &of(Part::Operations),
    }
}

fn sales(results: &Results, pictures: &[Picture]) -> String {
    let old_orders = grouped(results.settings.old_orders as f64);
    let mut parts = vec![
        "## Both kinds of sale\n".to_owned(),
        headline::sales(results),
        pictures.iter().map(link).collect(),
        headline::weaker_peers(results),
        tables::shares(results),
        tables::resend(results),
        earlier_build::table(results),
        "The tables of this section are from one run:\n".to_owned(),
        conditions(results) + &format!("| old store | {old_orders} channel orders |\n"),
    ];
    parts.retain(|part| !part.is_empty());
    parts.join("\n")
}

fn link(Picture { file, title }: &Picture) -> String {
    format!("![{title}]({file})\n")
}

/// Checkouts and single operations, with links to these pictures.
fn markdown(results: &Results, pictures: &[Picture]) -> String {
    let links = pictures.iter().map(link).collect::<Vec<_>>().join("\n");
    let sections = [
        ("A whole checkout", vec![headline::checkouts(results), headline::sale_day(results)]),
        ("Single operations", vec![operations(results), links]),
        ("Beside an earlier build", vec![earlier_build::table(results)]),
        ("Conditions", vec![conditions(results)]),
    ];
    let sections = sections.into_iter().filter_map(|(title, mut parts)| {
        parts.retain(|part| !part.is_empty());
        (!parts.is_empty()).then(|| format!("## {title}\n\n{}", parts.join("\n")))
    });
    sections.collect::<Vec<_>>().join("\n")
}

/// The table of single operations. Empty without measurements.
fn operations(results: &Results) -> String {
    let own = PHASES.iter().filter(|phase| !phase.work.is_secured());
    let own: Vec<_> =
        own.filter_map(|one| Some((one, results.summary(one.name, PYGMY)?))).collect();
    if own.is_empty() {
        return String::new();
    }
    let measured: BTreeSet<_> =
        results.measurements.iter().map(|one| one.system.as_str()).collect();
    let others: Vec<_> =
        OTHERS.into_iter().filter(|system| measured.contains(system.name())).collect();
    let mut text = String::from("| operations per second | Pygmy | p50 ms | p99 ms |");
    let mut rule = String::from("|---|--:|--:|--:|");
    for system in &others {
        write!(text, " {} | p50 ms | p99 ms | Pygmy is |", system.title())
            .expect("writing to a string cannot fail");
        rule += "--:|--:|--:|--:|";
    }
    text = format!("{text}\n{rule}\n");
    for (phase, summary) in own {
        text += &format!("| {} |{}", phase.title, cells(Some(summary), true));
        for system in &others {
            let summary = results.summary(phase.name, system.name());
            text += &cells(summary, false);
            let ratio = results.ratio(phase.name, PYGMY, system.name());
            text += &ratio.map_or(" |".into(), |ratio| format!(" {ratio:.1}x |"));
        }
        text.push('\n');
    }
    text
}

/// The conditions of the measurements, as a table.
fn conditions(results: &Results) -> String {
    let settings = &results.settings;
    let machine = &settings.machine;
    let versions: Vec<_> = settings
        .versions
        .iter()
        .filter(|(name, _)| name.as_str() != SystemName::Hello.name())
        .map(|(name, version)| format!("{name} {version}"))
        .collect();
    let mut text = format!(
        "| conditions | |\n|---|---|\n\
         | method | medians of {} rounds of {} s after {} s of load, with {} items; ratios compare \
         within a round |\n\
         | versions | {} |\n\
         | machine | {} CPUs ({}), shared with the load generator; {:.0} GiB of memory |\n\
         | system | Linux {}, {}; {:.2} ms for a synced write of 4 KiB |\n",
        settings.rounds,
        settings.seconds,
        settings.warm_up_seconds,
        grouped(settings.items.into()),
        versions.join(", "),
        machine.processors,
        machine.processor,
        machine.memory_bytes as f64 / f64::from(1 << 30),
        machine.kernel,
        machine.filesystem,
        machine.sync_us as f64 / 1e3,
    );
    if let Some(hello) = results.summary("hello-64", SystemName::Hello.name()) {
        text += &format!(
            "| load generator | at most {} operations per second, with a bare HTTP server on one \
             thread |\n",
            grouped(hello.per_second)
        );
    }
    if let Some((median, worst)) = results.steal_shares() {
        text += &format!(
            "| steal time | {:.0} % in the median measurement, {:.0} % in the worst |\n",
            median * 100.0,
            worst * 100.0
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::results;

    #[test]
    fn part_needs_all_of_its_phases() {
        let rows: Vec<_> = Part::Sales.phases().map(|phase| (1, phase.name, PYGMY, 1.0)).collect();
        assert_eq!(Part::complete(&results(&rows)), [Part::Sales]);
        assert_eq!(Part::complete(&results(&rows[1..])), []);
        let text = printed(&results(&rows));
        assert!(text.contains("| checkout: random") && text.contains("| channel order: old"));
        assert!(!text.contains("## A whole checkout"), "{text}");
    }

    #[test]
    fn hot_checkout_is_printed_with_weaker_peers() {
        let rows = [(PYGMY, 3.0), ("postgres", 1.0), ("postgres-units", 2.0)];
        let text = printed(&results(&rows.map(|(name, rate)| (1, "hot-checkout-64", name, rate))));
        assert!(text.contains("| weaker peer |") && text.contains("| 1.5x"), "{text}");
    }

    #[test]
    fn update_replaces_only_text_between_marks() {
        let part = Part::Sales;
        let [begin, end] = part.marks();
        let text = format!("before\n{begin}\nold\n{end}\nafter\n");
        let once = replace_between_marks(&text, part, "new").unwrap();
        assert_eq!(once, format!("before\n{begin}\n\nnew\n{end}\nafter\n"));
        assert_eq!(replace_between_marks(&once, part, "new").unwrap(), once);
        assert_eq!(replace_between_marks("no marks", part, "new"), None);
        assert_eq!(replace_between_marks(&format!("{end} {begin}"), part, "new"), None);
    }

    #[test]
    fn table_shows_only_measured_systems() {
        let text = markdown(
            &results(&[
                (1, "put-64", "pygmy", 12_345.6),
                (1, "put-64", "etcd", 1_000.0),
                (1, "batch-16", "pygmy", 99_000.0),
                (1, "hello-64", "hello", 40_000.0),
            ]),
            &[],
        );
        let lines: Vec<_> = text.lines().skip(2).collect();
        assert_eq!(
            lines[2],
            "| put an item, 64 clients | **12,346** | 1.0 | 4.0 | 1,000 | 1.0 | 4.0 | 12.3x |"
        );
        assert!(
            lines[3].starts_with("| atomic batches of 50 orders")
                && lines[3].ends_with("| | | | |")
        );
        assert!(
            !text.contains("PostgreSQL") && text.contains("40,000 operations per second"),
            "{text}"
        );
        assert!(text.contains("| steal time | 1 % in the median"), "{text}");
        let columns = |line: &str| line.matches('|').count();
        assert!(lines[..4].iter().all(|line| columns(line) == columns(lines[0])), "{text}");
    }

    #[test]
    fn digits_are_grouped() {
        assert_eq!(
            [0.0, 999.4, 1_000.0, 1_234_567.0].map(grouped),
            ["0", "999", "1,000", "1,234,567"]
        );
    }
}
