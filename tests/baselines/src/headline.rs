//! The tables of the phases with TLS and tokens: sales, the expiry of holds, and the drop.

use serde_json::Value;

use crate::{
    figures::{cells, grouped},
    phase::{PHASES, Phase, SystemName, Work},
    results::{Measurement, Results, median, range},
};

const PYGMY: &str = SystemName::Pygmy.name();
const POSTGRES: &str = SystemName::Postgres.name();

/// The checkouts beside those of PostgreSQL. Empty without measurements.
pub(crate) fn checkouts(results: &Results) -> String {
    let phases = PHASES.iter().filter(|phase| phase.work.sells_carts());
    beside_postgres(results, "checkouts", phases.map(|phase| (phase, phase.title.to_owned())))
}

/// Both kinds of sale beside those of PostgreSQL. Empty without measurements.
pub(crate) fn sales(results: &Results) -> String {
    let phases = PHASES.iter().filter(|phase| phase.compares_sales());
    beside_postgres(results, "orders", phases.map(|phase| (phase, phase.full_title())))
}

fn beside_postgres<'a>(
    results: &Results,
    unit: &str,
    phases: impl Iterator<Item = (&'a Phase, String)>,
) -> String {
    let mut rows = String::new();
    for (phase, title) in phases {
        let of = |system: &str| {
            let summary = results.summary(phase.name, system);
            let cpu = summary.and_then(|summary| summary.server_cpu_us);
            let cpu = cpu.map_or(" |".into(), |micros| format!(" {} |", grouped(micros)));
            cells(summary, system == PYGMY) + &cpu
        };
        if results.summary(phase.name, PYGMY).is_some() {
            let ratio = spread(results.ratios(phase.name, PYGMY, POSTGRES));
            let ratio = if ratio.is_empty() { ratio } else { format!(" {ratio}") };
            rows += &format!("| {title} |{}{}{ratio} |\n", of(PYGMY), of(POSTGRES));
        }
    }
    let head = "per second | Pygmy | p50 ms | p99 ms | CPU µs | PostgreSQL | p50 ms | \
                p99 ms | CPU µs | Pygmy is |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n";
    if rows.is_empty() { rows } else { format!("| {unit} {head}{rows}") }
}

/// The expiry of holds and the drop. Empty without measurements.
pub(crate) fn sale_day(results: &Results) -> String {
    let mut rows = String::new();
    for phase in &PHASES {
        let rounds: Vec<_> = results.of(phase.name, PYGMY).collect();
        let row = match phase.work {
            Work::Expiry => expiry(&rounds),
            Work::Drop => drop_sale(&rounds),
            _ => None,
        };
        rows.extend(row);
    }
    if rows.is_empty() { rows } else { format!("| a day of sales | Pygmy |\n|---|---|\n{rows}") }
}

fn expiry(rounds: &[&Measurement]) -> Option<String> {
    const WITH: &str = "/latency_us/p99";
    const WITHOUT: &str = "/expiry/without/latency_us/p99";
    let ratios = rounds.iter().filter_map(|one| Some(figure(one, WITH)? / figure(one, WITHOUT)?));
    let is_complete =
        |figures: &Value| figures["errors"] == 0 && figures["open_loop"]["kept"] == true;
    let has_both = |one: &&Measurement| {
        is_complete(&one.figures) && is_complete(&one.figures["expiry"]["without"])
    };
    let millis = |pointer| Some(middle(rounds, pointer)? / 1e3);
    Some(format!(
        "| {} holds are due within a second, beside {} checkouts per second | all end within \
         {:.1} s. p50 {:.1} ms and p99 {:.1} ms; without holds {:.1} and {:.1} ms. The p99 is \
         {}{} |\n",
        grouped(middle(rounds, "/expiry/holds")?),
        grouped(middle(rounds, "/open_loop/asked_per_second")?),
        middle(rounds, "/expiry/ended_within_seconds")?,
        millis("/latency_us/p50")?,
        millis(WITH)?,
        millis("/expiry/without/latency_us/p50")?,
        millis(WITHOUT)?,
        spread(ratios.collect()),
        if rounds.iter().all(has_both) { "" } else { "; some failed or were never sent" },
    ))
}

fn drop_sale(rounds: &[&Measurement]) -> Option<String> {
    let sold = grouped(middle(rounds, "/drop/sold")?);
    Some(format!(
        "| {} customers want {sold} units, one each; the leader is killed when half are sold | \
         exactly {sold} sold in each round, after {:.1} s. All have their reply after {:.1} s; the \
         longest attempt takes {:.1} s |\n",
        grouped(middle(rounds, "/drop/customers")?),
        middle(rounds, "/drop/sold_out_seconds")?,
        middle(rounds, "/measured_seconds")?,
        middle(rounds, "/latency_us/max")? / 1e6,
    ))
}

fn figure(one: &Measurement, pointer: &str) -> Option<f64> {
    one.figures.pointer(pointer)?.as_f64()
}

/// The median of a figure.
fn middle(rounds: &[&Measurement], pointer: &str) -> Option<f64> {
    median(rounds.iter().filter_map(|one| figure(one, pointer)).collect())
}

/// The median of ratios, with their range.
fn spread(ratios: Vec<f64>) -> String {
    let (least, most) = range(&ratios);
    median(ratios).map(|ratio| format!("{ratio:.1}x ({least:.1} to {most:.1})")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::results::tests::results;

    #[test]
    fn checkouts_have_cpu_time_and_range() {
        let mut results = results(&[
            (1, "checkout-64", "pygmy", 3000.0),
            (1, "checkout-64", "postgres", 1000.0),
            (2, "checkout-64", "pygmy", 3000.0),
            (2, "checkout-64", "postgres", 1500.0),
        ]);
        results.measurements[0].server_cpu_us = [("a".into(), 100.0), ("b".into(), 50.0)].into();
        let row = "| **3,000** | 1.0 | 4.0 | 150 | 1,250 | 1.0 | 4.0 | | 2.5x (2.0 to 3.0) |\n";
        assert!(checkouts(&results).ends_with(row), "{}", checkouts(&results));
        assert_eq!(sale_day(&results), "");
    }

    #[test]
    fn expiry_is_compared_within_its_round() {
        let mut results = results(&[(1, "expiry", "pygmy", 1000.0)]);
        let figures = |p50: u64, p99: u64| {
            json!({
                "errors": 0,
                "latency_us": { "p50": p50, "p99": p99 },
                "open_loop": { "asked_per_second": 1000, "kept": true },
            })
        };
        results.measurements[0].figures = figures(4000, 9000);
        results.measurements[0].figures["expiry"] = json!({
            "holds": 100_000, "ended_within_seconds": 7.0, "without": figures(2000, 6000),
        });
        let row = "within 7.0 s. p50 4.0 ms and p99 9.0 ms; without holds 2.0 and 6.0 ms. The p99 \
                   is 1.5x (1.5 to 1.5) |\n";
        assert!(sale_day(&results).ends_with(row), "{}", sale_day(&results));
        results.measurements[0].figures["expiry"]["without"]["errors"] = json!(1);
        assert!(sale_day(&results).ends_with("some failed or were never sent |\n"));
    }
}
