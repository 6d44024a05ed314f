//! The questions that commands ask a person at a terminal, and never a script.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Child, Command, Output, Stdio},
};

use pygmy::client::Client;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    skipped,
};
use serde_json::json;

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
        (PROMPT, "", "</dev/null", 6, 600),
        ("", "", "", 7, 700),
        ("exec", "", "", 8, 800),
    ] {
        write(price);
        let import = format!("import {path} --url {url} {rest}");
        let test = "delivery_is_imported_only_after_consent";
        let Some(command) = start(test, before, &import) else { return };
        let output = finish(command, answer);
        assert_eq!(store.item(100).await.unwrap().price_cents, expected, "{output:?}");
        assert_eq!(output.status.success(), expected == price * 100, "{output:?}");
    }
}

#[tokio::test]
async fn units_are_doubled_only_after_consent() {
    let cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    for line in [
        "policy set commit_until_shipped=true",
        "create-item --sku V --title Vase --topic A --price 1",
        "location set town",
        "location set port",
    ] {
        pygmy_ok(&Vec::from_iter(line.split(' ').chain(["--url", &url]))).await;
    }
    let vases = cluster.facade("/v1/items?sku=V");
    let offered = async || cluster.http.get(&vases).await.json()["items"][0]["available"].clone();
    for (before, line, answer, succeeds, available) in [
        (PROMPT, "receive --reference DN --sku V:6", "", true, 6),
        (PROMPT, "receive --reference DN --sku V:6 --location town", "y", false, 6),
        (PROMPT, "receive --reference DN --sku V:6 --location town --new-goods", "", true, 12),
        ("", "receive --reference DN --sku V:1 --location port", "", true, 13),
        (PROMPT, "count --sku V:7 --location town", "", false, 13),
        (PROMPT, "count --sku V:7 --location town", "y", true, 13),
        (PROMPT, "count --sku V:8 --location town --new-goods", "", true, 14),
        ("", "count --sku V:9 --location town --full", "", true, 14),
        ("", "count --sku V:10 --location town", "", true, 15),
        ("", "location set main --withhold-found true", "", true, 15),
        ("", "count --sku V:11 --location town", "", true, 15),
        ("", "stock sku:V --set 12 --location town --new-goods", "", true, 16),
    ] {
        let (test, line) = ("units_are_doubled_only_after_consent", format!("{line} --url {url}"));
        let Some(command) = start(test, before, &line) else { return };
        let output = finish(command, answer);
        assert_eq!(offered().await, available, "{line}: {output:?}");
        assert_eq!(output.status.success(), succeeds, "{line}: {output:?}");
    }

    // The count withholds 1 more, and keeps the sale of 2 that comes while it asks.
    let line = format!("count --sku V:13 --location town --url {url}");
    let mut command = start("", PROMPT, &line).unwrap();
    let mut lines = BufReader::new(command.stdout.as_mut().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().contains("Book this?")));
    let sold = json!([{ "sku": "V", "quantity": 2 }]);
    let sale =
        json!({ "already_sold": true, "handed_over": true, "location": "town", "lines": sold });
    assert_eq!(cluster.http.post(&cluster.facade("/v1/orders"), &sale, None).await.status, 201);
    assert!(finish(command, "y").status.success());
    assert_eq!(offered().await, 14);
}
