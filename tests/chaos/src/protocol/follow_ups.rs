//! Replies to cancellations, shipments, refunds, confirmations and releases.

use pygmy_client::api::{OrderDetails, ProblemDetails, ReservationDetails, WriteOutcome};

use super::{Inspector, Kind, brief};
use crate::{
    client::{Failure, Reply},
    history::{FollowUpReply, Key, LogIndex, Series, Status},
};

impl Inspector {
    /// Interprets the reply to a write for an existing order or reservation.
    pub fn follow_up(
        &mut self,
        response: Result<&Reply, Failure>,
        key: Key,
        target: u64,
    ) -> FollowUpReply {
        let kind = Kind::from(key.series);
        let reply = match self.receive(kind, response) {
            Ok(reply) => reply,
            Err(Failure::NotSent) => return FollowUpReply::NotApplied,
            Err(Failure::Unknown) => return FollowUpReply::Unknown,
        };
        match reply.status {
            200 | 201 => self.done(reply, key, target),
            409 => self.ended(reply, key),
            422 if key.series == Series::Refund => self.ended(reply, key),
            404 => {
                self.problem_document(kind, reply, &key);
                self.tally(kind, "missing");
                match reply.index {
                    Some(index) => FollowUpReply::Missing { index },
                    None => FollowUpReply::NotApplied,
                }
            }
            _ => match self.error(kind, reply, &key) {
                Some(WriteOutcome::Applied) => FollowUpReply::Applied,
                Some(WriteOutcome::NotApplied) => FollowUpReply::NotApplied,
                Some(WriteOutcome::Unknown) | None => FollowUpReply::Unknown,
            },
        }
    }

    fn done(&mut self, reply: &Reply, key: Key, target: u64) -> FollowUpReply {
        let Some((index, order)) = result(reply, key.series, target) else {
            self.violations.add("result that was not requested", || brief(&key, reply));
            return FollowUpReply::Unknown;
        };
        self.tally(key.series.into(), if reply.replayed { "done (replayed)" } else { "done" });
        FollowUpReply::Done { index, order, replayed: reply.replayed }
    }

    fn ended(&mut self, reply: &Reply, key: Key) -> FollowUpReply {
        let kind = Kind::from(key.series);
        self.problem_document(kind, reply, &key);
        let is_refund = key.series == Series::Refund;
        let code = if is_refund { "invalid" } else { "wrong_state" };
        let problem = reply.json::<ProblemDetails>().ok().filter(|p| p.code == code);
        if problem.as_ref().is_some_and(|p| p.outcome != Some(WriteOutcome::NotApplied)) {
            self.violations.add("refusal without outcome not_applied", || brief(&key, reply));
        }
        // Refunds of a cent exceed the payment only after a cancellation.
        let status = problem.and_then(|problem| {
            if is_refund { Some(Status::Cancelled) } else { Status::parse(&problem.state?) }
        });
        let (Some(status), Some(index)) = (status, reply.index) else {
            self.violations.add("refusal without details", || brief(&key, reply));
            return FollowUpReply::Unknown;
        };
        self.tally(kind, if reply.replayed { "refused (replayed)" } else { "refused" });
        FollowUpReply::Ended { index, status, replayed: reply.replayed }
    }
}

/// The log index of the write, and the order in the reply. `None` if the reply does not show the
/// requested result.
fn result(reply: &Reply, series: Series, target: u64) -> Option<(LogIndex, Option<u64>)> {
    match (series, reply.status) {
        (Series::Cancel, 200) => {
            let order = reply.json::<OrderDetails>().ok()?;
            let is_cancelled = order.status == "cancelled" && order.cancelled_at.is_some();
            (order.id == target && is_cancelled).then_some((reply.index?, Some(order.id)))
        }
        (Series::Ship | Series::Refund, 200) => {
            let order = reply.json::<OrderDetails>().ok()?;
            // A replay, too, ends with the write's own effect.
            let index = match series {
                Series::Ship => order.shipments.last()?.index,
                _ => order.returns.last()?.index,
            };
            (order.id == target && reply.index == Some(index)).then_some((index, Some(order.id)))
        }
        (Series::Confirm, 201) => {
            let order = reply.json::<OrderDetails>().ok()?;
            let is_confirmed = order.reservation == Some(target)
                && order.status == "placed"
                && (reply.replayed || reply.index == Some(order.index));
            is_confirmed.then_some((order.index, Some(order.id)))
        }
        (Series::Release, 200) => {
            let released = reply.json::<ReservationDetails>().ok()?;
            let is_released = released.status == "released" && released.ended_at.is_some();
            (released.id == target && is_released).then_some((reply.index?, None))
        }
        _ => None,
    }
}
