//! The open orders that a delivery may fulfil, although it does not name them.

use std::collections::BTreeMap;

use pygmy_client::api::Advice;
use pygmy_storage::{disk::level::NAMED_ORDERS, model::Item, query::View};

/// The orders that a reply names.
const NAMED_MAX: usize = 10;

/// The orders that lack delivered items for which the delivery counts for no order. Those that lack
/// the most of these items come first.
pub(super) fn of<'a>(delivery: &str, items: impl Iterator<Item = &'a Item>) -> Vec<String> {
    let mut lacking: BTreeMap<&str, usize> = BTreeMap::new();
    for item in items.filter(|item| item.order_of(delivery).is_none()) {
        for line in item.expected_lines().iter().filter(|line| line.incoming() > 0) {
            *lacking.entry(&line.reference).or_default() += 1;
        }
    }
    let mut orders = Vec::from_iter(lacking);
    orders.sort_by_key(|(_, items)| std::cmp::Reverse(*items));
    orders.into_iter().take(NAMED_MAX).map(|(order, _)| order.to_owned()).collect()
}

/// Says how to attach a delivery to one of these orders.
pub(super) fn advice(view: &View, orders: &[String]) -> Option<Advice> {
    let first = orders.first().filter(|_| view.state.level() >= NAMED_ORDERS)?;
    let which = match orders {
        [_] => format!("The order {first} expects some of these items"),
        _ => format!("The orders {} expect some of these items", orders.join(", ")),
    };
    let text = format!(
        "{which}, which stay incoming. If this delivery is for {first}, send it again with that \
         `order` (add --order {first:?} to the same `pygmy receive`). That books no unit twice."
    );
    Some(Advice::new("open_order", text))
}
