//! Configuration of a node: defaults, and the exact text of every error.

use super::*;

#[test]
fn missing_keys_have_documented_defaults() {
    let config = node(NODE).expect("loads");
    assert_eq!(config.node.name, "node1");
    assert_eq!(config.node.data_dir, Path::new("run/node1/data"));
    assert_eq!(config.member().id, 1);
    assert_eq!(config.api.max_connections, 4096);
    assert_eq!(config.api.header_timeout_ms, 5000);
    assert_eq!(config.api.rest.request_timeout.as_millis(), 5000);
    assert_eq!(config.api.rest.body_limit_bytes, 262_144);
    assert_eq!(config.api.rest.max_in_flight, 4096);
    assert_eq!(config.api.rest.max_batch_orders, 1000);
    assert!(!config.api.rest.legacy_get_buy && !config.api.rest.legacy_restock);
    assert_eq!(config.api.rate_limit, None);
    assert_eq!(
        (config.api.rest.max_feeds, config.api.rest.feed_comment_interval.as_secs()),
        (2000, 15)
    );
    assert_eq!((config.api.rest.import_limit_bytes, config.api.rest.max_imports), (1 << 30, 2));
    assert_eq!(config.cluster.failure_window_ms, 1500);
    let timing = [config.raft.heartbeat, config.raft.election_min, config.raft.election_max];
    assert_eq!(timing.map(|time| time.as_millis()), [50, 150, 300]);
    assert_eq!(config.storage.checkpoint_interval_ms, 5000);
    assert_eq!(config.storage.checkpoint_entries, 50_000);
    assert_eq!(config.storage.snapshot_entries, 1_000_000);
    assert_eq!(config.storage.keep_log_entries, 50_000);
    assert_eq!(config.storage.log_limit_mb, 1024);
    assert_eq!(config.storage.cache_mb, 64);
    assert_eq!(config.policy.key_retention_hours, 24);
    assert_eq!(config.policy.key_limit, 10_000_000);
    assert!(!config.policy.restock);
    assert_eq!((config.policy.restock_quantity, config.policy.restock_interval_s), (50, 30));
    assert_eq!(config.log, LogSection::default());
}

#[test]
fn node_errors_name_file_line_and_key() {
    let api = "listen = \"127.0.0.1:8101\"\n";
    let with_api = |line: &str| format!("{api}{line}\n");
    for (line, expected) in [
        (
            "lsten = \"x\"",
            "FILE:6: api.lsten: unknown key; the keys of api are insecure, tls_cert_file, \
             tls_key_file, tls_optional, require_token, listen, request_timeout_ms, \
             feed_comment_s, body_limit_bytes, max_in_flight, max_batch_orders, legacy_get_buy, \
             legacy_restock, max_feeds, import_limit_bytes, max_imports, max_connections, \
             header_timeout_ms, shutdown_delay_ms, rate_limit_per_second, rate_limit_burst, \
             trusted_proxies, allowed_origins, allowed_hosts",
        ),
        (
            "max_connections = 0",
            "FILE:6: api.max_connections: 0 must be a whole number from 1 to 1000000 (default \
             4096)",
        ),
        (
            "max_in_flight = -1",
            "FILE:6: api.max_in_flight: -1 must be a whole number from 1 to 1000000 (default 4096)",
        ),
        (
            "request_timeout_ms = \"5s\"",
            "FILE:6: api.request_timeout_ms: must be a whole number from 1 to 600000 (default \
             5000), not a string",
        ),
        (
            "header_timeout_ms = 1.5",
            "FILE:6: api.header_timeout_ms: must be a whole number from 1 to 600000 (default \
             5000), not a number with a fraction",
        ),
        (
            "body_limit_bytes = 0",
            "FILE:6: api.body_limit_bytes: 0 must be a whole number from 1 to 67108864 (default \
             262144)",
        ),
        (
            "legacy_get_buy = 1",
            "FILE:6: api.legacy_get_buy: must be true or false (default false), not a whole number",
        ),
        (
            "[raft]\nheartbeat_ms = 100\nelection_min_ms = 200",
            "FILE:8: raft.election_min_ms: 200 must be more than twice raft.heartbeat_ms (100), or \
             one late heartbeat starts an election",
        ),
        (
            "[raft]\nheartbeat_ms = 200",
            "FILE:7: raft.election_min_ms: 150 must be more than twice raft.heartbeat_ms (200), or \
             one late heartbeat starts an election",
        ),
        (
            "[raft]\nelection_max_ms = 150",
            "FILE:7: raft.election_max_ms: 150 must be more than raft.election_min_ms (150), or \
             two nodes start elections at the same time",
        ),
        (
            "[storage]\ncheckpoint_entries = 0",
            "FILE:7: storage.checkpoint_entries: 0 must be a whole number from 1 to 1000000000 \
             (default 50000)",
        ),
        (
            "[policy]\nkey_limit = 0",
            "FILE:7: policy.key_limit: 0 must be a whole number from 1 to 100000000 (default \
             10000000)",
        ),
        (
            "[policy]\ncurrency = \"euro\"",
            "FILE:7: policy.currency: must be an ISO 4217 code of three capital letters, such as \
             \"EUR\", not \"euro\"",
        ),
        ("[log]\nformat = \"xml\"", "FILE:7: log.format: \"xml\" is neither \"text\" nor \"json\""),
        (
            "[storrage]\ncache_mb = 1",
            "FILE:6: storrage: unknown section; the sections are node, api, peer, cluster, raft, \
             storage, policy, log, credentials",
        ),
    ] {
        refused_node((api, &with_api(line)), expected);
    }
    for (change, expected) in [
        (("name = \"node1\"", "name = \"\""), "FILE:2: node.name: must not be empty"),
        (
            ("name = \"node1\"", "name = \"node 1\""),
            "FILE:2: node.name: \"node 1\" must be 1 to 64 of the characters a-z, A-Z, 0-9, '-', \
             '_' and '.'\n\
             FILE:2: node.name: \"node 1\" is not among the cluster.members (node1, node2)",
        ),
        (
            ("name = \"node1\"", "name = \"node3\""),
            "FILE:2: node.name: \"node3\" is not among the cluster.members (node1, node2)",
        ),
        (("data_dir = \"run/node1/data\"\n", ""), "FILE:1: node.data_dir: is missing"),
        (
            ("data_dir = \"run/node1/data\"", "data_dir = \"~/nowhere\""),
            "FILE:3: node.data_dir: \"~/nowhere\" begins with ~, which only a shell replaces; \
             write it out",
        ),
        (
            ("listen = \"127.0.0.1:8101\"", "listen = \"8101\""),
            "FILE:5: api.listen: \"8101\" is not an IP address and port such as \
             \"127.0.0.1:8080\"",
        ),
        (
            ("listen = \"127.0.0.1:8101\"", "listen = \"0.0.0.0:8101\""),
            "FILE:5: api.listen: 0.0.0.0:8101 can be reached from other machines, so it needs \
             api.tls_cert_file and api.require_token; or listen on 127.0.0.1, or set \
             api.insecure = true",
        ),
        (
            ("listen = \"127.0.0.1:9101\"", "listen = \"[::]:9101\""),
            "FILE:7: peer.listen: [::]:9101 can be reached from other machines, so it needs \
             peer.tls_cert_file; or listen on 127.0.0.1, or set \
             peer.insecure = true",
        ),
        (
            ("0123456789abcdef", "0123456789abcde"),
            "FILE:10: cluster.secret: has 15 bytes; a secret needs at least 16",
        ),
        (
            ("secret = \"0123456789abcdef\"", "secret = 42"),
            "FILE:10: cluster.secret: must be a string in quotes, not a whole number",
        ),
        (
            ("secret = \"0123456789abcdef\"\n", ""),
            "FILE:8: cluster.secret: is missing; give cluster.secret or cluster.secret_file",
        ),
        (
            ("secret =", "secret_file = \"x\"\nsecret ="),
            "FILE:10: cluster.secret_file: is given together with cluster.secret; keep one of them",
        ),
        (
            ("secret = \"0123456789abcdef\"", "secret_file = \"/nowhere/secret\""),
            "FILE:10: cluster.secret_file: \"/nowhere/secret\" cannot be read: No such file or \
             directory (os error 2)",
        ),
        (
            ("secret =", "failure_window_ms = 100\nsecret ="),
            "FILE:10: cluster.failure_window_ms: 100 must be more than twice raft.heartbeat_ms \
             (50), or healthy members count as down",
        ),
        (
            ("name = \"node2\"", "name = \"node1\""),
            "FILE:18: cluster.members[1].name: \"node1\" is the name of cluster.members[0] too",
        ),
        (
            ("id = 2", "id = 1"),
            "FILE:19: cluster.members[1].id: 1 is the id of cluster.members[0] too",
        ),
        (
            ("id = 2", "id = 0"),
            "FILE:19: cluster.members[1].id: 0 must be a whole number from 1 to 4294967295",
        ),
        (("id = 2\n", ""), "FILE:17: cluster.members[1].id: is missing"),
        (
            ("api = \"127.0.0.1:8102\"", "api = \"127.0.0.1:9101\""),
            "FILE:20: cluster.members[1].api: \"127.0.0.1:9101\" is cluster.members[0].peer too",
        ),
        (
            ("peer = \"127.0.0.1:9102\"", "peer = \"127.0.0.1\""),
            "FILE:21: cluster.members[1].peer: \"127.0.0.1\" is not a host and port such as \
             \"127.0.0.1:8101\"",
        ),
        (
            ("peer = \"127.0.0.1:9102\"", "peer = \"127.0.0.1:0\""),
            "FILE:21: cluster.members[1].peer: \"127.0.0.1:0\" is not a host and port such as \
             \"127.0.0.1:8101\"",
        ),
        (
            ("roles = [\"catalog\"]", "roles = [\"catalogue\"]"),
            "FILE:22: cluster.members[1].roles: \"catalogue\" is not a role; the roles are \
             \"catalog\" and \"order\"",
        ),
        (
            ("roles = [\"catalog\"]", "roles = [\"catalog\", \"catalog\"]"),
            "FILE:22: cluster.members[1].roles: \"catalog\" is listed twice",
        ),
        (
            ("roles = [\"catalog\"]", "roles = []"),
            "FILE:22: cluster.members[1].roles: must name at least one role: \"catalog\", \
             \"order\" or both",
        ),
        (
            ("roles = [\"catalog\"]", "roles = \"catalog\""),
            "FILE:22: cluster.members[1].roles: must be an array of strings, not a string",
        ),
        (
            ("roles = [\"catalog\", \"order\"]", "roles = [\"catalog\"]"),
            "FILE:11: cluster.members: no member has the role \"order\"; give it to at least one \
             of them",
        ),
        (
            ("id = 2", "id = 2\nweight = 3"),
            "FILE:20: cluster.members[1].weight: unknown key; the keys of cluster.members[1] are \
             name, id, api, peer, roles",
        ),
        (("[node]\n", "[node\n"), "FILE:1: not TOML: unclosed table, expected `]`"),
    ] {
        refused_node(change, expected);
    }
}

#[test]
fn member_count_is_limited() {
    let (head, _) = NODE.split_once("[[cluster.members]]").expect("has members");
    let members = |count: usize| {
        (1..=count)
            .map(|id| {
                format!(
                    "[[cluster.members]]\nname = \"node{id}\"\nid = {id}\napi = \"h:{id}\"\n\
                     peer = \"p:{id}\"\nroles = [\"catalog\", \"order\"]\n"
                )
            })
            .collect::<String>()
    };
    assert_eq!(
        node(&format!("{head}{}", members(9))).expect("9 members are valid").cluster.members.len(),
        9
    );
    assert_eq!(
        node(&format!("{head}{}", members(10))).expect_err("10 members are too many"),
        "FILE:11: cluster.members: must be 1 to 9 members, not 10"
    );
    assert_eq!(
        node(&format!("{head}members = []\n")).expect_err("0 members are too few"),
        "FILE:11: cluster.members: must be 1 to 9 members, not 0"
    );
    assert_eq!(node(head).expect_err("missing"), "FILE:8: cluster.members: is missing");
}

#[test]
fn members_of_one_host_share_cpus() {
    let threads = |text: &str, cpus| node(text).expect("loads").threads(cpus);
    assert_eq!([1, 2, 3, 8].map(|cpus| threads(NODE, cpus)), [1, 1, 1, 4]);
    let apart = NODE.replace("peer = \"127.0.0.1:9102\"", "peer = \"far.example:9102\"");
    assert_eq!([1, 2, 8].map(|cpus| threads(&apart, cpus)), [1, 2, 8]);
    let explicit = NODE.replacen("[api]", "threads = 3\n[api]", 1);
    assert_eq!(threads(&explicit, 1), 3);
}

#[test]
fn single_node_needs_no_file() {
    let at = |listen| Sources::default().with_flag("--listen", "api.listen", listen);
    let sources = at("127.0.0.1:0").with_flag("--data", "node.data_dir", "some where");
    let config = NodeConfig::load_single(&sources).expect("a single node is valid");
    assert_eq!((config.node.name.as_str(), config.member().id), ("single", 1));
    assert_eq!(config.node.data_dir, Path::new("some where"));
    assert_eq!(config.member().roles, [Role::Catalog, Role::Order]);
    assert_eq!(config.peer.listen.to_string(), "127.0.0.1:0");
    assert_eq!(config.cluster.secret.expose().len(), 64);
    let other = NodeConfig::load_single(&Sources::default()).expect("valid");
    assert_ne!(config.cluster.secret, other.cluster.secret, "each start creates a secret");
    assert_eq!(other.api.listen.to_string(), "127.0.0.1:8080");
    assert_eq!(other.member().api, "127.0.0.1:8080");

    let renamed = Sources::default().with_flag("--set node.name", "node.name", "alone");
    assert_eq!(NodeConfig::load_single(&renamed).expect("valid").member().name, "alone");

    let error = NodeConfig::load_single(&at("0.0.0.0:80")).expect_err("refused");
    assert!(
        error.to_string().starts_with("flag --listen: api.listen: 0.0.0.0:80 can be reached"),
        "{error}"
    );
}
