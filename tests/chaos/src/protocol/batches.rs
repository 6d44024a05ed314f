//! Replies to batches of orders.

use pygmy_client::api::{OrderBatchDetails, OrderResultDetails, OrderResultStatus};

use super::{
    Inspector, Kind, brief,
    orders::{Created, after_failure, by_outcome},
};
use crate::{
    client::{Failure, Reply},
    history::{BuyReply, Key, Lines},
};

impl Inspector {
    /// Interprets the reply to a batch of orders with their own keys. Returns the result of each
    /// order, by position.
    pub fn batch(
        &mut self,
        response: Result<&Reply, Failure>,
        orders: &[(Key, Lines)],
    ) -> Vec<BuyReply> {
        let all = |reply| vec![reply; orders.len()];
        let reply = match self.receive(Kind::Batch, response) {
            Ok(reply) => reply,
            Err(failure) => return all(after_failure(failure)),
        };
        let Some((first, _)) = orders.first() else { return Vec::new() };
        if reply.status != 200 {
            return all(by_outcome(self.error(Kind::Batch, reply, first)));
        }
        let results =
            reply.json::<OrderBatchDetails>().map(|batch| batch.results).unwrap_or_default();
        if results.len() != orders.len() {
            self.violations.add("batch without a result for each order", || brief(first, reply));
            return all(BuyReply::Unknown);
        }
        self.tally(Kind::Batch, "answered");
        let each = orders.iter().zip(&results);
        each.map(|((key, lines), result)| self.result(reply, *key, *lines, result)).collect()
    }

    fn result(
        &mut self,
        reply: &Reply,
        key: Key,
        lines: Lines,
        result: &OrderResultDetails,
    ) -> BuyReply {
        let code = result.problem.as_ref().map(|problem| problem.code.as_str());
        match (result.status, &result.order, code) {
            (OrderResultStatus::Placed, Some(order), None) => {
                let created = Created::of_order(order);
                if !created.is_as_requested(key, lines) {
                    self.violations.add("order that was not requested", || brief(&key, reply));
                }
                created.into_reply(result.replayed)
            }
            // The reply has no index for a refused order.
            (OrderResultStatus::Refused, None, Some("out_of_stock")) => BuyReply::NotApplied,
            _ => {
                self.violations.add("unexpected result of an order", || brief(&key, reply));
                BuyReply::Unknown
            }
        }
    }
}
