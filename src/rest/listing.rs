//! The parameters and cursors of `GET /v1/items`.

use std::fmt::Write;

use pygmy_client::api::AMOUNT_MAX;
use pygmy_storage::search::{Listing, Position, Sort, SortKey, Words};

use crate::extract::Params;

/// Takes the parameters that select, sort and continue a listing.
pub(super) fn from_params(params: &mut Params) -> (Listing, Option<Position>) {
    let (topic, sku) = (params.form_field("topic"), params.text("sku"));
    let mut listing = Listing { topic, sku, ..Listing::default() };
    if let Some(text) = params.form_field("q") {
        match Words::parse(&text) {
            Ok(words) => listing.words = Some(words),
            Err(error) => params.refuse("q", error.to_string()),
        }
    }
    match params.form_field("in_stock").as_deref() {
        None => {}
        Some("true") => listing.in_stock = Some(true),
        Some("false") => listing.in_stock = Some(false),
        Some(other) => params.refuse("in_stock", format!("{other:?} is not true or false")),
    }
    listing.available_below = params.form_number("available_below", 1..=AMOUNT_MAX);
    if let Some(name) = params.form_field("sort") {
        match Sort::parse(&name) {
            Some(sort) => listing.sort = sort,
            None => {
                let names = Sort::NAMES.join(", ");
                params.refuse(
                    "sort",
                    format!("{name:?} is not one of {names}, each also with a leading -"),
                );
            }
        }
    }
    let after = params.form_field("cursor").and_then(|text| {
        let position = position(&listing, &text);
        if position.is_none() {
            params.refuse("cursor", "is not a cursor of this listing");
        }
        position
    });
    (listing, after)
}

/// The cursor of a position in a listing. Opaque to clients, and invalid for other listings. It
/// holds the sort key of the last row and not an offset, so it stays valid while items change.
pub(super) fn cursor(listing: &Listing, position: &Position) -> String {
    let mut text = format!("i{:032x}-{:x}-", listing.fingerprint(), position.id);
    let written = match &position.key {
        SortKey::Number(number) => write!(text, "{number:x}"),
        SortKey::Text(key) => {
            text.push('t');
            key.bytes().try_for_each(|byte| write!(text, "{byte:02x}"))
        }
    };
    written.expect("a String accepts every write");
    text
}

/// The position that a cursor of this listing holds.
fn position(listing: &Listing, text: &str) -> Option<Position> {
    let mut parts = text.rsplit('-');
    let (key, id) = (parts.next()?, parts.next()?);
    let key = match key.strip_prefix('t') {
        Some(hex) => SortKey::Text(String::from_utf8(decode_hex(hex)?).ok()?),
        None => SortKey::Number(u64::from_str_radix(key, 16).ok()?),
    };
    let position = Position { key, id: u64::from_str_radix(id, 16).ok()? };
    let is_valid = listing.accepts(&position) && cursor(listing, &position) == text;
    is_valid.then_some(position)
}

fn decode_hex(hex: &str) -> Option<Vec<u8>> {
    let pairs = hex.as_bytes().chunks(2);
    pairs.map(|pair| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_is_valid_for_its_own_listing_only() {
        let by = |name| Listing { sort: Sort::parse(name).unwrap(), ..Listing::default() };
        for (listing, key) in [
            (by("id"), SortKey::Number(7)),
            (by("-price"), SortKey::Number(u64::MAX)),
            (by("title"), SortKey::Text("über -t".to_owned())),
            (by("-title"), SortKey::Text(String::new())),
        ] {
            let expected = Position { key, id: 7 };
            let text = cursor(&listing, &expected);
            assert!(text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-'), "{text}");
            assert_eq!(position(&listing, &text), Some(expected));
            assert_eq!(position(&by("updated"), &text), None, "a cursor of another listing");
            for other in [text.to_uppercase(), format!("{text}0x"), text.replacen('-', "-+", 1)] {
                assert_eq!(position(&listing, &other), None, "{other}");
            }
        }
        for text in ["", "i", "i1", "-", "--", "é-é-é", "i-1-té", "o1-1-1"] {
            assert_eq!(position(&by("id"), text), None, "{text:?}");
        }
    }
}
