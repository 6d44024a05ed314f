//! The values of the rows of one order.

use jiff::Timestamp;
use pygmy_client::api::RowProblem;

use super::{
    DateOrder, OrderOptions, OrderRow, columns::Columns, dates, fields::Field, sources::Source,
};
use crate::{
    amount::{DECIMALS, DECIMALS_DEFAULT},
    currency::{self, Expected},
    number,
};

/// Ends each value in [`OrderRow::values`]. Values have no control characters.
pub(super) const SEPARATOR: char = '\u{1f}';
/// Stands between the amounts of one value, which add up.
pub(super) const PLUS: char = '\u{1e}';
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
    pub(super) form: &'a Form,
    line: u64,
    values: [&'a str; Field::ALL.len()],
    /// The code that its order has in the file, and the decimals of its amounts.
    pub(super) currency: Option<String>,
    pub(super) decimals: u8,
}

impl<'a> Row<'a> {
    /// A row whose amounts cannot be read yet, because any row of its order may have the currency.
    pub(super) fn new(form: &'a Form, row: &'a OrderRow) -> Self {
        let mut parts = row.values.split(SEPARATOR);
        let values = std::array::from_fn(|_| parts.next().unwrap_or_default());
        Self { form, line: row.line, values, currency: None, decimals: 0 }
    }

    /// The rows of one order.
    pub(super) fn all(form: &'a Form, rows: &'a [OrderRow]) -> Result<Vec<Self>, RowProblem> {
        let mut rows: Vec<Self> = rows.iter().map(|row| Self::new(form, row)).collect();
        let currency = text(&rows, Field::Currency)?.map(|code| code.to_ascii_uppercase());
        let decimals = match (text(&rows, Field::CurrencyDecimals)?, &currency) {
            (Some(text), _) => {
                let decimals = text.parse().ok().filter(|decimals| DECIMALS.contains(decimals));
                let invalid = || rows[0].problem(Field::CurrencyDecimals, "must be 0, 2 or 3");
                decimals.ok_or_else(invalid)?
            }
            _ if form.columns.source == Source::Pygmy => DECIMALS_DEFAULT,
            (None, Some(code)) if currency != form.options.currency => currency::decimals(code),
            (None, _) => form.options.currency_decimals,
        };
        for row in &mut rows {
            (row.currency, row.decimals) = (currency.clone(), decimals);
        }
        for (field, codes) in &form.columns.currencies {
            rows[0].check_currency(*field, codes)?;
        }
        Ok(rows)
    }

    /// Refuses a sign that cannot mean the currency of the order.
    fn check_currency(&self, field: Field, codes: &str) -> Result<(), RowProblem> {
        let expected = self.currency.as_deref().or(self.form.options.currency.as_deref());
        let checked = Expected::new(expected).check(codes, String::new);
        checked.map_err(|detail| self.problem(field, detail))
    }

    /// A problem with the value of a field.
    pub(super) fn problem(&self, field: Field, detail: impl Into<String>) -> RowProblem {
        let column = self.form.columns.find(field).map_or(field.name(), |(it, _)| &it.name);
        RowProblem { line: self.line, pointer: column.to_owned(), detail: detail.into() }
    }

    pub(super) fn text(&self, field: Field) -> Option<&'a str> {
        Some(self.values[field as usize]).filter(|text| !text.is_empty())
    }

    pub(super) fn needed<T>(&self, field: Field, value: Option<T>) -> Result<T, RowProblem> {
        value.ok_or_else(|| self.problem(field, "is empty"))
    }

    /// Whether it has only the sums of an order, whose lines are other rows.
    pub(super) fn is_summary(&self) -> bool {
        self.form.columns.source == Source::Ebay
            && [Field::Sku, Field::Title, Field::Item].iter().all(|it| self.text(*it).is_none())
    }

    pub(super) fn has_amount(&self, field: Field) -> bool {
        self.text(field).is_some_and(|text| text.contains(|c| matches!(c, '1'..='9')))
    }

    pub(super) fn is_negative(&self, field: Field) -> bool {
        self.text(field).is_some_and(|text| text.starts_with(['-', '\u{2212}']))
    }

    /// A number with a sign, times ten to the power of `places`.
    pub(super) fn number(&self, field: Field, places: u8) -> Result<Option<i128>, RowProblem> {
        let Some(text) = self.text(field) else { return Ok(None) };
        text.split(PLUS).map(|part| self.parse(field, part, places)).sum::<Result<_, _>>().map(Some)
    }

    fn parse(&self, field: Field, text: &str, places: u8) -> Result<i128, RowProblem> {
        let (sign, text) =
            text.strip_prefix(['-', '\u{2212}']).map_or((1, text), |rest| (-1, rest));
        let text = if field == Field::DiscountPercent { text.trim_end_matches('%') } else { text };
        number::currency(text).map_or(Ok(()), |codes| self.check_currency(field, codes))?;
        // Further decimals are allowed, but a number without them is not shortened.
        let needed = if field.is_amount() { places.min(self.decimals) } else { 0 };
        let value = number::fixed(text, self.form.options.decimal, needed..=places);
        Ok(sign * i128::from(value.map_err(|detail| self.problem(field, detail))?))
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

    /// Its date with day and month exchanged, if that is one.
    pub(super) fn misread_time(&self) -> Option<Timestamp> {
        let [(one, _), (other, _)] = [DateOrder::DayFirst, DateOrder::MonthFirst]
            .map(|order| self.read_time(Field::PlacedAt, order).unzip());
        let misread = if self.form.dates == DateOrder::DayFirst { other } else { one };
        misread.filter(|at| one != other && at.as_second() >= 0)
    }

    /// Its date without the column of the time.
    pub(super) fn date_alone(&self) -> Option<Timestamp> {
        let (text, zone) = (self.text(Field::PlacedAt)?, &self.form.options.time_zone);
        Some(dates::parse(text, None, self.form.dates, zone)?.0)
    }

    fn read_time(&self, field: Field, order: DateOrder) -> Option<(Timestamp, bool)> {
        let clock = self.text(Field::Time).filter(|_| field == Field::PlacedAt);
        dates::parse(self.text(field)?, clock, order, &self.form.options.time_zone)
    }

    /// A time, and whether it was read in the zone of the options.
    pub(super) fn time(&self, field: Field) -> Result<Option<(Timestamp, bool)>, RowProblem> {
        let parse = |text| {
            self.read_time(field, self.form.dates).ok_or_else(|| {
                self.problem(field, format!("{text:?} is not a time like 2025-01-31 09:30:00"))
            })
        };
        self.text(field).map(parse).transpose()
    }
}

/// The value that the rows of an order have for the whole order. It may stand in one of them, or be
/// repeated. The other rows may have 0 for an amount.
pub(super) fn of_order<'a, T: PartialEq>(
    rows: &[Row<'a>],
    field: Field,
    read: impl Fn(&Row<'a>, Field) -> Result<Option<T>, RowProblem>,
) -> Result<Option<T>, RowProblem> {
    let is_zero = |row: &&Row<'a>| field.is_amount() && row.amount(field, 0) == Ok(Some(0));
    let given = || rows.iter().filter(|row| row.text(field).is_some());
    let mut filled = given().filter(|row| !is_zero(row));
    let Some(first) = filled.next().or_else(|| given().next()) else { return Ok(None) };
    let value = read(first, field)?;
    // An amount that is in some rows and 0 in others is that of their lines.
    let has_zero = given().any(|row| is_zero(&row));
    for row in filled.filter(|row| has_zero || row.text(field) != first.text(field)) {
        if has_zero || read(row, field)? != value {
            let mut detail = format!("differs from line {} of the same order", first.line);
            if matches!(field, Field::Total | Field::Tax | Field::Discount | Field::Shipping) {
                detail += &format!("; if it is that of a line, map it to line_{}", field.name());
            }
            return Err(row.problem(field, detail));
        }
    }
    Ok(value)
}

pub(super) fn text(rows: &[Row<'_>], field: Field) -> Result<Option<String>, RowProblem> {
    Ok(of_order(rows, field, |row, field| Ok(row.text(field)))?.map(str::to_owned))
}

pub(super) fn time(rows: &[Row<'_>], field: Field) -> Result<Option<Timestamp>, RowProblem> {
    Ok(of_order(rows, field, Row::time)?.map(|(time, _)| time))
}

pub(super) fn json<T: serde::de::DeserializeOwned>(
    rows: &[Row<'_>],
    field: Field,
) -> Result<Option<T>, RowProblem> {
    let parse = |text: String| serde_json::from_str(&text);
    let parsed = text(rows, field)?.map(parse).transpose();
    parsed.map_err(|error| rows[0].problem(field, format!("is not the JSON of an export: {error}")))
}

pub(super) fn is_tax_included(rows: &[Row<'_>]) -> Result<Option<bool>, RowProblem> {
    if rows[0].form.columns.includes_tax() {
        return Ok(Some(true));
    }
    of_order(rows, Field::TaxIncluded, |row, field| {
        match row.text(field).unwrap_or_default().to_ascii_lowercase().as_str() {
            "true" | "yes" | "y" | "1" => Ok(Some(true)),
            "false" | "no" | "n" | "0" => Ok(Some(false)),
            _ => Err(row.problem(field, "must be true or false")),
        }
    })
}
