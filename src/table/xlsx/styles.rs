//! What the number formats of a workbook say about the values of its cells.

use std::collections::HashMap;

use super::{
    memory::{Blocks, Budget, ENTRY_BYTES},
    xml::{Token, Xml},
};
use crate::Refusal;

#[derive(Default)]
pub(super) struct Styles {
    /// For each style of a cell, whether it shows numbers as dates or times.
    dates: Blocks<bool>,
    /// The most digits of a format that fills numbers with zeros, as in `00042`.
    pub(super) padded_digits: usize,
}

impl Styles {
    pub(super) fn read(mut xml: Xml<'_>, kept: &mut Budget) -> Result<Self, Refusal> {
        let mut styles = Self::default();
        // For each format that the workbook defines, whether it is one of dates.
        let mut custom = HashMap::new();
        let mut is_of_cells = false;
        loop {
            match xml.next()? {
                Token::Start(format) if format.name() == b"numFmt" => {
                    let Some(code) = format.attribute(b"formatCode")? else { continue };
                    styles.padded_digits = styles.padded_digits.max(padded_digits(&code));
                    let id = format.attribute(b"numFmtId")?.unwrap_or_default().into_owned();
                    kept.spend(ENTRY_BYTES + id.len())?;
                    custom.insert(id, is_date_format(&code));
                }
                Token::Start(list) if list.name() == b"cellXfs" => is_of_cells = true,
                Token::Start(style) if is_of_cells && style.name() == b"xf" => {
                    let is_date = style.attribute(b"numFmtId")?.is_some_and(|id| {
                        let is_built_in = || matches!(id.parse(), Ok(14..=22 | 45..=47_u8));
                        custom.get(&*id).copied().unwrap_or_else(is_built_in)
                    });
                    styles.dates.push(is_date, kept)?;
                }
                token if token.ends(b"cellXfs") => is_of_cells = false,
                token if token.ends(b"styleSheet") => return Ok(styles),
                _ => {}
            }
        }
    }

    /// Whether the style with this number shows numbers as dates or times.
    pub(super) fn is_date(&self, style: usize) -> bool {
        self.dates.get(style).unwrap_or(false)
    }
}

/// The digits of a format that consists of several zeros, and otherwise 0.
fn padded_digits(code: &str) -> usize {
    let positive = code.split(';').next().unwrap_or_default();
    let is_padded = positive.len() > 1 && positive.bytes().all(|byte| byte == b'0');
    if is_padded { positive.len() } else { 0 }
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
