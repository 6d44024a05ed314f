//! Records that a token has reported, and which of its requests were refused.

use crate::{
    disk::level::SENDERS,
    model::{Command, NotedRefusal, Outcome, Proposal},
    state::State,
};

/// Follows each command. A token counts if it has a channel, or reports channel orders.
#[inline]
pub(super) fn note_report(
    state: &mut State,
    Proposal { command, author, .. }: &Proposal,
    outcome: &Outcome,
) {
    let is_sender = author.channel.is_some() || matches!(command, Command::ChannelOrder(_));
    let (token, now_ms) = (author.actor.as_deref().unwrap_or_default(), state.log_time_ms());
    if is_sender
        && command.is_report()
        && !matches!(outcome, Outcome::Rejected(_))
        && state.level() >= SENDERS
        && state.senders().is_report_due(token, now_ms)
    {
        state.cluster.senders_mut().note_report(token, author.channel.clone(), now_ms);
    }
    if matches!(outcome, Outcome::ReportIgnored(_)) {
        state.cluster.senders_mut().note_ignored(token, now_ms);
    }
}

pub(super) fn note_refusals(state: &mut State, refusals: &[NotedRefusal]) -> Outcome {
    let now_ms = state.log_time_ms();
    refusals.iter().for_each(|noted| state.cluster.senders_mut().note_refusal(noted, now_ms));
    Outcome::Ticked
}
