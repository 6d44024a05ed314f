//! The strings of a workbook: the shared ones, which cells name by number, and those within cells.

use super::{
    memory::{Budget, Texts},
    unreadable,
    xml::{Token, Xml, append},
};
use crate::Refusal;

/// The shared strings. They are the first texts of the workbook, so they keep their numbers.
#[derive(Default)]
pub(super) struct SharedStrings {
    count: u32,
    /// The numbers of those that are too long to be kept, ascending.
    too_long: Vec<u32>,
}

impl SharedStrings {
    /// Adds the strings to `texts`, which is empty. Their declared number is not used.
    pub(super) fn read(
        mut xml: Xml<'_>,
        texts: &mut Texts,
        kept: &mut Budget,
    ) -> Result<Self, Refusal> {
        let mut strings = Self::default();
        loop {
            match xml.next()? {
                Token::Start(item) if item.name() == "si" => {
                    let text = read_string(&mut xml, "si")?;
                    let number = texts.push(text.as_deref().unwrap_or_default().trim(), kept)?;
                    strings.count = number + 1;
                    strings.too_long.extend(text.is_none().then_some(number));
                }
                token if token.ends("sst") => return Ok(strings),
                _ => {}
            }
        }
    }

    /// The number of the text that a cell names. `None`: it is too long.
    pub(super) fn find(&self, value: &str) -> Result<Option<u32>, Refusal> {
        let number = value.trim().parse().ok().filter(|number| *number < self.count);
        let number = number.ok_or_else(|| unreadable("the text of a cell is missing"))?;
        Ok(self.too_long.binary_search(&number).is_err().then_some(number))
    }
}

/// Reads a string up to the end of its element: all its runs, without the pronunciation. `None`: it
/// is too long.
pub(super) fn read_string(xml: &mut Xml<'_>, element: &str) -> Result<Option<String>, Refusal> {
    let mut string = Some(String::new());
    loop {
        match xml.next()? {
            Token::Start(run) if run.name() == "t" => {
                let keeps_spaces = run.attribute("space")?.is_some_and(|how| how == "preserve");
                let spaces: &[char] = if keeps_spaces { &[] } else { &[' ', '\t', '\r', '\n'] };
                let text = xml.text()?.map(|text| unescaped(text.trim_matches(spaces)));
                append(&mut string, text.as_deref());
            }
            Token::Start(other) if other.name() == "rPh" => xml.skip()?,
            token if token.ends(element) => return Ok(string),
            _ => {}
        }
    }
}

/// Replaces the escapes for characters that XML cannot hold, such as `_x000D_`.
fn unescaped(mut text: &str) -> String {
    const START: &str = "_x00";
    let mut plain = String::with_capacity(text.len());
    while let Some((before, after)) = text.split_once(START) {
        plain.push_str(before);
        let digits = after.get(..3).and_then(|code| code.strip_suffix('_'));
        match digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(code) => {
                plain.push(char::from(code));
                text = &after[3..];
            }
            None => {
                plain.push_str(START);
                text = after;
            }
        }
    }
    plain + text
}
