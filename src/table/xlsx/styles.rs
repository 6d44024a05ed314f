//! What the number formats of a workbook say about the values of its cells.

use std::collections::HashMap;

use super::{
    memory::{Blocks, Budget, ENTRY_BYTES},
    xml::{Token, Xml},
};
use crate::Refusal;

/// How a style shows numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    General,
    /// Only digits: at least `whole` ones, and exactly these decimals.
    Digits {
        whole: u8,
        decimals: u8,
    },
    /// As a date or a time.
    Date,
    /// With groups, a currency or other text.
    Other,
}

impl Format {
    fn of_code(code: &str) -> Self {
        let positive = code.split(';').next().unwrap_or_default();
        let (whole, decimals) = positive.split_once('.').unwrap_or((positive, ""));
        let zeros = |part: &str| {
            u8::try_from(part.len()).ok().filter(|_| part.bytes().all(|byte| byte == b'0'))
        };
        match (zeros(whole.trim_start_matches('#')), zeros(decimals)) {
            _ if positive.eq_ignore_ascii_case("general") || positive == "@" => Self::General,
            (Some(whole), Some(decimals)) => Self::Digits { whole, decimals },
            _ if is_date_format(code) => Self::Date,
            _ => Self::Other,
        }
    }

    /// A format that all workbooks have (ECMA-376, part 1, 18.8.30).
    fn built_in(id: &str) -> Self {
        match id.parse() {
            Ok(0 | 49_u8) | Err(_) => Self::General,
            Ok(1) => Self::of_code("0"),
            Ok(2) => Self::of_code("0.00"),
            Ok(14..=22 | 45..=47) => Self::Date,
            Ok(_) => Self::Other,
        }
    }

    /// Whether it shows a number as this text of it.
    pub(super) fn shows_as_it_is(self, number: &str) -> bool {
        let (before, after) = number.split_once('.').unwrap_or((number, ""));
        match self {
            Self::General => true,
            Self::Digits { whole, decimals } => {
                before.len() >= whole.into() && after.len() == usize::from(decimals)
            }
            Self::Date | Self::Other => false,
        }
    }
}

/// The format of each style of a cell.
#[derive(Default)]
pub(super) struct Styles(Blocks<Format>);

impl Styles {
    pub(super) fn read(mut xml: Xml<'_>, kept: &mut Budget) -> Result<Self, Refusal> {
        let mut styles = Self::default();
        // The formats that the workbook defines.
        let mut custom = HashMap::new();
        let mut is_of_cells = false;
        loop {
            match xml.next()? {
                Token::Start(format) if format.name() == "numFmt" => {
                    let Some(code) = format.attribute("formatCode")? else { continue };
                    let id = format.attribute("numFmtId")?.unwrap_or_default().into_owned();
                    kept.spend(ENTRY_BYTES + id.len())?;
                    custom.insert(id, Format::of_code(&code));
                }
                Token::Start(list) if list.name() == "cellXfs" => is_of_cells = true,
                Token::Start(style) if is_of_cells && style.name() == "xf" => {
                    let id = style.attribute("numFmtId")?.unwrap_or_default();
                    let format = custom.get(&*id).copied().unwrap_or_else(|| Format::built_in(&id));
                    styles.0.push(format, kept)?;
                }
                token if token.ends("cellXfs") => is_of_cells = false,
                token if token.ends("styleSheet") => return Ok(styles),
                _ => {}
            }
        }
    }

    /// The format of the style with this number.
    pub(super) fn format(&self, style: usize) -> Format {
        self.0.get(style).unwrap_or(Format::General)
    }
}

/// Whether the section for positive numbers of a format has a part of a date or a time.
fn is_date_format(code: &str) -> bool {
    let mut rest = code.chars().map(|c| c.to_ascii_lowercase());
    // After an `a`, only `AM/PM` and `A/P` count, because it may be the word `General`.
    let mut is_after_a = false;
    while let Some(c) = rest.next() {
        match c {
            ';' => return false,
            '_' | '\\' | '*' => _ = rest.next(),
            '"' => _ = rest.find(|c| *c == '"'),
            // A colour, a condition or a currency, or an elapsed time such as `[hh]`.
            '[' => {
                let mut inner = rest.by_ref().take_while(|c| *c != ']');
                let Some(first) = inner.next() else { continue };
                if inner.filter(|c| *c != first).count() == 0 && matches!(first, 'h' | 'm' | 's') {
                    return true;
                }
            }
            'p' | 'm' | '/' if is_after_a => return true,
            'd' | 'm' | 'h' | 'y' | 's' if !is_after_a => return true,
            'a' => is_after_a = true,
            _ => {}
        }
    }
    false
}
