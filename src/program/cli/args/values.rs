//! Parsers of the values that several subcommands take: entries, settings, encodings and times.

use jiff::Timestamp;
use pygmy_rest::timestamp;
use pygmy_table::Encoding;

/// What a report of sales can be grouped by.
pub(super) const GROUPINGS: [&str; 4] = ["item", "channel", "location", "day"];

/// Parses `colour=red`.
pub(super) fn parse_entry(text: &str) -> Result<(String, String), String> {
    match parse_entry_change(text)? {
        (key, Some(value)) => Ok((key, value)),
        (_, None) => Err("write it like colour=red".into()),
    }
}

/// Parses `colour=red`, or `colour` without a value.
pub(super) fn parse_entry_change(text: &str) -> Result<(String, Option<String>), String> {
    let (key, value) = match text.split_once('=') {
        Some((key, value)) => (key, Some(value.to_owned())),
        None => (text, None),
    };
    match key {
        "" => Err("the key is missing; write it like colour=red".into()),
        key => Ok((key.to_owned(), value)),
    }
}

pub(super) fn parse_setting(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if key.contains('.') => Ok((key.trim().into(), value.into())),
        _ => Err("write it like section.key=value".into()),
    }
}

pub(super) fn parse_encoding(name: &str) -> Result<&'static Encoding, String> {
    pygmy_table::encoding(name).ok_or_else(|| "write it like windows-1252 or macintosh".into())
}

/// The names of days, each at the number of days by which it is before today.
pub(in crate::cli) const DAYS_AGO: [&str; 2] = ["today", "yesterday"];

/// Like [`parse_time`]. A date stays one, because its first moment depends on the time zone. So
/// do the names of days.
pub(super) fn parse_local_time(text: &str) -> Result<String, String> {
    if DAYS_AGO.contains(&text) {
        return Ok(text.into());
    }
    parse_time(text).map(|time| if text.len() == "2025-01-31".len() { text.into() } else { time })
}

/// Parses a time or a date, and formats it for the REST interface.
fn parse_time(text: &str) -> Result<String, String> {
    match timestamp::parse(text) {
        Some(time) => Ok(time.to_string()),
        None => Err("write it like 2025-01-31T09:30:00Z or 2025-01-31".into()),
    }
}

pub(super) fn parse_timestamp(text: &str) -> Result<Timestamp, String> {
    parse_time(text)?.parse().map_err(|error: jiff::Error| error.to_string())
}
