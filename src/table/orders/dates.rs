//! Dates and times as programs and spreadsheets write them.
//!
//! `1/12/2010` has two values. Other dates of the file decide, or the user does.

use jiff::{
    Timestamp,
    civil::{Date, Time},
    tz::{Offset, TimeZone},
};

/// The order of day and month in a date that ends with its year.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DateOrder {
    DayFirst,
    MonthFirst,
}

impl DateOrder {
    /// The names in the interface.
    pub const NAMES: [&str; 2] = ["day-first", "month-first"];

    pub fn parse(name: &str) -> Option<Self> {
        let position = Self::NAMES.iter().position(|own| *own == name)?;
        Some([Self::DayFirst, Self::MonthFirst][position])
    }
}

/// A date as it is written.
struct Written<'a> {
    numbers: [i16; 3],
    /// `None`: it begins with its year.
    separator: Option<char>,
    rest: &'a str,
}

impl<'a> Written<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (date, rest) = text.split_once([' ', 'T']).unwrap_or((text, ""));
        let separator = date.chars().find(|c| matches!(c, '-' | '/' | '.'))?;
        let parts: [&str; 3] = date.split(separator).collect::<Vec<_>>().try_into().ok()?;
        let number = |part: &str| part.parse().ok().filter(|_| !part.starts_with(['+', '-']));
        let mut numbers = [number(parts[0])?, number(parts[1])?, number(parts[2])?];
        let separator = match parts.map(str::len) {
            [4, ..] => None,
            [_, _, 4] => Some(separator),
            // With hyphens the year could come first, too.
            [_, _, 2] if separator != '-' => {
                numbers[2] += if numbers[2] < 70 { 2000 } else { 1900 };
                Some(separator)
            }
            _ => return None,
        };
        Some(Self { numbers, separator, rest: rest.trim() })
    }
}

/// What the dates of a file show about their order.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct DateSurvey {
    has_day_first: bool,
    has_month_first: bool,
    has_unclear: bool,
}

impl DateSurvey {
    pub(super) fn note(&mut self, text: &str) {
        match Written::parse(text) {
            Some(Written { separator: None, .. }) | None => {}
            Some(Written { numbers: [(13..), ..], .. }) => self.has_day_first = true,
            Some(Written { numbers: [_, (13..), _], .. }) => self.has_month_first = true,
            Some(Written { separator: Some('.'), .. }) => {}
            Some(Written { numbers: [one, other, _], .. }) => self.has_unclear |= one != other,
        }
    }

    /// `None` if it matters, and the dates do not show it.
    pub(super) fn decided(self) -> Option<DateOrder> {
        match (self.has_day_first, self.has_month_first) {
            (false, true) => Some(DateOrder::MonthFirst),
            (true, false) => Some(DateOrder::DayFirst),
            (false, false) if !self.has_unclear => Some(DateOrder::DayFirst),
            (false, false) | (true, true) => None,
        }
    }
}

/// Parses a date with an optional time. Also returns whether it was read in `zone`, because it has
/// no offset.
pub(super) fn parse(text: &str, order: DateOrder, zone: &TimeZone) -> Option<(Timestamp, bool)> {
    let written = Written::parse(text)?;
    let [year, month, day] = match (written.separator, order, written.numbers) {
        (None, _, numbers) => numbers,
        (_, DateOrder::DayFirst, [day, month, year])
        | (_, DateOrder::MonthFirst, [month, day, year]) => [year, month, day],
    };
    let date = Date::new(year, month.try_into().ok()?, day.try_into().ok()?).ok()?;
    let end = written.rest.find(|c: char| !c.is_ascii_digit() && !matches!(c, ':' | '.'));
    let (clock, suffix) = written.rest.split_at(end.unwrap_or(written.rest.len()));
    let mut time = match clock.find(':') {
        None if clock.is_empty() => Time::midnight(),
        None => return None,
        Some(hour_digits) => {
            format!("{}{clock}", "0".repeat(2 - hour_digits.min(2))).parse().ok()?
        }
    };
    let offset = match suffix.trim().to_ascii_uppercase().as_str() {
        "" => None,
        half @ ("AM" | "PM") if (1..=12).contains(&time.hour()) => {
            let hour = time.hour() % 12 + if half == "PM" { 12 } else { 0 };
            time = time.with().hour(hour).build().ok()?;
            None
        }
        "Z" | "UTC" | "GMT" => Some(Offset::UTC),
        other => Some(parse_offset(other)?),
    };
    let local = date.to_datetime(time);
    match offset {
        Some(offset) => offset.to_timestamp(local).ok().map(|time| (time, false)),
        None => zone.to_timestamp(local).ok().map(|time| (time, true)),
    }
}

/// Parses `+01:00`, `-0500` or `+01`.
fn parse_offset(text: &str) -> Option<Offset> {
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let digits = text.strip_prefix(['+', '-'])?.replace(':', "");
    let number: i32 = digits.parse::<u16>().ok()?.into();
    let (hours, minutes) = match digits.len() {
        2 => (number, 0),
        4 => (number / 100, number % 100),
        _ => return None,
    };
    Offset::from_seconds(sign * (hours * 60 + minutes) * 60).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_forms_are_read() {
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let read = |text, order| parse(text, order, &zone).map(|(time, _)| time.to_string());
        for (text, expected) in [
            ("2010-12-01", "2010-11-30T23:00:00Z"),
            ("2010-12-01 08:26:00.000", "2010-12-01T07:26:00Z"),
            ("2010/7/1 8:26", "2010-07-01T06:26:00Z"),
            ("2010-12-01T08:26:00.5Z", "2010-12-01T08:26:00.5Z"),
            ("2010-12-01 08:26:00 -0500", "2010-12-01T13:26:00Z"),
            ("2010-12-01T08:26:00+05:30", "2010-12-01T02:56:00Z"),
            ("1.12.2010 08:26", "2010-12-01T07:26:00Z"),
            ("1/12/10 12:05 AM", "2010-11-30T23:05:00Z"),
            ("1/12/96 1:05:09 pm", "1996-12-01T12:05:09Z"),
        ] {
            assert_eq!(read(text, DateOrder::DayFirst).as_deref(), Some(expected), "{text}");
        }
        assert_eq!(
            read("12/1/2010", DateOrder::MonthFirst),
            read("2010-12-01", DateOrder::DayFirst)
        );
        for text in ["", "40513", "2010-02-30", "10-12-01", "2010-12-01 8", "2010-12-01 8:26 EST"] {
            assert_eq!(read(text, DateOrder::DayFirst), None, "{text}");
        }
    }

    #[test]
    fn other_dates_decide_order() {
        let decided = |texts: &[&str]| {
            let mut survey = DateSurvey::default();
            texts.iter().for_each(|text| survey.note(text));
            survey.decided()
        };
        assert_eq!(decided(&["1/12/2010"]), None);
        assert_eq!(decided(&["1/12/2010", "1/13/2010"]), Some(DateOrder::MonthFirst));
        assert_eq!(decided(&["1/12/2010", "13/1/2010"]), Some(DateOrder::DayFirst));
        assert_eq!(decided(&["1/13/2010", "13/1/2010"]), None);
        assert_eq!(decided(&["1.12.2010", "2010-01-13"]), Some(DateOrder::DayFirst));
    }
}
