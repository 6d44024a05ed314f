//! Dates and times as programs and spreadsheets write them.
//!
//! `1/12/2010` has two values. Other dates of the file decide, or the user does.

use jiff::{
    SignedDuration, Timestamp,
    civil::{Date, DateTime, Time, date},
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

/// The months in English and in German.
const MONTHS: [&str; 12] = [
    "january januar",
    "february februar",
    "march märz mrz",
    "april",
    "may mai",
    "june juni",
    "july juli",
    "august",
    "september",
    "october oktober",
    "november",
    "december dezember",
];
/// A spreadsheet counts days from this one.
const DAY_ZERO: Date = date(1899, 12, 30);
/// The counts that are taken for dates: from 1980 to 2099.
const SERIAL_DAYS: std::ops::Range<f64> = 29_221.0..73_051.0;

/// A date as it is written.
struct Written<'a> {
    numbers: [i16; 3],
    /// `None`: the numbers are year, month and day.
    separator: Option<char>,
    rest: &'a str,
}

impl<'a> Written<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        Self::in_digits(text).or_else(|| Self::with_month_name(text))
    }

    /// `4 Mar 2025`, `04-Mar-25`, `4. März 2025` or `March 4, 2025`.
    fn with_month_name(text: &'a str) -> Option<Self> {
        const MARKS: [char; 5] = [' ', '-', '/', '.', ','];
        let mut rest = text;
        let [first, second, year] = [(); 3].map(|()| {
            let (word, after) = rest.split_once(MARKS).unwrap_or((rest, ""));
            rest = after.trim_start_matches([' ', ',']);
            word
        });
        let month = |word: &str| {
            let word = Some(word.to_lowercase()).filter(|word| word.len() >= 3)?;
            let is_named = |names: &str| names.split(' ').any(|name| name.starts_with(&word));
            (1..).zip(MONTHS).find(|(_, names)| is_named(names)).map(|(number, _)| number)
        };
        let (month, day) = month(second).zip(Some(first)).or(month(first).zip(Some(second)))?;
        let (day, year) = if day.len() == 4 { (year, day) } else { (day, year) };
        let year = match (year.len(), year.parse().ok()?) {
            (4, year) => year,
            (2, year) => with_century(year),
            _ => return None,
        };
        Some(Self { numbers: [year, month, day.parse().ok()?], separator: None, rest })
    }

    fn in_digits(text: &'a str) -> Option<Self> {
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
                numbers[2] = with_century(numbers[2]);
                Some(separator)
            }
            _ => return None,
        };
        Some(Self { numbers, separator, rest: rest.trim() })
    }
}

fn with_century(year: i16) -> i16 {
    year + if year < 70 { 2000 } else { 1900 }
}

/// A count of days as a spreadsheet writes it, such as `45720.75`, to the second.
fn serial(text: &str, range: std::ops::Range<f64>) -> Option<DateTime> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || b".,".contains(&byte));
    let days: f64 = is_plain.then(|| text.replace(',', "."))?.parse().ok()?;
    let duration = SignedDuration::try_from_secs_f64((days * 86_400.0).round()).ok()?;
    DateTime::from(DAY_ZERO).checked_add(duration).ok().filter(|_| range.contains(&days))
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

/// Parses a date with an optional time, which `clock` replaces if it is midnight. Also returns
/// whether it was read in `zone`, because it has no offset.
pub(super) fn parse(
    text: &str,
    clock: Option<&str>,
    order: DateOrder,
    zone: &TimeZone,
) -> Option<(Timestamp, bool)> {
    let (mut local, mut offset) =
        written(text, order).or_else(|| Some((serial(text, SERIAL_DAYS)?, None)))?;
    if let Some((time, own)) = clock.and_then(time_of_day)
        && local.time() == Time::midnight()
    {
        (local, offset) = (local.date().to_datetime(time), own.or(offset));
    }
    match offset {
        Some(offset) => offset.to_timestamp(local).ok().map(|time| (time, false)),
        None => zone.to_timestamp(local).ok().map(|time| (time, true)),
    }
}

/// The value of a column with the time of day. A workbook has a date before it.
pub(super) fn time_of_day(text: &str) -> Option<(Time, Option<Offset>)> {
    clock(text)
        .or_else(|| clock(Written::parse(text)?.rest))
        .or_else(|| Some((serial(text, 0.0..1.0)?.time(), None)))
}

fn written(text: &str, order: DateOrder) -> Option<(DateTime, Option<Offset>)> {
    let written = Written::parse(text)?;
    let [year, month, day] = match (written.separator, order, written.numbers) {
        (None, _, numbers) => numbers,
        (_, DateOrder::DayFirst, [day, month, year])
        | (_, DateOrder::MonthFirst, [month, day, year]) => [year, month, day],
    };
    let date = Date::new(year, month.try_into().ok()?, day.try_into().ok()?).ok()?;
    clock(written.rest).map(|(time, offset)| (date.to_datetime(time), offset))
}

/// Parses `9:30`, `9:30 AM` or `09:30:00+01:00`. An empty text is midnight.
fn clock(text: &str) -> Option<(Time, Option<Offset>)> {
    let end = text.find(|c: char| !c.is_ascii_digit() && !matches!(c, ':' | '.'));
    let (clock, suffix) = text.split_at(end.unwrap_or(text.len()));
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
    Some((time, offset))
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
        let read = |text, order| parse(text, None, order, &zone).map(|(time, _)| time.to_string());
        for (text, expected) in [
            ("2010-12-01", "2010-11-30T23:00:00Z"),
            ("2010-12-01 08:26:00.000", "2010-12-01T07:26:00Z"),
            ("2010/7/1 8:26", "2010-07-01T06:26:00Z"),
            ("2010-12-01T08:26:00.5Z", "2010-12-01T08:26:00.5Z"),
            ("2010-12-01 08:26:00 -0500", "2010-12-01T13:26:00Z"),
            ("2010-12-01T08:26:00+05:30", "2010-12-01T02:56:00Z"),
            ("1.12.2010 08:26", "2010-12-01T07:26:00Z"),
            ("1/12/10 12:05 AM", "2010-11-30T23:05:00Z"),
            ("4 Mar 2025", "2025-03-03T23:00:00Z"),
            ("04-OCT-25 9:30", "2025-10-04T07:30:00Z"),
            ("4. März 2025, 09:30", "2025-03-04T08:30:00Z"),
            ("Sept 4, 2025 9:30 PM", "2025-09-04T19:30:00Z"),
            ("40513", "2010-11-30T23:00:00Z"),
            ("40513,35138888889", "2010-12-01T07:26:00Z"),
            ("1/12/96 1:05:09 pm", "1996-12-01T12:05:09Z"),
        ] {
            assert_eq!(read(text, DateOrder::DayFirst).as_deref(), Some(expected), "{text}");
        }
        assert_eq!(
            read("12/1/2010", DateOrder::MonthFirst),
            read("2010-12-01", DateOrder::DayFirst)
        );
        for text in [
            "",
            "2010",
            "4.05E+04",
            "4 Ma 2025",
            "2010-02-30",
            "10-12-01",
            "2010-12-01 8",
            "2010-12-01 8:26 EST",
        ] {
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
