//! Configuration files of a node and of a facade.

use std::{fs, path::Path};

use pygmy::config::{ConfigError, FacadeConfig, NodeConfig, Sources};

/// The origin of a problem with a default that contradicts the file.
const BUILT_IN: &str = "built-in default:";

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config");
    let files = ["cluster/node1.toml", "cluster/facade.toml", "single.toml"];
    files.map(|file| fs::read(root.join(file)).expect("the file exists")).into()
}

pub(crate) fn run(input: &[u8]) -> bool {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let path = dir.path().join("pygmy.toml");
    fs::write(&path, input).expect("the disk has space");
    let sources = Sources::file(&path);
    let loaded = [
        NodeConfig::load(&sources).map(drop),
        NodeConfig::load_single(&sources).map(drop),
        FacadeConfig::load(&sources).map(drop),
    ];
    loaded.map(|loaded| is_accepted(loaded, &path)).contains(&true)
}

/// Checks that each problem begins with its origin: the file, or a default.
fn is_accepted(loaded: Result<(), ConfigError>, path: &Path) -> bool {
    let Err(ConfigError { problems }) = loaded else { return true };
    let file = format!("{}:", path.display());
    let has_origin = |problem: &String| problem.starts_with(&file) || problem.starts_with(BUILT_IN);
    assert!(!problems.is_empty(), "the file is refused without a reason");
    assert!(problems.iter().all(has_origin), "{problems:?}");
    false
}
