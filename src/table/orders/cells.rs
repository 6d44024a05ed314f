//! The values of the rows of one order.

use jiff::Timestamp;
use pygmy_client::api::RowProblem;

use super::{
    DateOrder, OrderOptions, OrderRow,
    columns::{Columns, FIELDS, Field},
    dates,
};
use crate::{currency::Expected, number};

/// Ends each value in [`OrderRow::values`]. Values have no control characters.
pub(super) const SEPARATOR: char = '\u{1f}';
/// The decimals that a unit price can have beyond those of its currency, and that a rate has.
pub(super) const FINE_PLACES: u8 = 4;

/// How a table is written.
#[derive(Debug)]
pub(super) struct Form {
    pub(super) columns: Columns,
    pub(super) options: OrderOptions,
    pub(super) dates: DateOrder,
}

/// The values of a row by their fields.
pub(super) struct Row<'a> {
    form: &'a Form,
    line: u64,
    values: [&'a str; FIELDS.len()],
    /// The decimals of its amounts.
    pub(super) decimals: u8,
}

impl<'a> Row<'a> {
    pub(super) fn new(form: &'a Form, row: &'a OrderRow) -> Result<Self, RowProblem> {
        let mut parts = row.values.split(SEPARATOR);
        let values = std::array::from_fn(|_| parts.next().unwrap_or_default());
        let mut row =
            Self { form, line: row.line, values, decimals: form.options.currency_decimals };
        if let Some(text) = row.text(Field::CurrencyDecimals) {
            let decimals = text.parse().ok().filter(|decimals| [0, 2, 3].contains(decimals));
            let invalid = || row.problem(Field::CurrencyDecimals, "must be 0, 2 or 3");
            row.decimals = decimals.ok_or_else(invalid)?;
        } else if form.columns.source == super::Source::Pygmy {
            row.decimals = crate::amount::DECIMALS_DEFAULT;
        }
        Ok(row)
    }

    /// A problem with the value of a field.
    pub(super) fn problem(&self, field: Field, detail: impl Into<String>) -> RowProblem {
        let column = self.form.columns.find(field).map_or(field.name(), |(name, _)| name);
        RowProblem { line: self.line, pointer: column.to_owned(), detail: detail.into() }
    }

    pub(super) fn text(&self, field: Field) -> Option<&'a str> {
        Some(self.values[field as usize]).filter(|text| !text.is_empty())
    }

    pub(super) fn needed<T>(&self, field: Field, value: Option<T>) -> Result<T, RowProblem> {
        value.ok_or_else(|| self.problem(field, "is empty"))
    }

    /// A number with a sign, times ten to the power of `places`.
    pub(super) fn number(&self, field: Field, places: u8) -> Result<Option<i128>, RowProblem> {
        let Some(text) = self.text(field) else { return Ok(None) };
        let (sign, text) =
            text.strip_prefix(['-', '\u{2212}']).map_or((1, text), |rest| (-1, rest));
        let text = if field == Field::DiscountPercent { text.trim_end_matches('%') } else { text };
        let expected = self.text(Field::Currency).or(self.form.options.currency.as_deref());
        if let Some(codes) = number::currency(text) {
            let expected = expected.map(str::to_ascii_uppercase);
            let checked = Expected::new(expected.as_deref()).check(codes, String::new);
            checked.map_err(|detail| self.problem(field, detail))?;
        }
        let value = number::fixed(text, self.form.options.decimal, places);
        Ok(Some(sign * i128::from(value.map_err(|detail| self.problem(field, detail))?)))
    }

    /// An amount with a sign, in the minor unit times ten to the power of `places`.
    pub(super) fn amount(&self, field: Field, places: u8) -> Result<Option<i128>, RowProblem> {
        match self.text(field).and_then(|_| self.form.columns.find(field)) {
            Some((_, used)) if used.in_cents => {
                Ok(self.number(field, 0)?.map(|cents| cents * 10i128.pow(places.into())))
            }
            _ => self.number(field, self.decimals + places),
        }
    }

    /// A value that cannot be negative.
    pub(super) fn unsigned(&self, field: Field, value: i128) -> Result<u64, RowProblem> {
        let detail = if value < 0 { "is less than 0" } else { "is too large" };
        value.try_into().map_err(|_| self.problem(field, detail))
    }

    pub(super) fn cents(&self, field: Field) -> Result<Option<u64>, RowProblem> {
        self.amount(field, 0)?.map(|cents| self.unsigned(field, cents)).transpose()
    }

    pub(super) fn whole(&self, field: Field) -> Result<Option<u64>, RowProblem> {
        self.number(field, 0)?.map(|number| self.unsigned(field, number)).transpose()
    }

    /// A time, and whether it was read in the zone of the options.
    pub(super) fn time(&self, field: Field) -> Result<Option<(Timestamp, bool)>, RowProblem> {
        let parse = |text| {
            dates::parse(text, self.form.dates, &self.form.options.time_zone).ok_or_else(|| {
                self.problem(field, format!("{text:?} is not a time like 2025-01-31 09:30:00"))
            })
        };
        self.text(field).map(parse).transpose()
    }
}

/// The value that the rows of an order have for the whole order. It may stand in one of them, or be
/// repeated.
pub(super) fn of_order<'a, T: PartialEq>(
    rows: &[Row<'a>],
    field: Field,
    read: impl Fn(&Row<'a>, Field) -> Result<Option<T>, RowProblem>,
) -> Result<Option<T>, RowProblem> {
    let mut filled = rows.iter().filter(|row| row.text(field).is_some());
    let Some(first) = filled.next() else { return Ok(None) };
    let value = read(first, field)?;
    for row in filled.filter(|row| row.text(field) != first.text(field)) {
        if read(row, field)? != value {
            let detail = format!("differs from line {} of the same order", first.line);
            return Err(row.problem(field, detail));
        }
    }
    Ok(value)
}
