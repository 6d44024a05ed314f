//! Which column has the shop's own SKUs, in files that a supplier may have written.

use crate::{chooser::Column, names::Names};

/// They mean the SKU in a table that has no other key.
pub(crate) const OTHER_SKUS: &str = "articleno artno articlecode productno productnumber partno \
                                     partnumber stockno stockcode skucode productsku itemsku \
                                     itemno";
/// A supplier's `SKU` is not the shop's if the file has `Your SKU`, too, so these are equal.
pub(crate) const NAMES: Names = Names {
    certain: "sku variantsku productsku itemsku skucode skuid yoursku oursku customersku sellersku \
              customlabel customlabelsku artikelnummer artikelnr artnr ihreartikelnummer ihreartnr \
              ugs",
    usual: &[
        "productcode itemcode stockcode articlenumber internalreference yourcode yourarticleno \
         yourpartno",
        OTHER_SKUS,
        "barcode ean gtin upc isbn",
        // Often the number of the purchase order.
        "yourref yourreference",
    ],
    doubtful: "",
    parts: "sku code item product arti part ref",
};

/// Parts of the names of barcodes, and of the numbers that other companies give to the goods.
pub(crate) const BARCODE_PARTS: &str = "barcode gtin ean upc isbn strichcode codebarre";
pub(crate) const SUPPLIER_PARTS: &str = "supplier vendor manufacturer mfr mfg lieferant hersteller \
                                         fournisseur proveedor fornitore leverancier";

/// Whether a column may only number the lines, as 1, 2, 3 or 10, 20, 30.
pub(crate) fn numbers_lines<F>(column: &Column<F>) -> bool {
    let is_small = |value: &String| value.parse().is_ok_and(|number: u8| number < 100);
    column.folded == "itemno" && column.values.first.iter().any(is_small)
}
