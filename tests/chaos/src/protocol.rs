//! Interprets single replies and checks them against the rules of the interface.
//!
//! The load sends only valid requests, so most errors that the interface defines are violations
//! here. [`crate::check`] compares the contents of the replies with the rest of the history.

mod batches;
mod follow_ups;
mod kind;
mod orders;
mod reads;
mod scenes;
mod stock;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, fmt::Display};

use pygmy_client::api::{ProblemDetails, WriteOutcome};

pub use self::{
    kind::Kind,
    orders::{key_of, lines_of},
    reads::ItemSeen,
    scenes::exported_movements,
};
use crate::{
    client::{Failure, Reply},
    history::Violations,
};

/// Counts, checks and interprets every reply.
#[derive(Debug, Default)]
pub struct Inspector {
    /// The violations found.
    pub violations: Violations,
    /// The number of requests by operation and result.
    pub counts: BTreeMap<(Kind, &'static str), u64>,
}

impl Inspector {
    /// The number of requests with this operation and result.
    pub fn count(&self, kind: Kind, result: &'static str) -> u64 {
        self.counts.get(&(kind, result)).copied().unwrap_or(0)
    }

    fn tally(&mut self, kind: Kind, result: &'static str) {
        *self.counts.entry((kind, result)).or_default() += 1;
    }

    /// Counts a request without a reply. Checks the headers that every reply must have.
    fn receive<'a>(
        &mut self,
        kind: Kind,
        response: Result<&'a Reply, Failure>,
    ) -> Result<&'a Reply, Failure> {
        let reply = response.inspect_err(|failure| {
            let result = match failure {
                Failure::NotSent => "not sent",
                Failure::Unknown => "no reply",
            };
            self.tally(kind, result);
        })?;
        self.violations.examined += 1;
        // A connection over the limit is refused by the listener, which names no node.
        let has_node = reply.has_node || reply.is_overload();
        if !has_node || !reply.has_request_id {
            self.violations
                .add("reply without Pygmy-Node or X-Request-Id", || brief(&kind.as_str(), reply));
        }
        // Replies from the state have an index, errors of the cluster have none.
        if reply.index.is_none() && matches!(reply.status, 200..=299 | 404 | 409 | 412 | 422) {
            self.violations.add("reply without Pygmy-Index", || brief(&kind.as_str(), reply));
        }
        Ok(reply)
    }

    /// Checks an error that depends on the cluster and not on the state. Returns the outcome of a
    /// write, if the error has one.
    fn error(&mut self, kind: Kind, reply: &Reply, subject: &dyn Display) -> Option<WriteOutcome> {
        let problem = self.problem_document(kind, reply, subject)?;
        let code = match (reply.status, problem.code.as_str()) {
            (429, "rate_limited") => "429 rate_limited",
            (503, "no_leader") => "503 no_leader",
            (503, "leadership_lost") => "503 leadership_lost",
            (503, "overloaded") => "503 overloaded",
            (503, "too_stale") => "503 too_stale",
            (503, "shutting_down") => "503 shutting_down",
            (503, "recovering") => "503 recovering",
            (504, "timeout") => "504 timeout",
            (507, "disk_full") if kind.is_write() => "507 disk_full",
            _ => {
                self.violations.add("unexpected status or code", || {
                    format!("{}: {}", kind.as_str(), brief(subject, reply))
                });
                self.tally(kind, "other error");
                return problem.outcome;
            }
        };
        self.tally(kind, code);
        if matches!(reply.status, 429 | 503) && !reply.has_retry_after {
            self.violations.add("429 or 503 without Retry-After", || brief(subject, reply));
        }
        if !kind.is_write() {
            return None;
        }
        match problem.outcome {
            None => self.violations.add("write error without outcome", || brief(subject, reply)),
            // A node that has just restarted can forward a write, and then fail to read its result.
            Some(WriteOutcome::Unknown)
                if reply.status != 504
                    && !matches!(problem.code.as_str(), "leadership_lost" | "recovering")
                    && !reply.is_from_facade =>
            {
                self.violations
                    .add("outcome unknown where it must be not_applied", || brief(subject, reply));
            }
            Some(_) => {}
        }
        problem.outcome
    }

    /// Checks that an error is a problem document, and returns it.
    fn problem_document(
        &mut self,
        kind: Kind,
        reply: &Reply,
        subject: &dyn Display,
    ) -> Option<ProblemDetails> {
        match reply.json::<ProblemDetails>() {
            Ok(problem) if reply.is_problem && problem.status == reply.status => Some(problem),
            _ => {
                self.violations.add("error that is not a problem document", || {
                    format!("{}: {}", kind.as_str(), brief(subject, reply))
                });
                self.tally(kind, "other error");
                None
            }
        }
    }
}

/// A reply in one line, for an example.
fn brief(subject: &dyn Display, reply: &Reply) -> String {
    let body = String::from_utf8_lossy(&reply.body[..reply.body.len().min(300)]).into_owned();
    format!("{subject}: {} index {:?} {body}", reply.status, reply.index)
}
