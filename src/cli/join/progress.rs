//! Shows how far a new member has caught up, as the leader sees it.

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use pygmy_raft::{member::NodeId, network::inquiry::Inquiry};

use super::POLL_INTERVAL;
use crate::logging;

/// Runs until the member has caught up, and votes unless it is a `learner`. Members of its name
/// with an id below `first_id` are the replaced ones. The bar is drawn only on a terminal.
pub(super) async fn show(mut inquiry: Inquiry, name: String, first_id: NodeId, learner: bool) {
    let template = "{spinner} {bar:30} {human_pos} of {human_len} entries, {elapsed}  {msg}";
    let style = ProgressStyle::with_template(template).expect("the template is valid");
    let bar = ProgressBar::no_length().with_style(style).with_finish(ProgressFinish::AndClear);
    logging::write_above(&bar);
    bar.set_message("joining");
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        bar.tick();
        let Ok(Some(status)) = inquiry.status().await else { continue };
        // Under load a member is always some entries behind, so its goal is that of the last poll.
        let goal = bar.length().unwrap_or(status.last_index);
        bar.set_length(status.last_index);
        let own = status.members.iter().rfind(|m| m.member.name == name && m.id >= first_id);
        let Some(own) = own else { continue };
        if own.voter && status.membership_committed || learner && own.matched_index >= Some(goal) {
            bar.finish_and_clear();
            tracing::info!(voter = own.voter, "the join is complete");
            return;
        }
        bar.set_position(own.matched_index.unwrap_or(0));
        bar.set_message(match own.matched_index {
            Some(_) => "catching up",
            None => "waiting for the first entries or a snapshot",
        });
    }
}
