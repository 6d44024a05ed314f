//! The released configuration files, each key that they document, and each environment variable.

use std::{collections::BTreeMap, fs, path::Path};

use pygmy::config::{ConfigError, FacadeConfig, NodeConfig, Sources};
use pygmy_harness::process::pygmy;

use super::{expect_no_breaks, released};

/// Released files by their path: those of the repository, and those of a real cluster.
fn files() -> BTreeMap<String, String> {
    serde_json::from_str(&released("configuration.json.gz")).unwrap()
}

/// The subcommand that reads a file.
fn command_of(text: &str) -> &'static str {
    if text.contains("[facade]") { "facade" } else { "serve" }
}

/// A valid configuration of either program.
#[derive(Debug, PartialEq)]
enum Loaded {
    Node(Box<NodeConfig>),
    Facade(Box<FacadeConfig>),
}

fn load(command: &str, sources: &Sources) -> Result<Loaded, ConfigError> {
    match command {
        "facade" => FacadeConfig::load(sources).map(|config| Loaded::Facade(Box::new(config))),
        _ => NodeConfig::load(sources).map(|config| Loaded::Node(Box::new(config))),
    }
}

fn written(directory: &Path, text: &str) -> Sources {
    let path = directory.join("released.toml");
    fs::write(&path, text).unwrap();
    Sources::file(path)
}

#[tokio::test]
async fn released_files_pass_the_check() {
    let directory = tempfile::tempdir().unwrap();
    let mut refused = Vec::new();
    for (name, text) in files() {
        let path = directory.path().join("released.toml");
        fs::write(&path, &text).unwrap();
        let line = [command_of(&text), "--check", "--config", path.to_str().unwrap()];
        let output = pygmy(&line).await;
        if !output.status.success() {
            let reason = String::from_utf8_lossy(&output.stderr);
            refused.push(format!("{name}: {}", reason.trim()));
        }
        let in_repository = Path::new(env!("CARGO_MANIFEST_DIR")).join(&name);
        if name.starts_with("config/") && !in_repository.exists() {
            refused.push(format!("{name}: is missing from the repository"));
        }
    }
    expect_no_breaks("The configuration", &refused);
}

/// A commented line such as `# cache_mb = 64` documents a key with its default.
fn without_comment(line: &str) -> Option<&str> {
    let setting = line.strip_prefix("# ")?;
    let (key, _) = setting.split_once(" = ")?;
    key.chars().all(|c| c.is_ascii_lowercase() || c == '_').then_some(setting)
}

#[test]
fn released_keys_accept_their_documented_values() {
    let directory = tempfile::tempdir().unwrap();
    let mut refused = Vec::new();
    let mut keys = 0;
    for (name, text) in files() {
        let lines: Vec<&str> = text.lines().collect();
        let documented = (0..lines.len()).filter(|place| without_comment(lines[*place]).is_some());
        for place in documented {
            keys += 1;
            let mut lines = lines.clone();
            lines[place] = without_comment(lines[place]).unwrap();
            let sources = written(directory.path(), &lines.join("\n"));
            if let Err(error) = load(command_of(&text), &sources) {
                refused.push(format!("{name}: {}: {error}", lines[place]));
            }
        }
        let all = lines.iter().map(|line| without_comment(line).unwrap_or(line));
        let sources = written(directory.path(), &all.collect::<Vec<_>>().join("\n"));
        if let Err(error) = load(command_of(&text), &sources) {
            refused.push(format!("{name}: all keys together: {error}"));
        }
    }
    assert!(keys > 50, "found only {keys} documented keys");
    expect_no_breaks("The configuration", &refused);
}

/// The sources of a documented file with a rate limit, without which the keys of its details have
/// no effect.
fn limited(directory: &Path, command: &str) -> Sources {
    let (name, section) = match command {
        "facade" => ("config/cluster/facade.toml", "FACADE"),
        _ => ("config/cluster/node1.toml", "API"),
    };
    let mut sources = written(directory, &files()[name]);
    sources.env.push((format!("PYGMY_{section}_RATE_LIMIT_PER_SECOND"), "10".to_owned()));
    sources
}

#[test]
fn released_variables_and_set_flags_take_effect() {
    let directory = tempfile::tempdir().unwrap();
    let mut broken = Vec::new();
    for line in released("environment.txt").lines() {
        let (command, setting) = line.split_once(' ').unwrap();
        let (name, value) = setting.split_once('=').unwrap();
        let usual = load(command, &limited(directory.path(), command)).unwrap();

        let mut by_variable = limited(directory.path(), command);
        by_variable.env.retain(|(other, _)| other != name);
        by_variable.env.push((name.to_owned(), value.to_owned()));
        let key = name.trim_start_matches("PYGMY_").to_lowercase().replacen('_', ".", 1);
        let by_flag = limited(directory.path(), command).with_flag("--set", &key, value);
        for (form, sources) in [(name, by_variable), (&*format!("--set {key}"), by_flag)] {
            let place = format!("pygmy {command}: {form}={value}");
            match load(command, &sources) {
                Ok(config) if config == usual => broken.push(format!("{place} has no effect")),
                Ok(_) => {}
                Err(error) => broken.push(format!("{place}: {error}")),
            }
        }
    }
    expect_no_breaks("The configuration", &broken);
}

#[test]
fn released_secret_file_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let secret = directory.path().join("secret");
    fs::write(&secret, "a secret of the operator\n").unwrap();
    let secret = secret.display().to_string();
    let mut sources = written(directory.path(), &files()["config/cluster/node1.toml"]);
    sources.env.push(("PYGMY_CLUSTER_SECRET_FILE".to_owned(), secret));
    let config = NodeConfig::load(&sources).unwrap();
    assert_eq!(config.cluster.secret.expose(), "a secret of the operator");
}

#[tokio::test]
async fn released_relay_keys_pass_the_check() {
    let directory = tempfile::tempdir().unwrap();
    let (secret, path) = (directory.path().join("secret"), directory.path().join("relay.toml"));
    fs::write(&secret, format!("whsec_{}", "abcd".repeat(8))).unwrap();
    let mut refused = Vec::new();
    let text = released("relay.toml").replace("/etc/pygmy/shop.secret", secret.to_str().unwrap());
    let all: Vec<_> = text.lines().map(|line| without_comment(line).unwrap_or(line)).collect();
    for text in [all.join("\n"), text.replace("# mode = \"changes\"", "mode = \"stock\"")] {
        fs::write(&path, text).unwrap();
        let output = pygmy(&["relay", "--check", "--config", path.to_str().unwrap()]).await;
        if !output.status.success() {
            refused.push(String::from_utf8_lossy(&output.stderr).into_owned());
        }
    }
    expect_no_breaks("The configuration of the relay", &refused);
}
