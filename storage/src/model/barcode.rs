//! Reads the forms in which scanners, shops and people write one barcode.
//!
//! These rules decide which item a command in the log means, so they never change. That is why no
//! library has them: its next version could make two members disagree.

use std::borrow::Cow;

/// The character that ends a field of a GS1 label.
pub const FIELD_SEPARATOR: char = '\u{1d}';

/// The application identifiers of the product on a GS1 label, and of the product in a case.
const PRODUCT: &str = "01";
const CONTENT: &str = "02";
const GTIN_14_DIGITS: usize = 14;
/// The longest barcode with hyphens or spaces between its groups.
const GROUPED_BYTES_MAX: usize = 20;
/// The digits of an EAN and of a UPC, each with that of its add-on. A UPC with an add-on of two
/// digits cannot be told from a GTIN-14.
const ADD_ONS: [(usize, usize); 3] = [(13, 2), (13, 5), (12, 5)];

/// The text by which SKUs and codes are compared: the 14 digits of a barcode in any form, or else
/// the [`bare`] text.
pub fn code_key(text: &str) -> Cow<'_, str> {
    let text = bare(text);
    gtin(text).map_or(text.into(), |number| format!("{number:014}").into())
}

/// The [`code_key`] in capitals, which is the same for `Lamp-Red` and `LAMP-RED`.
pub fn capital_key(text: &str) -> Cow<'_, str> {
    in_capitals(code_key(text))
}

/// Unicode never changes which of its letters are a pair, so the builds of all members agree.
pub(crate) fn in_capitals(text: Cow<'_, str>) -> Cow<'_, str> {
    let is_capital = text.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_lowercase());
    if is_capital { text } else { text.to_uppercase().into() }
}

/// Whether a text is a barcode in one of its forms.
pub fn is_barcode(text: &str) -> bool {
    gtin(bare(text)).is_some()
}

/// A text without its outer spaces, a scanner's prefix, and the other fields of a GS1 label.
pub fn bare(text: &str) -> &str {
    let text = without_prefix(text.trim());
    on_label(text, PRODUCT).unwrap_or(text)
}

/// The ways in which other systems usually write a text: without what [`bare`] removes, and for a
/// barcode as plain digits, as a UPC and as an EAN.
pub fn usual_forms(text: &str) -> Vec<String> {
    let text = bare(text);
    let (Some(digits), Some(number)) = (ungrouped(text), gtin(text)) else {
        return vec![text.to_owned()];
    };
    let full = if has_check_digit(&digits) { digits.to_string() } else { number.to_string() };
    let significant = full.trim_start_matches('0');
    // An EAN-8 is written without further zeros.
    let lengths = [12, 13].into_iter().filter(|length| (9..=*length).contains(&significant.len()));
    let mut forms = vec![digits.into_owned()];
    forms.extend(lengths.map(|length| format!("{significant:0>length$}")));
    forms.sort();
    forms.dedup();
    forms
}

/// The barcode of the units in a case, if the text is that of a case: a GTIN-14 that begins with 1
/// to 8, or a label that names its content.
pub(crate) fn content_of_case(text: &str) -> Option<String> {
    let text = bare(text);
    if let Some(content) = on_label(text, CONTENT) {
        return Some(content.to_owned());
    }
    let is_case = text.len() == GTIN_14_DIGITS
        && has_check_digit(text)
        && matches!(text.as_bytes()[0], b'1'..=b'8');
    is_case.then(|| with_check_digit(&text[1..GTIN_14_DIGITS - 1]))
}

/// The barcode before the add-on that has a book's price or a magazine's issue. It is no form of
/// that barcode, because a shop can have an item for each issue.
pub(crate) fn without_add_on(text: &str) -> Option<&str> {
    let text = bare(text);
    let (barcode, add_on) = text.split_once(' ').or_else(|| {
        let (digits, _) =
            ADD_ONS.iter().find(|(digits, further)| digits + further == text.len())?;
        text.split_at_checked(*digits)
    })?;
    let has_lengths = ADD_ONS.contains(&(barcode.len(), add_on.len()));
    (has_lengths && has_check_digit(barcode) && are_digits(add_on)).then_some(barcode)
}

/// Whether a text has 8 to 14 digits, of which the last is right. A spreadsheet may have cut the
/// zeros before them.
pub(crate) fn has_check_digit(text: &str) -> bool {
    (8..=GTIN_14_DIGITS).contains(&text.len())
        && are_digits(text)
        && weighted_sum(text).is_multiple_of(10)
}

/// The number that all forms of a barcode share.
///
/// Some digits are valid in two ways, such as an EAN-8 and a UPC-E. So that they are one code with
/// both relatives, each number that can be read as a UPC-E or an ISBN-10 is read so.
fn gtin(text: &str) -> Option<u64> {
    let digits = ungrouped(text)?;
    let digits = match digits.len() {
        _ if has_check_digit(&digits) => digits.into_owned(),
        8 => upc_a(&digits)?,
        9 | 10 => isbn_13(&format!("{digits:0>10}"))?,
        _ => return None,
    };
    let number: u64 = digits.parse().ok()?;
    let number = upc_a(&format!("{number:08}")).map_or(Ok(number), |upc| upc.parse()).ok()?;
    isbn_13(&format!("{number:010}")).map_or(Ok(number), |isbn| isbn.parse()).ok()
}

/// The characters of what may be a barcode. Only long ones are written in groups, so that the SKUs
/// `12-345670` and `123-45670` stay apart.
fn ungrouped(text: &str) -> Option<Cow<'_, str>> {
    let is_gap = |c: char| matches!(c, '-' | ' ');
    let is_allowed = |c: char| c.is_ascii_digit() || is_gap(c) || matches!(c, 'X' | 'x');
    if !(8..=GROUPED_BYTES_MAX).contains(&text.len()) || !text.chars().all(is_allowed) {
        return None;
    }
    if !text.contains(is_gap) {
        return Some(text.into());
    }
    let digits = text.replace(is_gap, "");
    let is_isbn = isbn_13(&digits).is_some();
    (is_isbn || digits.len() >= 12).then_some(digits.into())
}

/// Expands a UPC-E, which leaves out the zeros in the middle of a UPC.
fn upc_a(text: &str) -> Option<String> {
    // The numbers that begin with three zeros are not a company's.
    if text.len() != 8 || !are_digits(text) || !text.starts_with('0') || text.starts_with("000") {
        return None;
    }
    let (kind, check) = (&text[6..7], &text[7..]);
    let ends_with_zero = |length: usize| text[..length].ends_with('0');
    let (company, product) = match kind {
        "0" | "1" | "2" => (format!("{}{kind}", &text[..3]), &text[3..6]),
        "3" if &text[3..4] >= "3" => (text[..4].to_owned(), &text[4..6]),
        "4" if !ends_with_zero(5) => (text[..5].to_owned(), &text[5..6]),
        "5" | "6" | "7" | "8" | "9" if !ends_with_zero(6) => (text[..6].to_owned(), kind),
        _ => return None,
    };
    Some(format!("{company:0<6}{product:0>5}{check}")).filter(|upc| has_check_digit(upc))
}

/// Converts an ISBN-10.
fn isbn_13(text: &str) -> Option<String> {
    let (digits, check) = text.split_at_checked(9).filter(|(digits, _)| are_digits(digits))?;
    let check = match check.as_bytes() {
        [b'X' | b'x'] => 10,
        [digit @ b'0'..=b'9'] => u32::from(digit - b'0'),
        _ => return None,
    };
    let sum: u32 = (1..).zip(digits.bytes()).map(|(at, digit)| at * u32::from(digit - b'0')).sum();
    (sum % 11 == check).then(|| with_check_digit(&format!("978{digits}")))
}

/// Removes the name of the symbology that a scanner can send first, such as `]E0`.
fn without_prefix(text: &str) -> &str {
    match text.as_bytes() {
        [b']', kind, option, _, ..]
            if kind.is_ascii_alphabetic() && option.is_ascii_alphanumeric() =>
        {
            &text[3..]
        }
        _ => text,
    }
}

/// The GTIN under an application identifier of a GS1 label: as printed, as scanned, or as a link.
fn on_label<'a>(text: &'a str, identifier: &str) -> Option<&'a str> {
    if text.len() < identifier.len() + GTIN_14_DIGITS {
        return None;
    }
    let after = |mark: String| Some(text.split_once(&mark)?.1);
    let fields = if text.starts_with('(') {
        after(format!("({identifier})"))
    } else if text.starts_with("https://") || text.starts_with("http://") {
        after(format!("/{identifier}/"))
    } else {
        text.trim_start_matches(FIELD_SEPARATOR).strip_prefix(identifier)
    };
    let (gtin, rest) = fields?.split_at_checked(GTIN_14_DIGITS)?;
    let has_next_field = rest.len() > 2 && rest.get(..2).is_some_and(are_digits);
    let has_ended = rest.is_empty() || rest.starts_with(['(', ' ', '/', '?', FIELD_SEPARATOR]);
    (has_check_digit(gtin) && (has_ended || has_next_field)).then_some(gtin)
}

fn are_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn weighted_sum(digits: &str) -> u32 {
    let weights = [1, 3].into_iter().cycle();
    digits.bytes().rev().zip(weights).map(|(digit, weight)| u32::from(digit - b'0') * weight).sum()
}

fn with_check_digit(digits: &str) -> String {
    let sum = weighted_sum(&format!("{digits}0"));
    format!("{digits}{}", (10 - sum % 10) % 10)
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    fn assert_one_code(forms: &[&str]) {
        for form in forms {
            assert!(is_barcode(form), "{form:?}");
            assert_eq!(code_key(form), code_key(forms[0]), "{form:?}");
        }
    }

    /// The four examples of zero suppression in the GS1 General Specifications, section 5.2.2.4.1.
    #[test]
    fn upc_e_is_its_upc() {
        assert_one_code(&["012345000058", "01234558"]);
        assert_one_code(&["045670000080", "04567840"]);
        assert_one_code(&["034000005673", "03456703"]);
        assert_one_code(&["098400000751", "09847531"]);
        assert_one_code(&["042100005264", "04252614", "42100005264", "0042100005264"]);
    }

    #[test]
    fn isbn_10_is_its_ean() {
        assert_one_code(&["9780306406157", "0306406152", "0-306-40615-2", "306406152"]);
        assert_one_code(&["9783161484100", "978-3-16-148410-0", "3-16-148410-X", "316148410x"]);
    }

    #[test]
    fn label_is_its_gtin() {
        assert_one_code(&[
            "9506000134352",
            " 9 506000 134352 ",
            "]E09506000134352",
            "0109506000134352",
            "(01)09506000134352(17)201225(10)ABC123",
            "(10)ABC123(01)09506000134352",
            "]C1010950600013435210ABC123\u{1d}2112345",
            "]d2\u{1d}010950600013435217201225",
            "https://id.gs1.org/01/09506000134352/10/ABC123?17=201225",
        ]);
    }

    #[test]
    fn other_texts_lose_only_their_outer_spaces() {
        for text in ["036000291453", "0042", "A36000291452", "", "12-345670", "010950600013435277"]
        {
            assert_eq!(code_key(&format!(" {text}\u{a0}")), text);
            assert!(!is_barcode(text), "{text}");
        }
    }

    #[test]
    fn case_and_add_on_are_other_codes() {
        assert_eq!(content_of_case("12000000000012").unwrap(), "2000000000015");
        assert_eq!(content_of_case("(02)02000000000015(37)12").unwrap(), "02000000000015");
        assert_eq!([content_of_case("02000000000015"), content_of_case("VASE")], [None, None]);
        for scan in ["978030640615751995", "]E3978030640615702", "9780306406157 51995"] {
            assert_eq!(without_add_on(scan), Some("9780306406157"));
            assert!(!is_barcode(scan));
        }
    }

    #[test]
    fn usual_forms_are_digits() {
        assert_eq!(usual_forms("036000291452"), ["0036000291452", "036000291452"]);
        assert_eq!(usual_forms("0-306-40615-2"), ["0306406152", "9780306406157"]);
        assert_eq!(usual_forms("96385074"), ["96385074"]);
        assert_eq!(usual_forms("TC "), ["TC"]);
    }

    /// Stores rely on the first: it has held since items have had codes.
    #[test]
    fn zeros_and_usual_forms_keep_the_key() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        for _ in 0..20_000 {
            let end = 10u64.pow(random.random_range(5..=13));
            let text = with_check_digit(&format!("{:07}", random.random_range(0..end)));
            let key = code_key(&text);
            let padded = (text.len()..=GTIN_14_DIGITS).map(|length| format!("{text:0>length$}"));
            for form in padded.chain(usual_forms(&text)).chain([key.to_string()]) {
                assert_eq!(code_key(&form), key, "{text} as {form}");
            }
        }
    }
}
