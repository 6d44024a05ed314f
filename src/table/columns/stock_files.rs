//! Recognizes delivery notes and count sheets, for which an import is the wrong command.

use super::{Columns, TableColumn, names};
use crate::{
    chooser::Question,
    fields::Field,
    profiles::{Origin, Role},
    quantities::Units,
};

/// The advice for a file whose units may have arrived, or may have been counted.
pub const STOCK_COMMANDS: &str = "If this file is a delivery, pygmy receive FILE --reference NOTE \
                                  adds its units. If it is a count, pygmy count FILE sets them. \
                                  Unlike an import, both leave titles and prices alone.";

/// The warning of a dry run. The command line knows it by its text.
pub const DELIVERY_WARNING: &str = "This file may be a supplier's delivery. An import adds no \
                                    units to existing items. It replaces your titles and selling \
                                    prices with those of the file, and your stock, too, if you \
                                    let it set the stock.";

impl Columns {
    /// Whether the table has quantities that no name calls the stock, or names that suppliers use.
    pub(crate) fn may_be_delivery(&self) -> bool {
        let is_quantity = |it: &TableColumn| {
            !it.values.has_dates() && matches!(it.units(), Some(Units::Plain | Units::Delivered))
        };
        let has_doubtful_units = match self.stock_units() {
            Some(Units::OnHand) => self.is_assumed(Field::Stock),
            _ => self.all.iter().any(is_quantity),
        };
        self.profile.is_generic() && (has_doubtful_units || self.is_assumed(Field::Sku))
    }

    fn is_assumed(&self, field: Field) -> bool {
        self.assumed.iter().any(|(_, assumed)| *assumed == field)
    }

    /// What the name of the stock's column says.
    pub(super) fn stock_units(&self) -> Option<Units> {
        self.feeding("/stock").next()?.units()
    }

    /// The columns with such units that have no meaning so far.
    pub(super) fn with_units(&self, units: Units) -> Vec<&TableColumn> {
        self.all.select(|it| {
            let may_have_units = it.is_open() && it.fits(Field::Stock) && !it.values.has_dates();
            self.profile.origin != Origin::Shop && may_have_units && it.units() == Some(units)
        })
    }

    /// Whether a column has the price, or will get it.
    pub(super) fn names_price(&self) -> bool {
        let rank =
            |it: &TableColumn| names::of(it.form_of(Field::Price, self.profile)).rank(&it.folded);
        self.has("/price_cents") || self.all.iter().any(|it| rank(it).is_some())
    }

    /// [`STOCK_COMMANDS`], if the file looks like one of theirs.
    pub(super) fn stock_commands(&self) -> Option<String> {
        let units: Vec<_> = self.all.iter().filter_map(TableColumn::units).collect();
        let (has_price, has_topic) = (self.has("/price_cents"), self.has("/topic"));
        let is_scanned = self.all.len() <= 2 && self.all.iter().all(|it| it.feeds().is_none());
        let looks_so = is_scanned
            || units.iter().any(|units| match units {
                Units::Counted | Units::Delivered => true,
                Units::Plain => !has_price || !has_topic,
                Units::OnHand => !has_price,
                Units::Other => false,
            });
        (looks_so && self.profile.is_generic()).then(|| STOCK_COMMANDS.to_owned())
    }

    /// The advice for a shop's export that has a row or a column for each location.
    pub(super) fn count_by_location(&self) -> Option<String> {
        let advice = "An import adds up the locations. To keep them apart, add them with pygmy \
                      location set, and then run pygmy count FILE.";
        let with = |role| self.all.iter().filter(|it| it.role == Some(role)).count();
        let has_column = with(Role::Location) > 0 || with(Role::Count) > 1;
        (has_column && self.profile.origin == Origin::Shop).then(|| advice.to_owned())
    }

    /// Stops a delivery note, whose names and prices are those of the supplier.
    pub(super) fn ask_about_delivery(&self) -> Option<Question> {
        let is_stock_list = match self.stock_units() {
            Some(Units::OnHand) => !self.is_assumed(Field::Stock),
            _ => self.has("/stock") && self.has("/topic"),
        };
        let column = *self.with_units(Units::Delivered).first().filter(|_| !is_stock_list)?;
        let mut text =
            format!("{} has delivered units, which an import cannot add.", column.shown());
        if !["/title", "/price_cents", "/stock"].iter().any(|field| self.has(field)) {
            return Some(Question::new(text));
        }
        text += &format!(" If the file is no delivery, add map={}.", column.map_to(""));
        Some(Question::choice(text).guess(&column.name, ""))
    }
}
