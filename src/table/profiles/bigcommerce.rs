//! The product export of BigCommerce with the template "Bulk Edit". A row `Product` is followed by
//! a row `SKU` for each variant, which has its options in place of a name, and by the rows `Rule`.

use super::{
    Content, Origin, Products, Profile, Remark, Role, SourceRow,
    products::{Preceding, both},
};
use crate::{adjacent::Link, fields::Field};

pub(super) const PRODUCTS: Profile = Profile {
    name: "bigcommerce",
    origin: Origin::Shop,
    signs: &["itemtype", "productcodesku", "productname"],
    roles: &[
        (Role::Kind, None, "itemtype"),
        (Role::Published, Some(Field::Active), "productvisible"),
        (Role::Status, Some(Field::Active), "allowpurchases"),
        (Role::Tracked, Some(Field::TrackStock), "trackinventory"),
        (Role::Shipped, None, "producttype"),
        (Role::SalePrice, None, "saleprice"),
    ],
    fields: &[
        (Field::Sku, "productcodesku"),
        (Field::Stock, "currentstocklevel stocklevel"),
        (Field::Codes, "productupcean"),
    ],
    inherits: false,
    keep,
    complete,
};

const SHARED_STOCK: Remark = Remark {
    rows: "Variants that share the stock of their product",
    effect: "They were left out, and the product is the item. Give it their SKUs as codes.",
};
const PRICE_RULE: &str = "is a rule that changes the price of variants, which have the price of \
                          their product here; import their prices as a table with sku and price";

fn is(row: &SourceRow<'_>, kind: &str) -> bool {
    row.role(Role::Kind).is_some_and(|text| text.trim().eq_ignore_ascii_case(kind))
}

fn is_zero(text: &str) -> bool {
    !text.contains(|c| matches!(c, '1'..='9'))
}

fn keep(row: &SourceRow<'_>, products: &mut Products) {
    if is(row, "product") {
        let tracking = row.role(Role::Tracked).filter(|text| !text.is_empty());
        products.preceding = Some(Preceding {
            title: row.text(Field::Title).to_owned(),
            topic: row.text(Field::Topic).to_owned(),
            price: row.text(Field::Price).to_owned(),
            is_active: both(row.says(Role::Published, "y"), row.says(Role::Status, "y")),
            is_tracked: tracking.map(|text| !text.eq_ignore_ascii_case("none")),
            is_physical: row.says(Role::Shipped, "p"),
            has_one_stock: tracking.is_some_and(|text| text.eq_ignore_ascii_case("by product")),
        });
    }
}

/// The values of options that are written like `[S]Color=Grey,[CS]Trim=Red:#B81616`.
fn choices(options: &str) -> String {
    let values = options.split(",[").map(|pair| pair.split_once('=').map_or(pair, |it| it.1));
    let names = values.map(|value| value.split_once(":#").map_or(value, |it| it.0));
    names.collect::<Vec<_>>().join(" / ")
}

fn complete(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    row.roles.retain(|(role, text)| *role != Role::SalePrice || !is_zero(text));
    if is(row, "rule") {
        let changes_price = !is_zero(row.text(Field::Price));
        return if changes_price { Err(PRICE_RULE.to_owned()) } else { Ok(Content::NoItem) };
    }
    let is_variant = is(row, "sku");
    let product = products.preceding.as_ref().filter(|_| is_variant || is(row, "product"));
    let Some(product) = product else {
        return Err("is no product, and follows none; put the row of its product before it".into());
    };
    if is_variant && product.has_one_stock {
        row.remarks.push(SHARED_STOCK);
        return Ok(Content::NoItem);
    }
    if is_variant {
        row.set(Field::Title, format!("{} - {}", product.title, choices(row.text(Field::Title))));
        row.fill(Field::Topic, &product.topic);
        row.fill(Field::Price, &product.price);
    }
    let link = if is_variant { Link::Variation } else { Link::Product };
    row.link = Some(link(product.title.clone()));
    if row.text(Field::Sku).trim().is_empty() {
        row.use_title_as_sku();
    }
    row.set_active(product.is_active);
    row.set_tracked(product.is_tracked);
    row.set_physical(product.is_physical);
    Ok(Content::Item)
}
