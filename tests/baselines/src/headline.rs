//! The tables of the phases with TLS and tokens: sales, the expiry of holds, and the drop.

use serde_json::Value;

use crate::{
    figures::{cells, grouped},
    peers,
    phase::{PHASES, Phase, SystemName, Work},
    results::{Measurement, Results, median, range},
};

const PYGMY: &str = SystemName::Pygmy.name();
/// The columns after the name of a peer, and the alignments from the name on.
const PEER_HEAD: &str = "| its rate | p50 ms | p99 ms | CPU µs | Pygmy is |";
const PEER_RULE: &str = "|---|--:|--:|--:|--:|--:|";

/// The checkouts beside their strongest peers. Empty without measurements.
pub(crate) fn checkouts(results: &Results) -> String {
    let phases = PHASES.iter().filter(|phase| phase.work.sells_carts());
    beside_strongest(results, "checkouts", phases.map(|phase| (phase, phase.title.to_owned())))
}

/// Both kinds of sale beside their strongest peers. Empty without measurements.
pub(crate) fn sales(results: &Results) -> String {
    let phases = PHASES.iter().filter(|phase| phase.compares_sales());
    beside_strongest(results, "orders", phases.map(|phase| (phase, phase.full_title())))
}

/// The peers that [`sales`] leaves out. Empty if no phase has a second peer.
pub(crate) fn weaker_peers(results: &Results) -> String {
    let mut rows = String::new();
    for phase in PHASES.iter().filter(|phase| phase.compares_sales()) {
        for peer in peers::ranked(results, phase).into_iter().skip(1) {
            rows += &format!("| {} |{}\n", phase.full_title(), peer_cells(results, phase, peer));
        }
    }
    let head = format!("| orders per second | weaker peer {PEER_HEAD}\n|---{PEER_RULE}\n");
    if rows.is_empty() { rows } else { head + &rows }
}

fn beside_strongest<'a>(
    results: &Results,
    unit: &str,
    phases: impl Iterator<Item = (&'a Phase, String)>,
) -> String {
    let mut rows = String::new();
    for (phase, title) in phases.filter(|(phase, _)| results.summary(phase.name, PYGMY).is_some()) {
        let peer = match peers::ranked(results, phase).first() {
            Some(peer) => peer_cells(results, phase, *peer),
            None => " |".repeat(PEER_RULE.matches('|').count() - 1),
        };
        rows += &format!("| {title} |{}{peer}\n", system_cells(results, phase, PYGMY));
    }
    let head = format!(
        "| {unit} per second | Pygmy | p50 ms | p99 ms | CPU µs | strongest peer {PEER_HEAD}\n\
         |---|--:|--:|--:|--:{PEER_RULE}\n"
    );
    if rows.is_empty() { rows } else { head + &rows }
}

/// The rate, the latencies and the CPU time.
fn system_cells(results: &Results, phase: &Phase, system: &str) -> String {
    let summary = results.summary(phase.name, system);
    let cpu = summary.and_then(|summary| summary.server_cpu_us);
    let cpu = cpu.map_or(" |".into(), |micros| format!(" {} |", grouped(micros)));
    cells(summary, system == PYGMY) + &cpu
}

/// The name of a peer, its figures, and the ratio of Pygmy's rate to its rate.
fn peer_cells(results: &Results, phase: &Phase, peer: SystemName) -> String {
    let ratio = spread(results.ratios(phase.name, PYGMY, peer.name()));
    format!(" {} |{} {ratio} |", peer.title(), system_cells(results, phase, peer.name()))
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
        let row = "| **3,000** | 1.0 | 4.0 | 150 | PostgreSQL | 1,250 | 1.0 | 4.0 | | 2.5x (2.0 to \
                   3.0) |\n";
        assert!(checkouts(&results).ends_with(row), "{}", checkouts(&results));
        assert_eq!(weaker_peers(&results), "");
        assert_eq!(sale_day(&results), "");
    }

    #[test]
    fn each_row_names_its_strongest_peer() {
        let results = results(&[
            (1, "hot-checkout-64", "pygmy", 2000.0),
            (1, "hot-checkout-64", "postgres", 200.0),
            (1, "hot-checkout-64", "postgres-units", 1000.0),
            (1, "hot-channel-64", "pygmy", 2000.0),
            (1, "hot-channel-64", "postgres", 200.0),
            (1, "hot-channel-64", "postgres-units", 1000.0),
            (1, "hot-channel-64", "valkey", 4000.0),
            (1, "resend", "pygmy", 2000.0),
        ]);
        // The peer and the ratio of each row.
        let compared = |table: String| -> Vec<String> {
            let rows: Vec<Vec<_>> =
                table.lines().map(|line| line.split('|').map(str::trim).collect()).collect();
            assert!(rows.iter().all(|row| row.len() == rows[0].len()), "{table}");
            let column = |end| rows[0].iter().position(|head| head.ends_with(end)).unwrap();
            let (peer, ratio) = (column("peer"), column("Pygmy is"));
            rows[2..].iter().map(|row| format!("{}: {}", row[peer], row[ratio])).collect()
        };
        let units = "PostgreSQL with unit rows: 2.0x (2.0 to 2.0)";
        let one_row = "PostgreSQL: 10.0x (10.0 to 10.0)";
        assert_eq!(compared(sales(&results)), [units, ": ", "Valkey: 0.5x (0.5 to 0.5)"]);
        assert_eq!(compared(weaker_peers(&results)), [one_row, units, one_row]);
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
