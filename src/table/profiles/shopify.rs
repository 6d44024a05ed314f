//! The exports of Shopify. The rows of a product share a handle, and only the first has its texts.

use super::{Content, Origin, Products, Profile, Role, SourceRow, products::both};
use crate::{adjacent::Link, fields::Field};

/// A spreadsheet saves the word in its own language.
const TRUE: &str = "true wahr vrai verdadero waar yes 1";

/// The products, with the names before and since 2024.
pub(super) const PRODUCTS: Profile = Profile {
    name: "shopify",
    origin: Origin::Shop,
    signs: &["handle urlhandle", "title variantsku variantprice"],
    roles: &[
        (Role::Handle, Some(Field::Sku), "handle urlhandle"),
        (Role::Choice, Some(Field::Title), "optionvalue"),
        (Role::Type, Some(Field::Topic), "type customproducttype"),
        (Role::Taxonomy, Some(Field::Topic), "productcategory standardizedproducttype"),
        (Role::Published, Some(Field::Active), "published publishedononlinestore"),
        (Role::Status, Some(Field::Active), "status"),
        (Role::Tracked, Some(Field::TrackStock), "variantinventorytracker inventorytracker"),
        (Role::Shipped, Some(Field::RequiresShipping), "variantrequiresshipping requiresshipping"),
        (Role::Backorders, None, "variantinventorypolicy continuesellingwhenoutofstock"),
    ],
    fields: &[
        (Field::Sku, "variantsku"),
        (Field::Price, "variantprice"),
        (Field::Stock, "variantinventoryqty inventoryquantity"),
    ],
    inherits: false,
    keep,
    complete,
};

/// The stock, with a row for each variant and location. Its titles are those of the products.
pub(super) const INVENTORY: Profile = Profile {
    name: "shopify_inventory",
    origin: Origin::Shop,
    signs: &["handle", "sku", "location hscode coo"],
    roles: &[
        (Role::Handle, Some(Field::Sku), "handle"),
        (Role::Choice, None, "optionvalue"),
        (Role::Location, None, "location"),
        (Role::NewCount, Some(Field::Stock), "onhandnew"),
        (Role::Unused, None, "title optionname hscode coo binname"),
    ],
    fields: &[
        (Field::Stock, "onhandcurrent onhand"),
        (Field::Stock, "available availablenoteditable"),
    ],
    inherits: false,
    keep: |_, _| {},
    complete: complete_inventory,
};

/// The SKU that an import gives to the variant with these cells.
pub(crate) fn shopify_sku<'a>(sku: &'a str, roles: Vec<(Role, &'a str)>) -> String {
    let mut row = SourceRow { roles, ..SourceRow::default() };
    row.set(Field::Sku, sku);
    complete_sku(&mut row);
    row.text(Field::Sku).to_owned()
}

fn keep(row: &SourceRow<'_>, products: &mut Products) {
    let (title, topic, is_active) = (row.text(Field::Title), topic(row), is_active(row));
    if !title.is_empty() || !topic.is_empty() || is_active.is_some() {
        products.insert(row.role(Role::Handle).unwrap_or_default(), title, topic, is_active);
    }
}

fn complete(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    let has_choice = row.roles.iter().any(|(role, text)| *role == Role::Choice && !text.is_empty());
    let values = [row.text(Field::Sku), row.price().unwrap_or_default(), row.text(Field::Title)];
    if !has_choice && values.iter().all(|text| text.is_empty()) {
        return Ok(Content::NoItem);
    }
    if row.role(Role::Type).or(row.role(Role::Taxonomy)).is_some() {
        row.set(Field::Topic, topic(row).to_owned());
    }
    let product = row.role(Role::Handle).and_then(|handle| products.get(handle));
    if let Some(product) = product {
        row.fill(Field::Title, &product.title);
        row.fill(Field::Topic, &product.topic);
    }
    row.name_choices();
    complete_sku(row);
    row.set_active(both(is_active(row), product.and_then(|product| product.is_active)));
    row.set_tracked(row.role(Role::Tracked).map(|tracker| !tracker.is_empty()));
    row.set_physical(row.says(Role::Shipped, TRUE));
    Ok(Content::Item)
}

fn complete_inventory(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    if let Some(count) = row.role(Role::NewCount).filter(|count| !count.is_empty()) {
        row.set(Field::Stock, count);
    }
    let stock = row.text(Field::Stock);
    if stock.is_empty() || stock.eq_ignore_ascii_case("not stocked") {
        return Ok(Content::NoItem);
    }
    complete_sku(row);
    row.link =
        row.role(Role::Location).map(|_| Link::Part { variation: row.variant(), deficit: 0 });
    Ok(Content::Item)
}

fn topic<'a>(row: &'a SourceRow<'_>) -> &'a str {
    let topics = [row.field(Field::Topic), row.role(Role::Type), row.role(Role::Taxonomy)];
    topics.into_iter().flatten().find(|topic| !topic.is_empty()).unwrap_or_default()
}

fn is_active(row: &SourceRow<'_>) -> Option<bool> {
    let published = row.says(Role::Published, TRUE);
    both(published, row.says(Role::Status, "active unlisted"))
}

fn complete_sku(row: &mut SourceRow<'_>) {
    // Shopify marks each SKU that begins like a number, not only those that a spreadsheet changes.
    if let Some(sku) = row.text(Field::Sku).strip_prefix('\'') {
        row.set(Field::Sku, sku.to_owned());
    }
    row.complete_sku();
}
