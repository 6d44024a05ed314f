//! The questions that a person at a terminal gets, and that change nothing for a script.

use std::{
    io::{BufRead, BufReader, Read, Write},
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

/// Waits for a question that a script need not answer. Returns the output so far.
fn until_question(command: &mut Child) -> String {
    let (mut output, mut text) = (BufReader::new(command.stdout.as_mut().unwrap()), String::new());
    while !text.contains("Without an answer") && output.read_line(&mut text).unwrap() > 0 {}
    text
}

/// The shell's words, the line, the answer if it must ask, a part of its output, and the vases that
/// are offered then.
type Step<'a> = (&'a str, String, Option<&'a str>, &'a str, u64);

async fn run(cluster: &Cluster, test: &str, steps: &[Step<'_>]) {
    for (before, line, answer, says, available) in steps {
        let line = format!("{line} --url {}", cluster.facade(""));
        let Some(mut command) = start(test, before, &line) else { return };
        let mut output = until_question(&mut command);
        assert_eq!(output.contains("Without an answer"), answer.is_some(), "{line}: {output}");
        output += &String::from_utf8(finish(command, answer.unwrap_or("")).stdout).unwrap();
        assert!(output.contains(says), "{line}: {output}");
        assert_eq!(offered(cluster).await, *available, "{line}: {output}");
    }
}

#[tokio::test]
async fn first_location_offers_the_guard() {
    let steps = [
        ("", "stock sku:V --delta 10".into(), None, "Vase", 10),
        (PROMPT, "location set town".into(), Some("n"), "can offer them twice", 10),
        ("", "location remove town".into(), None, "Removed", 10),
        (PROMPT, "location set town".into(), Some(""), "now withhold", 10),
        ("", "stock sku:V --set 3 --location town".into(), None, "are withheld", 10),
        ("", "location set main --withhold-found false".into(), None, "main", 10),
        (PROMPT, "location set port".into(), None, "can offer them twice", 10),
    ];
    run(&branches(&[]).await, "first_location_offers_the_guard", &steps).await;
}

#[tokio::test]
async fn delivery_is_doubled_only_after_consent() {
    let (one, town) = ("stock sku:V --delta 10 --reference", "--location town");
    let (sheet, nothing) = ("receive --sku V:10 --reference", "nothing was changed");
    let steps = [
        (PROMPT, format!("{one} DN"), None, "Vase", 10),
        (PROMPT, format!("{one} DN"), None, "already", 10),
        (PROMPT, "stock sku:V --delta 9 --reference DN".into(), None, "another quantity", 10),
        (PROMPT, format!("{one} DN {town}"), Some(""), nothing, 10),
        (PROMPT, format!("{sheet} dn"), Some(""), nothing, 10),
        ("", format!("{one} DN --yes"), None, "already", 10),
        ("", format!("{sheet} DN {town} --yes"), None, "to main already", 10),
        (PROMPT, format!("{sheet} DN {town}"), Some("new"), "Vase", 20),
        (PROMPT, format!("{one} DN --new-goods"), None, "already", 20),
        ("", format!("{one} DN"), None, "already", 20),
        ("", format!("{one} DN --unique-reference=false"), None, "a second time", 30),
    ];
    run(&branches(&["town"]).await, "delivery_is_doubled_only_after_consent", &steps).await;
}

#[tokio::test]
async fn found_units_are_offered_only_after_consent() {
    let piped = format!("{PROMPT} printf 'SKU,Counted\\nV,3\\n' |");
    let (town, withheld) = ("--location town", "are withheld");
    let steps = [
        (PROMPT, "count --sku V:20".into(), None, "Vase", 20),
        (PROMPT, format!("count --sku V:1 {town}"), Some("n"), "nothing was changed", 20),
        (PROMPT, format!("stock sku:V --set 1 {town}"), Some(""), withheld, 20),
        ("", format!("count --sku V:2 {town} --yes"), None, withheld, 20),
        (&piped, format!("count - {town}"), Some(""), withheld, 20),
        (PROMPT, format!("count --sku V:4 {town} --json"), Some("y"), withheld, 20),
        ("", format!("count --sku V:5 {town} --full"), None, withheld, 20),
        (PROMPT, format!("count --sku V:6 {town}"), Some("new"), "Vase", 21),
        (PROMPT, format!("count --sku V:7 {town}"), Some("x\nx\nx\nquit"), "is no answer", 21),
        (PROMPT, format!("stock sku:V --set 7 {town} --new-goods"), None, "Vase", 22),
        ("", format!("stock sku:V --set 8 {town}"), None, "offered twice", 23),
        ("exec", format!("count --sku V:9 {town}"), None, "offered twice", 24),
        ("", "location set main --withhold-found true".into(), None, "main", 24),
        ("", format!("count --sku V:10 {town}"), None, withheld, 24),
    ];
    run(&branches(&["town"]).await, "found_units_are_offered_only_after_consent", &steps).await;
}

/// Each count finds 2 vases, and 1 is sold while it asks.
#[tokio::test]
async fn count_keeps_the_sales_during_its_question() {
    let cluster = branches(&["town"]).await;
    let url = cluster.facade("");
    pygmy_ok(&["receive", "--sku", "V:10", "--reference", "DN", "--url", &url]).await;
    let sold = json!([{ "sku": "V", "quantity": 1 }]);
    let sale =
        json!({ "already_sold": true, "handed_over": true, "location": "town", "lines": sold });
    for (count, available) in [("count --sku V:2", 11), ("stock sku:V --set 3", 12)] {
        let line = format!("{count} --location town --url {url}");
        let test = "count_keeps_the_sales_during_its_question";
        let Some(mut command) = start(test, PROMPT, &line) else { return };
        assert!(until_question(&mut command).contains("offered twice"));
        assert_eq!(cluster.http.post(&cluster.facade("/v1/orders"), &sale, None).await.status, 201);
        assert!(finish(command, "new").status.success());
        assert_eq!(offered(&cluster).await, available, "{count}");
    }
}

/// To the program, a sourced script looks like a person.
#[tokio::test]
async fn unanswered_commands_book_like_those_of_a_script() {
    let cluster = branches(&["town"]).await;
    let (url, test) = (cluster.facade(""), "unanswered_commands_book_like_those_of_a_script");
    pygmy_ok(&["receive", "--sku", "V:10", "--reference", "DN", "--url", &url]).await;
    let lines = [
        "count --sku V:3 --location town",
        "stock sku:V --delta 10 --reference dn --location main",
    ];
    for command in lines.map(|line| start(test, PROMPT, &format!("{line} --url {url}"))) {
        let (Some(mut command), mut output) = (command, String::new()) else { return };
        command.stdout.as_mut().unwrap().read_to_string(&mut output).unwrap();
        assert!(command.wait().unwrap().success(), "{output}");
        assert!(output.contains("Without an answer"), "{output}");
    }
    assert_eq!(offered(&cluster).await, 23);

    // The shell has read one line, and the next one is not for the program.
    let line = format!("count --sku V:4 --location town --url {url}; read next; echo \"<$next>\"");
    let command = start(test, &format!("read first; {PROMPT}"), &line).unwrap();
    let output = String::from_utf8(finish(command, "one\ntwo").stdout).unwrap();
    assert!(output.contains("<two>"), "{output}");
    assert_eq!(offered(&cluster).await, 24);

    let mut command = start(test, PROMPT, &line.replace("V:4", "V:5")).unwrap();
    assert!(until_question(&mut command).contains("Without an answer"));
    let output = String::from_utf8(finish(command, "pygmy count later.csv").stdout).unwrap();
    assert!(output.contains("<pygmy count later.csv>"), "{output}");
    assert_eq!(offered(&cluster).await, 25);
}
