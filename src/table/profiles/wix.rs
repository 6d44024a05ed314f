//! The product export of Wix. The rows of variants follow that of their product, and have the
//! difference to its price.

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow, products::both};
use crate::{adjacent::Link, fields::Field, short};

pub(super) const PRODUCTS: Profile = Profile {
    name: "wix",
    origin: Origin::Shop,
    signs: &["handleid", "fieldtype"],
    roles: &[
        (Role::Handle, Some(Field::Sku), "handleid"),
        (Role::Kind, None, "fieldtype"),
        (Role::Choice, Some(Field::Title), "productoptiondescription"),
        (Role::Surcharge, Some(Field::Price), "surcharge"),
        (Role::Published, Some(Field::Active), "visible"),
        (Role::SalePrice, None, "discountvalue"),
    ],
    fields: &[(Field::Topic, "collection")],
    inherits: false,
    keep,
    complete,
};

fn is_variant(row: &SourceRow<'_>) -> bool {
    row.says(Role::Kind, "variant") == Some(true)
}

fn is_active(row: &SourceRow<'_>) -> Option<bool> {
    row.says(Role::Published, "true wahr vrai verdadero waar 1")
}

fn keep(row: &SourceRow<'_>, products: &mut Products) {
    let handle = row.role(Role::Handle).unwrap_or_default();
    if !is_variant(row) {
        products.insert(handle, row.text(Field::Title), row.text(Field::Topic), is_active(row));
    }
    match products.get_mut(handle) {
        Some(product) if is_variant(row) => product.has_variations = true,
        Some(product) => product.set_price(row.text(Field::Price)),
        None => {}
    }
}

fn complete(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    let handle = row.role(Role::Handle).unwrap_or_default();
    let product = products.get(handle);
    let is_zero = |text: &str| !text.contains(|c| matches!(c, '1'..='9'));
    row.roles.retain(|(role, text)| *role != Role::SalePrice || !is_zero(text));
    let link = if is_variant(row) { Link::Variation } else { Link::Product };
    row.link = Some(link(handle.to_owned()));
    if !is_variant(row) {
        if product.is_some_and(|product| product.has_variations) {
            row.remarks.push(Remark::GROUP);
            return Ok(Content::NoItem);
        }
        // It lists all choices, which share its price and its stock.
        row.roles.retain(|(role, _)| !matches!(role, Role::Choice | Role::Surcharge));
    } else if let Some(product) = product {
        row.fill(Field::Title, &product.title);
        row.fill(Field::Topic, &product.topic);
        row.fill(Field::Price, &product.price);
    } else {
        let handle = short(handle);
        return Err(format!("is a variant of {handle:?}; put the row of that product before it"));
    }
    // A colour is written like `#B81616:Red`.
    for (_, text) in row.roles.iter_mut().filter(|(role, _)| *role == Role::Choice) {
        let colour = text.split_once(':').filter(|(code, _)| code.starts_with('#'));
        *text = colour.map_or(*text, |(_, name)| name);
    }
    row.name_choices();
    row.complete_sku();
    row.set_active(both(is_active(row), product.and_then(|product| product.is_active)));
    let stock = row.field(Field::Stock).map(str::to_ascii_lowercase);
    match stock.as_deref() {
        Some("instock") => row.set(Field::Stock, ""),
        Some("outofstock") => row.set(Field::Stock, "0"),
        _ => {}
    }
    row.set_tracked(stock.filter(|stock| !stock.is_empty()).map(|stock| stock != "instock"));
    Ok(Content::Item)
}
