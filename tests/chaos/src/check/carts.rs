//! Carts and limits for each customer: a model decides each write again, in the order of the log.

use std::collections::BTreeMap;

use super::Check;
use crate::history::{
    CART_ITEM, CART_LIMIT, CART_STOCK, CartReply, CartRequest, CartWrite, History, LogIndex, Status,
};

#[derive(Debug, Default)]
struct Model {
    /// The customer and the units of each held cart.
    held: BTreeMap<u64, (u64, u64)>,
    /// The units of each customer, in held carts and in orders.
    sums: BTreeMap<u64, u64>,
    /// The units of each order.
    sold: BTreeMap<u64, u64>,
}

impl Model {
    /// Gives a cart other units, if its customer stays within the limit.
    fn hold(&mut self, cart: u64, customer: u64, units: u64) -> Option<()> {
        // A faulty store can give one number to the carts of two customers.
        let own = self.held.get(&cart).filter(|(owner, _)| *owner == customer);
        let before = own.map_or(0, |(_, units)| *units);
        let sum = self.sums.entry(customer).or_default();
        *sum = Some(*sum - before + units).filter(|sum| *sum <= CART_LIMIT)?;
        self.held.insert(cart, (customer, units));
        Some(())
    }

    fn release(&mut self, cart: u64) -> Option<()> {
        let (customer, units) = self.held.remove(&cart)?;
        *self.sums.get_mut(&customer)? -= units;
        Some(())
    }

    /// `None` if the request must be refused. `number` is that of a new cart or order.
    fn apply(&mut self, request: CartRequest, number: u64) -> Option<()> {
        match request {
            CartRequest::Reserve { customer, units } => self.hold(number, customer, units),
            CartRequest::Replace { cart, units } => self.hold(cart, self.held.get(&cart)?.0, units),
            CartRequest::Release(cart) => self.release(cart),
            CartRequest::Confirm(cart) => {
                self.sold.insert(number, self.held.remove(&cart)?.1);
                Some(())
            }
        }
    }
}

/// Exactly the writes within the limit were accepted, and the orders have their units.
pub(crate) fn check(history: &History) -> Check {
    let mut check = Check::new("carts keep their lines, and each customer stays within the limit");
    let mut writes: Vec<&CartWrite> = history.carts.iter().collect();
    writes.sort_by_key(|write| (write.index, write.reply == CartReply::Unknown));
    let expired = history.reservation_ends.iter().filter(|end| end.status == Status::Expired);
    let (mut expired, mut model) = (expired.peekable(), Model::default());
    let mut expire = |model: &mut Model, index: LogIndex| {
        while let Some(end) = expired.next_if(|end| end.index <= index) {
            model.release(end.reservation);
        }
    };
    for write in writes {
        expire(&mut model, write.index);
        let number = match write.reply {
            CartReply::Accepted(number) => Some(number),
            CartReply::Refused => None,
            CartReply::Unknown => {
                check.violation(|| format!("the outcome is unknown after all attempts: {write:?}"));
                return check;
            }
        };
        let is_allowed = model.apply(write.request, number.unwrap_or(0)).is_some();
        check.expect(is_allowed == number.is_some(), || format!("{write:?}"));
    }
    let Some(replica) = history.replicas.first() else { return check };
    let orders = replica.orders.iter().filter(|order| order.lines.are_of_cart());
    let stored: BTreeMap<u64, u64> =
        orders.map(|order| (order.id, order.lines.as_slice()[0].quantity.into())).collect();
    check.expect(stored == model.sold, || format!("stored {stored:?}, sold {:?}", model.sold));
    let left = CART_STOCK.saturating_sub(model.sold.values().sum());
    let item = replica.items.iter().find(|item| item.id == CART_ITEM);
    check.expect(item.is_some_and(|item| (item.stock, item.reserved) == (left, 0)), || {
        format!("{left} units are left, but the item is {item:?}")
    });
    check
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::ReservationEnd;

    #[test]
    fn wrong_decisions_are_found() {
        let violations = |replies: [CartReply; 3]| {
            let reserve = CartRequest::Reserve { customer: 1, units: 3 };
            let requests = [(1, reserve), (2, reserve), (4, reserve)];
            let writes = requests.into_iter().zip(replies);
            let carts = writes.map(|((index, request), reply)| CartWrite { request, index, reply });
            let reservation_ends =
                vec![ReservationEnd { reservation: 1, index: 3, status: Status::Expired }];
            check(&History { carts: carts.collect(), reservation_ends, ..History::default() })
                .violations
        };
        let (accepted, refused) = (CartReply::Accepted, CartReply::Refused);
        assert_eq!(violations([accepted(1), refused, accepted(2)]), 0);
        assert_eq!(violations([accepted(1), accepted(2), accepted(3)]), 1);
        assert_eq!(violations([accepted(1), refused, refused]), 1);
    }

    #[test]
    fn wrong_refusals_of_two_customers_are_counted() {
        let write = |customer| {
            let request = CartRequest::Reserve { customer, units: 1 };
            CartWrite { request, index: customer, reply: CartReply::Refused }
        };
        let history = History { carts: vec![write(1), write(2)], ..History::default() };
        assert_eq!(check(&history).violations, 2);
    }
}
