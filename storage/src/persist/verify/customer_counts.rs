//! Checks that each count against a customer's limit has the customer and the units of its owner.

use crate::{
    model::{FullOrder, ItemId, StateHash, units_of},
    state::{Check, CustomerHash, Findings, Owner, State},
};

/// The checks of the counts. Those of orders are made during the scan over the orders.
#[derive(Default)]
pub(super) struct CountChecks {
    findings: Findings,
    /// The number of counts whose owner was found.
    checked: u64,
}

impl CountChecks {
    pub(super) fn check_order(&mut self, state: &State, row: &FullOrder) {
        let owner = Owner::order(row.order.id);
        if state.customer_counts.of(owner).next().is_some() {
            let amendment = row.amendment.as_deref().cloned().unwrap_or_default();
            let kept = row.sale().kept_units(&amendment, row.cancellation.is_some());
            self.check(state, owner, row.customer(), |item| kept.get(&item).copied().unwrap_or(0));
        }
    }

    fn check(
        &mut self,
        state: &State,
        owner: Owner,
        customer: Option<&str>,
        units: impl Fn(ItemId) -> u64,
    ) {
        for count in state.customer_counts.of(owner) {
            self.checked += 1;
            let has_limit = state.item(count.item).is_some_and(|one| one.customer_limit > 0);
            let is_theirs =
                customer.map_or(CustomerHash::REMOVED, CustomerHash::of) == count.customer;
            self.findings
                .expect(has_limit && is_theirs && count.units == units(count.item), || {
                    format!("{count:?} does not match its item, or its order or reservation")
                });
        }
    }

    pub(super) fn finish(mut self, state: &State, hash: &mut StateHash) -> Check {
        for held in state.holds.all().values().filter(|row| row.ended.is_none()) {
            self.check(state, Owner::reservation(held.id), held.customer.as_deref(), |item| {
                units_of(&held.lines, item)
            });
        }
        let counts = &state.customer_counts;
        self.findings.expect(self.checked == counts.len(), || {
            format!("{} of {} counts have an order or a reservation", self.checked, counts.len())
        });
        self.findings.expect(counts.is_consistent(), || {
            "the sums of the customers do not match their counts".to_owned()
        });
        hash.customer_counts = counts.from(0).map(|one| one.hash()).fold(0, u128::wrapping_add);
        self.findings.into_check("limits for each customer", format!("{} counts", counts.len()))
    }
}
