//! Files, environment variables and flags: errors and precedence.

use super::*;

#[test]
fn missing_file_is_named() {
    let error = NodeConfig::load(&Sources::file("/nowhere/node.toml")).expect_err("refused");
    assert_eq!(
        error.to_string(),
        "/nowhere/node.toml: cannot be read: No such file or directory (os error 2)"
    );
}

#[test]
fn oversized_files_are_refused() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("large");
    std::fs::write(&path, vec![b'#'; (1 << 20) + 1]).expect("writes");
    let what = "is larger than the limit of 1048576 bytes";
    let error = NodeConfig::load(&Sources::file(&path)).expect_err("refused");
    assert_eq!(error.to_string(), format!("{}: {what}", path.display()));
    let text = NODE.replace("secret = \"0123456789abcdef\"", &format!("secret_file = {path:?}"));
    let error = node(&text).expect_err("refused");
    assert_eq!(error, format!("FILE:10: cluster.secret_file: {path:?} {what}"));
}

#[test]
fn all_problems_are_reported_in_file_order() {
    let text =
        NODE.replace("id = 2", "id = 0").replace("name = \"node1\"\ndata", "name = \"\"\ndata");
    let sources =
        Sources { env: vec![("PYGMY_RAFT_HEARTBEAT_MS".into(), "x".into())], ..Sources::default() };
    assert_eq!(
        load(&text, sources, NodeConfig::load).expect_err("refused"),
        "FILE:2: node.name: must not be empty\n\
         FILE:19: cluster.members[1].id: 0 must be a whole number from 1 to 4294967295\n\
         environment variable PYGMY_RAFT_HEARTBEAT_MS: raft.heartbeat_ms: must be a whole number \
         from 1 to 60000 (default 50), not \"x\""
    );
}

#[test]
fn flags_override_environment_and_file() {
    let env = |pairs: &[(&str, &str)]| Sources {
        env: pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
        ..Sources::default()
    };
    let text = format!("{NODE}[raft]\nheartbeat_ms = 50\nelection_min_ms = 150\n");
    let sources = env(&[
        ("PYGMY_RAFT_HEARTBEAT_MS", "60"),
        ("PYGMY_API_LISTEN", "127.0.0.1:1234"),
        ("PYGMY_POLICY_RESTOCK", "true"),
        ("PYGMY_STORAGE_CACHE_MB", ""),
        ("PYGMY_URL", "http://elsewhere"),
        ("HOME", "/"),
    ])
    .with_flag("--set raft.heartbeat_ms", "raft.heartbeat_ms", "70")
    .with_flag("--data", "node.data_dir", "elsewhere");
    let config = load(&text, sources, NodeConfig::load).expect("loads");
    assert_eq!(config.raft.heartbeat.as_millis(), 70, "the flag overrides the environment");
    assert_eq!(config.raft.election_min.as_millis(), 150, "the file overrides the default");
    assert_eq!(config.api.listen.port(), 1234, "the environment overrides the file");
    assert_eq!(config.node.data_dir, Path::new("elsewhere"));
    assert!(config.policy.restock);
    assert_eq!(config.storage.cache_mb, 64, "an empty variable is ignored");

    let facade = env(&[("PYGMY_FACADE_SEEDS", "a:1, b:2"), ("PYGMY_RAFT_HEARTBEAT_MS", "60")]);
    let config =
        load(FACADE, facade, FacadeConfig::load).expect("a facade ignores the variables of a node");
    assert_eq!(config.facade.seeds, ["a:1", "b:2"]);
}

#[test]
fn override_errors_name_variable_or_flag() {
    let env = |name: &str, value: &str| Sources {
        env: vec![(name.into(), value.into())],
        ..Sources::default()
    };
    let flag =
        |key: &str, value: &str| Sources::default().with_flag(&format!("--set {key}"), key, value);
    for (sources, expected) in [
        (
            env("PYGMY_RAFT_HARTBEAT_MS", "60"),
            "environment variable PYGMY_RAFT_HARTBEAT_MS: raft.hartbeat_ms: unknown key; the keys \
             of raft are heartbeat_ms, election_min_ms, election_max_ms",
        ),
        (
            env("PYGMY_RAFT_HEARTBEAT_MS", "150"),
            "environment variable PYGMY_RAFT_HEARTBEAT_MS: raft.election_min_ms: 150 must be more \
             than twice raft.heartbeat_ms (150), or one late heartbeat starts an election",
        ),
        (
            env("PYGMY_POLICY_RESTOCK", "yes"),
            "environment variable PYGMY_POLICY_RESTOCK: policy.restock: must be true or false \
             (default false), not \"yes\"",
        ),
        (
            env("PYGMY_API_LISTEN", "0.0.0.0:80"),
            "environment variable PYGMY_API_LISTEN: api.listen: 0.0.0.0:80 can be reached from \
             other machines, so it needs \
             api.tls_cert_file and api.require_token; or listen on 127.0.0.1, or set \
             api.insecure = true",
        ),
        (
            env("PYGMY_CLUSTER_MEMBERS", "node1"),
            "environment variable PYGMY_CLUSTER_MEMBERS: cluster.members: must be an array of \
             tables, each written [[cluster.members]]",
        ),
        (
            env("PYGMY_CLUSTER_SECRET", "hunter2"),
            "environment variable PYGMY_CLUSTER_SECRET: cluster.secret: has 7 bytes; a secret \
             needs at least 16",
        ),
        (
            flag("raft.heartbeat_ms", "soon"),
            "flag --set raft.heartbeat_ms: raft.heartbeat_ms: must be a whole number from 1 to \
             60000 (default 50), not \"soon\"",
        ),
        (
            flag("heartbeat", "1"),
            "flag --set heartbeat: heartbeat: is not a setting; write section.key with one of the \
             sections node, api, peer, cluster, raft, storage, policy, log, credentials",
        ),
    ] {
        assert_eq!(load(NODE, sources, NodeConfig::load).expect_err("refused"), expected);
    }
}

#[test]
fn secret_is_read_from_file_and_hidden() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("secret");
    std::fs::write(&path, "a secret of the shop\r\n").expect("writes");
    let text = NODE.replace("secret = \"0123456789abcdef\"", &format!("secret_file = {path:?}"));
    let config = node(&text).expect("loads");
    assert_eq!(config.cluster.secret.expose(), "a secret of the shop");
    let shown = format!("{config:?}");
    assert!(shown.contains("Secret(not shown)") && !shown.contains("of the shop"), "{shown}");

    // `secret` in a higher layer overrides `secret_file`.
    let env = vec![("PYGMY_CLUSTER_SECRET".into(), "fedcba9876543210".into())];
    let config =
        load(&text, Sources { env, ..Sources::default() }, NodeConfig::load).expect("loads");
    assert_eq!(config.cluster.secret.expose(), "fedcba9876543210");

    // The error for an invalid file does not contain the secret either.
    let broken = NODE.replace("\"0123456789abcdef\"", "\"0123456789abcdef");
    let error = node(&broken).expect_err("refused");
    assert!(error.starts_with("FILE:10: not TOML: "), "{error}");
    assert!(!error.contains("0123456789"), "{error}");
}

#[test]
fn string_without_quotes_is_explained() {
    for value in ["node1", "/var/lib/pygmy"] {
        let text = NODE.replace("name = \"node1\"\ndata", &format!("name = {value}\ndata"));
        let error = node(&text).expect_err("refused");
        assert!(error.starts_with("FILE:2: not TOML: "), "{error}");
        assert!(error.ends_with("; write the value in quotes"), "{error}");
    }
}

#[test]
fn service_variables_are_ignored() {
    let port = "tcp://10.0.0.1:80";
    for service in ["API", "FACADE", "LOG", "NODE", "NODE_BLUE", "PEER", "RAFT", "STORAGE"] {
        let pairs = [
            ("SERVICE_HOST", "10.0.0.1"),
            ("SERVICE_PORT", "80"),
            ("SERVICE_PORT_HTTP", "80"),
            ("PORT", port),
            ("PORT_80_TCP", port),
            ("PORT_80_TCP_PROTO", "tcp"),
            ("PORT_80_TCP_PORT", "80"),
            ("PORT_80_TCP_ADDR", "10.0.0.1"),
        ];
        let mut env: Vec<(String, String)> =
            pairs.map(|(name, value)| (format!("PYGMY_{service}_{name}"), value.to_owned())).into();
        if !service.contains('_') {
            // `docker --link`
            env.push((format!("PYGMY_{service}_NAME"), "/shop/pygmy".to_owned()));
            env.push((format!("PYGMY_{service}_ENV_PATH"), "/bin".to_owned()));
        }
        let sources = || Sources { env: env.clone(), ..Sources::default() };
        assert_eq!(load(NODE, sources(), NodeConfig::load), node(NODE), "{service}");
        let facade = "[facade]\nseeds = [\"a:1\"]\n";
        let plain = load(facade, Sources::default(), FacadeConfig::load);
        assert_eq!(load(facade, sources(), FacadeConfig::load), plain, "{service}");
    }
    let unknown = vec![("PYGMY_API_PORT".to_owned(), "8080".to_owned())];
    let refused = load(NODE, Sources { env: unknown, ..Sources::default() }, NodeConfig::load);
    assert!(refused.is_err(), "an unknown setting is refused");
}
