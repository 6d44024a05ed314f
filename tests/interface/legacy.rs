//! The legacy endpoints still answer byte for byte, at a node and through a facade.
//!
//! A file of recorded replies lists requests, each after `> ` and followed by its reply. The test
//! sends them again in the same order. A line that begins with `= ` is a command of `pygmy`.

use std::{fs, path::Path};

use pygmy_harness::{
    http::{Http, Reply},
    ports::free_port,
    process::{Process, pygmy_ok},
    single::Single,
};
use serde_json::Value;

use super::released;

/// The headers that clients of these endpoints depend on.
const HEADERS: [&str; 6] =
    ["allow", "cache-control", "content-type", "pygmy-code", "pygmy-outcome", "retry-after"];
/// The fields of an error that must stay the same. Its texts may change.
const PROBLEM_FIELDS: [&str; 5] = ["type", "status", "code", "outcome", "retryable"];

#[tokio::test]
async fn legacy_replies_are_unchanged() {
    let node = Single::prepare();
    let _process = node.spawn(&["--set=api.legacy_get_buy=true", "--set=api.legacy_restock=true"]);
    pygmy_ok(&["wait", "--url", &node.url, "--timeout", "60"]).await;
    pygmy_ok(&["policy", "set", "commit_until_shipped=false", "--url", &node.listen]).await;
    expect_released_replies("legacy-node.txt", &node.listen).await;

    let listen = format!("127.0.0.1:{}", free_port());
    let config = node.directory.path().join("facade.toml");
    let section = format!("[facade]\nlisten = {listen:?}\nseeds = [{:?}]\n", node.listen);
    fs::write(&config, section).unwrap();
    let args = ["facade", "--config", config.to_str().unwrap()];
    let _facade = Process::start(args, &node.directory.path().join("facade.log"));
    pygmy_ok(&["wait", "--url", &listen, "--timeout", "60"]).await;
    expect_released_replies("legacy-facade.txt", &listen).await;
}

async fn expect_released_replies(file: &str, address: &str) {
    create_items(address).await;
    let released = released(file);
    let mut today = String::new();
    for line in released.lines() {
        if let Some(request) = line.strip_prefix("> ") {
            let (method, path) = request.split_once(' ').unwrap();
            let url = format!("http://{address}{path}");
            let reply = Http::new().send(method.parse().unwrap(), &url, None, None).await.unwrap();
            today += &format!("{line}\n{}\n\n", rendered(&reply));
        } else if let Some(command) = line.strip_prefix("= ") {
            let words: Vec<&str> = command.split(' ').chain(["--url", address]).collect();
            pygmy_ok(&words).await;
            today += &format!("{line}\n\n");
        }
    }
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(file);
    let today = format!("{}\n", today.trim_end());
    fs::write(&path, &today).unwrap();
    for (released, today) in released.split("\n\n").zip(today.split("\n\n")) {
        assert_eq!(today, released, "{file}: all replies of today are in {}", path.display());
    }
    assert_eq!(today, released, "{file}");
}

/// Creates the three items that the recorded replies contain.
async fn create_items(address: &str) {
    for (id, title, topic, price, stock) in [
        ("1", "RPCs for Dummies", "DistributedSystems", "19.95", "2"),
        ("2", "Zwölf \"gute\" Gründe", "R & D", "0.50", "1"),
        ("3", "Cooking", "DistributedSystems", "14.00", "0"),
    ] {
        let item = ["--title", title, "--topic", topic, "--price", price, "--stock", stock];
        pygmy_ok(&[&["put-item", id, "--url", address][..], &item].concat()).await;
    }
}

/// A reply in the form of the recorded files.
fn rendered(reply: &Reply) -> String {
    let mut text = reply.status.to_string();
    for name in HEADERS.into_iter().filter(|name| reply.headers.contains_key(*name)) {
        text += &format!("\n{name}: {}", reply.header(name));
    }
    let is_problem = reply.header("content-type") == "application/problem+json";
    let body = if is_problem { stable_fields(reply) } else { without_time(&reply.body) };
    format!("{text}\n{body}")
}

fn stable_fields(reply: &Reply) -> String {
    let mut problem = reply.json();
    let fields = problem.as_object_mut().unwrap();
    fields.retain(|name, _| PROBLEM_FIELDS.contains(&name.as_str()));
    Value::to_string(&problem)
}

/// Replaces the time in a reply, an HTTP date, because it differs each time.
fn without_time(body: &str) -> String {
    let Some((before, rest)) = body.split_once(r#""Time":""#) else { return body.to_owned() };
    let (time, after) = rest.split_once('"').unwrap();
    assert!(
        time.len() == "Thu, 02 Jan 2025 03:04:05 GMT".len() && time.ends_with(" GMT"),
        "{time}"
    );
    format!(r#"{before}"Time":"..."{after}"#)
}
