//! The usual names of the columns of a catalog.

use std::{collections::HashSet, sync::LazyLock};

use crate::{
    currency,
    fields::{COLUMNS, Column, Field, Form},
    folded,
    names::{Names, is_in},
    profiles::SHOPS,
};

/// The names of a field beside the one that [`own_field`] knows.
pub(super) fn of(field: Field) -> Names {
    let certain = |certain| Names { certain, ..Names::NONE };
    match field {
        Field::Id => certain("id itemnumber"),
        Field::Sku => Names {
            usual: &["productcode itemcode articlenumber", "customlabelsku"],
            parts: "sku yourcode yourarticle yourpart artikelnr productid itemid productnumber \
                    partnumber itemno reference barcode gtin isbn upc",
            ..certain("sku variantsku artikelnummer artikelnr artnr ugs")
        },
        Field::Title => Names {
            certain: "title titel titre titulo titolo name nom nombre naam nome artikelname \
                      produktname productname bezeichnung artikelbezeichnung",
            parts: "itemname producttitle itemtitle title titel name bezeichnung",
            ..Names::NONE
        },
        Field::Topic => Names {
            certain: "topic thema category categories kategorie kategorien categorie categoria \
                      categorias categorieen warengruppe",
            usual: &["productcategory"],
            doubtful: "",
            parts: "categor kategor collection department rubrik gruppe group section genre",
        },
        Field::PriceCents => certain("pricecents priceincents preisincent preiscent"),
        Field::Price => Names {
            certain: "price regularprice variantprice preis normalpreis regularerpreis \
                      regulaererpreis verkaufspreis bruttopreis preisbrutto vkpreis vkbrutto prix \
                      tarifregulier precio precionormal prezzo prijs reguliereprijs",
            usual: &["salesprice sellingprice retailprice prixdevente preciodeventa verkoopprijs"],
            // Usually what the shop has paid.
            doubtful: "cost",
            parts: "price preis prix precio prezzo prijs cost msrp rrp",
        },
        Field::Stock => Names {
            certain: "stock onhand bestand lagerbestand inventario voorraad inventory \
                      inventoryquantity variantinventoryqty",
            usual: &[
                "qty quantity quantityonhand qtyonhand stockquantity stockqty unitsinstock",
                "stockonhand",
            ],
            // A warehouse, or the content of a package.
            doubtful: "lager menge anzahl quantite cantidad aantal",
            parts: "stock qty quantit bestand lager menge voorraad cantidad inventor",
        },
        Field::ReorderPoint => certain(
            "reorderat reorderlevel lowstock minstock minimumstock mindestbestand meldebestand",
        ),
        _ => Names::NONE,
    }
}

/// The names of further codes. `Supplier code` is missing, because it can mean the supplier.
pub(super) const CODE_NAMES: &str = "codes barcode barcodes variantbarcode ean eancode gtin \
                                     gtinupcean* upc upccode isbn strichcode codebarre codebarres \
                                     codigodebarras streepjescode suppliersku vendorsku \
                                     supplierarticleno lieferantenartikelnummer";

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
    let names = of(Field::Price);
    let is_price = |name: &&str| names.rank(name).is_some() || is_in(names.doubtful, name);
    price.filter(is_price).map_or_else(|| folded(name), str::to_owned)
}

/// Whether a header of any program would have this name.
pub(super) fn is_known(name: &str) -> bool {
    static ALL: LazyLock<HashSet<&str>> = LazyLock::new(|| {
        let names = COLUMNS.iter().map(|column| of(column.field));
        let usual = names.flat_map(|names| names.lists().chain([names.doubtful]));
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
