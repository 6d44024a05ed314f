//! Which references probably mean one delivery, although people have written them differently.
//!
//! The rules are part of the effect of commands and of the stored summaries. They use no table of
//! Unicode, because those change with the compiler.

/// The words and numbers of a reference, without case, punctuation and leading zeros.
pub(crate) fn spelling(reference: &str) -> String {
    let (mut text, mut was_digit) = (String::with_capacity(reference.len()), None);
    for sign in reference.chars() {
        let is_gap = matches!(sign, '\u{a0}' | '\u{2000}'..='\u{2015}' | '\u{feff}')
            || sign.is_ascii() && !sign.is_ascii_alphanumeric();
        let is_digit = (!is_gap).then_some(sign.is_ascii_digit());
        if !is_gap && is_digit != was_digit {
            text.push(' ');
        }
        if !is_gap && (sign != '0' || !text.ends_with(' ')) {
            text.push(sign.to_ascii_lowercase());
        }
        was_digit = is_digit;
    }
    text
}

/// The spelling of `PO-7` for its part `PO-7/1`.
pub(crate) fn spelling_of_whole(part: &str) -> Option<String> {
    part.rsplit_once('/').map(|(whole, _)| spelling(whole))
}

/// Whether a delivery with this spelling would repeat the booked one, or include it. A part after
/// the whole does not, because that is how a further pallet is entered.
pub(crate) fn covers(own: &str, booked: &str) -> bool {
    spelling(booked) == own || spelling_of_whole(booked).is_some_and(|whole| whole == own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_are_compared_by_words_and_numbers() {
        for booked in ["dn-70", "DN-70 ", "DN70", "Dn\u{a0}0070", "DN\u{2013}70", "dn 70/town"] {
            assert!(covers(&spelling("DN-70"), booked), "{booked}");
        }
        for (own, booked) in [
            ("DN-7", "DN-70"),
            ("DN-7", "DN-7-0"),
            ("DN-7", "DN-7b"),
            ("1-23", "12-3"),
            ("Ä-1", "Ö-1"),
            ("DN-7/2", "DN-7"),
            ("DN-7/2", "DN-7/1"),
        ] {
            assert!(!covers(&spelling(own), booked), "{own} {booked}");
        }
    }
}
