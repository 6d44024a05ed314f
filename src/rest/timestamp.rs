//! Times in requests and arguments.

use jiff::{Timestamp, civil, fmt::temporal::Pieces, tz::TimeZone};

/// Parses a time like `2026-12-18T09:30:00Z`. A date like `2026-12-18` means its first moment in
/// UTC.
pub fn parse(text: &str) -> Option<Timestamp> {
    let text = match text.split_once('T') {
        // In a query, a plus sign means a space. Here it can only be that of an offset.
        Some((date, time)) => format!("{date}T{}", time.replace(' ', "+")),
        None if text.len() == "2026-12-18".len() => format!("{text}T00:00:00Z"),
        None => text.to_owned(),
    };
    text.parse().ok().or_else(|| end_of_calendar(&text))
}

/// Like [`parse`]. A date means its first moment in this zone.
pub(crate) fn parse_in(text: &str, zone: &TimeZone) -> Option<Timestamp> {
    let date = text.parse::<civil::Date>().ok().filter(|_| text.len() == "2026-12-18".len());
    let start = date.and_then(|date| date.to_zoned_datetime(zone.clone()).ok());
    start.map(|start| start.timestamp()).or_else(|| parse(text))
}

/// The latest time, for a text on the last two days of the year 9999. Programs use them for "no
/// end", and they are beyond the range of [`Timestamp`].
fn end_of_calendar(text: &str) -> Option<Timestamp> {
    let pieces = Pieces::parse(text).ok()?;
    let is_beyond = pieces.date() >= civil::date(9999, 12, 30);
    (is_beyond && pieces.to_numeric_offset().is_some()).then_some(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn date_is_its_first_moment() {
        assert_eq!(parse("2026-12-18"), parse("2026-12-18T00:00:00Z"));
        for offset in ["+01:00", " 01:00"] {
            assert_eq!(parse(&format!("2026-12-18T01:00:00{offset}")), parse("2026-12-18"));
        }
        assert!(parse("2026-12-18").is_some());
        for text in ["9999-12-31", "9999-12-31T23:59:59.999Z", "9999-12-30T23:00:00-05:00"] {
            assert_eq!(parse(text), Some(Timestamp::MAX), "{text}");
        }
        for text in
            ["", "2026-12", "2026-02-30", "yesterday", "2026-12-18T09:30:00", "9999-12-31T23:59:59"]
        {
            assert_eq!(parse(text), None, "{text:?}");
        }
    }
}
