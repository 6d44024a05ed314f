//! Shows how far a new member has caught up, as the leader sees it. The bar is drawn only on a
//! terminal.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use pygmy_raft::{member::NodeId, network::inquiry::Inquiry};

use super::POLL_INTERVAL;
use crate::{cli::print_error, client::Client, logging};

/// Within this time, the leader has reached a new member of any but a very large store.
const CONTACT_TIME: Duration = Duration::from_secs(15);
const NO_CONTACT: &str = "This member has got no entries from the leader yet. A large store takes \
    longer, but a firewall may be in the way: all members must reach each other on the ports 8101 \
    and 9101. The join continues as soon as they do.";

struct Progress {
    bar: ProgressBar,
    stays_learner: bool,
    /// When to explain that nothing has arrived.
    advice_due: Option<Instant>,
}

impl Progress {
    fn new(stays_learner: bool) -> Self {
        let template = "{spinner} {bar:30} {human_pos} of {human_len} entries, {elapsed}  {msg}";
        let style = ProgressStyle::with_template(template).expect("the template is valid");
        let bar = ProgressBar::no_length().with_style(style).with_finish(ProgressFinish::AndClear);
        logging::write_above(&bar);
        bar.set_message("joining");
        Self { bar, stays_learner, advice_due: Some(Instant::now() + CONTACT_TIME) }
    }

    async fn pause(&mut self) {
        tokio::time::sleep(POLL_INTERVAL).await;
        if self.advice_due.take_if(|due| *due <= Instant::now()).is_some()
            && self.bar.position() == 0
        {
            self.bar.suspend(|| print_error(NO_CONTACT));
        }
        self.bar.tick();
    }

    /// Shows the position of the member, and returns whether its join is complete.
    fn is_complete(&self, index: Option<u64>, last_index: u64, is_voter: bool) -> bool {
        // Under load a member is always some entries behind, so its goal is that of the last poll.
        let goal = self.bar.length().unwrap_or(last_index);
        self.bar.set_length(last_index);
        self.bar.set_position(index.unwrap_or(0));
        self.bar.set_message(match index {
            Some(_) => "catching up",
            None => "waiting for the first entries or a snapshot",
        });
        let is_complete = is_voter || self.stays_learner && index >= Some(goal);
        if is_complete {
            self.bar.finish_and_clear();
            tracing::info!(voter = is_voter, "the join is complete");
        }
        is_complete
    }
}

/// Runs until the member has caught up, and votes unless it is a `learner`. Members of its name
/// with an id below `first_id` are the replaced ones.
pub(super) async fn show(mut inquiry: Inquiry, name: String, first_id: NodeId, learner: bool) {
    let mut progress = Progress::new(learner);
    loop {
        progress.pause().await;
        let Ok(Some(status)) = inquiry.status().await else { continue };
        let own = status.members.iter().rfind(|m| m.member.name == name && m.id >= first_id);
        let Some(own) = own else { continue };
        let is_voter = own.voter && status.membership_committed;
        if progress.is_complete(own.matched_index, status.last_index, is_voter) {
            return;
        }
    }
}

/// [`show`] by the REST interface, for a member whose secret changes meanwhile. Returns its kind.
pub(super) async fn follow(client: &Client, name: &str, learner: bool) -> String {
    let mut progress = Progress::new(learner);
    loop {
        progress.pause().await;
        let Ok(mut status) = client.cluster_status().await else { continue };
        let last_index = status.members.iter().filter_map(|m| m.applied_index).max().unwrap_or(0);
        status.members.retain(|member| member.name == name && member.up);
        let Some(own) = status.members.pop() else { continue };
        if progress.is_complete(own.applied_index, last_index, own.kind == "voter") {
            return own.kind;
        }
    }
}
