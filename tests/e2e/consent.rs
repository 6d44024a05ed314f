//! A person at a terminal confirms some commands. No answer changes what a command books.

use std::{
    io::Write,
    process::{Child, Command, Output, Stdio},
};

use pygmy::client::{Client, request::GetItem};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    skipped,
};
use serde_json::Value;

/// Gives a command a job of its own, as a prompt does.
const PROMPT: &str = "set -m;";

/// Starts the program at a terminal, after the shell's words `before`. `None` without `script`.
fn start(test: &str, before: &str, arguments: &str) -> Option<Child> {
    let line = format!("{before} '{}' {arguments}; exit", env!("CARGO_BIN_EXE_pygmy"));
    let mut script = Command::new("script");
    script.env("SHELL", "/bin/sh").args(["-qec", &line, "/dev/null"]);
    let started = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    started.inspect_err(|_| skipped::report(test, "script is missing")).ok()
}

fn finish(mut command: Child, answer: &str) -> Output {
    // A command that asks nothing may have ended.
    let _ = writeln!(command.stdin.as_mut().unwrap(), "{answer}");
    command.wait_with_output().unwrap()
}

#[tokio::test]
async fn delivery_is_imported_only_after_consent() {
    let cluster = Cluster::start(Spec::three()).await;
    let (url, file) = (cluster.facade(""), tempfile::NamedTempFile::new().unwrap());
    let (store, path) = (Client::new(&url).unwrap(), file.path().to_str().unwrap());
    let write = |price: u64| {
        std::fs::write(path, format!("ID,Name,Category,Price,Qty\n100,Vase,A,{price},12\n"))
            .unwrap()
    };
    write(10);
    pygmy_ok(&["import", path, "--url", &url]).await;
    for (before, answer, rest, price, expected) in [
        (PROMPT, "", "", 4, 1000),
        (PROMPT, "y", "", 4, 400),
        (PROMPT, "", "--yes", 5, 500),
        (PROMPT, "", "</dev/null", 6, 500),
        ("", "y", "", 7, 500),
        ("exec", "y", "", 8, 500),
        ("", "", "--yes", 9, 900),
    ] {
        write(price);
        let import = format!("import {path} --url {url} {rest}");
        let test = "delivery_is_imported_only_after_consent";
        let Some(command) = start(test, before, &import) else { return };
        let output = finish(command, answer);
        assert_eq!(
            store.execute(GetItem::new(100)).await.unwrap().price_cents,
            expected,
            "{output:?}"
        );
        assert_eq!(output.status.success(), expected == price * 100, "{output:?}");
    }
}

/// A store with vases, of which it has none, and these branches.
async fn branches(names: &[&str]) -> Cluster {
    let cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    for line in [
        "policy set commit_until_shipped=true",
        "create-item --sku V --title Vase --topic A --price 1",
    ] {
        pygmy_ok(&Vec::from_iter(line.split(' ').chain(["--url", &url]))).await;
    }
    for name in names {
        pygmy_ok(&["location", "set", name, "--url", &url]).await;
    }
    cluster
}

async fn offered(cluster: &Cluster) -> Value {
    let vases = cluster.http.get(&cluster.facade("/v1/items?sku=V")).await;
    vases.json()["items"][0]["available"].clone()
}

/// Runs a command at a terminal, with a line for any question. Returns its output.
fn typed(cluster: &Cluster, before: &str, line: &str, answer: &str) -> Option<String> {
    let line = format!("{line} --url {}", cluster.facade(""));
    let command = start("consent", before, &line)?;
    Some(String::from_utf8(finish(command, answer).stdout).unwrap())
}

/// Town's count finds one more vase each time, which the depot's books may still have.
#[tokio::test]
async fn count_has_one_result_wherever_it_runs() {
    let cluster = branches(&["town"]).await;
    let url = cluster.facade("");
    pygmy_ok(&["receive", "--sku", "V:20", "--reference", "DN", "--url", &url]).await;
    let piped = format!("{PROMPT} printf 'SKU,Counted\\nV,3\\n' |");
    for (before, line, answer) in [
        (PROMPT, "count --sku V:1", "new"),
        (PROMPT, "stock sku:V --set 2", ""),
        (&piped, "count -", ""),
        ("", "count --sku V:4", ""),
        ("exec", "count --sku V:5 --yes", ""),
        (PROMPT, "count --sku V:6 --full", "y"),
    ] {
        let line = format!("{line} --location town");
        let Some(output) = typed(&cluster, before, &line, answer) else { return };
        assert!(output.contains("are withheld"), "{line}: {output}");
        assert_eq!(offered(&cluster).await, 20, "{line}: {output}");
    }
    let item = pygmy_ok(&["item", "sku:V", "--url", &url]).await;
    assert!(item.contains("-  6 withheld after a count at town"), "{item}");
    assert!(item.contains("Count this item at main,"), "{item}");
}

#[tokio::test]
async fn no_answer_books_a_delivery_twice() {
    let cluster = branches(&["town"]).await;
    let url = cluster.facade("");
    pygmy_ok(&["receive", "--sku", "V:10", "--reference", "DN", "--url", &url]).await;
    for (line, answer, says) in [
        ("receive --sku V:10 --reference DN --location town", "no, do not book this", "already"),
        ("stock sku:V --delta 10 --reference dn", "", "already"),
        ("receive --sku V:20 --reference DN --replace", "no, do not book this", "nothing was"),
        ("receive --sku V:20 --reference DN --replace", "\u{4}", "nothing was"),
    ] {
        let Some(output) = typed(&cluster, PROMPT, line, answer) else { return };
        assert!(output.contains(says), "{line}: {output}");
        assert_eq!(offered(&cluster).await, 10, "{line}: {output}");
    }
}
