//! The records of a run: the requests to the store and its replies.
//!
//! Records hold facts only: [`crate::check`] decides whether a reply was right. They are small and
//! flat, because a long run keeps millions of them in memory.

mod carts;
mod changes;
mod final_state;
mod follow_up;
mod key;
mod reads;
mod scenes;
mod time;
mod writes;

use std::{collections::BTreeMap, fmt};

pub use self::{
    carts::{CART_ITEM, CART_LIMIT, CART_STOCK, CartReply, CartRequest, CartWrite},
    changes::{Feed, ReservationEnd},
    final_state::{
        FinalItem, FinalOrder, FinalReservation, Movement, MovementKind, Payment, Replica,
    },
    follow_up::{FollowUp, FollowUpReply, Status},
    key::{Key, Series},
    reads::{Found, Level, OrderRead, Read},
    scenes::{Answer, Plot, SCENE_ITEM_MIN, Scene},
    time::{Clock, LogTimeMs, Moment, Span},
    writes::{Attempt, BuyReply, Line, Lines, StockChange, StockOutcome},
};

/// An index of the replicated log.
pub type LogIndex = u64;

/// An item number.
pub type ItemId = u32;

/// A node's position in the cluster, from 0. Printed as the node's name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeIndex(u8);

impl NodeIndex {
    /// The most nodes of a cluster.
    pub const NODES_MAX: usize = 9;

    /// The node at a position below [`Self::NODES_MAX`].
    pub fn new(position: usize) -> Self {
        Self(u8::try_from(position).expect("a cluster has at most NODES_MAX nodes"))
    }
}

impl fmt::Debug for NodeIndex {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "node{}", self.0 + 1)
    }
}

/// An item that was created before the load started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InitialItem {
    /// The item number.
    pub id: ItemId,
    /// Units in stock at the start.
    pub stock: u64,
    /// Price in cents. It never changes during a run.
    pub price_cents: u64,
    /// Log index of the creation.
    pub index: LogIndex,
}

/// All records of a run.
#[derive(Debug, Default)]
pub struct History {
    /// Whether requests were sent to facades. Then the node of a record is a facade.
    pub through_facades: bool,
    /// The wall clock at the start of the run. `None` for a store without log time.
    pub started_ms: Option<LogTimeMs>,
    /// Whether sold units stay committed until they are shipped.
    pub commits: bool,
    /// The items that were created.
    pub items: Vec<InitialItem>,
    /// All attempts of purchases and reservations.
    pub attempts: Vec<Attempt>,
    /// All attempts of cancellations, shipments, refunds, confirmations and releases.
    pub follow_ups: Vec<FollowUp>,
    /// All writes to carts with the limited item.
    pub carts: Vec<CartWrite>,
    /// All scenes.
    pub scenes: Vec<Scene>,
    /// The export of the whole ledger, in a run with scenes.
    pub exported: Vec<Movement>,
    /// All changes of stock.
    pub stock_changes: Vec<StockChange>,
    /// All answered reads of items. Those of one reader are in the order of its requests.
    pub reads: Vec<Read>,
    /// All answered reads of confirmed orders.
    pub order_reads: Vec<OrderRead>,
    /// The replicas at the end of the run. The first one was read linearizably.
    pub replicas: Vec<Replica>,
    /// The ledgers of all items on the first replica.
    pub movements: Vec<Movement>,
    /// The shipments on the first replica: the order number and the log index of each.
    pub shipments: Vec<(u64, LogIndex)>,
    /// The journal of the first replica. `None` for a store that may not have one.
    pub journal: Option<Vec<Payment>>,
    /// The change feeds that subscribers received during the load.
    pub feeds: Vec<Feed>,
    /// The ends of reservations in the change history of the first replica.
    pub reservation_ends: Vec<ReservationEnd>,
    /// Replies that violate the rules of the interface.
    pub violations: Violations,
}

/// The most examples of one kind of violation. Further ones are only counted.
const EXAMPLES_MAX: usize = 5;

/// Violations of the interface's rules.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Violations {
    /// The number of checked replies.
    pub examined: u64,
    /// For each violated rule, the number of violations and the first examples.
    pub kinds: BTreeMap<&'static str, (u64, Vec<String>)>,
}

impl Violations {
    /// Records a violation.
    pub fn add(&mut self, rule: &'static str, example: impl FnOnce() -> String) {
        let (count, examples) = self.kinds.entry(rule).or_default();
        *count += 1;
        if examples.len() < EXAMPLES_MAX {
            examples.push(example());
        }
    }
}
