//! Replies to purchases and reservations.

use pygmy_client::api::{
    OrderDetails, OrderLineDetails, ProblemDetails, ReservationDetails, WriteOutcome,
};

use super::{Inspector, Kind, brief};
use crate::{
    client::{Failure, Reply},
    history::{BuyReply, ItemId, Key, Line, Lines, LogIndex, Series},
};

impl Inspector {
    /// Interprets the reply to a purchase or reservation.
    pub fn buy(&mut self, response: Result<&Reply, Failure>, key: Key, lines: Lines) -> BuyReply {
        let kind = Kind::from(key.series);
        let reply = match self.receive(kind, response) {
            Ok(reply) => reply,
            Err(failure) => return after_failure(failure),
        };
        match reply.status {
            201 => self.confirmed(reply, key, lines),
            409 => self.out_of_stock(reply, key),
            _ => by_outcome(self.error(kind, reply, &key)),
        }
    }

    /// Checks that a used key was refused for another request.
    pub fn key_reuse(&mut self, response: Result<&Reply, Failure>, key: Key) {
        let Ok(reply) = self.receive(Kind::KeyReuse, response) else { return };
        if reply.status == 422 {
            let problem = reply.json::<ProblemDetails>();
            if problem.is_ok_and(|problem| problem.code == "idempotency_key_reused") {
                self.tally(Kind::KeyReuse, "refused");
                return;
            }
        }
        if reply.status < 500 {
            self.violations.add("used key accepted for another request", || brief(&key, reply));
        } else {
            self.error(Kind::KeyReuse, reply, &key);
        }
    }

    fn confirmed(&mut self, reply: &Reply, key: Key, lines: Lines) -> BuyReply {
        let created = match key.series {
            Series::Reserve => {
                reply.json::<ReservationDetails>().map(|created| Created::of_reservation(&created))
            }
            _ => reply.json::<OrderDetails>().map(|created| Created::of_order(&created)),
        };
        let Ok(created) = created else {
            self.violations.add("order that cannot be decoded", || brief(&key, reply));
            return BuyReply::Unknown;
        };
        if !created.is_as_requested(key, lines) {
            self.violations.add("order that was not requested", || brief(&key, reply));
        }
        if !reply.replayed && reply.index != Some(created.index) {
            self.violations.add("Pygmy-Index is not the index of the write", || {
                format!("{key}: header {:?}, order index {}", reply.index, created.index)
            });
        }
        let result = match (key.series, reply.replayed) {
            (Series::Reserve, false) => "held",
            (Series::Reserve, true) => "held (replayed)",
            (_, false) => "sold",
            (_, true) => "sold (replayed)",
        };
        self.tally(key.series.into(), result);
        created.into_reply(reply.replayed)
    }

    fn out_of_stock(&mut self, reply: &Reply, key: Key) -> BuyReply {
        self.problem_document(key.series.into(), reply, &key);
        let problem = reply.json::<ProblemDetails>().ok().filter(|p| p.code == "out_of_stock");
        if problem.as_ref().is_some_and(|p| p.outcome != Some(WriteOutcome::NotApplied)) {
            self.violations.add("refusal without outcome not_applied", || brief(&key, reply));
        }
        let details = problem.and_then(|p| Some((p.item?, p.requested?, p.available?)));
        let (Some((item, requested, available)), Some(index)) = (details, reply.index) else {
            self.violations.add("refusal without details", || brief(&key, reply));
            return BuyReply::Unknown;
        };
        let Ok(item) = ItemId::try_from(item) else {
            self.violations
                .add("refusal for an item that was not requested", || brief(&key, reply));
            return BuyReply::Unknown;
        };
        let result = if reply.replayed { "refused (replayed)" } else { "refused" };
        self.tally(key.series.into(), result);
        BuyReply::Refused { index, item, requested, available, replayed: reply.replayed }
    }
}

/// The result of a request without a reply.
pub(super) fn after_failure(failure: Failure) -> BuyReply {
    match failure {
        Failure::NotSent => BuyReply::NotApplied,
        Failure::Unknown => BuyReply::Unknown,
    }
}

/// The result of a request that failed with this outcome.
pub(super) fn by_outcome(outcome: Option<WriteOutcome>) -> BuyReply {
    match outcome {
        Some(WriteOutcome::Applied) => BuyReply::Applied,
        Some(WriteOutcome::NotApplied) => BuyReply::NotApplied,
        Some(WriteOutcome::Unknown) | None => BuyReply::Unknown,
    }
}

/// The order or reservation that a reply shows.
pub(super) struct Created {
    id: u64,
    key: Option<Key>,
    lines: Option<Lines>,
    index: LogIndex,
    total_cents: u64,
    /// Whether it has its first status: these replies show no later changes.
    is_new: bool,
}

impl Created {
    pub(super) fn of_order(order: &OrderDetails) -> Self {
        Self {
            id: order.id,
            key: key_of(order.reference.as_deref()),
            lines: lines_of(&order.lines),
            index: order.index,
            total_cents: order.total_cents,
            is_new: order.status == "placed" && order.reservation.is_none(),
        }
    }

    fn of_reservation(reservation: &ReservationDetails) -> Self {
        Self {
            id: reservation.id,
            key: key_of(reservation.reference.as_deref()),
            lines: lines_of(&reservation.lines),
            index: reservation.index,
            total_cents: reservation.total_cents,
            is_new: reservation.status == "held" && reservation.ended_at.is_none(),
        }
    }

    pub(super) fn is_as_requested(&self, key: Key, lines: Lines) -> bool {
        self.is_new && (self.key, self.lines) == (Some(key), Some(lines))
    }

    pub(super) fn into_reply(self, replayed: bool) -> BuyReply {
        let Self { id: order, index, total_cents, .. } = self;
        BuyReply::Confirmed { order, index, total_cents, replayed }
    }
}

/// The lines sorted by item number. `None` if no client could have sent them.
pub fn lines_of(order_lines: &[OrderLineDetails]) -> Option<Lines> {
    let mut lines = Vec::with_capacity(order_lines.len());
    for line in order_lines {
        let item = ItemId::try_from(line.item).ok()?;
        lines.push(Line { item, quantity: u32::try_from(line.quantity).ok()? });
    }
    lines.sort_by_key(|line| line.item);
    Lines::from_slice(&lines)
}

/// The key in a reference, if it is one.
pub fn key_of(reference: Option<&str>) -> Option<Key> {
    reference?.parse().ok()
}
