//! The usual names of columns, and how certain each one is. Names are compared without case, spaces
//! and accents.

use std::{collections::HashSet, sync::LazyLock};

use crate::{
    currency,
    fields::{COLUMNS, Column, Field, Form},
    folded,
    profiles::{SHOPS, is_in},
};

/// The names of a field in tables of any program, as [`folded`] returns them.
pub(super) struct Names {
    pub(super) field: Field,
    /// They mean nothing else.
    pub(super) certain: &'static str,
    /// They mean the field unless a column has a certain name.
    pub(super) usual: &'static str,
    /// They mean the field if no other column may.
    pub(super) doubtful: &'static str,
    /// Parts of names that may mean the field.
    pub(super) hints: &'static str,
}

const fn certain(field: Field, certain: &'static str) -> Names {
    Names { field, certain, usual: "", doubtful: "", hints: "" }
}

/// The fields that have more names than [`own_field`] knows.
pub(super) const NAMES: [Names; 8] = [
    certain(Field::Id, "id itemnumber"),
    Names {
        usual: "productcode itemcode articlenumber customlabelsku",
        ..certain(Field::Sku, "sku variantsku artikelnummer artikelnr artnr ugs")
    },
    certain(
        Field::Title,
        "title titel titre titulo titolo name nom nombre naam nome artikelname produktname \
         productname bezeichnung artikelbezeichnung",
    ),
    Names {
        usual: "productcategory",
        ..certain(
            Field::Topic,
            "topic thema category categories kategorie kategorien categorie categoria categorias \
             categorieen warengruppe",
        )
    },
    certain(Field::PriceCents, "pricecents priceincents preisincent preiscent"),
    Names {
        field: Field::Price,
        certain: "price regularprice variantprice preis normalpreis regularerpreis \
                  regulaererpreis verkaufspreis bruttopreis preisbrutto vkpreis vkbrutto prix \
                  tarifregulier precio precionormal prezzo prijs reguliereprijs",
        usual: "salesprice sellingprice retailprice prixdevente preciodeventa verkoopprijs",
        // Usually what the shop has paid.
        doubtful: "cost",
        hints: "price preis prix precio prezzo prijs cost msrp rrp",
    },
    Names {
        field: Field::Stock,
        certain: "stock onhand bestand lagerbestand inventario voorraad inventory \
                  inventoryquantity variantinventoryqty",
        usual: "qty quantity quantityonhand qtyonhand stockquantity stockqty unitsinstock \
                stockonhand",
        // A warehouse, or the content of a package.
        doubtful: "lager menge anzahl quantite cantidad aantal",
        hints: "stock qty quantit bestand lager menge voorraad cantidad inventor",
    },
    certain(
        Field::ReorderPoint,
        "reorderat reorderlevel lowstock minstock minimumstock mindestbestand meldebestand",
    ),
];

/// The names of further codes. `Supplier code` is missing, because it can mean the supplier.
pub(super) const CODE_NAMES: &str = "codes barcode barcodes variantbarcode ean eancode gtin \
                                     gtinupcean* upc upccode isbn strichcode codebarre codebarres \
                                     codigodebarras streepjescode suppliersku vendorsku \
                                     supplierarticleno lieferantenartikelnummer";

/// Usual names that yield to the other usual ones.
pub(super) const LAST_NAMES: &str = "customlabelsku stockonhand";

/// They mean the title in a catalog. A price list or a delivery note has them only for its reader.
pub(super) const CATALOG_TITLES: &str = "product produkt producttitle itemname itemtitle";

/// All but the switches and the codes: other programs use such names with other meanings.
fn distinctly_named() -> impl Iterator<Item = &'static Column> {
    COLUMNS.iter().filter(|column| column.form != Form::Switch && column.field != Field::Codes)
}

/// The field with this folded name in the interface.
pub(super) fn own_field(name: &str) -> Option<Field> {
    let mut columns = distinctly_named();
    Some(columns.find(|column| column.name.chars().filter(|c| *c != '_').eq(name.chars()))?.field)
}

/// A folded name without the currency that a price can name, as in `Preis (EUR)` or `Preis in €`.
pub(super) fn bare(name: &str) -> String {
    let price = currency::split_name(name).map(|(rest, _)| folded(rest));
    let price = price.as_deref().map(|price| price.strip_suffix("in").unwrap_or(price));
    let is_price = |name: &&str| {
        let mut prices = NAMES.iter().filter(|names| names.field == Field::Price);
        prices.any(|of| [of.certain, of.usual, of.doubtful].iter().any(|list| is_in(list, name)))
    };
    price.filter(is_price).map_or_else(|| folded(name), str::to_owned)
}

/// Whether a header of any program would have this name.
pub(super) fn is_known(name: &str) -> bool {
    static ALL: LazyLock<HashSet<&str>> = LazyLock::new(|| {
        let usual = NAMES.iter().flat_map(|names| [names.certain, names.usual, names.doubtful]);
        let of_shops = SHOPS.iter().flat_map(|shop| shop.fields).map(|(_, names)| *names);
        usual.chain(of_shops).chain(["handle urlhandle"]).flat_map(str::split_whitespace).collect()
    });
    let is_usual = |bare: &str| ALL.contains(bare) || own_field(bare).is_some();
    !name.is_empty() && (Field::parse(name).is_some() || is_usual(&bare(name)))
}

/// The fields whose own name differs from a folded one by a typing error.
pub(super) fn misspelled(name: &str) -> impl Iterator<Item = Field> {
    distinctly_named()
        .filter(|column| is_near(name, &folded(column.name)))
        .map(|column| column.field)
}

/// Whether two different words differ in one letter at most: another one, one more, or two that are
/// swapped.
fn is_near(a: &str, b: &str) -> bool {
    let (a, b): (Vec<char>, Vec<char>) = (a.chars().collect(), b.chars().collect());
    let start = a.iter().zip(&b).take_while(|(a, b)| a == b).count();
    let (a, b) = (&a[start..], &b[start..]);
    let end = a.iter().rev().zip(b.iter().rev()).take_while(|(a, b)| a == b).count();
    match (&a[..a.len() - end], &b[..b.len() - end]) {
        ([] | [_], [] | [_]) => start + end >= 3,
        ([a, b], [c, d]) => (a, b) == (d, c),
        _ => false,
    }
}
