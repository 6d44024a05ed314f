//! The amounts that a shop gives for an order: their limits, and their form in a command.
//!
//! The store checks that they add up, because prices that are left out are those of the catalog.

use pygmy_client::api::{
    AMOUNT_MAX, ConfirmReservation, ConfirmedLine, NewOrderBody, NewOrderLineBody, ORDER_LINES_MAX,
};
use pygmy_storage::{
    charges::{Charges, LineCharge, OrderCharge},
    command::{Command, ConfirmCharged},
    ids::ReservationId,
};

use crate::validation::Validator;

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

    fn of_confirmation(confirm: &ConfirmReservation) -> Self {
        Self {
            discount_cents: confirm.discount_cents,
            shipping_cents: confirm.shipping_cents,
            tax_cents: confirm.tax_cents,
            tax_included: confirm.tax_included,
        }
    }

    fn check(self, place: &str, validator: &mut Validator) {
        for (cents, name) in [
            (self.discount_cents, "discount_cents"),
            (self.shipping_cents, "shipping_cents"),
            (self.tax_cents, "tax_cents"),
        ] {
            check_amount(cents, format_args!("{place}/{name}"), validator);
        }
    }

    /// The amounts with those of the lines. `None` if the request has none at all.
    fn with_lines(self, lines: Vec<LineCharge>, any_line: bool) -> Option<Charges> {
        let Self { discount_cents, shipping_cents, tax_cents, tax_included } = self;
        let any = any_line
            || discount_cents.or(shipping_cents).or(tax_cents).is_some()
            || tax_included.is_some();
        let order = OrderCharge {
            discount_cents: discount_cents.unwrap_or(0),
            shipping_cents: shipping_cents.unwrap_or(0),
            tax_cents: tax_cents.unwrap_or(0),
            tax_included: tax_included.unwrap_or(false),
        };
        any.then_some(Charges { lines, order })
    }
}

fn check_amount(cents: Option<u64>, pointer: std::fmt::Arguments<'_>, validator: &mut Validator) {
    let detail = format_args!("must be at most {AMOUNT_MAX}");
    validator.check(cents.unwrap_or(0) <= AMOUNT_MAX, pointer, detail);
}

fn check_line(
    (unit_price_cents, discount_cents): (Option<u64>, Option<u64>),
    place: &str,
    line: usize,
    validator: &mut Validator,
) {
    let at = format_args!("{place}/lines/{line}/unit_price_cents");
    check_amount(unit_price_cents, at, validator);
    let at = format_args!("{place}/lines/{line}/discount_cents");
    check_amount(discount_cents, at, validator);
}

/// Checks the amounts of an order. `place` is its JSON pointer in the body.
pub(super) fn check_order(order: &NewOrderBody, place: &str, validator: &mut Validator) {
    for (n, line) in order.lines.iter().enumerate().take(ORDER_LINES_MAX) {
        check_line((line.unit_price_cents, line.discount_cents), place, n, validator);
    }
    Amounts::of_order(order).check(place, validator);
}

/// The amounts of an order.
pub(super) fn of_order(order: &NewOrderBody) -> Option<Charges> {
    let has_amounts =
        |line: &NewOrderLineBody| line.unit_price_cents.or(line.discount_cents).is_some();
    let of_line = |line: &NewOrderLineBody| charge(line.unit_price_cents, line.discount_cents);
    let any_line = order.lines.iter().any(has_amounts);
    let lines = match any_line {
        true => order.lines.iter().map(of_line).collect(),
        false => Vec::new(),
    };
    Amounts::of_order(order).with_lines(lines, any_line)
}

fn charge(unit_price_cents: Option<u64>, discount_cents: Option<u64>) -> LineCharge {
    LineCharge { unit_price_cents, discount_cents: discount_cents.unwrap_or(0) }
}

/// Refuses amounts in the lines of a reservation.
pub(super) fn refuse_for_reservation(lines: &[NewOrderLineBody], validator: &mut Validator) {
    for (n, line) in lines.iter().enumerate().take(ORDER_LINES_MAX) {
        for (cents, name) in
            [(line.unit_price_cents, "unit_price_cents"), (line.discount_cents, "discount_cents")]
        {
            validator.check(
                cents.is_none(),
                format_args!("/lines/{n}/{name}"),
                "is only for orders: give it when you confirm the reservation",
            );
        }
    }
}

/// Checks the amounts of a confirmation.
pub(super) fn check_confirmation(confirm: &ConfirmReservation, validator: &mut Validator) {
    let count = confirm.lines.len();
    let detail = format_args!("must have at most {ORDER_LINES_MAX} lines, not {count}");
    validator.check(count <= ORDER_LINES_MAX, "/lines", detail);
    for (n, line) in confirm.lines.iter().enumerate().take(ORDER_LINES_MAX) {
        let is_first = confirm.lines.iter().take(n).all(|before| before.item != line.item);
        validator.check(
            is_first,
            format_args!("/lines/{n}/item"),
            "is in an earlier line, too; give one line for all units of an item",
        );
        check_line((line.unit_price_cents, line.discount_cents), "", n, validator);
    }
    Amounts::of_confirmation(confirm).check("", validator);
}

/// The command that confirms a reservation. Without amounts it is that of the first release, so
/// that a retry after an upgrade is recognized by its key.
pub(super) fn confirmation(id: ReservationId, confirm: &ConfirmReservation) -> Command {
    if *confirm == ConfirmReservation::default() {
        return Command::ConfirmReservation { id };
    }
    let of_line = |line: &ConfirmedLine| charge(line.unit_price_cents, line.discount_cents);
    let lines: Vec<_> = confirm.lines.iter().map(of_line).collect();
    let any_line = !lines.is_empty();
    Command::ConfirmCharged(ConfirmCharged {
        id,
        items: confirm.lines.iter().map(|line| line.item).collect(),
        charges: Amounts::of_confirmation(confirm).with_lines(lines, any_line),
        expected_total_cents: confirm.expected_total_cents,
    })
}
