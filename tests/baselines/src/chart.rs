//! Draws the results as bar charts: a panel for each phase with its own scale, and a bar for each
//! system.

use std::{fs, path::Path};

use anyhow::{Context, Result};

use crate::{
    figures::grouped,
    peers,
    phase::{PHASES, SystemName},
    results::{Results, Summary},
};

const SYSTEMS: [(SystemName, &str); 5] = [
    (SystemName::Pygmy, "#2a6f97"),
    (SystemName::Etcd, "#c8963e"),
    (SystemName::Postgres, "#8a8d91"),
    (SystemName::PostgresUnits, "#55585c"),
    (SystemName::Valkey, "#a8553a"),
];

const WIDTH: f64 = 760.0;
const LABEL_WIDTH: f64 = 190.0;
const VALUE_WIDTH: f64 = 110.0;
const BAR_HEIGHT: f64 = 15.0;
const BAR_GAP: f64 = 3.0;
const PANEL_GAP: f64 = 16.0;
const TOP: f64 = 78.0;
const BOTTOM: f64 = 14.0;
/// The line below the bars of a sale, which names the strongest peer.
const VERDICT_HEIGHT: f64 = 16.0;
/// The width of an entry of the legend: for its square and gaps, and for each character.
const LEGEND_GAP: f64 = 44.0;
const LEGEND_CHARACTER: f64 = 6.5;

/// A chart of one value of each summary.
struct Chart {
    file: &'static str,
    title: &'static str,
    subtitle: &'static str,
    value: fn(&Summary) -> Option<f64>,
    format: fn(f64) -> String,
    /// Phases and their labels.
    panels: &'static [(&'static str, &'static str)],
}

const OPERATIONS: &[(&str, &str)] = &[
    ("put-64", "put"),
    ("get-64", "linearizable read"),
    ("get-stale-64", "stale read"),
    ("buy-64", "buy a random item"),
    ("hot-64", "all buy the same item"),
];

/// The file of the chart of both kinds of sale.
pub(crate) const SALES: &str = "bench-sales.svg";

const CHARTS: [Chart; 4] = [
    Chart {
        file: "bench-throughput.svg",
        title: "Operations per second, 64 clients",
        subtitle: "longer is better; each panel has its own scale",
        value: |summary| Some(summary.per_second),
        format: grouped,
        panels: OPERATIONS,
    },
    Chart {
        file: "bench-latency.svg",
        title: "99th percentile of latency in milliseconds, 64 clients",
        subtitle: "shorter is better; each panel has its own scale",
        value: |summary| summary.p99_us.map(|micros| micros / 1e3),
        format: |millis| format!("{millis:.1}"),
        panels: OPERATIONS,
    },
    Chart {
        file: "bench-clients.svg",
        title: "Orders per second by the number of clients",
        subtitle: "longer is better; each panel has its own scale",
        value: |summary| Some(summary.per_second),
        format: grouped,
        panels: &[("buy-1", "1 client"), ("buy-64", "64 clients"), ("buy-256", "256 clients")],
    },
    Chart {
        file: SALES,
        title: "Sales per second with TLS",
        subtitle: "64 clients unless stated; longer is better; each panel has its own scale",
        value: |summary| Some(summary.per_second),
        format: grouped,
        panels: &[
            ("checkout-64", "Pygmy's own checkout"),
            ("hot-checkout-64", "checkout, hot item"),
            ("channel-64", "channel order, new store"),
            ("old-channel-64", "channel order, old store"),
            ("hot-channel-64", "channel order, hot item"),
            ("channel-1", "channel order, 1 client"),
        ],
    },
];

/// A chart in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Picture {
    /// The name of the file.
    pub file: &'static str,
    /// The title of the chart.
    pub title: &'static str,
}

/// Writes the charts with a wanted file name into a directory, except those without measurements.
pub fn write(
    directory: &Path,
    results: &Results,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<Vec<Picture>> {
    let mut written = Vec::new();
    for chart in CHARTS.iter().filter(|chart| is_wanted(chart.file)) {
        if let Some(svg) = chart.draw(results) {
            let file = directory.join(chart.file);
            fs::write(&file, svg).with_context(|| format!("cannot write {}", file.display()))?;
            written.push(Picture { file: chart.file, title: chart.title });
        }
    }
    Ok(written)
}

/// Compares Pygmy with the strongest peer. `None` unless the phase is a sale with a peer.
fn verdict(results: &Results, phase: &str) -> Option<String> {
    let phase = PHASES.iter().find(|one| one.name == phase && one.compares_sales())?;
    let peer = *peers::ranked(results, phase).first()?;
    let ratio = results.ratio(phase.name, SystemName::Pygmy.name(), peer.name())?;
    Some(format!("Pygmy is {ratio:.1}x the strongest peer, {}", peer.title()))
}

impl Chart {
    /// Draws the chart as SVG. `None` if there are no measurements.
    fn draw(&self, results: &Results) -> Option<String> {
        let mut shown = Vec::new();
        let mut body = String::new();
        let mut y = TOP;
        for (phase, label) in self.panels {
            let bars: Vec<_> = SYSTEMS
                .iter()
                .filter_map(|(system, colour)| {
                    let summary = results.summary(phase, system.name())?;
                    Some((system.title(), *colour, (self.value)(&summary)?))
                })
                .collect();
            if bars.is_empty() {
                continue;
            }
            y = self.panel(&mut body, y, label, &bars);
            if let Some(verdict) = verdict(results, phase) {
                y += VERDICT_HEIGHT;
                body += &format!("<text x=\"{LABEL_WIDTH}\" y=\"{y:.1}\">{verdict}</text>\n");
            }
            y += PANEL_GAP;
            for (title, colour, _) in bars {
                if !shown.contains(&(title, colour)) {
                    shown.push((title, colour));
                }
            }
        }
        if shown.is_empty() {
            return None;
        }
        let height = y - PANEL_GAP + BOTTOM;
        let mut legend = String::new();
        let mut x = 16.0;
        for (title, colour) in shown {
            legend += &format!(
                "<rect x=\"{x}\" y=\"48\" width=\"12\" height=\"12\" fill=\"{colour}\"/>\
                 <text x=\"{}\" y=\"58\">{title}</text>\n",
                x + 17.0
            );
            x += LEGEND_GAP + LEGEND_CHARACTER * title.len() as f64;
        }
        let (title, subtitle) = (self.title, self.subtitle);
        Some(format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" \
             width=\"{WIDTH}\" height=\"{height}\" font-family=\"system-ui, sans-serif\" \
             font-size=\"12\" fill=\"#222\" role=\"img\">\n\
             <title>{title}</title>\n\
             <rect width=\"{WIDTH}\" height=\"{height}\" fill=\"#fff\"/>\n\
             <text x=\"16\" y=\"24\" font-size=\"15\" font-weight=\"600\">{title}</text>\n\
             <text x=\"16\" y=\"40\" fill=\"#666\" font-size=\"11\">{subtitle}</text>\n\
             {legend}{body}</svg>\n"
        ))
    }

    /// Draws a panel and returns its lower edge.
    fn panel(&self, body: &mut String, top: f64, label: &str, bars: &[(&str, &str, f64)]) -> f64 {
        let highest = bars.iter().map(|(.., value)| *value).fold(f64::MIN_POSITIVE, f64::max);
        let length_max = WIDTH - LABEL_WIDTH - VALUE_WIDTH;
        let end = top + bars.len() as f64 * (BAR_HEIGHT + BAR_GAP) - BAR_GAP;
        *body += &format!(
            "<text x=\"{}\" y=\"{:.1}\" text-anchor=\"end\">{label}</text>\n",
            LABEL_WIDTH - 12.0,
            (top + end) / 2.0 + 4.0,
        );
        for (place, (title, colour, value)) in bars.iter().enumerate() {
            let y = top + place as f64 * (BAR_HEIGHT + BAR_GAP);
            let length = (value / highest * length_max).max(1.0);
            let text = (self.format)(*value);
            *body += &format!(
                "<rect x=\"{LABEL_WIDTH}\" y=\"{y:.1}\" width=\"{length:.1}\" \
                 height=\"{BAR_HEIGHT}\" fill=\"{colour}\"><title>{title}: {text}</title></rect>\
                 <text x=\"{:.1}\" y=\"{:.1}\">{text}</text>\n",
                LABEL_WIDTH + length + 6.0,
                y + BAR_HEIGHT - 3.5,
            );
        }
        end
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::results;

    #[test]
    fn longest_bar_fills_its_panel() {
        let results = results(&[
            (1, "put-64", "pygmy", 2_000.0),
            (1, "put-64", "etcd", 1_000.0),
            (1, "get-64", "pygmy", 30_000.0),
        ]);
        let svg = CHARTS[0].draw(&results).unwrap();
        let length_max = WIDTH - LABEL_WIDTH - VALUE_WIDTH;
        assert_eq!(svg.matches(&format!("width=\"{length_max:.1}\"")).count(), 2, "{svg}");
        assert_eq!(svg.matches(&format!("width=\"{:.1}\"", length_max / 2.0)).count(), 1);
        assert!(svg.contains(">30,000<") && svg.contains(">etcd<"), "{svg}");
        assert!(!svg.contains("PostgreSQL") && !svg.contains("stale"), "{svg}");
        assert!(CHARTS[2].draw(&results).is_none());
    }

    #[test]
    fn chart_of_sales_names_strongest_peer() {
        let results = results(&[
            (1, "channel-64", "pygmy", 2_000.0),
            (1, "channel-64", "postgres", 1_000.0),
            (1, "channel-64", "valkey", 2_500.0),
            (1, "checkout-64", "pygmy", 2_000.0),
        ]);
        let svg = CHARTS.iter().find(|chart| chart.file == SALES).unwrap().draw(&results).unwrap();
        assert!(svg.contains(">Pygmy is 0.8x the strongest peer, Valkey<"), "{svg}");
        assert_eq!(svg.matches("strongest").count(), 1, "{svg}");
        assert!(svg.contains(">PostgreSQL<"), "{svg}");
    }
}
