//! The mark `'`, which keeps a spreadsheet from converting a text.

use crate::names::is_in;

/// The longest whole number that a spreadsheet shows without an exponent.
const SHOWN_DIGITS_MAX: usize = 11;
/// The texts that a spreadsheet takes for a truth value or an error, in lower case.
const CONSTANTS: &str = "true false wahr falsch vrai faux verdadero falso waar onwaar #n/a #name? \
                         #null! #num! #ref! #value! #div/0!";
/// The words of dates and times, in lower case. The first three letters of a month count, too.
const MONTHS: &str = "january february march april may june july august september october \
                      november december sept januar februar märz mrz mai juni juli oktober \
                      dezember am pm";

/// A text without the mark, or without the formula `="00123"` that serves as one.
pub(super) fn unmarked(text: &str) -> &str {
    let formula = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
    let marked = || text.strip_prefix('\'').filter(|rest| needs_mark(rest) || is_digits(rest));
    formula.filter(|inner| !inner.contains('"')).or_else(marked).unwrap_or(text)
}

/// Whether a spreadsheet takes a text for something else: for a formula, or for a value that it
/// writes in another form. Also whether the text looks like one that is marked.
pub(super) fn needs_mark(text: &str) -> bool {
    let bare = text.trim_start_matches('\'');
    bare.starts_with(['=', '+', '-', '@', '\t', '\r'])
        || (bare.len() < text.len() && is_digits(bare))
        || is_rewritten(bare)
        || is_converted(bare)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether a spreadsheet writes digits in another form, such as `00042`, `1.50`, `1-2` or `12E4`.
fn is_rewritten(text: &str) -> bool {
    let groups: Vec<&str> = text.split(['.', ',', '-', '/', ':', 'e', 'E']).collect();
    if !groups.iter().all(|group| is_digits(group)) {
        return false;
    }
    // Only the year of a date has more than two digits.
    let mut long = groups.iter().filter(|group| group.len() > 2);
    let is_date = long.next().is_none_or(|year| year.len() == 4) && long.next().is_none();
    match groups.len() {
        1 => text.len() > SHOWN_DIGITS_MAX || (text.len() > 1 && text.starts_with('0')),
        2 | 3 => is_date || text.contains(['.', ',', 'e', 'E']),
        _ => false,
    }
}

/// Whether a spreadsheet reads a value from a text with more than digits, such as `MAR-1`, `50%`,
/// `1e-3`, `$5`, `(5)`, `1 1/2`, `.5` or `TRUE`.
fn is_converted(text: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || " .,-+/:%$€£¥()".contains(c);
    if !text.contains(|c: char| c.is_ascii_digit()) || !text.chars().all(is_part) {
        return CONSTANTS.split(' ').any(|constant| constant.eq_ignore_ascii_case(text.trim()));
    }
    let text = text.to_lowercase();
    let is_month = |word: &str| {
        is_in(MONTHS, word)
            || word.chars().count() == 3 && MONTHS.split(' ').any(|month| month.starts_with(word))
    };
    // The exponent of a number, and the `T` between a date and a time.
    let is_infix =
        |word: &str| is_in("e t", word) && !text.starts_with(word) && !text.ends_with(word);
    let mut words = text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty());
    let is_decorated = text.contains(|c: char| c.is_alphabetic() || " %$€£¥(".contains(c))
        || text.starts_with(['.', ','])
        || text.ends_with(['.', ',']);
    is_decorated && words.all(|word| is_month(word) || is_infix(word))
}
