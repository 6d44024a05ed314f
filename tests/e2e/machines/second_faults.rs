//! Joins, renewals and removals beside a second event: an abandoned replacement, a rotation, a
//! wrong clock, slow DNS.

use std::{fs, time::Duration};

use pygmy_harness::{
    clock::Clock,
    preload::Preload,
    process::{Process, pygmy_with, successful},
    until,
};

use super::{Site, refused, words};
use crate::e2e::slow_dns::LOOKUP;

fn texts(arguments: &[String]) -> Vec<&str> {
    arguments.iter().map(String::as_str).collect()
}

impl Site {
    async fn join_learner(&self, machine: &str) -> Process {
        let join = [self.arguments("join", machine, Some(&self.lines[0])), words(&["--learner"])];
        self.start(machine, &join.concat(), "has joined as a learner").await
    }

    /// Gets the credentials of a facade, and does not start it.
    async fn admit_facade(&self) {
        let join =
            [self.arguments("join", "facade1", Some(&self.lines[1])), words(&["--no-start"])];
        self.ok("facade1", &texts(&join.concat())).await;
    }
}

#[tokio::test]
async fn removal_ends_abandoned_replacement() {
    let (site, _first) = Site::init(&[]).await;
    site.join_learner("node2").await.kill();
    let replace = site.arguments("replace", "new", Some(&site.lines[0]));
    let replace = [replace, words(&["--name=node2", "--no-start"])].concat();
    until("node2 is down, and its replacement admitted", async || {
        site.run("new", &texts(&replace)).await.status.success().then_some(())
    })
    .await;
    let list = ["items", "--url", &site.url("node1")];
    site.ok("new", &list).await;

    let id = site.status("node1").await.members[1].id.to_string();
    let removed = site.run("node1", &["cluster", "remove", &id, "--force"]).await;
    assert!(String::from_utf8_lossy(&removed.stderr).contains("is revoked"), "{removed:?}");
    let listed = site.run("new", &list).await;
    assert!(String::from_utf8_lossy(&listed.stderr).contains("The token is unknown"), "{listed:?}");
    assert!(!site.accepts_secret_of("node1", "new").await);
}

/// No member answers at its start, so it begins to wait with a secret that was rotated.
#[tokio::test]
async fn waiting_join_fetches_rotated_secret() {
    let (site, first) = Site::init(&[]).await;
    let second = site.join_learner("node2").await;
    let file = site.credential("node2", "secrets.json");
    let old = fs::read(&file).unwrap();
    site.ok("node1", &["cluster", "rotate-secret"]).await;
    second.kill();
    first.kill();
    fs::write(&file, old).unwrap();
    fs::remove_dir_all(site.dir("node2").join("data")).unwrap();

    let mut second = site.start("node2", &site.serve_arguments("node2"), "waiting to join").await;
    let from = site.log("node2").len();
    let _first = site.serve("node1").await;
    until("node2 has joined", async || {
        assert_eq!(second.exit_status(), None);
        site.log("node2")[from..].contains("joined the cluster as a new member").then_some(())
    })
    .await;
    site.ok("node2", &["wait", "--timeout=60", "--url", &site.url("node2")]).await;
}

#[tokio::test]
async fn wrong_clock_spoils_no_certificate_or_join_token() {
    let (site, first) = Site::init(&[]).await;
    let _second = site.join("node2", &site.lines[0]).await;
    site.admit_facade().await;
    first.kill();
    let (clock, mut preload) = (Clock::new(&site.dir("clock")), Preload::default());
    preload.set_clock(clock.path());
    let _first =
        site.start_with("node1", &site.serve_arguments("node1"), "starting", &preload).await;
    let url = site.url("node1");
    site.ok("node1", &["wait", "--timeout=60", "--url", &url]).await;
    // A write there waits until the clocks were compared.
    site.line("node1", &["--url", &url]).await;
    clock.advance(Duration::from_secs(20 * 24 * 3600));

    fs::remove_file(site.credential("facade1", "machine.pem")).unwrap();
    let _facade = site.serve("facade1").await;

    let before = site.machines("node2").await.join_tokens;
    until("node1 adds a join token", async || {
        let added = site.run("node1", &["cluster", "join-token", "--url", &url]).await;
        added.status.success().then_some(())
    })
    .await;
    assert!(!before.is_empty() && site.machines("node2").await.join_tokens.starts_with(&before));
}

#[tokio::test]
async fn joins_are_audited_with_address_and_limit() {
    let (site, first) = Site::init(&[]).await;
    // The command itself may have been refused at first, which counts for this address.
    first.kill();
    let _first = site.serve("node1").await;
    let revoked = site.line("node1", &[]).await;
    let id = site.machines("node1").await.join_tokens.pop().unwrap().id;
    site.line("node1", &["--revoke", &id]).await;
    for _ in 0..3 {
        refused(&site.arguments("join", "new", Some(&revoked)), "was revoked").await;
    }
    site.admit_facade().await;
    let log = until("the join is logged", async || {
        Some(site.log("node1")).filter(|log| log.contains("admitted the facade facade1"))
    })
    .await;
    let lines: Vec<_> = log.lines().filter(|line| line.contains("/machine/join")).collect();
    assert!(lines.iter().all(|line| line.contains("address=\"127.0.0.1\"")), "{lines:?}");
    assert_eq!(lines.iter().filter(|line| line.contains("status=403")).count(), 1, "{lines:?}");
    let machines = site.machines("node1").await.machines;
    assert!(machines.len() == 2 && machines.iter().all(|one| one.hosts == ["127.0.0.1"]));
}

/// A token that the store does not know yet looks like a revoked one.
#[tokio::test]
async fn wait_needs_valid_token_of_its_machine() {
    let (site, _first) = Site::init(&[]).await;
    site.admit_facade().await;
    site.ok("facade1", &["wait", "--timeout=60"]).await;
    let token = site.machines("node1").await.machines.remove(0).token;
    site.ok("node1", &["token", "revoke", &token]).await;
    assert_eq!(site.run("facade1", &["wait", "--timeout=1"]).await.status.code(), Some(3));
}

#[tokio::test]
async fn machine_joins_with_slow_dns() {
    let (site, _first) = Site::init(&["--host=node1.test"]).await;
    let seed = site.url("node1").replace("https://127.0.0.1", "node1.test");
    let join = site.arguments("join", "facade1", Some(&site.lines[1]));
    let join = [join, words(&[&seed, "--no-start"])].concat();
    let mut slow = Preload::default();
    slow.set_lookup_time(LOOKUP);
    successful(&[], pygmy_with(&texts(&join), &slow).await);
}

#[tokio::test]
async fn facade_without_certificate_waits_for_members() {
    let (site, node) = Site::init(&[]).await;
    site.admit_facade().await;
    node.kill();
    fs::remove_file(site.credential("facade1", "machine.pem")).unwrap();
    let _facade =
        site.start("facade1", &site.serve_arguments("facade1"), "waiting for a member").await;
    let _node = site.serve("node1").await;
    site.ok("facade1", &["wait", "--timeout=60", "--url", &site.url("facade1")]).await;
}
