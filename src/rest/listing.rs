//! The parameters and cursors of `GET /v1/items`.

use std::fmt::Write;

use pygmy_client::api::{AMOUNT_MAX, LINES_MAX};
use pygmy_storage::query::search::{Listing, Position, Sort, SortKey, Words};

use crate::extract::{self, Params};

/// The items of a cart.
pub(super) enum Cart {
    Ids(Vec<u64>),
    Skus(Vec<String>),
    /// A scan.
    Code(String),
}

/// Takes `ids`, `skus` or `code`. They leave no other parameter of a listing.
pub(super) fn cart(params: &mut Params) -> Option<Cart> {
    if let Some(code) = params.text("code") {
        // A client that iterates over pages sends it with each listing.
        params.limit();
        return Some(Cart::Code(code));
    }
    let (name, text) =
        ["ids", "skus"].into_iter().find_map(|name| Some((name, params.text(name)?)))?;
    let names = text.split(',').take(LINES_MAX + 1);
    if names.clone().count() > LINES_MAX {
        params.refuse(name, format!("names more than {LINES_MAX} items"));
    }
    if name == "skus" {
        let decoded = |sku: &str| sku.replace("%2C", ",").replace("%25", "%");
        return Some(Cart::Skus(names.map(decoded).collect()));
    }
    let ids = names.map(extract::number).collect::<Option<_>>();
    if ids.is_none() {
        params.refuse(name, "is not a list of item numbers with commas between them");
    }
    Some(Cart::Ids(ids.unwrap_or_default()))
}

/// Takes the parameters that select, sort and continue a listing. Also returns the text of `q`.
pub(super) fn from_params(params: &mut Params) -> (Listing, Option<String>, Option<Position>) {
    let (topic, sku) = (params.form_field("topic"), params.text("sku"));
    let mut listing = Listing { topic, sku, ..Listing::default() };
    let query = params.form_field("q");
    if let Some(text) = &query {
        match Words::parse(text) {
            Ok(words) => listing.words = Some(words),
            Err(error) => params.refuse("q", error.to_string()),
        }
    }
    listing.in_stock = params.form_flag("in_stock");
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
    (listing, query, after)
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
