//! The files under `config/`.

use super::*;

/// The TOML files in a directory below `config/`.
fn shipped(directory: &str) -> Vec<std::path::PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("config").join(directory);
    let mut paths: Vec<_> = std::fs::read_dir(&root)
        .unwrap_or_else(|error| panic!("{}: {error}", root.display()))
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "toml"))
        .collect();
    paths.sort();
    paths
}

#[test]
fn shipped_files_load_and_agree() {
    for (profile, names) in [
        ("cluster", vec!["node1", "node2", "node3"]),
        ("seed", vec!["catalog1", "catalog2", "catalog3", "order1", "order2"]),
    ] {
        let mut nodes = Vec::new();
        let mut facades = Vec::new();
        for path in shipped(profile) {
            let sources = Sources::file(&path);
            let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
            if name == "facade" {
                facades
                    .push(FacadeConfig::load(&sources).unwrap_or_else(|error| panic!("{error}")));
                continue;
            }
            let config = NodeConfig::load(&sources).unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(config.node.name, name);
            assert_eq!(config.node.data_dir, Path::new("run").join(&name).join("data"));
            assert_eq!(config.member().api, config.api.listen.to_string(), "{name}");
            assert_eq!(config.member().peer, config.peer.listen.to_string(), "{name}");
            assert_eq!(config.policy.restock, profile == "seed", "{name}");
            nodes.push(config);
        }
        let found: Vec<_> = nodes.iter().map(|node| node.node.name.as_str()).collect();
        assert_eq!(found, names);
        for node in &nodes {
            assert_eq!(node.cluster, nodes[0].cluster, "{} of {profile}", node.node.name);
            assert_eq!(node.policy, nodes[0].policy, "{} of {profile}", node.node.name);
        }
        let [facade] = facades.as_slice() else { panic!("{profile} has one facade") };
        assert_eq!(facade.facade.listen.to_string(), "127.0.0.1:8080");
        let apis: Vec<_> =
            nodes[0].cluster.members.iter().map(|member| member.api.clone()).collect();
        assert_eq!(facade.facade.seeds, apis);
    }
    for path in shipped("") {
        NodeConfig::load(&Sources::file(&path)).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// A comment such as `# cache_mb = 64` documents a key with its default. Without the comment marks,
/// the files must load as the same configuration.
#[test]
fn documented_defaults_match_built_in_ones() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/cluster");
    let uncomment = |name: &str| {
        let text = std::fs::read_to_string(root.join(name)).expect("reads");
        let is_key = |line: &str| {
            line.split_once(" = ")
                .is_some_and(|(key, _)| key.bytes().all(|b| b.is_ascii_lowercase() || b == b'_'))
        };
        text.lines()
            .map(|line| match line.strip_prefix("# ").filter(|rest| is_key(rest)) {
                Some(rest) if !rest.starts_with("secret_file") => rest.to_owned(),
                _ => line.to_owned(),
            })
            .collect::<Vec<_>>()
            .join("\n")
    };
    let text = uncomment("node1.toml");
    for key in [
        "header_timeout_ms",
        "election_max_ms",
        "cache_mb",
        "restock_interval_s",
        "rate_limit_per_second",
        "rate_limit_burst",
        "trusted_proxies",
        "allowed_hosts",
        "change_history",
        "price_history",
        "reservation_limit",
        "reservation_history",
        "reservation_ttl_max_s",
        "currency",
        "filter",
        "insecure",
    ] {
        assert!(
            text.lines().any(|line| line.starts_with(&format!("{key} = "))),
            "{key} is not documented"
        );
    }
    assert_eq!(
        node(&text).expect("loads"),
        NodeConfig::load(&Sources::file(root.join("node1.toml"))).expect("loads")
    );
    let facade =
        load(&uncomment("facade.toml"), Sources::default(), FacadeConfig::load).expect("loads");
    assert_eq!(
        facade,
        FacadeConfig::load(&Sources::file(root.join("facade.toml"))).expect("loads")
    );
}
