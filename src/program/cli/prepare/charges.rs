//! The amounts that `buy` and `confirm` charge, in the minor unit of the store's currency.

use std::collections::BTreeMap;

use crate::{
    api::{ConfirmBody, ConfirmLine, NewOrderBody},
    cli::{CommandError, args::Amounts, text::amounts},
    client::Client,
};

/// The amounts as a confirmation has them. Each of its lines is named by its position.
pub(in crate::cli) async fn convert(
    typed: &Amounts,
    client: &Client,
) -> Result<ConfirmBody, CommandError> {
    let Amounts { discount, shipping, tax, included_tax, total, .. } = typed;
    let of_lines = [&typed.line_price, &typed.line_discount, &typed.line_tax];
    let has_amount =
        [discount, shipping, tax, included_tax, total].into_iter().any(Option::is_some)
            || of_lines.iter().any(|amounts| !amounts.is_empty());
    let decimals = amounts::decimals_if(has_amount, client).await?;
    let mut lines: BTreeMap<u32, [Option<u64>; 3]> = BTreeMap::new();
    for (field, amounts) in of_lines.into_iter().enumerate() {
        for (position, amount) in amounts {
            lines.entry(*position).or_default()[field] = Some(amount.cents(decimals)?);
        }
    }
    let mut body = ConfirmBody::new(lines.into_iter().map(|(position, cents)| {
        let mut line = ConfirmLine::of_line(position);
        [line.unit_price_cents, line.discount_cents, line.tax_cents] = cents;
        line
    }));
    body.discount_cents = amounts::cents(discount.as_ref(), decimals)?;
    body.shipping_cents = amounts::cents(shipping.as_ref(), decimals)?;
    body.tax_cents = amounts::cents(tax.as_ref().or(included_tax.as_ref()), decimals)?;
    body.tax_included = included_tax.as_ref().map(|_| true);
    body.expected_total_cents = amounts::cents(total.as_ref(), decimals)?;
    Ok(body)
}

/// Sets the result of [`convert`] in a new order.
pub(in crate::cli) fn charge(
    order: &mut NewOrderBody,
    amounts: &ConfirmBody,
) -> Result<(), CommandError> {
    for charged in &amounts.lines {
        let position = charged.line.unwrap_or_default();
        let Some(line) = order.lines.get_mut(position as usize) else {
            let message = format!("the order has no line {position}; positions begin at 0");
            return Err(CommandError::usage(message));
        };
        line.unit_price_cents = charged.unit_price_cents;
        (line.discount_cents, line.tax_cents) = (charged.discount_cents, charged.tax_cents);
    }
    (order.discount_cents, order.shipping_cents) = (amounts.discount_cents, amounts.shipping_cents);
    (order.tax_cents, order.tax_included) = (amounts.tax_cents, amounts.tax_included);
    order.expected_total_cents = amounts.expected_total_cents;
    Ok(())
}
