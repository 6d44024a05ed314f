//! Keeps the index of the cluster's newest membership with the credentials of a member.
//!
//! Each cluster of `pygmy cluster init` begins with one voter, and a copy of its data directory
//! from that time needs no other member to sell. With this record from outside the directory, the
//! copy stops even if it reaches no member.

use std::{sync::Weak, time::Duration};

use pygmy_base::task::spawn_blocking;
use pygmy_raft::production::Node;

use crate::machine::Credentials;

/// It has the cluster's id and the index, separated by a space.
const FILE: &str = "membership";
const INTERVAL: Duration = Duration::from_millis(200);

/// The recorded index, if it is one of the node's cluster. A restore begins another cluster.
fn load(node: &Node, credentials: &Credentials) -> Option<u64> {
    let text = credentials.read(FILE).ok()?;
    text.strip_prefix(&node.cluster()?.to_string())?.trim().parse().ok()
}

/// Tells a node that has just started the recorded index.
pub(super) fn recall(node: &Node, credentials: &Credentials) {
    node.recall_membership(load(node, credentials).unwrap_or(0));
}

/// Records each later membership with several members, until the node is dropped.
pub(super) async fn follow(node: Weak<Node>, credentials: Credentials) {
    let mut recorded = 0;
    while let Some(node) = node.upgrade() {
        let index = node.membership_index();
        if let Some(cluster) =
            node.cluster().filter(|_| index > recorded && node.members().len() > 1)
        {
            let (files, text) = (credentials.clone(), format!("{cluster} {index}"));
            match spawn_blocking(move || files.write(FILE, &text)).await {
                Ok(Ok(())) => recorded = index,
                Ok(Err(error)) => node.warn(format!("the members cannot be recorded: {error}")),
                Err(_) => return,
            }
        }
        drop(node);
        tokio::time::sleep(INTERVAL).await;
    }
}
