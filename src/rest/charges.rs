//! The amounts that a shop gives for an order: their limits, and their form in a command.
//!
//! The store checks that they add up, because prices that are left out are those of the catalog.

use pygmy_client::api::{
    AMOUNT_MAX, ConfirmBody, ConfirmLine, EditOrder, LINES_MAX, NewOrderBody, NewOrderLineBody,
};
use pygmy_storage::model::{Charges, ConfirmCharged, LineCharge, OrderCharge, ReservationId};

use crate::{line_names, validation::Validator};

/// The amounts of a whole order in a request.
#[derive(Clone, Copy)]
struct Amounts {
    discount_cents: Option<u64>,
    shipping_cents: Option<u64>,
    tax_cents: Option<u64>,
    tax_included: Option<bool>,
}

impl Amounts {
    fn of_order(order: &NewOrderBody) -> Self {
        Self {
            discount_cents: order.discount_cents,
            shipping_cents: order.shipping_cents,
            tax_cents: order.tax_cents,
            tax_included: order.tax_included,
        }
    }

    fn of_confirmation(confirm: &ConfirmBody) -> Self {
        Self {
            discount_cents: confirm.discount_cents,
            shipping_cents: confirm.shipping_cents,
            tax_cents: confirm.tax_cents,
            tax_included: confirm.tax_included,
        }
    }

    fn check(self, lines: &[LineCharge], place: &str, validator: &mut Validator) {
        for (n, line) in lines.iter().enumerate() {
            for (cents, name) in [
                (line.unit_price_cents, "unit_price_cents"),
                (Some(line.discount_cents), "discount_cents"),
                (line.tax_cents, "tax_cents"),
                (line.total_cents, "total_cents"),
            ] {
                check_amount(cents, format_args!("{place}/lines/{n}/{name}"), validator);
            }
            validator.check(
                line.total_cents.is_none() || line.discount_cents == 0,
                format_args!("{place}/lines/{n}/total_cents"),
                "cannot be combined with `discount_cents`",
            );
        }
        let of_lines = tax_of(lines).unwrap_or(0);
        validator.check_range(
            self.tax_cents.unwrap_or(of_lines).min(of_lines),
            of_lines..=AMOUNT_MAX.max(of_lines),
            format_args!("{place}/tax_cents"),
            format_args!("must be at least {of_lines}, the sum of the taxes of the lines"),
        );
        for (cents, name) in [
            (self.discount_cents, "discount_cents"),
            (self.shipping_cents, "shipping_cents"),
            (self.tax_cents, "tax_cents"),
        ] {
            check_amount(cents, format_args!("{place}/{name}"), validator);
        }
    }

    /// The amounts with those of the lines. `None` if the request has none at all.
    fn with_lines(self, lines: Vec<LineCharge>) -> Option<Charges> {
        let Self { discount_cents, shipping_cents, tax_cents, tax_included } = self;
        let any = !lines.is_empty()
            || discount_cents.or(shipping_cents).or(tax_cents).is_some()
            || tax_included.is_some();
        let order = OrderCharge {
            discount_cents: discount_cents.unwrap_or(0),
            shipping_cents: shipping_cents.unwrap_or(0),
            tax_cents: tax_cents.or_else(|| tax_of(&lines)).unwrap_or(0),
            tax_included: tax_included.unwrap_or(false),
        };
        any.then_some(Charges { lines, order })
    }
}

/// The sum of the taxes of lines; `None` if none has one.
fn tax_of(lines: &[LineCharge]) -> Option<u64> {
    lines.iter().filter_map(|line| line.tax_cents).reduce(u64::saturating_add)
}

pub(super) fn check_amount(
    cents: Option<u64>,
    pointer: std::fmt::Arguments<'_>,
    validator: &mut Validator,
) {
    let detail = format_args!("must be at most {AMOUNT_MAX}");
    validator.check_range(cents.unwrap_or(0), 0..=AMOUNT_MAX, pointer, detail);
}

/// Checks the amounts of an order. `place` is its JSON pointer in the body.
pub(super) fn check_order(order: &NewOrderBody, place: &str, validator: &mut Validator) {
    Amounts::of_order(order).check(&of_lines(&order.lines), place, validator);
}

/// The amounts of an order.
pub(super) fn of_order(order: &NewOrderBody) -> Option<Charges> {
    Amounts::of_order(order).with_lines(of_lines(&order.lines))
}

/// Checks the amounts of what an edit adds, and returns them.
pub(super) fn of_edit(edit: &EditOrder, validator: &mut Validator) -> Option<Charges> {
    let EditOrder { discount_cents, shipping_cents, tax_cents, .. } = *edit;
    let (amounts, lines) = (
        Amounts { discount_cents, shipping_cents, tax_cents, tax_included: None },
        of_lines(&edit.add),
    );
    amounts.check(&lines, "", validator);
    amounts.with_lines(lines)
}

/// The amounts of each line. Empty if no line has any.
fn of_lines(lines: &[NewOrderLineBody]) -> Vec<LineCharge> {
    let amounts = |line: &NewOrderLineBody| {
        [line.unit_price_cents, line.discount_cents, line.tax_cents, line.total_cents]
    };
    match lines.iter().any(|line| amounts(line) != [None; 4]) {
        true => lines.iter().take(LINES_MAX).map(amounts).map(charge).collect(),
        false => Vec::new(),
    }
}

fn of_confirmed(lines: &[ConfirmLine]) -> Vec<LineCharge> {
    let amounts = |line: &ConfirmLine| {
        [line.unit_price_cents, line.discount_cents, line.tax_cents, line.total_cents]
    };
    lines.iter().take(LINES_MAX).map(amounts).map(charge).collect()
}

fn charge(
    [unit_price_cents, discount_cents, tax_cents, total_cents]: [Option<u64>; 4],
) -> LineCharge {
    LineCharge {
        unit_price_cents,
        discount_cents: discount_cents.unwrap_or(0),
        tax_cents,
        total_cents,
    }
}

/// Refuses amounts in the lines of a reservation.
pub(super) fn refuse_for_reservation(lines: &[NewOrderLineBody], validator: &mut Validator) {
    for (n, line) in lines.iter().enumerate().take(LINES_MAX) {
        for (cents, name) in [
            (line.unit_price_cents, "unit_price_cents"),
            (line.discount_cents, "discount_cents"),
            (line.tax_cents, "tax_cents"),
            (line.total_cents, "total_cents"),
        ] {
            validator.check(
                cents.is_none(),
                format_args!("/lines/{n}/{name}"),
                "is only for orders: give it when you confirm the reservation",
            );
        }
    }
}

/// Checks a confirmation, and returns its command.
pub(super) fn confirmation(
    id: ReservationId,
    confirm: ConfirmBody,
    validator: &mut Validator,
) -> ConfirmCharged {
    let given = confirm.lines.iter().map(|line| (line.item, line.sku.as_deref(), line.line));
    let names = line_names::check(given, validator);
    for (n, name) in names.iter().enumerate() {
        validator.check(
            !names[..n].contains(name),
            format_args!("/lines/{n}/{}", line_names::field_of(name)),
            "is in an earlier line, too; give one line for all units of an item",
        );
    }
    let (amounts, lines) = (Amounts::of_confirmation(&confirm), of_confirmed(&confirm.lines));
    amounts.check(&lines, "", validator);
    ConfirmCharged {
        id,
        items: Vec::new(),
        charges: amounts.with_lines(lines),
        expected_total_cents: confirm.expected_total_cents,
        names,
        customer: confirm.customer,
        reference: confirm.reference,
        metadata: confirm.metadata.into_iter().flatten().collect(),
        after_expiry: confirm.after_expiry,
        unique: confirm.unique_reference.then(Default::default),
    }
}
