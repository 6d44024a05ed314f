//! Every command, flag and value of the released help, and the meaning of the exit codes.

use axum::Router;
use clap::{Arg, Command, CommandFactory, FromArgMatches};
use http::{StatusCode, header::CONTENT_TYPE};
use pygmy::cli::Cli;
use pygmy_harness::{ports::free_port, process::pygmy, single::Single};
use serde_json::json;
use tokio::net::TcpListener;

use super::{expect_no_breaks, released};

/// The recorded file has a line for each command, each of its flags and values, and each example in
/// the help.
#[test]
fn released_command_lines_are_accepted() {
    let (mut program, mut refused) = (Cli::command(), Vec::new());
    for line in released("command-lines.txt").lines() {
        let words = std::iter::once("pygmy").chain(line.split(' '));
        let matches = program.try_get_matches_from_mut(words);
        if let Err(error) = matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
            let error = error.to_string();
            let reason = error.lines().next().unwrap_or_default();
            refused.push(format!("pygmy {line}: {reason}"));
        }
    }
    expect_no_breaks("The command line", &refused);
}

/// Finds the argument with a released flag, which may be an alias now.
fn argument<'a>(program: &'a Command, words: &[&str], flag: &str) -> Option<&'a Arg> {
    let command = words.iter().try_fold(program, |command, word| command.find_subcommand(word))?;
    command.get_arguments().find(|argument| {
        let aliases = argument.get_all_aliases().unwrap_or_default();
        argument.get_long() == Some(flag) || aliases.contains(&flag)
    })
}

#[test]
fn released_flags_keep_their_defaults_and_variables() {
    let program = Cli::command();
    let mut changed = Vec::new();
    for line in released("defaults.txt").lines() {
        let (command, rest) = line.split_once(" --").unwrap();
        let (flag, default) = rest.split_once(' ').unwrap();
        let words: Vec<&str> = command.split(' ').collect();
        let Some(argument) = argument(&program, &words, flag) else {
            changed.push(format!("pygmy {command}: --{flag} is missing"));
            continue;
        };
        if argument.get_default_values() != [default] {
            let today = argument.get_default_values();
            changed.push(format!("pygmy {command}: --{flag} {default} is now {today:?}"));
        }
        if flag == "url" && argument.get_env().is_none_or(|name| name != "PYGMY_URL") {
            changed.push(format!("pygmy {command}: PYGMY_URL has no effect"));
        }
    }
    expect_no_breaks("The command line", &changed);
}

/// Starts a server that answers every request with the outcome `unknown`. Returns its address.
async fn start_uncertain_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let problem = json!({
        "type": "about:blank#leadership_lost", "title": "Leadership lost", "status": 503,
        "detail": "It may have been applied.", "code": "leadership_lost", "outcome": "unknown",
        "retryable": true,
    });
    let reply = (
        StatusCode::SERVICE_UNAVAILABLE,
        [(CONTENT_TYPE, "application/problem+json")],
        problem.to_string(),
    );
    let router = Router::new().fallback(move || std::future::ready(reply.clone()));
    tokio::spawn(async move { axum::serve(listener, router).await });
    address
}

#[tokio::test]
async fn exit_codes_keep_their_meaning() {
    let node = Single::prepare();
    let _process = node.start().await;
    let (store, uncertain) = (&*node.listen, &*start_uncertain_server().await);
    let closed = &*format!("127.0.0.1:{}", free_port());
    // The path of the data directory is a file.
    let file = node.directory.path().join("log");
    let listen = format!("127.0.0.1:{}", free_port());
    let blocked = ["serve", "--single", "--data", file.to_str().unwrap(), "--listen", &listen];
    let item = ["--title", "Raft", "--topic", "Misc", "--price", "1", "--stock", "1"];
    let put = [&["put-item", "5", "--url", store][..], &item].concat();
    let cases: [(&[&str], i32, &str); 12] = [
        (&put, 0, "success"),
        (&["buy", "5", "--url", store], 0, "success"),
        (&["buy", "5", "--url", store], 1, "out of stock"),
        (&["item", "6", "--url", store], 1, "not found"),
        (&blocked, 1, "a server ended with an error"),
        (&["buy", "five", "--url", store], 2, "invalid command line"),
        (&["buy", "5", "--key", "", "--url", store], 2, "invalid command line"),
        (&["serve", "--single", "--set", "raft.heartbeat_ms=soon"], 2, "invalid configuration"),
        (&["buy", "5", "--url", closed, "--timeout", "1"], 3, "the store is unreachable"),
        (&["item", "5", "--url", uncertain, "--timeout", "1"], 3, "the store cannot reply now"),
        (&["buy", "5", "--url", uncertain, "--timeout", "1"], 4, "the outcome is unknown"),
        (&["cancel", "1", "--url", uncertain, "--timeout", "1"], 4, "the outcome is unknown"),
    ];
    for (line, code, meaning) in cases {
        let output = pygmy(line).await;
        assert_eq!(output.status.code(), Some(code), "{meaning}: pygmy {line:?}: {output:?}");
    }
}
