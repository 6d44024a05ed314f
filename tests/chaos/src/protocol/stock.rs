//! Replies to changes of stock.

use pygmy_client::api::WriteOutcome;

use super::{Inspector, Kind, brief};
use crate::{
    client::{Failure, Reply},
    history::{ItemId, StockOutcome},
};

impl Inspector {
    /// Interprets the reply to a change of stock.
    pub fn stock_change(
        &mut self,
        response: Result<&Reply, Failure>,
        key: &str,
        item: ItemId,
    ) -> StockOutcome {
        let reply = match self.receive(Kind::StockChange, response) {
            Ok(reply) => reply,
            Err(Failure::NotSent) => return StockOutcome::NotApplied,
            Err(Failure::Unknown) => return StockOutcome::Unknown,
        };
        match reply.status {
            200 | 201 => {
                let (Some(index), Some(seen)) = (reply.index, self.item(reply, item)) else {
                    self.violations
                        .add("stock reply that cannot be decoded", || brief(&key, reply));
                    return StockOutcome::Unknown;
                };
                if !reply.replayed && seen.version != index {
                    self.violations.add("Pygmy-Index is not the index of the write", || {
                        format!("{key}: header {index}, item version {}", seen.version)
                    });
                }
                self.tally(Kind::StockChange, "applied");
                StockOutcome::Applied { index: seen.version, stock: seen.stock }
            }
            409 | 422 => {
                self.problem_document(Kind::StockChange, reply, &key);
                self.tally(Kind::StockChange, "refused");
                match reply.index {
                    Some(index) => StockOutcome::Refused { index },
                    None => StockOutcome::NotApplied,
                }
            }
            _ => match self.error(Kind::StockChange, reply, &key) {
                Some(WriteOutcome::NotApplied) => StockOutcome::NotApplied,
                // `applied` without an index is not enough. A retry returns the whole reply.
                Some(WriteOutcome::Applied | WriteOutcome::Unknown) | None => StockOutcome::Unknown,
            },
        }
    }
}
