//! The product export of Magento 2, and the shorter tables of its sample data. A configurable
//! product lists the SKUs of its variations.

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow, products::both};
use crate::fields::Field;

pub(super) const PRODUCTS: Profile = Profile {
    name: "magento",
    origin: Origin::Shop,
    signs: &["sku", "attributesetcode attributeset storeviewcode productonline"],
    roles: &[
        (Role::Kind, None, "producttype"),
        (Role::View, None, "storeviewcode"),
        (Role::Children, None, "configurablevariations"),
        (Role::Published, Some(Field::Active), "productonline"),
        (Role::InStock, Some(Field::Active), "isinstock"),
        (Role::Tracked, Some(Field::TrackStock), "managestock"),
        (Role::TrackedByDefault, Some(Field::TrackStock), "useconfigmanagestock"),
        (Role::SalePrice, None, "specialprice"),
    ],
    fields: &[(Field::Stock, "qty")],
    inherits: false,
    keep,
    complete,
};

const TRANSLATION: Remark = Remark {
    rows: "Rows for one store view",
    effect: "They were left out. Items have the values of the default view.",
};

/// The first path of categories, without the root. The sample data has a level on each line.
fn topic(row: &SourceRow<'_>) -> String {
    let first = row.text(Field::Topic).split(',').next().unwrap_or_default();
    let path = first.strip_prefix("Default Category/").unwrap_or(first);
    path.trim().lines().collect::<Vec<_>>().join("/")
}

/// A disabled product has 2, or 0.
fn is_active(row: &SourceRow<'_>) -> Option<bool> {
    row.says(Role::Published, "1")
}

fn keep(row: &SourceRow<'_>, products: &mut Products) {
    // `sku=A-S,size=S|sku=A-M,size=M`
    let Some(children) = row.role(Role::Children).filter(|list| !list.is_empty()) else { return };
    let topic = topic(row);
    for sku in children.split(['|', ',']).filter_map(|pair| pair.strip_prefix("sku=")) {
        products.insert(sku, "", &topic, is_active(row));
    }
}

fn complete(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    let is_translation = row.says(Role::View, "admin") == Some(false);
    if is_translation || row.says(Role::Kind, "configurable grouped bundle") == Some(true) {
        row.remarks.push(if is_translation { TRANSLATION } else { Remark::GROUP });
        return Ok(Content::NoItem);
    }
    if row.field(Field::Topic).is_some() {
        row.set(Field::Topic, topic(row));
    }
    let product = products.get(row.text(Field::Sku));
    if let Some(product) = product {
        row.fill(Field::Topic, &product.topic);
    }
    let by_default = row.says(Role::TrackedByDefault, "1") == Some(true);
    let is_tracked = row.says(Role::Tracked, "1").map(|is_tracked| is_tracked || by_default);
    // The shop does not sell counted units that are marked as out of stock.
    let has_units = row.text(Field::Stock).parse().is_ok_and(|units: f64| units > 0.0);
    let is_offered =
        row.says(Role::InStock, "1").filter(|_| has_units && is_tracked != Some(false));
    let of_product = product.and_then(|product| product.is_active);
    row.set_active(both(both(is_active(row), of_product), is_offered));
    row.set_tracked(is_tracked);
    row.set_physical(row.says(Role::Kind, "simple"));
    Ok(Content::Item)
}
