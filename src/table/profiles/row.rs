//! A row while its profile completes it, and the remarks about what was changed.

use std::borrow::Cow;

use pygmy_client::api::SKU_BYTES_MAX;

use super::Role;
use crate::{
    adjacent::Link,
    cells::Cell,
    fields::{Field, parse_switch},
};

/// Something that the report says about a kind of row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Remark {
    pub(crate) rows: &'static str,
    /// What was done with them, and what the shop can do.
    pub(crate) effect: &'static str,
}

impl Remark {
    pub(super) const GROUP: Self = Self {
        rows: "Products that consist of other ones",
        effect: "They were left out, because only their variations or parts are sold.",
    };
    const WITHOUT_SKU: Self = Self {
        rows: "Rows without a SKU",
        effect: "They got one from their handle and options, such as shirt/M/Red.",
    };
    const WITHOUT_KEY: Self = Self {
        rows: "Rows without a number or a SKU",
        effect: "Their titles became their SKUs, so a row with another title creates another item.",
    };
    const DRAFT: Self = Self {
        rows: "Rows that the other shop does not sell",
        effect: "Their items are not for sale here until active is set.",
    };
    const UNTRACKED: Self = Self {
        rows: "Rows whose units the other shop does not count",
        effect: "Their items never sell out until track_stock is set.",
    };
}

/// The cells of a row that have a meaning.
#[derive(Debug, Default)]
pub(crate) struct SourceRow<'a> {
    /// The values of fields, in the order of their columns.
    pub(crate) fields: Vec<(Field, Cell<'a>)>,
    /// The cells with a role, in the order of the numbers in their names.
    pub(crate) roles: Vec<(Role, &'a str)>,
    pub(crate) remarks: Vec<Remark>,
    pub(crate) link: Option<Link>,
}

impl<'a> SourceRow<'a> {
    /// The text of a field. `None` if the table lacks it.
    pub(crate) fn field(&self, field: Field) -> Option<&str> {
        self.fields.iter().find(|(other, _)| *other == field).map(|(_, cell)| &*cell.text)
    }

    /// The text of a field, which is empty if the table lacks it.
    pub(crate) fn text(&self, field: Field) -> &str {
        self.field(field).unwrap_or_default()
    }

    /// The text of the price, in whatever unit.
    pub(crate) fn price(&self) -> Option<&str> {
        self.field(Field::Price).or_else(|| self.field(Field::PriceCents))
    }

    pub(crate) fn set(&mut self, field: Field, text: impl Into<Cow<'a, str>>) {
        match self.fields.iter_mut().find(|(other, _)| *other == field) {
            Some((_, cell)) => *cell = Cell::text(text),
            None => self.fields.push((field, Cell::text(text))),
        }
    }

    /// Sets a field that the table has and this row leaves empty.
    pub(super) fn fill(&mut self, field: Field, text: &str) {
        if self.field(field) == Some("") {
            self.set(field, text.to_owned());
        }
    }

    /// The cell with a role. `None` if the table lacks it.
    pub(crate) fn role(&self, role: Role) -> Option<&'a str> {
        self.all(role).next()
    }

    /// The cells with a role.
    pub(crate) fn all(&self, role: Role) -> impl Iterator<Item = &'a str> {
        self.roles.iter().filter(move |(other, _)| *other == role).map(|(_, text)| *text)
    }

    /// Whether the cell with a role has one of these words, in any case. `None` if it is empty.
    pub(crate) fn says(&self, role: Role, words: &str) -> Option<bool> {
        let text = self.role(role).filter(|text| !text.is_empty())?;
        Some(words.split(' ').any(|word| word.eq_ignore_ascii_case(text)))
    }

    /// The values that distinguish a variation.
    pub(crate) fn choices(&self) -> Vec<&'a str> {
        // Shopify writes `Default Title` for a product without options.
        self.all(Role::Choice).filter(|text| !["", "Default Title"].contains(text)).collect()
    }

    /// Divides a cell such as `M|Red` into its choices.
    pub(super) fn split_choices(&mut self) {
        let all = self.choices().into_iter().flat_map(|text| text.split('|'));
        self.roles.retain(|(role, _)| *role != Role::Choice);
        self.roles.extend(all.map(|text| (Role::Choice, text.trim())));
    }

    /// The handle with the options, which identifies a variation in all exports.
    pub(super) fn variant(&self) -> String {
        let parts = self.role(Role::Handle).into_iter().chain(self.choices());
        parts.collect::<Vec<_>>().join("/")
    }

    /// Gives a row without a SKU one from its handle.
    pub(super) fn complete_sku(&mut self) {
        let has_handle = self.role(Role::Handle).is_some_and(|handle| !handle.is_empty());
        if has_handle && self.text(Field::Sku).trim().is_empty() {
            self.set_sku(self.variant(), Remark::WITHOUT_SKU);
        }
    }

    pub(crate) fn use_title_as_sku(&mut self) {
        self.set_sku(self.text(Field::Title).to_owned(), Remark::WITHOUT_KEY);
    }

    /// A text that is too long is cut, and ends with its checksum, so that it stays unique.
    fn set_sku(&mut self, mut text: String, remark: Remark) {
        if text.len() > SKU_BYTES_MAX {
            let mut checksum = flate2::Crc::new();
            checksum.update(text.as_bytes());
            let end = format!("~{:08x}", checksum.sum());
            let kept = (0..=SKU_BYTES_MAX - end.len()).rfind(|at| text.is_char_boundary(*at));
            text.replace_range(kept.unwrap_or(0).., &end);
        }
        self.set(Field::Sku, text);
        self.remarks.push(remark);
    }

    /// Appends the choices of a variation to its title.
    pub(super) fn name_choices(&mut self) {
        let (title, choices) = (self.text(Field::Title), self.choices());
        if !title.is_empty() && !choices.is_empty() {
            self.set(Field::Title, format!("{title} - {}", choices.join(" / ")));
        }
    }

    /// Sets whether the item is for sale, if the other shop says it.
    pub(super) fn set_active(&mut self, is_on: Option<bool>) {
        self.set_switch(Field::Active, is_on, Remark::DRAFT);
    }

    /// Sets whether orders take units, if the other shop says it.
    pub(super) fn set_tracked(&mut self, is_on: Option<bool>) {
        self.set_switch(Field::TrackStock, is_on, Remark::UNTRACKED);
    }

    /// Has physical goods packed although they are not counted. Counted ones are packed anyway.
    /// Call it after [`SourceRow::set_tracked`].
    pub(super) fn set_physical(&mut self, is_physical: Option<bool>) {
        let is_open = self.text(Field::RequiresShipping).is_empty();
        let is_tracked = parse_switch(self.text(Field::TrackStock));
        if is_open && is_physical == Some(true) && is_tracked == Ok(Some(false)) {
            self.set(Field::RequiresShipping, "true");
        }
    }

    /// A column that has the switch itself decides.
    fn set_switch(&mut self, field: Field, is_on: Option<bool>, if_off: Remark) {
        if let Some(is_on) = is_on.filter(|_| self.text(field).is_empty()) {
            self.set(field, if is_on { "true" } else { "false" });
            self.remarks.extend((!is_on).then_some(if_off));
        }
    }
}
