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
/// Parts of the names under which a supplier lists the SKUs of its customer.
const BUYER_PARTS: &str = "your customer client buyer kunde ihre votre";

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
            return self.ask_about_rival(chosen?, &rows);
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

    /// A supplier's numbers can all be SKUs by chance. Then a column such as `Your ref` names other
    /// items in most rows.
    fn ask_about_rival(&self, chosen: &StockColumn, rows: &[usize]) -> Option<Question> {
        let catalog = self.catalog.filter(|_| !chosen.is_mapped)?;
        let item = |column, row: usize| Some(catalog.item(&self.sample(column)[row])?.id);
        let rivals = self.unmapped(|it| it.field.is_none() && it.has_part(BUYER_PARTS));
        let (rival, count) = rivals.into_iter().find_map(|rival| {
            let differs = |row: &&usize| {
                item(rival, **row).is_some_and(|other| Some(other) != item(chosen, **row))
            };
            let count = rows.iter().filter(differs).count();
            (2 * count > rows.len()).then_some((rival, count))
        })?;
        let (shown, total) = (rival.shown(), rows.len());
        let text = format!(" {shown} has other items of this store in {count} of {total} rows.");
        let question = Question::new("It is unclear which column has the SKUs.".to_owned());
        Some(
            [rival, chosen]
                .into_iter()
                .fold(question.advise(CATALOG_ADVICE, &text), |asked, it| {
                    asked.answer(&format!("it is {}", it.shown()), &self.map_to_sku(it))
                }),
        )
    }

    /// The map that takes the SKUs from this column, also if the client has mapped another one.
    pub(super) fn map_to_sku(&self, column: &StockColumn) -> String {
        let mapped = self.with(Field::Sku).into_iter().filter(|it| it.is_mapped);
        let pairs = mapped.map(|it| format!("{}=,", it.name));
        pairs.chain([format!("{}=sku", column.name)]).collect()
    }

    /// The rows of the sample whose items the store must have.
    fn booked_rows(&self, units: &[UnitsColumn]) -> Vec<usize> {
        let books_zero = self.purpose == Purpose::Count || self.purpose.is_setting();
        let is_booked = |text: &str| {
            text.contains(|c| matches!(c, '1'..='9')) || books_zero && !text.is_empty()
        };
        let has_units =
            |row: &usize| units.iter().any(|(at, _)| is_booked(&self.sample(&self.all[*at])[*row]));
        (0..self.sample_rows()).filter(|row| units.is_empty() || has_units(row)).collect()
    }
}
