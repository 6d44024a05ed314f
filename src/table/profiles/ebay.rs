//! eBay's report of active listings. The variations of a listing follow it, with its item number.

use super::{Content, Origin, Products, Profile, Remark, Role, SourceRow, TABLE};
use crate::{adjacent::Link, fields::Field};

pub(super) const LISTINGS: Profile = Profile {
    name: "ebay",
    origin: Origin::Shop,
    signs: &["itemnumber", "customlabelsku", "availablequantity"],
    roles: &[
        (Role::Handle, Some(Field::Id), "itemnumber"),
        (Role::Choice, Some(Field::Title), "variationdetails"),
        (Role::Kind, None, "format"),
        (Role::Currency, None, "currency"),
    ],
    fields: &[
        (Field::Topic, "ebaycategory1name"),
        (Field::Stock, "availablequantity"),
        (Field::Price, "startprice"),
        (Field::Price, "currentprice"),
    ],
    complete,
    ..TABLE
};

const AUCTION: Remark =
    Remark { rows: "Auctions", effect: "They were left out, because a bid is no price." };

fn complete(row: &mut SourceRow<'_>, _: &Products) -> Result<Content, String> {
    if row.says(Role::Kind, "auction") == Some(true) {
        row.remarks.push(AUCTION);
        return Ok(Content::NoItem);
    }
    // A listing has `Size=S;M|Color=Red` and the units of all, and a variation `Size=S|Color=Red`.
    if !matches!(row.link, Some(Link::Variation(_))) {
        let has_all = row.role(Role::Choice).is_none_or(|it| it.is_empty() || it.contains(';'));
        row.link = row.role(Role::Handle).filter(|_| has_all).map(|it| Link::Product(it.into()));
    }
    row.split_choices();
    for (_, text) in row.roles.iter_mut().filter(|(role, _)| *role == Role::Choice) {
        *text = text.split_once('=').map_or(*text, |(_, value)| value);
    }
    row.name_choices();
    row.complete_sku();
    Ok(Content::Item)
}
