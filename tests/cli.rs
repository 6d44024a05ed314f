//! Runs `pygmy` as a process: exit codes, standard streams, pipes, signals.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Command, Output, Stdio},
    time::{Duration, Instant},
};

use pygmy_harness::{ports::free_port, skipped};
use rustix::process::{Pid, Signal, kill_process};

/// A URL of a closed port.
fn unreachable_url() -> String {
    format!("http://127.0.0.1:{}", free_port())
}

fn pygmy(line: &[&str], input: &str) -> Output {
    let mut child = Command::new(env!("CARGO_BIN_EXE_pygmy"))
        .args(line)
        .env("PYGMY_URL", unreachable_url())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("starts");
    let mut stdin = child.stdin.take().expect("is piped");
    stdin.write_all(input.as_bytes()).expect("the program reads");
    drop(stdin);
    child.wait_with_output().expect("ends")
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).expect("text")
}

#[test]
fn errors_go_to_stderr_with_exit_code() {
    let missing = "/nowhere/node.toml: cannot be read: No such file or directory (os error 2)";
    for (line, code, words) in [
        (&["nonsense"][..], 2, "unrecognized subcommand"),
        (&["serve", "--config", "/nowhere/node.toml"], 2, missing),
        (&["facade", "--config", "/nowhere/node.toml"], 2, missing),
        (
            &["serve", "--single", "--listen", "0.0.0.0:80"],
            2,
            "flag --listen: api.listen: 0.0.0.0:80",
        ),
        (&["items", "--timeout", "1"], 3, "Connection refused"),
        (&["buy", "5", "--timeout", "1"], 3, "nothing was changed"),
        (&["verify", "--timeout", "1"], 3, "Connection refused"),
        (&["cluster", "status", "--timeout", "1"], 3, "Connection refused"),
        (&["wait", "--timeout", "1"], 3, "did not answer within 1 s"),
        (&["load", "/nowhere.csv"], 2, "cannot read /nowhere.csv"),
    ] {
        let output = pygmy(line, "");
        assert_eq!(output.status.code(), Some(code), "{line:?}: {output:?}");
        assert!(text(&output.stderr).contains(words), "{line:?}: {}", text(&output.stderr));
        assert!(output.stdout.is_empty(), "{line:?}: {}", text(&output.stdout));
    }
}

#[test]
fn help_and_version_go_to_stdout() {
    for line in
        [&["--help"][..], &["--version"], &["buy", "--help"], &["help", "cluster", "status"]]
    {
        let output = pygmy(line, "");
        assert_eq!(output.status.code(), Some(0), "{line:?}");
        assert!(!output.stdout.is_empty() && output.stderr.is_empty(), "{line:?}");
    }
}

#[test]
fn help_shows_rare_commands_on_request() {
    let [daily, all] = [&["help"][..], &["help", "--all"]].map(|line| pygmy(line, ""));
    assert!(daily.status.success() && all.status.success(), "{daily:?} {all:?}");
    let (daily, all) = (text(&daily.stdout), text(&all.stdout));
    assert!(daily.contains("\n  receive ") && daily.contains("pygmy help --all"), "{daily}");
    assert!(!daily.contains("\n  unship "), "{daily}");
    assert!(all.contains("\n  receive ") && all.contains("\n  unship "), "{all}");
}

#[test]
fn shop_reads_pipe_until_its_end() {
    let output = pygmy(&["shop", "--timeout", "1"], "2\n5\nb\n");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let seen = text(&output.stdout);
    assert!(seen.starts_with("Welcome to Pygmy.com, the world's smallest book store!\n"), "{seen}");
    assert!(seen.contains("The store cannot be reached right now. Please try again"), "{seen}");
    assert!(seen.ends_with("Thank you for your visit.\n"), "{seen}");
}

#[test]
fn settings_are_read_from_environment() {
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/config/cluster/node1.toml");
    let output = Command::new(env!("CARGO_BIN_EXE_pygmy"))
        .args(["serve", "--check", "--config", config])
        .env("PYGMY_RAFT_HEARTBEAT_MS", "soon")
        .output()
        .expect("runs");
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(
        text(&output.stderr),
        "pygmy: environment variable PYGMY_RAFT_HEARTBEAT_MS: raft.heartbeat_ms: must be a whole \
         number from 1 to 60000 (default 50), not \"soon\"\n"
    );
}

/// The first process of a container has no default signal actions.
#[test]
fn command_as_pid_1_ends_on_signals() {
    let in_namespace = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];
    let possible = Command::new("unshare").args(in_namespace).arg("true").output();
    if !possible.is_ok_and(|output| output.status.success()) {
        return skipped::report("signals for pid 1", "this system allows no pid namespaces");
    }
    for (signal, code) in [(Signal::TERM, 143), (Signal::INT, 130)] {
        let mut outer = Command::new("unshare")
            .args(in_namespace)
            .args([
                env!("CARGO_BIN_EXE_pygmy"),
                "wait",
                "--timeout",
                "60",
                "--url",
                &unreachable_url(),
            ])
            .stdin(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .expect("starts");
        let mut line = String::new();
        let stderr = outer.stderr.take().expect("is piped");
        BufReader::new(stderr).read_line(&mut line).expect("reports why it waits");
        let children = format!("/proc/{0}/task/{0}/children", outer.id());
        let inner = std::fs::read_to_string(children).expect("has a child").trim().parse();
        let inner = Pid::from_raw(inner.expect("one pid")).expect("a pid");
        kill_process(inner, signal).expect("it runs");
        let begun = Instant::now();
        assert_eq!(outer.wait().expect("ends").code(), Some(code), "{line}");
        assert!(begun.elapsed() < Duration::from_secs(30), "the signal ended it, not the timeout");
    }
}
