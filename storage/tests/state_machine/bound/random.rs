//! The random commands of all kinds, with pickup locations: the books stay consistent, and no
//! promise takes a unit from another one.

use pygmy_storage::model::{ChannelCall, Command, OrderChange, Outcome, Proposal};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::patch_place;
use crate::state_machine::{
    Machine, channel_orders,
    locations::{NAMES, with_branches},
    random_commands::{KINDS, SETS_POLICY, Step, books_kept_sales, of_branches, propose},
};

/// Binds the promises that a command makes. Returns whether it is a promise, and no fact.
fn bind(m: &Machine, command: &mut Command, random: &mut ChaCha8Rng) -> bool {
    let place = NAMES.get(random.random_range(0..5)).map(|name| (*name).to_owned());
    match command {
        Command::Reserve(request) => request.pickup_location = place,
        Command::PlaceOrder(order) => {
            order.pickup_location = place;
            return order.recorded.is_none();
        }
        Command::PlaceOrders(batch) => {
            for one in &mut batch.orders {
                one.order.pickup_location = place.clone().filter(|_| random.random());
            }
        }
        Command::ChannelOrder(call) => {
            call.pickup_location = random.random_bool(0.6).then_some(place);
            call.is_in_hand = random.random_bool(0.3);
            call.reservation = m.state().reservation_count().checked_sub(random.random_range(0..9));
            return matches!(call.call, ChannelCall::Hold { .. });
        }
        Command::ChangeOrder(request) => match &request.change {
            OrderChange::Patch { .. } | OrderChange::Refund { .. } => {
                *command = patch_place(request.order, place.as_deref());
            }
            change => {
                return matches!(change, OrderChange::Ship { .. }) && request.happened_ms.is_none();
            }
        },
        Command::ReplaceLines(_) | Command::ConfirmReservation { .. } => {}
        _ => return false,
    }
    true
}

/// The units that each order and each reservation waits for.
fn missing(m: &Machine) -> Vec<((bool, u64), u64)> {
    let (view, state) = (m.view(), m.state());
    let orders = (1..=state.order_count()).filter_map(|id| {
        Some(((true, id), state.amendment(id)?.open.iter().map(|line| line.waiting).sum()))
    });
    let holds = (1..=state.reservation_count()).filter_map(|id| {
        Some(((false, id), view.reservation(id)?.missing.iter().map(|one| one.lost).sum()))
    });
    holds.chain(orders).collect()
}

#[test]
fn no_promise_takes_from_another() {
    let (mut bound, mut waiting) = (0, 0);
    for seed in 0..60 {
        let (mut m, mut random) = (with_branches(), ChaCha8Rng::seed_from_u64(seed));
        (1..=3).for_each(|item| drop(m.run(channel_orders::put_with_sku(item, 6))));
        for _ in 0..250 {
            let kind = Some(random.random_range(0..KINDS)).filter(|kind| *kind != SETS_POLICY);
            let (item, units) = (random.random_range(1..4), random.random_range(1..4));
            let mut step = Step::plain(kind.unwrap_or(0), item, units, random.random_range(0..20));
            step.wait_ms = random.random_range(0..20);
            let Proposal { mut command, author, stamp_ms, key } = propose(&m, step);
            if random.random_bool(0.2) {
                command = of_branches(item, units, &mut random);
            }
            let is_promise = bind(&m, &mut command, &mut random) && !books_kept_sales(&m, &command);
            let (before, story) = (missing(&m), format!("seed {seed}: {command:?}"));
            let moved = match &command {
                Command::ChangeOrder(request) => Some((true, request.order)),
                _ => None,
            };
            let outcome = m.apply(&Proposal { stamp_ms, key, command, author }).outcome;
            let after = missing(&m);
            for (who, units) in before.iter().filter(|(who, _)| is_promise && Some(*who) != moved) {
                let now = after.iter().find(|(other, _)| other == who).map_or(0, |(_, it)| *it);
                assert!(now <= *units, "{who:?} lacks {now} after {story}");
            }
            if !matches!(outcome, Outcome::Rejected(_)) {
                m.assert_consistent();
            }
            let items = m.view().items(None, None, 100).rows;
            let shelves = || items.iter().flat_map(|item| item.stored_shelves());
            bound += shelves().filter(|shelf| shelf.bound() > 0).count();
            waiting += shelves().filter(|shelf| shelf.bound() > shelf.on_hand()).count();
        }
        m.restarted().assert_consistent();
    }
    assert!(bound > 5000 && waiting > 500, "{bound} and {waiting}");
}
