//! The listings of Etsy. A listing has one row, with one price and the units of all its variations.

use pygmy_client::api::SKU_BYTES_MAX;

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow};
use crate::fields::Field;

pub(super) const LISTINGS: Profile = Profile {
    name: "etsy",
    // Its columns have the usual names, and it has no categories.
    origin: Origin::Unknown,
    signs: &["title", "price", "currencycode", "quantity", "tags", "variation1values materials"],
    roles: &[(Role::Currency, None, "currencycode"), (Role::Children, None, "variationvalues")],
    fields: &[],
    inherits: false,
    keep: |_, _| {},
    complete,
};

const VARIATIONS: Remark = Remark {
    rows: "Listings with variations",
    effect: "Each became one item, because the file has no price or stock for a single variation.",
};

fn complete(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    let has_variations = row.all(Role::Children).any(|values| values.contains(','));
    row.remarks.extend(has_variations.then_some(VARIATIONS));
    // The cell lists the SKUs of all variations.
    if !(1..=SKU_BYTES_MAX).contains(&row.text(Field::Sku).len()) && row.field(Field::Id).is_none()
    {
        row.use_title_as_sku();
    }
    Ok(Content::Item)
}
