//! Numbers and amounts as people and spreadsheets write them: `1234.5`, `1.234,50 €`, `1'234.50`,
//! `1.2345E+03`.
//!
//! A number has one value or is refused. `1.234` has two: the mark can group thousands or begin the
//! decimals. The other numbers of the file decide, see [`DecimalMarks`].

use std::{borrow::Cow, ops::RangeInclusive};

use crate::{
    amount::{DecimalMark, limited},
    currency,
};

/// Marks that replace the decimals of a whole amount, as in `12,-`.
const NO_DECIMALS: [&str; 6] = [",-", ".-", ",–", ".–", ",—", ".—"];
/// The longest text that is read as a number.
const NUMBER_CHARS_MAX: usize = 60;

/// Which marks before decimals the numbers of a file show for certain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct DecimalMarks {
    has_point: bool,
    has_comma: bool,
}

impl DecimalMarks {
    /// Notes what a number shows. `places`: the decimals that the numbers of its column have.
    pub(super) fn note(&mut self, text: &str, places: u8) {
        let Ok(written) = Written::parse(text) else { return };
        let shown = match written.marks() {
            Marks::Decimal(mark) => Some(mark),
            Marks::Thousands(mark) => Some(mark.other()),
            // The decimals of a whole number can only be zeros.
            Marks::Either(mark) if places == 0 && !written.number.ends_with("000") => {
                Some(mark.other())
            }
            // The usual form of an amount with three decimals. A comma shows nothing, because
            // `1,250` is also the usual form of a whole amount.
            Marks::Either(DecimalMark::Point) if places == 3 => Some(DecimalMark::Point),
            Marks::Either(_) | Marks::None => None,
        };
        match shown {
            Some(DecimalMark::Point) => self.has_point = true,
            Some(DecimalMark::Comma) => self.has_comma = true,
            None => {}
        }
    }

    /// The mark of the whole file, if all numbers agree.
    pub(super) fn decided(self) -> Option<DecimalMark> {
        match (self.has_point, self.has_comma) {
            (true, false) => Some(DecimalMark::Point),
            (false, true) => Some(DecimalMark::Comma),
            (true, true) | (false, false) => None,
        }
    }
}

/// The roles of the points and commas in a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Marks {
    None,
    /// This mark begins the decimals.
    Decimal(DecimalMark),
    /// This mark groups thousands, and there are no decimals.
    Thousands(DecimalMark),
    /// One mark before three digits: both is possible.
    Either(DecimalMark),
}

/// A number as it is written, without its currency.
struct Written<'a> {
    /// Digits and marks.
    number: Cow<'a, str>,
    /// The power of ten behind `E`.
    exponent: Option<u32>,
    has_currency: bool,
}

impl<'a> Written<'a> {
    fn parse(text: &'a str) -> Result<Self, String> {
        let invalid = || format!("{text:?} is not a number");
        if text.chars().count() > NUMBER_CHARS_MAX {
            return Err("is too long for a number".to_owned());
        }
        let plain = to_ascii(text);
        let (number, has_currency) = without_currency(plain);
        let (number, exponent) = match number.split_once(['e', 'E']) {
            None => (number, None),
            Some((mantissa, power)) if power.starts_with('-') => {
                (below_one(mantissa, &power[1..]).ok_or_else(invalid)?.into(), Some(0))
            }
            Some((mantissa, power)) => {
                let power = power.strip_prefix('+').unwrap_or(power).parse::<u32>().ok();
                let power = power.filter(|power| *power <= 18).ok_or_else(invalid)?;
                (mantissa.to_owned().into(), Some(power))
            }
        };
        let is_digit_or_mark = |c: char| c.is_ascii_digit() || matches!(c, '.' | ',' | ' ' | '\'');
        let has_digit = number.contains(|c: char| c.is_ascii_digit());
        match has_digit && number.chars().all(is_digit_or_mark) {
            true => Ok(Self { number, exponent, has_currency }),
            false => Err(invalid()),
        }
    }

    fn marks(&self) -> Marks {
        let count = |mark: char| self.number.matches(mark).count();
        let last = self.number.rfind(['.', ',']);
        let Some((at, mark)) = last.and_then(|at| Some((at, self.number[at..].chars().next()?)))
        else {
            return Marks::None;
        };
        let mark = DecimalMark::of(mark);
        match (count('.'), count(',')) {
            (1, 0) | (0, 1) => {}
            (_, 0) | (0, _) => return Marks::Thousands(mark),
            _ => return Marks::Decimal(mark),
        }
        let (before, after) = (&self.number[..at], &self.number[at + 1..]);
        let groups_thousands = after.len() == 3
            && (1..=3).contains(&before.len())
            && before.bytes().all(|byte| byte.is_ascii_digit())
            && !before.starts_with('0')
            && self.exponent.is_none();
        if groups_thousands { Marks::Either(mark) } else { Marks::Decimal(mark) }
    }

    /// The digits before and after the decimal mark.
    fn parts(&self, decimal: Option<DecimalMark>) -> Result<(String, &str), String> {
        let number = &*self.number;
        let decimal = match (self.marks(), decimal) {
            (Marks::None | Marks::Thousands(_), _) => None,
            (Marks::Decimal(mark), _) => Some(mark),
            (Marks::Either(mark), Some(decimal)) => Some(mark).filter(|mark| *mark == decimal),
            (Marks::Either(_), None) => {
                return Err(format!(
                    "{number:?} can mean {} or {}, and the other numbers do not show which; set \
                     decimal to point or comma",
                    number.replace(['.', ','], ""),
                    number.replace(',', "."),
                ));
            }
        };
        let (whole, part) = match decimal.and_then(|_| number.rfind(['.', ','])) {
            Some(at) => (&number[..at], &number[at + 1..]),
            None => (number, ""),
        };
        let mut groups = whole.split(['.', ',', ' ', '\'']);
        let first = groups.next().unwrap_or_default();
        let mut digits = first.to_owned();
        let mut is_valid = part.bytes().all(|byte| byte.is_ascii_digit());
        // The mark before the decimals cannot group thousands, too.
        is_valid &= decimal.is_none_or(|mark| !whole.contains(mark.as_char()));
        for group in groups {
            is_valid &= (1..=3).contains(&first.len()) && group.len() == 3;
            digits += group;
        }
        match is_valid && !(digits.is_empty() && part.is_empty()) {
            true => Ok((digits, part)),
            false => Err(format!("{number:?} is not a number: its groups are not thousands")),
        }
    }
}

/// The digits of a number with a negative exponent: `5.0` and `01` give `0.50`.
fn below_one(mantissa: &str, power: &str) -> Option<String> {
    let zeros = power.parse::<usize>().ok().filter(|power| (1..=18).contains(power))? - 1;
    let (first, rest) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let mark = if mantissa.contains(',') { ',' } else { '.' };
    (first.len() == 1).then(|| format!("0{mark}{}{first}{rest}", "0".repeat(zeros)))
}

/// Full-width characters and the various spaces and apostrophes as ASCII.
fn to_ascii(text: &str) -> Cow<'_, str> {
    let text = text.trim();
    if text.is_ascii() {
        return text.into();
    }
    let ascii = |c: char| match c {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(c as u32 - 0xfee0).unwrap_or(c),
        '\u{a0}' | '\u{202f}' | '\u{2009}' => ' ',
        '’' => '\'',
        _ => c,
    };
    text.chars().map(ascii).collect::<String>().into()
}

/// Removes a currency before or after the number.
fn without_currency(text: Cow<'_, str>) -> (Cow<'_, str>, bool) {
    if is_bare(&text) {
        return (text, false);
    }
    let rest = currency::split_amount(&text).map_or(&*text, |(number, _)| number);
    let rest = NO_DECIMALS.iter().find_map(|mark| rest.strip_suffix(mark)).unwrap_or(rest);
    (rest.trim().to_owned().into(), rest.len() < text.len())
}

/// Whether nothing stands before or after a number.
fn is_bare(text: &str) -> bool {
    let is_number = |c: char| c.is_ascii_digit() || matches!(c, '.' | ',');
    text.starts_with(is_number) && text.ends_with(|c: char| c.is_ascii_digit())
}

/// The codes that the currency before or after an amount can mean.
pub(super) fn currency(text: &str) -> Option<&'static str> {
    let has_currency = !is_bare(text) && Written::parse(text).is_ok();
    has_currency.then(|| Some(currency::split_amount(&to_ascii(text))?.1))?
}

/// Whether a text looks like an amount rather than like a whole number: it has a currency, or a
/// mark between its digits.
pub(super) fn is_amount(text: &str) -> bool {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit());
    !is_plain
        && Written::parse(text).is_ok_and(|written| {
            let has_decimals = written.exponent.is_some()
                && written
                    .parts(None)
                    .is_ok_and(|(_, part)| significant(part).len() > exponent(&written));
            has_decimals
                || written.has_currency
                || (written.exponent.is_none() && written.number.contains(['.', ',', ' ', '\'']))
        })
}

/// Whether a number has two values as long as its decimal mark is unknown, as `1.234`.
pub(super) fn is_ambiguous(text: &str) -> bool {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit());
    !is_plain
        && Written::parse(text).is_ok_and(|written| matches!(written.marks(), Marks::Either(_)))
}

/// Why a text with a minus sign is refused, if the rest of it is a number.
pub(super) fn below_zero(text: &str) -> Option<String> {
    let rest = text.trim().strip_prefix(['-', '\u{2212}'])?;
    Written::parse(rest).is_ok().then(|| format!("{text:?} is less than 0"))
}

fn exponent(written: &Written<'_>) -> usize {
    written.exponent.unwrap_or(0) as usize
}

/// Decimals without the zeros at their end.
fn significant(part: &str) -> &str {
    part.trim_end_matches('0')
}

/// The value of a number, times ten to the power of the most `places`.
///
/// A spreadsheet shows long numbers as `1.23E+12` and stores only that in a CSV file. Such a number
/// is read only if it has all its digits, up to the least `places`.
fn scaled(
    written: &Written<'_>,
    decimal: Option<DecimalMark>,
    places: RangeInclusive<u8>,
) -> Result<u64, String> {
    let [needed, places] = [*places.start(), *places.end()].map(usize::from);
    let (whole, part) = written.parts(decimal)?;
    let power = exponent(written);
    if written.exponent.is_some() && part.len() < power + needed {
        return Err(format!(
            "a spreadsheet has shortened the number to \"{}E+{power:02}\", so its last digits are \
             lost; format the column as text or as a number without exponent, and save again",
            written.number,
        ));
    }
    let part = significant(part);
    if part.len() > power + places {
        return Err(match places {
            0 => format!("{:?} is not a whole number", written.number),
            _ => format!(
                "{:?} has more than {places} decimal places; round it, in a spreadsheet with the \
                 function ROUND",
                written.number
            ),
        });
    }
    let digits = format!("{whole}{part:0<width$}", width = power + places);
    digits.parse().map_err(|_| format!("{:?} is too large", written.number))
}

/// Whether a spreadsheet has written a long number of digits with an exponent, as in `4.00638E+12`.
pub(super) fn is_shortened(text: &str) -> bool {
    text.contains("E+") && Written::parse(text).is_ok_and(|written| written.exponent.is_some())
}

/// Parses an amount of money to the minor unit of a currency with these decimals.
pub(super) fn amount(
    text: &str,
    decimal: Option<DecimalMark>,
    decimals: u8,
) -> Result<u64, String> {
    let written = Written::parse(text).map_err(|error| below_zero(text).unwrap_or(error))?;
    limited(scaled(&written, decimal, decimals..=decimals)?, decimals)
}

/// Parses a number or an amount, times ten to the power of the most `places`.
pub(super) fn fixed(
    text: &str,
    decimal: Option<DecimalMark>,
    places: RangeInclusive<u8>,
) -> Result<u64, String> {
    scaled(&Written::parse(text)?, decimal, places)
}

/// Parses a number that may have a sign.
pub(super) fn signed(
    text: &str,
    unsigned: impl Fn(&str) -> Result<u64, String>,
) -> Result<i128, String> {
    match text.trim().strip_prefix(['-', '\u{2212}']) {
        Some(rest) => unsigned(rest).map(|number| -i128::from(number)),
        None => unsigned(text).map(i128::from),
    }
}

/// Parses a whole number.
pub(super) fn whole(text: &str, decimal: Option<DecimalMark>) -> Result<u64, String> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().map_err(|_| format!("{text:?} is too large"));
    }
    match Written::parse(text) {
        Ok(written) if !written.has_currency => scaled(&written, decimal, 0..=0),
        Ok(_) | Err(_) => {
            Err(below_zero(text).unwrap_or_else(|| format!("{text:?} is not a whole number")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POINT: Option<DecimalMark> = Some(DecimalMark::Point);
    const COMMA: Option<DecimalMark> = Some(DecimalMark::Comma);

    #[test]
    fn certain_amounts_are_read_exactly() {
        for (text, cents) in [
            ("20", 2000),
            ("19.9", 1990),
            ("19,99", 1999),
            (".5", 50),
            ("12.5000", 1250),
            ("0,500", 50),
            ("1.234,50", 123_450),
            ("1,234.50", 123_450),
            ("1.234.567", 123_456_700),
            ("1 234,5", 123_450),
            ("1\u{a0}234,50 €", 123_450),
            ("CHF 1'234.50", 123_450),
            ("$24.99", 2499),
            ("24,99 EUR", 2499),
            ("€ 12,-", 1200),
            ("２４．９９", 2499),
            ("2.499E+01", 2499),
            ("9.99E+00", 999),
        ] {
            for decimal in [None, POINT, COMMA] {
                assert_eq!(amount(text, decimal, 2), Ok(cents), "{text:?} {decimal:?}");
            }
        }
    }

    #[test]
    fn mark_before_three_digits_needs_decision() {
        let error = amount("1.234", None, 2).unwrap_err();
        assert!(error.contains("1234 or 1.234"), "{error}");
        assert_eq!(amount("1.234", COMMA, 2), Ok(123_400));
        assert!(amount("1.234", POINT, 2).unwrap_err().contains("2 decimal places"));
        assert_eq!(amount("1,500", COMMA, 2), Ok(150));
        assert_eq!((whole("1.000", COMMA), whole("1.000", POINT)), (Ok(1000), Ok(1)));
        assert!(whole("1,000", None).unwrap_err().contains("can mean"));
    }

    #[test]
    fn unclear_numbers_are_refused_with_cause() {
        for (text, cause) in [
            ("", "not a number"),
            ("-1", "less than 0"),
            ("--1", "not a number"),
            ("about 5", "not a number"),
            ("#DIV/0!", "not a number"),
            ("NaN", "not a number"),
            ("1.2345,6.7", "not thousands"),
            ("12,34,56", "not thousands"),
            ("2.50E+01", "shortened"),
            ("99999999999999999999", "too large"),
            ("10000000000.01", "at most"),
            ("19.999.5", "not thousands"),
            ("12345.678", "2 decimal places"),
        ] {
            let error = amount(text, None, 2).unwrap_err();
            assert!(error.contains(cause), "{text:?}: {error}");
        }
        for (text, cause) in [
            ("4.01E+12", "shortened"),
            ("1.5", "not a whole number"),
            ("5 €", "not a whole number"),
            ("-3", "less than 0"),
            ("A-3", "not a whole number"),
            ("x", "\"x\" is not a whole number"),
        ] {
            let error = whole(text, None).unwrap_err();
            assert!(error.contains(cause), "{text:?}: {error}");
        }
        assert_eq!(whole("4.006381333931E+12", None), Ok(4_006_381_333_931));
        assert_eq!((whole("00101", None), whole("101.0", None)), (Ok(101), Ok(101)));
    }

    #[test]
    fn marks_of_file_are_decided_by_all_numbers() {
        let decided = |numbers: &[&str], places| {
            let mut marks = DecimalMarks::default();
            numbers.iter().for_each(|number| marks.note(number, places));
            marks.decided()
        };
        assert_eq!(decided(&["1.234", "12,50"], 2), COMMA);
        assert_eq!(decided(&["1.234", "12.5"], 2), POINT);
        assert_eq!(decided(&["1.234", "5"], 2), None);
        assert_eq!(decided(&["12,50", "12.50"], 2), None);
        assert_eq!(decided(&["1.234.567"], 2), COMMA);
        assert_eq!(decided(&["2,499"], 0), POINT);
        assert_eq!(decided(&["2,000"], 0), None);
    }

    #[test]
    fn amounts_are_told_from_whole_numbers() {
        for text in ["12.50", "9,00", "1.250", "$20", "2.499E+01", "1 250"] {
            assert!(is_amount(text), "{text}");
        }
        for text in ["20", "x", "", "-1", "2.499E+03", "1.23E+12"] {
            assert!(!is_amount(text), "{text}");
        }
        assert!(is_ambiguous("1.234") && is_ambiguous("1,234 €") && !is_ambiguous("1.234,50"));
        assert!(is_shortened("4.00638E+12") && !is_shortened("E+12") && !is_shortened("A-1E5"));
    }
}
