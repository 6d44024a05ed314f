//! Which column has the shop's own SKUs, in files that a supplier may have written.

use crate::{folded, profiles::is_in};

/// They mean the SKU in a table that has no other key.
pub(crate) const OTHER_SKUS: &str = "articleno artno articlecode productno productnumber partno \
                                     partnumber stockno stockcode skucode productsku itemsku \
                                     itemno";
/// The names of the SKU. An earlier list wins. A supplier's `SKU` is not the shop's if the file has
/// `Your SKU`, too, so these are equal.
const NAMES: [&str; 5] = [
    "sku variantsku productsku itemsku skucode skuid yoursku oursku customersku sellersku \
     customlabel customlabelsku artikelnummer artikelnr artnr ihreartikelnummer ihreartnr ugs",
    "productcode itemcode stockcode articlenumber internalreference yourcode yourarticleno \
     yourpartno",
    OTHER_SKUS,
    "barcode ean gtin upc isbn",
    // Often the number of the purchase order.
    "yourref yourreference",
];

fn rank(name: &str) -> Option<usize> {
    NAMES.iter().position(|names| is_in(names, &folded(name)))
}

pub(crate) fn is_sku(name: &str) -> bool {
    rank(name).is_some()
}

/// Those of the places whose names are the likeliest for the SKU.
pub(crate) fn best_named<'a>(
    mut places: Vec<usize>,
    name: impl Fn(usize) -> &'a str,
) -> Vec<usize> {
    let best = places.iter().filter_map(|at| rank(name(*at))).min();
    places.retain(|at| best.is_some() && rank(name(*at)) == best);
    places
}

/// Whether a column with these first values may only number the lines, as 1, 2, 3 or 10, 20, 30.
pub(crate) fn numbers_lines(name: &str, values: &[String]) -> bool {
    folded(name) == "itemno" && values.iter().any(|it| it.parse().is_ok_and(|n: u8| n < 100))
}
