//! What the store has heard from each token that sells: its last report, and its refused requests.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, OrderId, TOKENS_MAX};
use crate::disk::Since;

/// A report is noted only if the last noted one is this old, so that few sales pay for it.
const REPORT_PRECISION_MS: u64 = 10_000;
/// The codes of refusals that are kept for a token.
const CODES_MAX: usize = 4;
/// A code that was not refused for this long is counted from 0 again.
const QUIET_MS: u64 = 86_400_000;

/// The senders by the name of their token. The empty name stands for all without a token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Senders(BTreeMap<Arc<str>, Arc<Sender>>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sender {
    pub channel: Option<Arc<str>>,
    /// The log time of its last accepted report.
    pub reported_ms: Option<LogTimeMs>,
    /// All of its refusals. It never falls.
    pub refused: u64,
    /// The newest first.
    pub refusals: Vec<RefusalRun>,
    #[serde(with = "Since::<17>")]
    pub ignored: Option<IgnoredReports>,
    #[serde(with = "Since::<17>")]
    pub left_out: Option<LeftOut>,
}

/// The orders of one token whose sales of unknown SKUs were not kept, for lack of room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    /// Their number since the last week without any.
    pub count: u64,
    /// The lowest and the highest number of these orders.
    pub first_order: OrderId,
    pub last_order: OrderId,
    pub last_ms: LogTimeMs,
}

/// The reports of one token that had a lower revision and other lines than their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct IgnoredReports {
    /// Their number since the last day without any.
    pub count: u64,
    pub last_ms: LogTimeMs,
}

/// Requests of one token that were refused with one code.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusalRun {
    pub code: String,
    /// That of the newest one.
    pub detail: String,
    pub count: u64,
    pub first_ms: LogTimeMs,
    pub last_ms: LogTimeMs,
}

/// See [`Command::NoteRefusals`](super::Command::NoteRefusals).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotedRefusal {
    pub token: String,
    pub channel: Option<String>,
    pub code: String,
    pub detail: String,
    pub count: u64,
}

impl Sender {
    /// How long a fault is shown.
    pub const SHOWN_MS: u64 = 7 * QUIET_MS;

    fn active_ms(&self) -> Option<LogTimeMs> {
        self.reported_ms.max(self.refusals.first().map(|run| run.last_ms))
    }
}

impl NotedRefusal {
    /// The longest detail that is stored.
    const DETAIL_BYTES_MAX: usize = 300;

    /// Replaces the detail, of which it keeps the beginning.
    pub fn set_detail(&mut self, mut detail: String) {
        let end = (0..=Self::DETAIL_BYTES_MAX).rfind(|at| detail.is_char_boundary(*at));
        detail.truncate(end.unwrap_or_default());
        self.detail = detail;
    }
}

impl Senders {
    pub fn get(&self, token: &str) -> Option<&Arc<Sender>> {
        self.0.get(token)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &Sender)> {
        self.0.iter().map(|(token, sender)| (&**token, &**sender))
    }

    /// Whether a report at this time would change the record.
    pub(crate) fn is_report_due(&self, token: &str, now_ms: LogTimeMs) -> bool {
        let last_ms = self.get(token).and_then(|sender| sender.reported_ms);
        last_ms.is_none_or(|last_ms| last_ms.abs_diff(now_ms) >= REPORT_PRECISION_MS)
    }

    pub(crate) fn note_report(&mut self, token: &str, channel: Option<Arc<str>>, now_ms: u64) {
        let sender = self.entry(token);
        (sender.channel, sender.reported_ms) = (channel, Some(now_ms));
    }

    pub(crate) fn note_ignored(&mut self, token: &str, now_ms: LogTimeMs) {
        let sender = self.entry(token);
        let earlier = sender.ignored.filter(|run| now_ms.saturating_sub(run.last_ms) < QUIET_MS);
        let count = earlier.map_or(0, |run| run.count).saturating_add(1);
        sender.ignored = Some(IgnoredReports { count, last_ms: now_ms });
    }

    pub(crate) fn note_left_out(&mut self, token: &str, order: OrderId, now_ms: LogTimeMs) {
        let sender = self.entry(token);
        let is_recent = |run: &LeftOut| now_ms.saturating_sub(run.last_ms) < Sender::SHOWN_MS;
        let none = LeftOut { count: 0, first_order: order, last_order: order, last_ms: now_ms };
        let earlier = sender.left_out.filter(is_recent).unwrap_or(none);
        sender.left_out = Some(LeftOut {
            count: earlier.count.saturating_add(1),
            first_order: earlier.first_order.min(order),
            last_order: earlier.last_order.max(order),
            last_ms: now_ms,
        });
    }

    pub(crate) fn note_refusal(&mut self, noted: &NotedRefusal, now_ms: LogTimeMs) {
        let NotedRefusal { token, channel, code, detail, count } = noted.clone();
        let sender = self.entry(&token);
        sender.channel = channel.map(Arc::from);
        sender.refused = sender.refused.saturating_add(count);
        let mut run = RefusalRun { code, detail, count, first_ms: now_ms, last_ms: now_ms };
        if let Some(at) = sender.refusals.iter().position(|other| other.code == run.code) {
            let earlier = sender.refusals.remove(at);
            if now_ms.saturating_sub(earlier.last_ms) < QUIET_MS {
                (run.count, run.first_ms) = (earlier.count.saturating_add(count), earlier.first_ms);
            }
        }
        sender.refusals.insert(0, run);
        sender.refusals.truncate(CODES_MAX);
    }

    pub(crate) fn forget_details(&mut self) {
        for sender in self.0.values_mut() {
            Arc::make_mut(sender).refusals.iter_mut().for_each(|run| run.detail.clear());
        }
    }

    /// Tokens come and go, so at the limit a new one replaces the one that is quiet the longest.
    fn entry(&mut self, token: &str) -> &mut Sender {
        if self.0.len() >= TOKENS_MAX && !self.0.contains_key(token) {
            let quietest = self.0.iter().min_by_key(|(_, sender)| sender.active_ms());
            let name = Arc::clone(quietest.expect("the limit is not 0").0);
            self.0.remove(&name);
        }
        Arc::make_mut(self.0.entry(token.into()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(code: &str) -> NotedRefusal {
        NotedRefusal { token: "till".into(), code: code.into(), count: 2, ..Default::default() }
    }

    #[test]
    fn refusals_add_up_by_code_until_quiet() {
        let mut senders = Senders::default();
        for (code, now_ms) in [("a", 1), ("b", 2), ("a", 3), ("b", 2 + QUIET_MS)] {
            senders.note_refusal(&refusal(code), now_ms);
        }
        let till = senders.get("till").unwrap();
        let runs = till.refusals.iter().map(|run| (&*run.code, run.count, run.first_ms));
        assert_eq!(Vec::from_iter(runs), [("b", 2, 2 + QUIET_MS), ("a", 4, 1)]);
        assert_eq!(till.refused, 8);
    }

    #[test]
    fn codes_and_tokens_have_limits() {
        let mut senders = Senders::default();
        (0..9).for_each(|code| senders.note_refusal(&refusal(&code.to_string()), 5));
        assert_eq!(senders.get("till").unwrap().refusals.len(), CODES_MAX);
        for number in 0..TOKENS_MAX as u64 {
            senders.note_report(&number.to_string(), None, number);
        }
        assert_eq!(senders.iter().count(), TOKENS_MAX);
        assert!(senders.get("0").is_none() && senders.get("till").is_some());
    }
}
