//! Loading of configurations: errors, defaults, and the layers.

mod common;
mod facade;
mod node;
mod shipped;
mod sources;

use std::path::Path;

use super::*;

const NODE: &str = r#"[node]
name = "node1"
data_dir = "run/node1/data"
[api]
listen = "127.0.0.1:8101"
[peer]
listen = "127.0.0.1:9101"
[cluster]
name = "pygmy"
secret = "0123456789abcdef"
[[cluster.members]]
name = "node1"
id = 1
api = "127.0.0.1:8101"
peer = "127.0.0.1:9101"
roles = ["catalog", "order"]
[[cluster.members]]
name = "node2"
id = 2
api = "127.0.0.1:8102"
peer = "127.0.0.1:9102"
roles = ["catalog"]
"#;

const FACADE: &str = r#"[facade]
listen = "127.0.0.1:8080"
seeds = ["127.0.0.1:8101"]
"#;

/// Writes `text` to a file and loads it. `FILE` replaces the path in messages.
fn load<T>(
    text: &str,
    sources: Sources,
    load: fn(&Sources) -> Result<T, ConfigError>,
) -> Result<T, String> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("config.toml");
    std::fs::write(&path, text).expect("writes the file");
    let sources = Sources { file: Some(path.clone()), ..sources };
    load(&sources).map_err(|error| error.to_string().replace(&path.display().to_string(), "FILE"))
}

fn node(text: &str) -> Result<NodeConfig, String> {
    load(text, Sources::default(), NodeConfig::load)
}

#[track_caller]
fn refused_node(change: (&str, &str), expected: &str) {
    assert!(NODE.contains(change.0), "{:?} is not in the base file", change.0);
    let text = NODE.replacen(change.0, change.1, 1);
    assert_eq!(node(&text).expect_err("refused"), expected, "with {:?}", change.1);
}

#[track_caller]
fn refused_facade(change: (&str, &str), expected: &str) {
    assert!(FACADE.contains(change.0), "{:?} is not in the base file", change.0);
    let text = FACADE.replacen(change.0, change.1, 1);
    let error = load(&text, Sources::default(), FacadeConfig::load).expect_err("refused");
    assert_eq!(error, expected, "with {:?}", change.1);
}
