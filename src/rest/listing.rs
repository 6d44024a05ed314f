//! The parameters and cursors of `GET /v1/items`.

use std::fmt::Write;

use pygmy_client::api::{AMOUNT_MAX, LINES_MAX};
use pygmy_storage::query::search::{Listing, Position, QUERY_BYTES_MAX, Sort, SortKey, Words};
use utoipa::openapi::schema::ObjectBuilder;

use crate::{
    extract::{self, Params},
    openapi::Location,
    query::{Custom, Flag, Number, Text, custom, flag, number, query_parameters, schema, text},
};

query_parameters! {
    /// The filters and the order of a list of items.
    pub(crate) ItemQuery {
        /// Only items with exactly this topic.
        TOPIC: Text = text("topic").form_field();
        /// Only the item with exactly this SKU.
        SKU: Text = text("sku");
        /// The items with these numbers, separated by commas, in this order: up to 1,000 on one
        /// page. Unknown ones are left out. Allows no other filter.
        IDS: Text = text("ids").with_schema(|| schema::text().pattern(Some("^[0-9]+(,[0-9]+)*$")));
        /// Like `ids`, by SKU. Within a SKU, `,` is `%2C` and `%` is `%25`.
        SKUS: Text = text("skus");
        /// The item that this text means, as its SKU, a code or a former SKU. Like `ids`.
        CODE: Text = text("code");
        /// Only items that are for sale, or only the others.
        ACTIVE: Flag = flag("active");
        /// Only items whose title, topic or SKU has words that begin with these, in any order.
        /// Case and accents are ignored. Also the item with exactly this code.
        SEARCH: Custom<(Words, String)> = custom("q", parse_search, search_schema).form_field();
        /// Only items at or below their reorder point, or only the others. With `location`: those
        /// below their minimum there.
        REORDER: Flag = flag("reorder");
        /// Only items with a shelf below zero or with withheld units, or only the others.
        BELOW_ZERO: Flag = flag("below_zero");
        /// Only items with a SKU or a code that another item has, too, or only the others.
        SHARED_CODES: Flag = flag("shared_codes");
        /// Only items with units, a safety stock or a minimum at this location. `in_stock`,
        /// `available_below`, `reorder`, `below_zero` and `sort=available` then judge that shelf.
        LOCATION: Text = Location::LOCATION;
        /// With `location`: only items that are sold out or low there, and that this location
        /// can send; `*` for any. Their `locations` have the units as `refill`.
        REFILL_FROM: Text = text("refill_from").form_field();
        /// Only items that have available units, or only those without.
        IN_STOCK: Flag = flag("in_stock");
        /// Only items with fewer available units: those to be ordered again.
        AVAILABLE_BELOW: Number = number("available_below", 1..=AMOUNT_MAX).form_field();
        /// The sort key. A leading `-` sorts in descending order.
        SORT: Custom<Sort> = custom("sort", parse_sort, sort_schema).form_field();
    }
}

/// The words of a search, and its whole text, which may be the code of an item.
fn parse_search(text: &str) -> Result<(Words, String), String> {
    let words = Words::parse(text).map_err(|error| error.to_string())?;
    Ok((words, text.to_owned()))
}

fn search_schema() -> ObjectBuilder {
    schema::text().min_length(Some(1)).max_length(Some(QUERY_BYTES_MAX))
}

fn parse_sort(name: &str) -> Result<Sort, String> {
    Sort::parse(name).ok_or_else(|| {
        format!("{name:?} is not one of {}, each also with a leading -", Sort::NAMES.join(", "))
    })
}

fn sort_schema() -> ObjectBuilder {
    let names = Sort::NAMES.into_iter().flat_map(|name| [name.to_owned(), format!("-{name}")]);
    schema::text().enum_values(Some(names)).default(Some("id".into()))
}

/// The items of a cart.
pub(super) enum Cart {
    Ids(Vec<u64>),
    Skus(Vec<String>),
    /// A scan.
    Code(String),
}

/// Takes `ids`, `skus` or `code`. They leave no other parameter of a listing.
pub(super) fn cart(params: &mut Params) -> Option<Cart> {
    if let Some(code) = params.get(&ItemQuery::CODE) {
        // A client that iterates over pages sends it with each listing.
        params.limit();
        return Some(Cart::Code(code));
    }
    let lists = [&ItemQuery::IDS, &ItemQuery::SKUS];
    let (list, text) = lists.into_iter().find_map(|list| Some((list, params.get(list)?)))?;
    let names = text.split(',').take(LINES_MAX + 1);
    if names.clone().count() > LINES_MAX {
        params.refuse(list, format!("names more than {LINES_MAX} items"));
    }
    if list.name == ItemQuery::SKUS.name {
        return Some(Cart::Skus(names.map(unescaped_sku).collect()));
    }
    let ids = names.map(extract::number).collect::<Option<_>>();
    if ids.is_none() {
        params.refuse(list, "is not a list of item numbers with commas between them");
    }
    Some(Cart::Ids(ids.unwrap_or_default()))
}

/// An element of the parameter `skus`.
pub(super) fn unescaped_sku(text: &str) -> String {
    text.replace("%2C", ",").replace("%25", "%")
}

/// Takes the parameters that select, sort and continue a listing. Also returns the text of `q`.
pub(super) fn from_params(params: &mut Params) -> (Listing, Option<String>, Option<Position>) {
    let (words, query) = params.get(&ItemQuery::SEARCH).unzip();
    let listing = Listing {
        topic: params.get(&ItemQuery::TOPIC),
        sku: params.get(&ItemQuery::SKU),
        words,
        in_stock: params.get(&ItemQuery::IN_STOCK),
        available_below: params.get(&ItemQuery::AVAILABLE_BELOW),
        watch: None,
        sort: params.get(&ItemQuery::SORT).unwrap_or_default(),
    };
    let after = params.cursor_with(|text| position(&listing, text));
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
