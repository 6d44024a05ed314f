//! The catalogs of Square, Loyverse and Lightspeed Retail (X-Series, formerly Vend). Each row is a
//! variation, with a column for the stock of each location.

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow};
use crate::fields::Field;

pub(super) const SQUARE: Profile = Profile {
    name: "square",
    origin: Origin::Shop,
    signs: &["token referencehandle", "itemname", "variationname"],
    roles: &[
        (Role::Choice, Some(Field::Title), "variationname"),
        (Role::Count, Some(Field::Stock), "currentquantity*"),
        (Role::Status, Some(Field::Active), "archived"),
        (Role::SalePrice, None, "onlinesaleprice"),
    ],
    fields: &[
        (Field::Title, "itemname"),
        (Field::Topic, "categories category"),
        (Field::Topic, "reportingcategory"),
        (Field::Codes, "defaultvendorcode"),
    ],
    inherits: false,
    keep: |_, _| {},
    complete: complete_square,
};

pub(super) const LIGHTSPEED: Profile = Profile {
    name: "lightspeed",
    origin: Origin::Shop,
    signs: &["handle", "retailprice", "variantoptiononevalue"],
    roles: &[
        (
            Role::Choice,
            Some(Field::Title),
            "variantoptiononevalue variantoptiontwovalue variantoptionthreevalue",
        ),
        (Role::Children, None, "compositesku"),
        (Role::Count, Some(Field::Stock), "inventory*"),
        (Role::Tracked, Some(Field::TrackStock), "trackinventory"),
        (Role::Unused, None, "id"),
    ],
    fields: &[(Field::Topic, "productcategory"), (Field::Topic, "type")],
    inherits: false,
    keep: |_, _| {},
    complete: complete_lightspeed,
};

pub(super) const LOYVERSE: Profile = Profile {
    name: "loyverse",
    origin: Origin::Shop,
    signs: &["handle", "soldbyweight vendidoporpeso"],
    roles: &[
        (Role::Handle, None, "handle"),
        (Role::Choice, Some(Field::Title), "optionvalue opcionvalor"),
        (Role::Children, None, "skuofincludeditem refdelcomponente"),
        (Role::Count, Some(Field::Stock), "instock* eninventario*"),
        (Role::Tracked, Some(Field::TrackStock), "trackstock seguirelinventario"),
        (Role::Published, Some(Field::Active), "availableforsale* disponiblesparalaventa*"),
    ],
    fields: &[
        (Field::Sku, "ref"),
        (Field::Price, "price* defaultprice precio*"),
        (Field::ReorderPoint, "lowstock*"),
    ],
    inherits: true,
    keep: |_, _| {},
    complete: complete_loyverse,
};

const PART: Remark = Remark {
    rows: "Rows that name a part of a composite product",
    effect: "They were left out, so a sale of that product takes no units of its parts.",
};

fn complete_square(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    // `Regular` is the only variation of a plain item, and `No` the stock of an uncounted one.
    row.roles.retain(|cell| *cell != (Role::Choice, "Regular"));
    row.roles.iter_mut().filter(|cell| **cell == (Role::Count, "No")).for_each(|cell| cell.1 = "");
    row.name_choices();
    if row.text(Field::Sku).is_empty() && row.field(Field::Id).is_none() {
        row.use_title_as_sku();
    }
    clear_variable_price(row);
    row.set_active(row.says(Role::Status, "n"));
    row.set_tracked(row.all(Role::Count).map(|count| !count.is_empty()).max());
    Ok(Content::Item)
}

/// The clerk enters such a price at each sale.
fn clear_variable_price(row: &mut SourceRow<'_>) {
    if row.text(Field::Price).eq_ignore_ascii_case("variable") {
        row.set(Field::Price, "");
    }
}

fn complete_loyverse(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    let content = complete_lightspeed(row, products)?;
    clear_variable_price(row);
    let stores = row.all(Role::Published).filter(|text| !text.is_empty());
    row.set_active(stores.map(|text| text.eq_ignore_ascii_case("y")).max());
    Ok(content)
}

fn complete_lightspeed(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    if row.role(Role::Children).is_some_and(|sku| !sku.is_empty()) && row.price() == Some("") {
        row.remarks.push(PART);
        return Ok(Content::NoItem);
    }
    row.name_choices();
    row.set_tracked(row.says(Role::Tracked, "1 true y"));
    Ok(Content::Item)
}
