//! The only module that changes the counters of an item, its shelves, and the ledger.
//!
//! A command decides which [`Movement`]s happen, each with its units, its place and its time. One
//! rule then gives the books: **a shelf is its last count plus the later movements**.
//!
//! Say that the books have 5 lamps at `main` and 3 in town. An offline till in town sells 2 at
//! 10:00, a clerk counts 1 there at 11:00, and the till reports at 12:00.
//!
//! | movement | rows of the ledger | town | pool |
//! |---|---|--:|--:|
//! | `Adjustment` of -2, town, 11:00 | `count` -2 | 1 | 6 |
//! | `Sale` of -2, town, 10:00 | `sold` -2, `count` +2 | 1 | 6 |
//!
//! The count has seen the sale, so the second movement leaves the shelf alone, and only explains
//! what the count has missed. For each movement, [`book`] takes three steps:
//!
//! 1. It copies the item into [`Books`], whose methods are the rules.
//! 2. It moves the units: in `shelves`, or in `one_place` for an item that has only ever lain at
//!    `main`. Both write their rows through `ledger`.
//! 3. `books` stores the copy. If the pool has lost units, the newest reservations and orders now
//!    wait, and if it has gained some, the oldest get them (`hold_allocation`, `allocation`).
//!
//! Had the till reported a sale of 5 before any count, town would be at -2, and the pool would
//! offer only 3, because those 2 lamps have probably come from `main`. `withheld` keeps that offer
//! low after town is counted.
//!
//! Reservations and sales from the pool have no place, so `promises` reads no shelf for them. One
//! that is bound to a location queues at that shelf by the same rules (`queues`), and its units are
//! outside the pool (`bound`). If a customer had put aside 2 in town, the pool would have begun
//! with 6.
//!
//! The files in `storage/tests/stories/` tell each rule with numbers.

mod adjustment;
mod allocation;
mod booking;
mod books;
mod bound;
mod departures;
mod full_counts;
mod hold_allocation;
mod ledger;
mod movement;
mod moves;
mod one_place;
mod promises;
mod queues;
mod settings;
mod shelves;
mod taken_back;
mod withheld;

pub(crate) use self::hold_allocation::share_marked;
pub(super) use self::{
    booking::{book, expect_shelves},
    books::{Books, update_copy, update_item, update_renamed_item},
    departures::{check_past_transfer, check_place, check_removal, check_units, origins},
    full_counts::note_recount,
    hold_allocation::{plan_missing, share_all, uncertain_units},
    ledger::close_ledger,
    movement::{Movement, OfOrder, Parts, Shortage},
    moves::{check_move, move_hold, move_order},
    promises::{free_units, hold_units, sell},
    settings::{begin_debts, dismiss_withheld, sweep},
    taken_back::Restocked,
};
