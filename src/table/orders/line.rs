//! The amounts and the date of one row.

use jiff::{SignedDuration, Timestamp};
use pygmy_client::api::{PastOrderLine, RowProblem};

use super::{
    cells::{FINE_PLACES, Row},
    fields::Field,
};

/// The most that the dates of the lines of one sale differ.
pub(super) const SALE_DURATION_MAX: SignedDuration = SignedDuration::from_hours(26);
const FINE: i128 = 10i128.pow(FINE_PLACES as u32);

/// A row with its amounts made positive.
pub(super) struct Line<'a> {
    pub(super) row: &'a Row<'a>,
    pub(super) sold: PastOrderLine,
    pub(super) total_cents: u64,
    pub(super) at: Option<Timestamp>,
    /// Whether its quantity is negative, and whether its total is.
    pub(super) is_returned: bool,
    pub(super) is_credit: bool,
}

/// The amounts of a row. Its total is rounded half up; a discount makes up for the difference to
/// whole unit prices.
pub(super) fn read<'a>(row: &'a Row<'a>) -> Result<Line<'a>, RowProblem> {
    let quantity = row.needed(Field::Quantity, row.number(Field::Quantity, 0)?)?;
    if quantity == 0 {
        return Err(row.problem(Field::Quantity, "is 0; remove the row"));
    }
    let percent = row.number(Field::DiscountPercent, FINE_PLACES - 2)?;
    let rate = row.number(Field::DiscountRate, FINE_PLACES)?.or(percent).unwrap_or(0);
    if !(0..=FINE).contains(&rate) {
        let field =
            row.text(Field::DiscountRate).map_or(Field::DiscountPercent, |_| Field::DiscountRate);
        let detail = "must be from 0 to 1 as discount_rate, or to 100 as discount_percent; map an \
                      amount to line_discount";
        return Err(row.problem(field, detail));
    }
    let (units, given) = (quantity.abs(), row.amount(Field::LineTotal, 0)?);
    let discount = row.amount(Field::LineDiscount, 0)?.unwrap_or(0).abs();
    let (unit_price, total, is_negative) = match row.amount(Field::UnitPrice, FINE_PLACES)? {
        Some(price) => {
            let exact = (price.abs() * (FINE - rate)).saturating_mul(units);
            let total = exact.saturating_add(FINE * FINE / 2) / (FINE * FINE) - discount;
            if given.is_some_and(|given| given.abs() != total) {
                let detail =
                    format!("does not follow from quantity and price, which give {total} cents");
                return Err(row.problem(Field::LineTotal, detail));
            }
            (
                (price.abs() + FINE - 1) / FINE,
                total,
                price < 0 || given.is_some_and(i128::is_negative),
            )
        }
        None if given.is_none() && row.form.columns.has(Field::LineSubtotal) => {
            let all = row.needed(Field::LineSubtotal, row.amount(Field::LineSubtotal, 0)?)?;
            let total = (all.abs() * (FINE - rate) + FINE / 2) / FINE - discount;
            ((all.abs() + units - 1) / units, total, all < 0)
        }
        None => {
            let total = row.needed(Field::UnitPrice, given)?;
            ((total.abs() + discount + units - 1) / units, total.abs(), total < 0)
        }
    };
    if total < 0 {
        return Err(row.problem(Field::LineDiscount, "exceeds the price of the line"));
    }
    let mut sold = PastOrderLine::default();
    sold.item = row.whole(Field::Item)?;
    (sold.sku, sold.title) =
        (row.text(Field::Sku).map(Into::into), row.text(Field::Title).map(Into::into));
    sold.quantity = row.unsigned(Field::Quantity, units)?;
    sold.unit_price_cents = row.unsigned(Field::UnitPrice, unit_price)?;
    sold.discount_cents =
        row.unsigned(Field::UnitPrice, unit_price.saturating_mul(units) - total)?;
    sold.catalog_price_cents = row.cents(Field::CatalogPrice)?;
    let tax = row.amount(Field::LineTax, 0)?.map(|tax| row.unsigned(Field::LineTax, tax.abs()));
    sold.tax_cents = tax.transpose()?;
    Ok(Line {
        row,
        sold,
        total_cents: row.unsigned(Field::UnitPrice, total)?,
        at: row.time(Field::PlacedAt)?.map(|(time, _)| time),
        is_returned: quantity < 0,
        is_credit: is_negative || quantity < 0,
    })
}

/// The shipping that the lines of an order have together, less its discounts.
pub(super) fn shipping(rows: &[Row<'_>]) -> Result<Option<i128>, RowProblem> {
    let mut sum = None;
    for row in rows {
        for (field, sign) in [(Field::LineShipping, 1), (Field::LineShippingDiscount, -1)] {
            if let Some(cents) = row.amount(field, 0)? {
                *sum.get_or_insert(0) += sign * cents.abs();
            }
        }
    }
    Ok(sum)
}

/// Some files mark a return in both its quantity and its price. In others the two signs cancel, and
/// the row takes a voucher back: its total shows that, or another return with a positive price.
pub(super) fn check_signs(rows: &[Row<'_>]) -> Result<(), RowProblem> {
    let is_positive = |row: &Row<'_>, field| row.has_amount(field) && !row.is_negative(field);
    let returns = || rows.iter().filter(|row| row.is_negative(Field::Quantity));
    let do_signs_cancel = returns().any(|row| is_positive(row, Field::UnitPrice));
    let charge = returns().filter(|row| row.is_negative(Field::UnitPrice)).find(|row| {
        is_positive(row, Field::LineTotal) || do_signs_cancel && !row.is_negative(Field::LineTotal)
    });
    let detail = "is negative like its quantity, so the row takes a discount back; subtract the \
                  amount from the returned line, and remove this row";
    charge.map_or(Ok(()), |row| Err(row.problem(Field::UnitPrice, detail)))
}

/// The time of the first line of a sale, or of a credit note, and its row.
pub(super) fn sale_time<'a>(
    lines: &[Line<'a>],
    is_sale: bool,
) -> Result<(Timestamp, &'a Row<'a>), RowProblem> {
    let dated = || {
        let own = lines.iter().filter(move |line| !is_sale || !line.is_credit);
        own.filter_map(|line| Some((line.at?, line.row)))
    };
    let (first, row) = lines[0].row.needed(Field::PlacedAt, dated().min_by_key(|(at, _)| *at))?;
    match dated().find(|(at, _)| at.duration_since(first) > SALE_DURATION_MAX) {
        Some((_, row)) => {
            let detail = format!(
                "is long after {first}, the date of the order with its number; if it is another \
                 order, add --numbers-repeat"
            );
            Err(row.problem(Field::PlacedAt, detail))
        }
        None => Ok((first, row)),
    }
}
