//! Converts amounts of money between integers of the minor unit and text.
//!
//! `decimals` are those of the currency: 1250 is `1250` with 0, `12.50` with 2 and `1.250` with 3.

use pygmy_client::api::AMOUNT_MAX;

/// The mark before the decimals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecimalMark {
    Point,
    Comma,
}

impl DecimalMark {
    /// The names in the interface.
    pub const NAMES: [&str; 2] = ["point", "comma"];

    /// The mark with this name in the interface.
    pub fn parse(name: &str) -> Option<Self> {
        match name {
            "point" => Some(Self::Point),
            "comma" => Some(Self::Comma),
            _ => None,
        }
    }

    pub(super) fn of(mark: char) -> Self {
        if mark == ',' { Self::Comma } else { Self::Point }
    }

    /// The mark itself.
    pub(super) fn as_char(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }

    pub(super) fn other(self) -> Self {
        match self {
            Self::Point => Self::Comma,
            Self::Comma => Self::Point,
        }
    }
}

/// The decimals of amounts for which the API names none.
pub const DECIMALS_DEFAULT: u8 = 2;
/// The decimals that a currency can have, the most frequent first.
pub const DECIMALS: [u8; 3] = [DECIMALS_DEFAULT, 0, 3];

/// Formats an amount with a decimal point: 1999 becomes `19.99`.
pub fn format(amount: u64, decimals: u8) -> String {
    format_signed(amount.into(), decimals, DecimalMark::Point)
}

/// Formats an amount as spreadsheets read it: -1999 becomes `-19.99` or `-19,99`.
pub fn format_signed(amount: i128, decimals: u8, mark: DecimalMark) -> String {
    let places = usize::from(decimals);
    let sign = if amount < 0 { "-" } else { "" };
    let mut text = format!("{sign}{:0width$}", amount.unsigned_abs(), width = places + 1);
    if places > 0 {
        text.insert(text.len() - places, mark.as_char());
    }
    text
}

/// Parses `20`, `19.9` or `19.99`. More decimals than the currency has are an error, not rounded.
pub fn parse(text: &str, decimals: u8) -> Result<u64, String> {
    let places = usize::from(decimals);
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !text.splitn(2, '.').all(is_digits) || part.len() > places {
        return Err(format!("write the amount like {}", format(1999, decimals)));
    }
    limited(format!("{whole}{part:0<places$}").parse().unwrap_or(u64::MAX), decimals)
}

/// Refuses an amount above the limit of the API.
pub(super) fn limited(amount: u64, decimals: u8) -> Result<u64, String> {
    match amount <= AMOUNT_MAX {
        true => Ok(amount),
        false => Err(format!("an amount is at most {}", format(AMOUNT_MAX, decimals))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_parsed_exactly() {
        for (text, expected) in [
            ("0", Some(0)),
            ("20", Some(2000)),
            ("19.9", Some(1990)),
            ("19.99", Some(1999)),
            ("0.05", Some(5)),
            ("10000000000", Some(AMOUNT_MAX)),
            ("10000000000.01", None),
            ("99999999999999999999", None),
            ("19.999", None),
            ("19.", None),
            (".99", None),
            ("-1", None),
            ("+1", None),
            ("1e3", None),
            ("19,99", None),
            ("", None),
        ] {
            assert_eq!(parse(text, 2).ok(), expected, "{text:?}");
            if let Some(amount) = expected {
                assert_eq!(
                    parse(&format(amount, 2), 2),
                    Ok(amount),
                    "{text:?} formatted and parsed"
                );
            }
        }
    }

    #[test]
    fn amounts_follow_decimals() {
        for (text, decimals, amount) in [("1200", 0, 1200), ("1.250", 3, 1250), ("0.005", 3, 5)] {
            assert_eq!(parse(text, decimals), Ok(amount));
            assert_eq!(format(amount, decimals), text);
        }
        assert_eq!(parse("1.200", 0), Err("write the amount like 1999".to_owned()));
        assert_eq!(parse("1.2505", 3), Err("write the amount like 1.999".to_owned()));
    }

    #[test]
    fn signed_amounts_keep_sign_and_digits() {
        let shown = DECIMALS.map(|decimals| format_signed(-5, decimals, DecimalMark::Comma));
        assert_eq!(shown, ["-0,05", "-5", "-0,005"]);
        assert_eq!(format_signed(i128::MIN, 0, DecimalMark::Point), i128::MIN.to_string());
    }
}
