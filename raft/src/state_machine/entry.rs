//! Applies one log entry to the state, and loads the orders of its reply.

use std::io;

use openraft::EntryPayload;
use pygmy_storage::{
    apply,
    disk::Level,
    model::{Applied, Command, Outcome, Proposal},
    packed::History,
    query::Aftermath,
    state::{Effects, OrderLocation},
};

use crate::{
    proposal::Reply,
    read_view::Head,
    sabotage,
    types::alias::{Entry, StoredMembership},
};

/// The outcome of an entry, and where to find the orders that its reply contains.
pub(super) struct AppliedEntry {
    applied: Applied,
    orders: Vec<OrderLocation>,
    aftermath: Option<Box<Aftermath>>,
}

impl AppliedEntry {
    /// Loads the orders of the reply. May read the disk: the order of a replayed request can have
    /// left memory long ago.
    ///
    /// `None` if an order is unreadable. The state does not depend on it, so the node continues.
    /// The client gets an unknown outcome, and retries with the same key.
    pub(super) fn reply(self, history: &History) -> Option<Reply> {
        let Self { applied, orders, aftermath } = self;
        match orders.into_iter().filter_map(|location| location.load(history).transpose()).collect()
        {
            Ok(orders) => Some(Reply { applied, orders, aftermath }),
            Err(error) => {
                tracing::error!(%error, "cannot read the orders of a reply");
                None
            }
        }
    }
}

impl Head {
    /// Errors: the entry cannot be read, for instance because its feature level is above `known`;
    /// or the old order that it changes cannot.
    pub(crate) fn apply(
        &mut self,
        entry: &Entry,
        known: Level,
        effects: &mut Effects,
    ) -> io::Result<Option<(Proposal, Applied)>> {
        let index = entry.log_id.index;
        let applied = match &entry.payload {
            EntryPayload::Normal(data) => {
                data.0.first().map(|level| known.allow(*level, "a log entry")).transpose()?;
                let mut proposal = Proposal::decode(&data.0)?;
                if sabotage::active(sabotage::IGNORE_KEYS) {
                    proposal.key = None;
                }
                let applied = apply::try_apply(&mut self.apply_state, index, &proposal, effects)?;
                Some((proposal, applied))
            }
            EntryPayload::Blank => {
                apply::apply_blank(&mut self.apply_state, index);
                None
            }
            EntryPayload::Membership(membership) => {
                self.membership = StoredMembership::new(Some(entry.log_id), membership.clone());
                apply::apply_blank(&mut self.apply_state, index);
                None
            }
        };
        self.last_applied = Some(entry.log_id);
        self.hash_samples.record(self.apply_state.state());
        Ok(applied)
    }

    /// Prepares the reply to the newest entry.
    pub(super) fn locate(&self, proposal: &Proposal, applied: Applied) -> AppliedEntry {
        let aftermath = match &proposal.command {
            Command::ChannelOrder(request) if !matches!(applied.outcome, Outcome::Rejected(_)) => {
                let (state, channel) = (self.apply_state.state(), &proposal.author.channel);
                Some(Box::new(state.aftermath(&applied, request.call.skus(), channel)))
            }
            _ => None,
        };
        AppliedEntry { orders: self.orders_of(&applied.outcome), applied, aftermath }
    }

    /// Finds the orders that an outcome names. The outcome itself holds only their numbers.
    fn orders_of(&self, outcome: &Outcome) -> Vec<OrderLocation> {
        let find = |id| self.apply_state.state().find_order(id);
        match outcome {
            Outcome::Ordered(id) => vec![find(*id)],
            Outcome::Batch(batch) => batch.orders().map(find).collect(),
            // A client that has lost a reply may report the same sale again.
            Outcome::Rejected(why) => why.earlier_order().map(find).into_iter().collect(),
            Outcome::Item(_)
            | Outcome::Restocked(_)
            | Outcome::PolicySet
            | Outcome::NodeId(_)
            | Outcome::Deleted { .. }
            | Outcome::Imported(_)
            | Outcome::Cancelled(_)
            | Outcome::Reservation(_)
            | Outcome::MaintenanceSet(_)
            | Outcome::TokenChanged(())
            | Outcome::StockBooked(_)
            | Outcome::NothingHeld(())
            | Outcome::RegistryChanged(())
            | Outcome::NumbersSkipped(())
            | Outcome::Ticked
            | Outcome::PurgeStarted(())
            | Outcome::OrdersImported(_)
            | Outcome::Level(_)
            | Outcome::Amended(_)
            | Outcome::ReportIgnored(_)
            | Outcome::SkusDismissed(_)
            | Outcome::OrderChanged(_)
            | Outcome::Erased { .. } => Vec::new(),
        }
    }
}
