//! Raises the limit on open files (RLIMIT_NOFILE) at the start, and divides the file descriptors
//! between connections and the rest of the process.
//!
//! A process without a free descriptor can neither accept a health check nor create the next log
//! file. So some descriptors are reserved, and the others limit the number of connections even if
//! the configuration allows more.

use pygmy_raft::sabotage;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Maximum number of descriptors reserved for each of four purposes: refused clients, other
/// members, and two halves of the storage. If the limit is low, each gets an eighth of it.
const SHARE_MAX: usize = 64;
/// Maximum number of connections from other members.
const MEMBERS_MAX: usize = 1024;
/// Below this limit, the storage may run out of descriptors.
const LIMIT_MIN: usize = 128;

/// Limits on the number of connections of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Connections {
    /// Connections from clients.
    pub(crate) clients: usize,
    /// Live change feeds, which are part of `clients`.
    pub(crate) feeds: usize,
    /// Further connections, for refusals and health checks.
    pub(crate) refused: usize,
    /// Connections from other members.
    pub(crate) members: usize,
}

/// Raises the soft limit to the hard limit and returns it; `None` means unlimited.
pub(crate) fn raise_limit() -> Option<usize> {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit { current: limit.maximum, maximum: limit.maximum };
    let current = match setrlimit(Resource::Nofile, raised) {
        Ok(()) => limit.maximum,
        Err(error) => {
            tracing::debug!(%error, "cannot raise the limit on open files");
            limit.current
        }
    };
    current.map(|current| usize::try_from(current).unwrap_or(usize::MAX))
}

/// Limits the connections of a node. `clients` and `feeds` are the configured limits.
pub(crate) fn for_node(limit: Option<usize>, clients: usize, feeds: usize) -> Connections {
    let limit = limit.filter(|_| !sabotage::active(sabotage::IGNORE_FILE_LIMIT));
    let limit = limit.unwrap_or(usize::MAX);
    let share = (limit / 8).clamp(1, SHARE_MAX);
    let left = limit.saturating_sub(4 * share).max(1);
    let bounded = clients.min(left);
    let connections = Connections {
        clients: bounded,
        feeds: feeds_of(bounded, clients, feeds),
        refused: share,
        members: (share + (left - bounded)).min(MEMBERS_MAX),
    };
    report(limit, &connections, ("api", clients));
    connections
}

/// Limits the connections of a facade, where each client may also need a connection to a node.
pub(crate) fn for_facade(limit: Option<usize>, clients: usize, feeds: usize) -> Connections {
    let limit = limit.unwrap_or(usize::MAX);
    let share = (limit / 8).clamp(1, SHARE_MAX);
    let bounded = clients.min((limit.saturating_sub(2 * share) / 2).max(1));
    let connections = Connections {
        clients: bounded,
        feeds: feeds_of(bounded, clients, feeds),
        refused: share,
        members: 0,
    };
    report(limit, &connections, ("facade", clients));
    connections
}

/// The limit on live feeds. If there are fewer connections than configured, feeds get at most half
/// of them, because they stay open.
fn feeds_of(bounded: usize, clients: usize, feeds: usize) -> usize {
    if bounded == clients { feeds } else { feeds.min(bounded / 2) }
}

fn report(limit: usize, connections: &Connections, (section, configured): (&str, usize)) {
    let Connections { clients, feeds, .. } = *connections;
    if clients < configured || limit < LIMIT_MIN {
        tracing::warn!(
            limit,
            connections = clients,
            feeds,
            "the limit on open files allows fewer connections than {section}.max_connections \
             ({configured}): raise it with `ulimit -Hn` or LimitNOFILE="
        );
    } else {
        tracing::info!(limit, connections = clients, feeds, "open files");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configured_limits_apply_with_enough_files() {
        let node = for_node(Some(20_000), 4096, 2000);
        assert_eq!((node.clients, node.feeds, node.members), (4096, 2000, 1024));
        let unlimited = for_node(None, 4096, 2000);
        assert_eq!(unlimited, node);
        let facade = for_facade(Some(20_000), 4096, 2000);
        assert_eq!((facade.clients, facade.feeds), (4096, 2000));
    }

    #[test]
    fn shares_never_exceed_the_limit() {
        for limit in [64, 128, 256, 1024, 4096, 5000] {
            let node = for_node(Some(limit), 4096, 2000);
            let storage = 2 * (limit / 8).min(SHARE_MAX);
            assert!(node.clients + node.refused + node.members + storage <= limit, "{node:?}");
            assert!(node.clients >= limit / 2 && node.members >= limit.min(512) / 8, "{node:?}");
            assert!(node.feeds <= node.clients / 2 || node.clients == 4096, "{node:?}");
            let facade = for_facade(Some(limit), 4096, 2000);
            assert!(2 * facade.clients + facade.refused <= limit, "{facade:?}");
        }
    }
}
