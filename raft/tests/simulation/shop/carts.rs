//! Carts with an item that has a limit for each customer. The clerks share their customers, and a
//! model decides each request a second time, in the order of the log.

use std::{collections::BTreeMap, time::Duration};

use pygmy_storage::{
    model::{
        ChangeOrder, Command, ItemId, OrderChange, OrderId, Outcome, PlaceOrder, PlaceOrderLine,
        Precondition, PutItem, RefundAmounts, ReplaceLines, ReservationId, ReservationStatus,
        Reserve,
    },
    query::View,
};

use super::{Clerk, Request, TTL_MS};
use crate::{oracle::ObservedOutcome, trace::Trace};

const ITEM: ItemId = super::ITEM + 1;
const LIMIT: u64 = 4;

impl Clerk {
    /// Serves a customer with the limited item.
    pub(super) async fn fill_cart(&mut self, until: Duration) {
        self.is_filling_cart = true;
        if self.cluster.slots().all(|slot| self.lacks_item(slot, ITEM)) {
            let item = PutItem {
                id: ITEM,
                price_cents: 100,
                stock: Some(1 << 20),
                precondition: Precondition::Absent,
                customer_limit: Some(LIMIT),
                ..PutItem::default()
            };
            self.send(Command::PutItem(item)).await;
        } else if let Some(order) = self.check_out().await {
            for _ in 0..self.chance.within(0, 4) {
                if self.cluster.trace.is_before(until) {
                    let change = ChangeOrder::new(order, None, self.choose_correction());
                    self.send(Command::ChangeOrder(change)).await;
                }
            }
        }
        self.is_filling_cart = false;
    }

    /// Customers change, because their limits would soon be used up.
    fn choose_customer(&self) -> Option<String> {
        Some(format!("customer {}", self.cluster.trace.now().as_secs() / 2))
    }

    fn choose_lines(&self) -> Vec<PlaceOrderLine> {
        let quantity = self.chance.within(1, LIMIT);
        vec![PlaceOrderLine { item: ITEM, quantity, ..PlaceOrderLine::default() }]
    }

    fn choose_correction(&self) -> OrderChange {
        if self.chance.percent(25) {
            return OrderChange::Cancel { refund: RefundAmounts::default(), reason: None };
        }
        let customer = Some(self.choose_customer().filter(|_| self.chance.percent(50)));
        OrderChange::Patch { label: None, metadata: None, customer, reference: None }
    }

    /// Places an order, or fills a cart and then confirms or releases it.
    async fn check_out(&mut self) -> Option<OrderId> {
        let (lines, customer) = (self.choose_lines(), self.choose_customer());
        let last = if self.chance.percent(30) {
            Command::PlaceOrder(PlaceOrder { lines, customer, ..PlaceOrder::default() })
        } else {
            let reserve = Reserve { lines, customer, ttl_ms: TTL_MS, ..Reserve::default() };
            let (request, _) = self.send(Command::Reserve(reserve)).await;
            let (_, Outcome::Reservation(held)) = request.effect()? else { return None };
            let id = held.id;
            self.send(Command::ReplaceLines(ReplaceLines::new(id, self.choose_lines()))).await;
            match self.chance.percent(70) {
                true => Command::ConfirmReservation { id },
                false => Command::ReleaseReservation { id },
            }
        };
        self.send(last).await.1.map(|order| order.id)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Cart(ReservationId),
    Order(OrderId),
}

/// The customer and the units of each held cart and of each order that is not cancelled.
type Model<'a> = BTreeMap<Owner, (Option<&'a str>, u64)>;

fn sum(model: &Model<'_>, customer: &str) -> u64 {
    model.values().filter(|(of, _)| *of == Some(customer)).map(|(_, units)| units).sum()
}

/// The model after a command that is accepted; `None` if its cart or its order has ended. `number`
/// is that of a new cart or order.
fn after<'a>(model: &Model<'a>, command: &'a Command, number: u64) -> Option<Model<'a>> {
    let mut model = model.clone();
    match command {
        Command::PlaceOrder(PlaceOrder { lines, customer, .. }) => {
            model.insert(Owner::Order(number), (customer.as_deref(), lines[0].quantity));
        }
        Command::Reserve(Reserve { lines, customer, .. }) => {
            model.insert(Owner::Cart(number), (customer.as_deref(), lines[0].quantity));
        }
        Command::ReplaceLines(new) => {
            model.get_mut(&Owner::Cart(new.id))?.1 = new.lines[0].quantity
        }
        Command::ConfirmReservation { id } => {
            let cart = model.remove(&Owner::Cart(*id))?;
            model.insert(Owner::Order(number), cart);
        }
        Command::ReleaseReservation { id } => _ = model.remove(&Owner::Cart(*id))?,
        Command::ChangeOrder(ChangeOrder { order, change, .. }) => match change {
            OrderChange::Patch { customer: Some(customer), .. } => {
                if let Some((of, _)) = model.get_mut(&Owner::Order(*order)) {
                    *of = customer.as_deref();
                }
            }
            _ => _ = model.remove(&Owner::Order(*order))?,
        },
        _ => unreachable!("no cart has {command:?}"),
    }
    Some(model)
}

/// Checks that exactly the requests within the limit were accepted, and compares the units.
pub(super) fn check(trace: &Trace, view: &View, requests: &[Request]) {
    let mut decided = BTreeMap::new();
    for request in requests.iter().filter(|request| request.is_of_cart) {
        if let ObservedOutcome::Known(index, outcome) = &request.observed
            && !matches!(request.command, Command::PutItem(_))
        {
            decided.insert(*index, (&request.command, outcome));
        }
    }
    let is_held_at = |owner: &Owner, index| {
        let Owner::Cart(id) = owner else { return true };
        let expired = view.reservation(*id).filter(|row| row.status == ReservationStatus::Expired);
        expired.and_then(|row| row.ended).is_none_or(|(ended, _)| ended > index)
    };
    let mut model = Model::new();
    for (index, (command, outcome)) in decided {
        model.retain(|owner, _| is_held_at(owner, index));
        let number = match outcome {
            Outcome::Ordered(id) => *id,
            Outcome::Reservation(row) => row.id,
            _ => u64::MAX,
        };
        let expected = after(&model, command, number).filter(|model| {
            model.values().filter_map(|(of, _)| *of).all(|customer| sum(model, customer) <= LIMIT)
        });
        let is_accepted = !matches!(outcome, Outcome::Rejected(_));
        trace.count(if is_accepted { "requests within a limit" } else { "requests over a limit" });
        trace.expect(is_accepted == expected.is_some(), || {
            format!("wrong limit: {command:?} has {outcome:?} at index {index}, after {model:?}")
        });
        model = expected.unwrap_or(model);
    }
    model.retain(|owner, _| is_held_at(owner, view.index()));
    for customer in model.values().filter_map(|(of, _)| *of) {
        let counted = view.state.counted_units(ITEM, customer);
        trace.expect(counted == sum(&model, customer), || {
            format!("wrong limit: {counted} units count for {customer}, after {model:?}")
        });
    }
    let carts = model.iter().filter(|(owner, _)| matches!(owner, Owner::Cart(_)));
    let held: u64 = carts.map(|(_, (_, units))| units).sum();
    let reserved = view.item(ITEM).map_or(0, |item| item.reserved);
    trace.expect(held == reserved, || format!("carts have {held} units, the item {reserved}"));
}
