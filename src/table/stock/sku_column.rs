//! Finds the column whose values are the items of the store, if its name has not shown it.

use std::cmp::Reverse;

use super::{
    Purpose,
    catalog::CATALOG_ADVICE,
    header::{Columns, Field, StockColumn},
    locations::UnitsColumn,
};
use crate::chooser::{CHOICES_MAX, Question};

/// The names of columns that number the rows, and match short SKUs only by chance.
const ROW_NUMBERS: &str = "pos position line lineno linenumber row";

impl Columns<'_> {
    /// Offers the columns whose values are items, if the chosen one fails for half of the rows.
    pub(super) fn ask_about_items(&self, units: &[UnitsColumn]) -> Option<Question> {
        let catalog = self.catalog.filter(|_| !self.is_of_known_program())?;
        let rows = self.booked_rows(units);
        let count_items = |column: &StockColumn| {
            let texts = rows.iter().map(|row| &self.sample(column)[*row]);
            texts.filter(|text| catalog.item(text).is_some()).count()
        };
        let chosen = self.with(Field::Sku).first().copied();
        let chosen_count = chosen.map_or(0, count_items);
        if 2 * chosen_count > rows.len() {
            return None;
        }
        let others = self.unmapped(|it| {
            it.field.is_none() && it.units().is_none_or(|_| it.has_part("code ref"))
        });
        let others = others.into_iter().filter(|it| !it.is(ROW_NUMBERS));
        let mut better: Vec<_> = others.map(|column| (count_items(column), column)).collect();
        better.retain(|(count, _)| *count > chosen_count && 2 * count >= rows.len());
        better.sort_by_key(|(count, _)| Reverse(*count));
        let (best_count, best) = better.first()?;
        let mut text = format!(
            " {} has items of this store in {best_count} of {} rows",
            best.shown(),
            rows.len()
        );
        text.extend(chosen.map(|it| format!(", and {} in {chosen_count}", it.shown())));
        let question = Question::new("It is unclear which column has the SKUs.".to_owned());
        let mut question = question.advise(CATALOG_ADVICE, &format!("{text}."));
        for (_, column) in better.into_iter().take(CHOICES_MAX) {
            let condition = format!("it is {}", column.shown());
            question = question.answer(&condition, &self.map_to_sku(column));
        }
        Some(question)
    }

    /// The map that takes the SKUs from this column, also if the client has mapped another one.
    pub(super) fn map_to_sku(&self, column: &StockColumn) -> String {
        let mapped = self.with(Field::Sku).into_iter().filter(|it| it.is_mapped);
        let pairs = mapped.map(|it| format!("{}=,", it.name));
        pairs.chain([format!("{}=sku", column.name)]).collect()
    }

    /// The rows of the sample whose items the store must have.
    fn booked_rows(&self, units: &[UnitsColumn]) -> Vec<usize> {
        let books_zero = matches!(self.purpose, Purpose::Count | Purpose::Safety);
        let is_booked = |text: &str| {
            text.contains(|c| matches!(c, '1'..='9')) || books_zero && !text.is_empty()
        };
        let has_units =
            |row: &usize| units.iter().any(|(at, _)| is_booked(&self.sample(&self.all[*at])[*row]));
        (0..self.sample_rows()).filter(|row| units.is_empty() || has_units(row)).collect()
    }
}
