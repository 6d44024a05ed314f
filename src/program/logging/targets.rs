//! Keeps the effect of log filters that name the released paths of modules.
//!
//! The target of an event is the path of its module, which begins with the name of its crate.

/// The released target of a module, and its target now. A module precedes those that it contains.
const MOVED: &[(&str, &str)] = &[
    ("pygmy::cli", "pygmy::cli::cluster"),
    ("pygmy::facade", "pygmy_facade"),
    ("pygmy::http", "pygmy_http"),
    ("pygmy::http::node", "pygmy_rest"),
    ("pygmy::http::node", "pygmy_rest::handlers"),
    ("pygmy::table", "pygmy_table"),
    ("pygmy_raft::network", "pygmy_raft::peer"),
    ("pygmy_raft::network::link", "pygmy_base::link"),
    ("pygmy_raft::network::http::resolver", "pygmy_base::resolver"),
    ("pygmy_raft::peer::link", "pygmy_base::link"),
    ("pygmy_raft::peer::http::resolver", "pygmy_base::resolver"),
    ("pygmy_raft::node", "pygmy_raft::node::health"),
    ("pygmy_raft::node", "pygmy_raft::node::integrity"),
    ("pygmy_raft::node", "pygmy_raft::node::leadership"),
    ("pygmy_raft::node", "pygmy_raft::node::membership"),
    ("pygmy_raft::node", "pygmy_raft::node::requests"),
    ("pygmy_raft::node", "pygmy_raft::node::upkeep"),
];

/// A filter, after a copy of each of its directives for the modules that have moved.
pub(super) fn with_moved(filter: &str) -> String {
    let mut directives: Vec<(&str, &str)> = filter
        .split(',')
        .map(|directive| directive.split_at(directive.find(['=', '[']).unwrap_or(directive.len())))
        .filter(|(target, _)| target.contains("::") || *target == "pygmy_raft")
        .collect();
    // A target matches as a prefix, and the longest one decides. Of equal ones, the last does.
    directives.sort_by_key(|(target, _)| target.len());
    let copies = directives.into_iter().flat_map(|(target, rest)| {
        MOVED.iter().filter_map(move |(released, now)| {
            let below = target.strip_prefix(released);
            let below = below.or_else(|| released.starts_with(target).then_some(""))?;
            Some(format!("{now}{below}{rest},"))
        })
    });
    copies.chain([filter.to_owned()]).collect()
}

#[cfg(test)]
mod tests {
    use tracing::{Level, enabled, subscriber::with_default};
    use tracing_subscriber::prelude::*;

    use crate::logging::parse_filter;

    /// Whether the facade, the listener, a handler, a feed and a peer call log at `debug`.
    fn enabled_by(filter: &str) -> [bool; 5] {
        with_default(tracing_subscriber::registry().with(parse_filter(filter).unwrap()), || {
            [
                enabled!(target: "pygmy_facade::write", Level::DEBUG),
                enabled!(target: "pygmy_http::serve", Level::DEBUG),
                enabled!(target: "pygmy_rest::handlers::orders", Level::DEBUG),
                enabled!(target: "pygmy_rest::feed", Level::DEBUG),
                enabled!(target: "pygmy_raft::peer::client", Level::DEBUG),
            ]
        })
    }

    #[test]
    fn released_filters_reach_base_and_node_parts() {
        let exact = "pygmy_raft::node::forward=debug,pygmy_raft::peer::http=debug";
        for (filter, expected) in [("pygmy_raft=debug", true), (exact, true), ("info", false)] {
            with_default(
                tracing_subscriber::registry().with(parse_filter(filter).unwrap()),
                || {
                    let forward =
                        enabled!(target: "pygmy_raft::node::requests::forward", Level::DEBUG);
                    let resolver = enabled!(target: "pygmy_base::resolver", Level::DEBUG);
                    assert_eq!([forward, resolver], [expected; 2], "{filter}");
                },
            );
        }
    }

    #[test]
    fn released_filters_keep_their_effect() {
        for (filter, expected) in [
            ("info", [0, 0, 0, 0, 0]),
            ("info,pygmy=debug", [1, 1, 1, 1, 1]),
            ("info,pygmy::facade=debug", [1, 0, 0, 0, 0]),
            ("pygmy::facade::write", [1, 0, 0, 0, 0]),
            ("pygmy::facade::read=debug", [0, 0, 0, 0, 0]),
            ("debug,pygmy::http=warn", [1, 0, 0, 0, 1]),
            ("pygmy::http::node=off,pygmy::http=debug", [0, 1, 0, 0, 0]),
            ("pygmy::http=off,pygmy::http::node::orders=debug", [0, 0, 1, 0, 0]),
            ("pygmy::http::node::feed=debug", [0, 0, 0, 1, 0]),
            ("pygmy_facade=off,pygmy::facade=debug", [0, 0, 0, 0, 0]),
            ("pygmy_raft::network=debug", [0, 0, 0, 0, 1]),
            ("debug,pygmy_raft::network=off", [1, 1, 1, 1, 0]),
            ("pygmy_raft=off,pygmy_raft::network::client=debug", [0, 0, 0, 0, 1]),
            ("pygmy_raft::network::link=debug,pygmy_raft::node=debug", [0, 0, 0, 0, 0]),
        ] {
            assert_eq!(enabled_by(filter).map(u8::from), expected, "{filter}");
        }
    }
}
