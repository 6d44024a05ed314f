//! Warns of a member that answers without a token while the file of another member requires one.
//!
//! A member whose file requires tokens writes its name into a record of the registry, so a cluster
//! without tokens writes nothing.

use std::{
    collections::BTreeSet,
    sync::{Arc, Weak},
    time::Duration,
};

use pygmy_raft::production::Node;
use pygmy_rest::{
    cluster_settings::requires_token,
    registry::{self, Record},
};
use serde::{Deserialize, Serialize};

/// Shorter than the time for which the status shows a warning.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// The names of the members whose files require tokens.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Requiring(BTreeSet<String>);

impl Record for Requiring {
    const NAME: &'static str = "members_requiring_tokens";
}

/// Runs until the node shuts down. `in_file` is `api.require_token` of this member.
pub(super) async fn compare(node: Weak<Node>, in_file: bool) {
    while let Some(node) = node.upgrade().filter(|node| !node.is_draining()) {
        if node.has_recovered() {
            check(&node, in_file).await;
        }
        drop(node);
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn check(node: &Arc<Node>, in_file: bool) {
    let records = node.read_views().registry();
    let Ok((Requiring(names), _)) = registry::get(&records) else { return };
    if requires_token(&records) {
        return;
    }
    let (own, members) = (node.name(), node.members());
    let is_other = |name: &String| name != own && members.iter().any(|(_, m, _)| m.name == *name);
    if !in_file && let Some(other) = names.iter().find(|name| is_other(name)) {
        node.warn(format!(
            "{own} answers clients without a token, although {other} requires one; run `pygmy \
             cluster settings --set require_token=true`"
        ));
    }
    if names.contains(own) != in_file {
        let updated = registry::update(node, CHECK_INTERVAL, |Requiring(names): &mut Requiring| {
            names.retain(is_other);
            names.extend(in_file.then(|| own.to_owned()));
            Ok(())
        });
        // The next check repeats a failed update.
        drop(updated.await);
    }
}
