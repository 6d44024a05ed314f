//! Checks a [`History`] for violations. Pure functions: no cluster, no I/O.
//!
//! Linearizability is checked by the log index in every reply. The log is the order of all writes,
//! so two conditions suffice: each reply fits the state at its index, and the indexes agree with
//! real time. Everything is sorting and binary search: O(n log n).
//!
//! The state at an index is computed from the initial items, the changes of stock, and the orders
//! and reservations at the end of the run. Other checks show that these lists are complete: each
//! confirmed order is in them once, as confirmed; no refused one is; the numbers have no gaps. The
//! ledgers and the change history have the indexes of cancellations and ends of reservations.

mod cancellations;
mod carts;
mod feeds;
mod follow_ups;
mod idempotency;
mod journal;
mod ledger;
mod model;
mod monotonic;
mod orders;
mod purchases;
mod reads;
mod real_time;
mod replicas;
mod reservations;
mod scenes;
mod shipments;
mod stock_balance;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

pub(crate) use self::{carts::check as carts, scenes::check as scenes};
use crate::history::{History, Lines, Plot};

/// The most examples of one check's violations. Further ones are only counted.
const EXAMPLES_MAX: usize = 5;

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The condition that must hold.
    pub name: &'static str,
    /// The number of examined cases. A check without cases proves nothing.
    pub examined: u64,
    /// The number of violations.
    pub violations: u64,
    /// The first violations.
    pub examples: Vec<String>,
}

impl Check {
    /// A check without cases.
    pub fn new(name: &'static str) -> Self {
        Self { name, examined: 0, violations: 0, examples: Vec::new() }
    }

    /// Counts a case.
    pub fn examine(&mut self) {
        self.examined += 1;
    }

    /// Records a violation.
    pub fn violation(&mut self, example: impl FnOnce() -> String) {
        self.violations += 1;
        if self.examples.len() < EXAMPLES_MAX {
            self.examples.push(example());
        }
    }

    /// Counts a case, and records a violation if the condition does not hold.
    pub fn expect(&mut self, holds: bool, example: impl FnOnce() -> String) {
        self.examine();
        if !holds {
            self.violation(example);
        }
    }
}

/// Runs all checks. Their number and order are always the same.
pub fn check(history: &History) -> Vec<Check> {
    let mut same_result = idempotency::new();
    let purchases = purchases::combine(&history.attempts, &mut same_result);
    let actions = follow_ups::combine(&history.follow_ups, &mut same_result);
    let first = history.replicas.first();
    let orders = first.map_or(&[][..], |replica| &replica.orders);
    let reservations = first.map_or(&[][..], |replica| &replica.reservations);
    let cancelled_at = cancellations::indexes(history);
    let shipped_at = history.shipments.iter().copied().collect();
    // The reservation of a scene can end twice: it expires, and is then confirmed.
    let ending_once: Vec<_> =
        reservations.iter().filter(|one| !one.lines.are_of_scene()).copied().collect();
    let (ended_at, ends_complete) = reservations::end_indexes(history, &ending_once);
    let (model, never_negative) = model::Model::new(history, orders, reservations);
    // The requests of carts and scenes have checks of their own.
    let is_usual = |lines: Lines| !lines.are_of_cart() && !lines.are_of_scene();
    let bought: Vec<_> = orders.iter().filter(|one| is_usual(one.lines)).copied().collect();
    let reserved: Vec<_> = reservations.iter().filter(|one| is_usual(one.lines)).copied().collect();
    // A channel order takes the units of its holds, but names none of them.
    let reported = history.scenes.iter().filter(|scene| scene.plot == Plot::ChannelOrder);
    let reported: BTreeSet<_> = reported.map(|scene| scene.item).collect();
    let mut ordinary = reservations.to_vec();
    ordinary.retain(|one| !one.lines.as_slice().iter().any(|line| reported.contains(&line.item)));
    let (once, contents) = orders::check(&purchases, &bought, &reserved, &history.items);
    vec![
        orders::confirmed_exist(&purchases, orders, reservations),
        once,
        contents,
        orders::numbered(orders, reservations),
        same_result,
        cancellations::check(&actions, orders, &cancelled_at, &shipped_at),
        shipments::check(history, &actions, orders, &cancelled_at, &shipped_at),
        shipments::committed(&history.replicas, &model),
        journal::check(history, &actions, orders, &cancelled_at),
        reservations::ended_as_confirmed(&actions, &reserved, &ended_at),
        follow_ups::missing(&history.follow_ups, orders, reservations),
        reservations::became_orders(&ordinary, orders),
        reservations::expire_on_time(&ending_once),
        reservations::log_time(history, reservations),
        ends_complete,
        feeds::complete(history),
        never_negative,
        stock_balance::check(history, orders, reservations),
        ledger::check(history, &bought),
        replicas::same_contents(&history.replicas),
        replicas::same_hash(&history.replicas),
        reads::match_model(history, &model),
        reads::refusals_match_model(history, &model),
        reads::confirmed_orders_found(&history.order_reads, &cancelled_at),
        real_time::check(history, &purchases, &actions),
        // A facade sends reads to several replicas, each of which has its own newest index.
        monotonic::check(if history.through_facades { &[] } else { &history.reads }),
        interface(history),
    ]
}

/// Checks that replies follow the rules of the interface. Does not need the contents of the
/// replicas.
pub(crate) fn interface(history: &History) -> Check {
    let mut check = Check::new("every reply follows the rules of the interface");
    check.examined = history.violations.examined;
    for (rule, (count, examples)) in &history.violations.kinds {
        for example in examples {
            check.violation(|| format!("{rule}: {example}"));
        }
        check.violations += count - examples.len() as u64;
    }
    check
}
