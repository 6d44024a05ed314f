//! Replies to the requests of scenes, and the export of the ledger.

use super::{Inspector, Kind};
use crate::{
    client::{Failure, Reply},
    history::{Movement, MovementKind},
};

impl Inspector {
    /// Whether a request of a scene has its outcome. Otherwise it must be sent again.
    pub fn is_decided(
        &mut self,
        kind: Kind,
        response: Result<&Reply, Failure>,
        path: &str,
    ) -> bool {
        let Ok(reply) = self.receive(kind, response) else { return false };
        if matches!(reply.status, 429 | 500..) {
            self.error(kind, reply, &path);
            return false;
        }
        self.tally(kind, if reply.status < 300 { "done" } else { "refused" });
        true
    }
}

/// The rows of a ledger in CSV. `None` if one is unreadable. No text of the load has a comma.
pub fn exported_movements(csv: &[u8]) -> Option<Vec<Movement>> {
    let row = |line: &str| {
        let cells: Vec<_> = line.split(',').collect();
        let [_, _, item, _, delta, reason, _, order, _, index, ..] = cells[..] else { return None };
        let kind = MovementKind::of(reason, order.parse().ok());
        Some(Movement {
            item: item.parse().ok()?,
            delta: delta.parse().ok()?,
            kind,
            index: index.parse().ok()?,
        })
    };
    str::from_utf8(csv).ok()?.lines().skip(1).map(row).collect()
}
