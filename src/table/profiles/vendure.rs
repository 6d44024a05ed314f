//! The product files of Vendure. Only the first variant of a product has its name and facets.

use super::{Content, Origin, Products, Profile, Role, SourceRow, TABLE};
use crate::fields::Field;

pub(super) const PRODUCTS: Profile = Profile {
    name: "vendure",
    origin: Origin::Shop,
    signs: &["optiongroups", "optionvalues", "facets"],
    roles: &[
        (Role::Choice, Some(Field::Title), "optionvalues"),
        (Role::Tracked, Some(Field::TrackStock), "trackinventory"),
    ],
    fields: &[(Field::Topic, "facets")],
    complete,
    ..TABLE
};

fn complete(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    // Facets are like `category:Kitchen|brand:Acme`. A column that the client maps has no colon.
    if let Some(facets) = row.field(Field::Topic).filter(|facets| facets.contains(':')) {
        let mut pairs = facets.split('|').filter_map(|facet| facet.split_once(':'));
        let category = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case("category"));
        row.set(Field::Topic, category.map_or("", |(_, value)| value.trim()).to_owned());
    }
    row.split_choices();
    row.name_choices();
    row.set_tracked(row.says(Role::Tracked, "false").map(|is_off| !is_off));
    Ok(Content::Item)
}
