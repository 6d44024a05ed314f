//! The questions and the defaults that a person at a terminal gets, and never a script.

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
use serde_json::{Value, json};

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

/// Runs each line after the shell's words, and checks its output and the offered vases.
async fn run(cluster: &Cluster, test: &str, lines: &[(&str, String, &str, u64)]) {
    for (before, line, says, available) in lines {
        let line = format!("{line} --url {}", cluster.facade(""));
        let Some(command) = start(test, before, &line) else { return };
        let output = String::from_utf8(finish(command, "").stdout).unwrap();
        assert!(output.contains(says), "{line}: {output}");
        assert_eq!(offered(cluster).await, *available, "{line}: {output}");
    }
}

#[tokio::test]
async fn typed_first_location_guards_scripts() {
    let lines = [
        ("", "stock sku:V --delta 10".into(), "Vase", 10),
        (PROMPT, "location set town".into(), "now withhold", 10),
        ("", "stock sku:V --set 3 --location town".into(), "are withheld", 10),
        ("", "location set main --withhold-found false".into(), "main", 10),
        (PROMPT, "location set port".into(), "can offer them twice", 10),
    ];
    run(&branches(&[]).await, "typed_first_location_guards_scripts", &lines).await;
}

#[tokio::test]
async fn typed_command_is_guarded_without_a_question() {
    let piped = format!("{PROMPT} printf 'SKU,Counted\\nV,3\\n' |");
    let (delivery, town) = ("stock sku:V --delta 10 --reference DN", "--location town");
    let lines = [
        (PROMPT, format!("{delivery} --key typed"), "Vase", 10),
        ("", format!("{delivery} --key typed"), "Vase", 10),
        (PROMPT, delivery.to_owned(), "already", 10),
        (PROMPT, format!("{delivery} {town}"), "to main already", 10),
        (PROMPT, format!("receive --reference DN --sku V:10 {town} --yes"), "to main already", 10),
        (PROMPT, format!("stock sku:V --set 1 {town}"), "are withheld", 10),
        (PROMPT, format!("count --sku V:2 {town} --yes"), "are withheld", 10),
        (&piped, format!("count - {town}"), "are withheld", 10),
        (PROMPT, format!("count --sku V:4 {town} --json"), "are withheld", 10),
        (PROMPT, format!("stock sku:V --set 5 {town} --new-goods"), "Vase", 11),
        ("", format!("stock sku:V --set 6 {town} --key script"), "offered twice", 12),
        (PROMPT, format!("stock sku:V --set 6 {town} --key script"), "Vase", 12),
        ("exec", format!("stock sku:V --set 7 {town}"), "offered twice", 13),
        ("", format!("{delivery} {town}"), "a second time", 23),
    ];
    run(&branches(&["town"]).await, "typed_command_is_guarded_without_a_question", &lines).await;
}

#[tokio::test]
async fn units_are_doubled_only_after_consent() {
    let cluster = branches(&["town", "port"]).await;
    let url = cluster.facade("");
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
        assert_eq!(offered(&cluster).await, available, "{line}: {output:?}");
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
    assert_eq!(offered(&cluster).await, 14);
}
