//! The product export of WooCommerce, in English, German, French, Spanish and Dutch. A variation
//! names its product by `id:44` or by its SKU.

use pygmy_client::api::TOPIC_BYTES_MAX;

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow, products::both};
use crate::{fields::Field, short};

const KINDS: &str = "type typ tipo";

pub(super) const PRODUCTS: Profile = Profile {
    name: "woocommerce",
    origin: Origin::Shop,
    signs: &[
        KINDS,
        "parent ubergeordnetesprodukt superior hoofd regularprice regularerpreis \
         regulaererpreis tarifregulier precionormal reguliereprijs",
    ],
    roles: &[
        (Role::Number, None, "id"),
        (Role::Kind, None, KINDS),
        (Role::Parent, None, "parent ubergeordnetesprodukt superior hoofd"),
        (
            Role::Choice,
            Some(Field::Title),
            "attributevalues attributwerte valeursdelattribut valoresdelatributo \
             attribuutwaarden eigenschapwaarden",
        ),
        (
            Role::Published,
            Some(Field::Active),
            "published veroffentlicht publie publicado gepubliceerd",
        ),
        (
            Role::InStock,
            Some(Field::TrackStock),
            "instock vorratig enstock eninventario existencias opvoorraad",
        ),
        (Role::SalePrice, None, "saleprice angebotspreis tarifpromo preciorebajado actieprijs"),
        (Role::Backorders, None, "backordersallowed lieferruckstandeerlaubt"),
    ],
    fields: &[(Field::Stock, "stock bestand lager inventario voorraad")],
    inherits: false,
    keep,
    complete,
};

const SHARED_STOCK: Remark = Remark {
    rows: "Variations that share the stock of their product",
    effect: "Each item has its own stock here, so a new one has 0 units until it is counted.",
};

/// The type, without the properties that follow it, as in `simple, virtual`.
fn kind<'a>(row: &SourceRow<'a>) -> &'a str {
    row.role(Role::Kind).unwrap_or_default().split(',').next().unwrap_or_default().trim()
}

/// Drafts have -1, and private products 0. An external product is sold by another shop.
fn is_active(row: &SourceRow<'_>) -> Option<bool> {
    row.says(Role::Published, "1 true").map(|is_published| is_published && kind(row) != "external")
}

/// The categories; the first one if all are too long for a topic.
fn topic<'a>(row: &'a SourceRow<'_>) -> &'a str {
    let all = row.text(Field::Topic);
    all.split(", ").next().filter(|_| all.len() > TOPIC_BYTES_MAX).unwrap_or(all)
}

fn keep(row: &SourceRow<'_>, products: &mut Products) {
    if kind(row).starts_with("variable") {
        let number = format!("id:{}", row.role(Role::Number).unwrap_or_default());
        for key in [&number, row.text(Field::Sku)] {
            products.insert(key, row.text(Field::Title), topic(row), is_active(row));
        }
    }
}

fn complete(row: &mut SourceRow<'_>, products: &Products) -> Result<Content, String> {
    let kind = kind(row);
    if kind.starts_with("variable") || kind == "grouped" {
        row.remarks.push(Remark::GROUP);
        return Ok(Content::NoItem);
    }
    if row.text(Field::Topic).len() > TOPIC_BYTES_MAX {
        row.set(Field::Topic, topic(row).to_owned());
    }
    let mut is_active = is_active(row);
    if kind.ends_with("variation") {
        let parent = row.role(Role::Parent).unwrap_or_default();
        match products.get(parent) {
            Some(product) => {
                row.fill(Field::Title, &product.title);
                row.fill(Field::Topic, &product.topic);
                // With three attributes or more, a variation has the bare name of its product.
                if row.text(Field::Title) == &*product.title {
                    row.name_choices();
                }
                is_active = both(is_active, product.is_active);
            }
            None if row.field(Field::Topic) == Some("") => {
                return Err(format!(
                    "is a variation of {:?}, whose row has its category and was not found; put \
                     that row before this one, or fill in the category",
                    short(parent)
                ));
            }
            None if !row.text(Field::Title).contains(" - ") => row.name_choices(),
            None => {}
        }
    }
    row.set_active(is_active);
    if row.text(Field::Stock) == "parent" {
        row.fields.retain(|(field, _)| *field != Field::Stock);
        row.remarks.push(SHARED_STOCK);
    }
    // A product without a count is on sale for as long as it is marked as in stock.
    if let Some(stock) = row.field(Field::Stock) {
        let is_sold_out = row.says(Role::InStock, "0 false");
        row.set_tracked(is_sold_out.map(|is_sold_out| is_sold_out || !stock.is_empty()));
    }
    row.set_physical(row.role(Role::Kind).map(|kind| !kind.contains("virtual")));
    Ok(Content::Item)
}
