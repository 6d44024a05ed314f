//! The concerns about shops and tills: sales that the store may lack, and tokens that end soon.

use std::{collections::BTreeSet, time::Duration};

use pygmy_storage::{
    model::{LogTimeMs, Sender},
    query::View,
};

use super::Concern;
use crate::{
    cluster_settings::ClusterSettings,
    token_expiry::{has_expired, is_long_lived},
};

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 86_400_000;

/// Longer than [`REFUSAL_RECENT_MS`], so that a single refusal never counts.
const FAULT_GRACE: Duration = Duration::from_mins(15);
const REFUSAL_RECENT_MS: u64 = 10 * MINUTE_MS;
/// A till that sells rarely is broken if it has [`RARE_REFUSALS_MIN`] refusals, the last of them in
/// this time, and no accepted report in this time.
const RARE_WINDOW_MS: u64 = 120 * MINUTE_MS;
const RARE_REFUSALS_MIN: u64 = 3;
const EXPIRY_NOTICE_MS: u64 = 7 * DAY_MS;

pub(super) fn concerns(view: &View, settings: &ClusterSettings, now_ms: LogTimeMs) -> Vec<Concern> {
    let state = &view.state;
    let mut tokens = state.tokens().list();
    tokens.retain(|token| !has_expired(token));
    let valid: BTreeSet<&str> = tokens.iter().map(|token| &*token.name).collect();
    let mut all = Vec::new();
    for (name, sender) in state.senders().iter() {
        let silence_days = valid.contains(name).then_some(settings.channel_silence_days);
        all.extend(of_sender(name, sender, silence_days, now_ms));
    }
    if state.unknown_sales().next().is_some() {
        let text = "some sales have moved no stock, because no item has their SKU; `pygmy \
                    channels` lists them";
        all.push(Concern::after(FAULT_GRACE, text));
    }
    for token in tokens.iter().filter(|token| is_long_lived(token)) {
        if token.expires_ms.is_some_and(|end_ms| end_ms < now_ms + EXPIRY_NOTICE_MS) {
            let text = format!(
                "the token {} expires within 7 days; give its client a new one, and revoke it",
                token.name
            );
            all.push(Concern::after(Duration::ZERO, text));
        }
    }
    all
}

/// `silence_days` is `None` for a sender that has no valid token, and so is expected to be silent.
fn of_sender(
    name: &str,
    sender: &Sender,
    silence_days: Option<u64>,
    now_ms: LogTimeMs,
) -> Vec<Concern> {
    let who = match name {
        "" => "a client without a token".to_owned(),
        name => format!("the token {name}"),
    };
    let is_within = |window_ms, time_ms| now_ms.saturating_sub(time_ms) < window_ms;
    let refusals_within = |window_ms| -> u64 {
        let runs = sender.refusals.iter().filter(|run| is_within(window_ms, run.last_ms));
        runs.fold(0, |sum, run| sum.saturating_add(run.count))
    };
    let has_reported = |window_ms| sender.reported_ms.is_some_and(|ms| is_within(window_ms, ms));
    let mut all = Vec::new();
    if refusals_within(REFUSAL_RECENT_MS) > 0
        || refusals_within(RARE_WINDOW_MS) >= RARE_REFUSALS_MIN && !has_reported(RARE_WINDOW_MS)
    {
        let text = format!(
            "the store keeps refusing {who}; `pygmy channels` says why. This warning ends 10 \
             minutes after the last refusal, or after 2 hours if that token reports nothing more"
        );
        all.push(Concern::after(FAULT_GRACE, text));
    }
    if sender.left_out.is_some_and(|run| is_within(DAY_MS, run.last_ms)) {
        let text = format!("sales of {who} found no room to wait; `pygmy channels` names them");
        all.push(Concern::after(Duration::ZERO, text));
    }
    if let Some(days) = silence_days.filter(|_| sender.reported_ms.is_some())
        && !has_reported(days.saturating_mul(DAY_MS))
    {
        let text = format!(
            "{who} has reported no sale for over {days} d; check its system, revoke it if that is \
             gone, or run `pygmy cluster settings --set channel_silence_days=DAYS`"
        );
        all.push(Concern::after(Duration::ZERO, text));
    }
    all
}

#[cfg(test)]
mod tests {
    use pygmy_storage::model::{LeftOut, RefusalRun};

    use super::*;

    const NOW_MS: u64 = 100 * DAY_MS;

    fn till(reported_min: u64, refused: Option<(u64, u64)>) -> Sender {
        let run = |(count, minutes): (u64, u64)| {
            let last_ms = NOW_MS - minutes * MINUTE_MS;
            RefusalRun {
                code: "invalid".into(),
                detail: String::new(),
                count,
                first_ms: 0,
                last_ms,
            }
        };
        let reported_ms = Some(NOW_MS - reported_min * MINUTE_MS);
        Sender {
            reported_ms,
            refusals: refused.map(run).into_iter().collect(),
            ..Sender::default()
        }
    }

    fn texts(sender: &Sender, silence_days: Option<u64>) -> String {
        of_sender("till", sender, silence_days, NOW_MS).into_iter().map(|it| it.text).collect()
    }

    #[test]
    fn refusals_count_while_recent_or_without_reports() {
        for (reported_min, refused, is_concern) in [
            (1, (1, 9), true),
            (1, (1, 11), false),
            (1, (3, 60), false),
            (200, (2, 60), false),
            (200, (3, 60), true),
            (200, (3, 130), false),
        ] {
            let found = texts(&till(reported_min, Some(refused)), Some(3));
            assert_eq!(found.contains("keeps refusing"), is_concern, "{reported_min} {refused:?}");
        }
    }

    #[test]
    fn silence_counts_for_valid_token_with_reports() {
        let silent = till(4 * 24 * 60, None);
        assert!(texts(&silent, Some(3)).contains("till has reported no sale for over 3 d"));
        assert_eq!(texts(&silent, Some(5)), "");
        assert_eq!(texts(&silent, None), "");
        assert_eq!(texts(&Sender::default(), Some(3)), "");
    }

    #[test]
    fn left_out_sales_count_for_day() {
        for (age_ms, is_concern) in [(DAY_MS - 1, true), (DAY_MS, false)] {
            let run = LeftOut { count: 1, first_order: 1, last_order: 1, last_ms: NOW_MS - age_ms };
            let sender = Sender { left_out: Some(run), ..till(1, None) };
            assert_eq!(texts(&sender, Some(3)).contains("no room"), is_concern);
        }
    }
}
