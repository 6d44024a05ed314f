//! Numbers as the tables and charts show them.

use crate::results::Summary;

/// The cells of one system in a row.
pub(crate) fn cells(summary: Option<Summary>, is_own: bool) -> String {
    let Some(summary) = summary else { return " | | |".into() };
    let millis = |micros: Option<f64>| {
        micros.map_or_else(|| "-".into(), |micros| format!("{:.1}", micros / 1e3))
    };
    let rate = grouped(summary.per_second);
    let rate = if is_own { format!("**{rate}**") } else { rate };
    let failed = if summary.errors > 0 { " (some failed)" } else { "" };
    format!(" {rate}{failed} | {} | {} |", millis(summary.p50_us), millis(summary.p99_us))
}

/// Rounds a number and groups its digits: 12345.6 becomes `12,346`.
pub(crate) fn grouped(number: f64) -> String {
    let digits = format!("{number:.0}");
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place) % 3 == 0 {
            text.push(',');
        }
        text.push(digit);
    }
    text
}
