//! A cluster of `pygmy cluster init`: joins, renewals, rotations and removals.

mod first_store;
mod old_copy;
mod second_faults;

use std::{cell::Cell, fs, io::Read, path::PathBuf, process::Output};

use jiff::Timestamp;
use pygmy::client::{
    Bearer, Client, Timeouts, Trust,
    api::{ClusterStatus, Machines, NewOrderBody, NewOrderLineBody},
    request::PlaceOrder,
    tls::certificates,
};
use pygmy_harness::{
    DEADLINE,
    cluster::CATALOG,
    launch,
    ports::free_port,
    preload::Preload,
    process::{Process, if_successful, pygmy, successful},
    until,
};
use pygmy_http::tls::Validity;
use tempfile::TempDir;

use super::tls::{fails, mode};

/// Machines with one directory each.
struct Site {
    root: TempDir,
    /// The lines that `init` has printed, for members and for a facade.
    lines: Vec<String>,
}

impl Site {
    async fn init(flags: &[&str]) -> (Self, Process) {
        let mut site = Self { root: TempDir::new().unwrap(), lines: Vec::new() };
        let arguments = [site.arguments("init", "node1", None), words(flags)].concat();
        let node = site.start("node1", &arguments, "Keep the lines secret").await;
        let log = site.log("node1");
        site.lines =
            log.lines().filter(|line| line.contains("JOIN_TOKEN=")).map(Into::into).collect();
        (site, node)
    }

    /// Three members with the sample items.
    async fn three(flags: &[&str]) -> (Self, [Process; 3]) {
        let (site, first) = Self::init(flags).await;
        let (second, third) =
            (site.join("node2", &site.lines[0]).await, site.join("node3", &site.lines[0]).await);
        site.ok("node3", &["load", CATALOG]).await;
        site.ok("node3", &["stock", "1", "--set", "1000000"]).await;
        (site, [first, second, third])
    }

    fn dir(&self, machine: &str) -> PathBuf {
        self.root.path().join(machine)
    }

    fn credential(&self, machine: &str, file: &str) -> PathBuf {
        let stem = if machine.starts_with("facade") { "facade" } else { "node" };
        self.dir(machine).join(format!("{stem}-credentials/{file}"))
    }

    fn json(&self, machine: &str, file: &str) -> serde_json::Value {
        serde_json::from_slice(&fs::read(self.credential(machine, file)).unwrap()).unwrap()
    }

    fn log(&self, machine: &str) -> String {
        fs::read_to_string(self.dir(machine).with_extension("log")).unwrap_or_default()
    }

    fn arguments(&self, verb: &str, machine: &str, line: Option<&str>) -> Vec<String> {
        let mut all = words(&["cluster", verb, "--dir", self.dir(machine).to_str().unwrap()]);
        all.push(format!("--api=127.0.0.1:{}", free_port()));
        if !machine.starts_with("facade") {
            all.push(format!("--peer=127.0.0.1:{}", free_port()));
            // A busy machine causes no elections.
            all.extend(words(&[
                "--set=raft.election_min_ms=700",
                "--set=raft.election_max_ms=1000",
            ]));
        }
        if let Some(line) = line {
            let file = self.dir(machine).with_extension("token");
            fs::write(&file, line).unwrap();
            all.push(format!("--token-file={}", file.display()));
        }
        all
    }

    async fn start(&self, machine: &str, arguments: &[String], text: &str) -> Process {
        self.start_with(machine, arguments, text, &Preload::default()).await
    }

    async fn start_with(
        &self,
        machine: &str,
        arguments: &[String],
        text: &str,
        preload: &Preload,
    ) -> Process {
        let (from, log) = (self.log(machine).len(), self.dir(machine).with_extension("log"));
        let mut process = Process::start_with(arguments, &log, preload);
        until(text, async || {
            assert_eq!(process.exit_status(), None);
            self.log(machine)[from..].contains(text).then_some(())
        })
        .await;
        process
    }

    async fn join(&self, machine: &str, line: &str) -> Process {
        let text = if machine.starts_with("facade") { "runs at" } else { "has joined as a voter" };
        self.start(machine, &self.arguments("join", machine, Some(line)), text).await
    }

    fn serve_arguments(&self, machine: &str) -> Vec<String> {
        let (verb, file) = match machine.starts_with("facade") {
            true => ("facade", "facade.toml"),
            false => ("serve", "node.toml"),
        };
        words(&[verb, "--config", self.dir(machine).join(file).to_str().unwrap()])
    }

    /// Starts a machine again, and waits until it answers a linearizable read.
    async fn serve(&self, machine: &str) -> Process {
        let process = self.start(machine, &self.serve_arguments(machine), "starting").await;
        self.ok(machine, &["wait", "--timeout=60", "--url", &self.url(machine)]).await;
        process
    }

    /// Runs a command on a machine, without an address, an authority or a token.
    async fn run(&self, machine: &str, arguments: &[&str]) -> Output {
        let mut command = tokio::process::Command::from(launch::command(&launch::program()));
        let running = command.env("PYGMY_DIR", self.dir(machine)).args(arguments).output();
        tokio::time::timeout(DEADLINE, running).await.unwrap().unwrap()
    }

    async fn ok(&self, machine: &str, arguments: &[&str]) -> String {
        successful(arguments, self.run(machine, arguments).await)
    }

    async fn line(&self, machine: &str, flags: &[&str]) -> String {
        self.ok(machine, &[&["cluster", "join-token"], flags].concat()).await
    }

    async fn machines(&self, machine: &str) -> Machines {
        serde_json::from_str(&self.ok(machine, &["cluster", "machines", "--json"]).await).unwrap()
    }

    async fn status(&self, machine: &str) -> ClusterStatus {
        serde_json::from_str(&self.ok(machine, &["cluster", "status", "--json"]).await).unwrap()
    }

    fn url(&self, machine: &str) -> String {
        format!("https://{}", self.json(machine, "machine.json")["api"].as_str().unwrap())
    }

    fn certificate_end(&self, machine: &str) -> Timestamp {
        let chain = certificates(&fs::read(self.credential(machine, "machine.pem")).unwrap());
        Validity::of(&chain.unwrap()[0]).unwrap().until
    }

    /// Whether a member accepts the secret that a machine has in its directory.
    async fn accepts_secret_of(&self, member: &str, machine: &str) -> bool {
        let config = &self.serve_arguments(machine)[2];
        let arguments = ["token", "list", "--config", config, "--url", &self.url(member)];
        self.run(member, &arguments).await.status.success()
    }
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

async fn refused(arguments: &[String], reason: &str) {
    fails(&arguments.iter().map(String::as_str).collect::<Vec<_>>(), 1, reason).await;
}

async fn await_time(time: Timestamp) {
    until("the certificate has expired", async || (Timestamp::now() > time).then_some(())).await;
}

#[tokio::test]
async fn certificates_renew_without_the_first_machine() {
    let (site, [first, _second, third]) = Site::three(&["--certificate-lifetime=15s"]).await;
    let facade = site.join("facade1", &site.lines[1]).await;
    let token = site.ok("node2", &["token", "create", "web", "--scope=order"]).await;
    let (url, authority) = (site.url("facade1"), site.credential("facade1", "ca.pem"));
    let (is_running, sold) = (Cell::new(true), Cell::new(0));
    let buy = async || {
        // A new connection, which checks the certificate.
        let (trust, timeouts) = (Trust::from_file(&authority).unwrap(), Timeouts::within(DEADLINE));
        let client = Client::with_trust(&url, timeouts, trust).unwrap();
        let order = NewOrderBody::new([NewOrderLineBody::of_item(1, 1)]);
        let client = client.with_token(Bearer::new(token.trim()));
        sold.set(sold.get() + 1);
        assert_eq!(client.execute(PlaceOrder::new(&order)).await.unwrap().id, sold.get());
    };
    let load = until("the faults have ended", async || {
        buy().await;
        (!is_running.get()).then_some(())
    });
    let faults = async {
        first.kill();
        let ends = ["node1", "node2", "node3", "facade1"].map(|name| site.certificate_end(name));
        site.ok("node2", &["cluster", "rotate-secret"]).await;
        await_time(ends.into_iter().max().unwrap()).await;
        is_running.set(false);
    };
    tokio::join!(load, faults);
    assert!(site.certificate_end("facade1") > Timestamp::now());

    // Its certificate has expired, and it has missed the rotation.
    let _first = site.serve("node1").await;
    third.kill();
    facade.kill();
    fs::remove_file(site.credential("facade1", "machine.pem")).unwrap();
    let _facade = site.serve("facade1").await;
    buy().await;
    let error = site.run("facade1", &["buy", "1"]).await.stderr;
    assert!(String::from_utf8_lossy(&error).contains("lacks the scope"));
}

#[tokio::test]
async fn credentials_of_former_members_open_nothing() {
    let (site, [first, second, mut third]) = Site::three(&[]).await;
    let (authority, token) =
        (site.credential("node3", "ca.key"), site.credential("node3", "token"));
    assert_eq!([mode(&authority), mode(&token)], [0o600; 2]);

    // The first member must not start a second cluster.
    let cluster = site.status("node1").await.cluster_id;
    first.kill();
    fs::remove_dir_all(site.dir("node1").join("data")).unwrap();
    let _first = site.start("node1", &site.serve_arguments("node1"), "is now a voter").await;
    assert_eq!(site.status("node1").await.cluster_id, cluster);

    let line = site.line("node1", &[]).await;
    let replace =
        [site.arguments("replace", "new", Some(&line)), words(&["--name=node2"])].concat();
    refused(&replace, "node2 is up").await;
    second.kill();
    until("node2 is down", async || {
        let status = if_successful(site.run("node1", &["cluster", "status", "--json"]).await)?;
        let status: ClusterStatus = serde_json::from_str(&status).unwrap();
        status.members.iter().any(|member| !member.up).then_some(())
    })
    .await;
    let _second = site.start("new", &replace, "has joined as a voter").await;

    // The replacement rotates the secret, which may end while a command has read the old one.
    until("the rotation has ended", async || {
        let all = site.machines("node1").await;
        let is_stored = all.machines.iter().all(|machine| machine.has_secret == Some(true));
        (all.rotations > 0 && !all.rotating && is_stored).then_some(())
    })
    .await;
    assert!(site.accepts_secret_of("node1", "node3").await);
    site.ok("node1", &["cluster", "remove", "node3", "--force"]).await;
    assert_eq!(third.wait().await.code(), Some(1));
    fs::remove_dir_all(site.dir("node3").join("data")).unwrap();
    for former in ["node2", "node3"] {
        assert!(!site.accepts_secret_of("node1", former).await, "{former}");
        let error = site.run(former, &["items", "--url", &site.url("node1")]).await.stderr;
        assert!(String::from_utf8_lossy(&error).contains("The token is unknown"), "{former}");
        let serve = site.serve_arguments(former);
        // If no member answers its first question in time, it starts, and learns it a moment later.
        until("its start is refused as a mistake", async || {
            let output = pygmy(&[&serve[0], &serve[1], &serve[2]]).await;
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(error.contains("was removed from its cluster"), "{former}: {error}");
            (output.status.code() == Some(2)).then_some(())
        })
        .await;
    }
    site.ok("new", &["buy", "1"]).await;
    let machines = site.machines("new").await.machines;
    assert_eq!(machines.iter().map(|m| &m.name).collect::<Vec<_>>(), ["node1", "node2"]);

    let backup = site.dir("backup");
    site.ok("node1", &["backup", backup.to_str().unwrap()]).await;
    let key = fs::read_to_string(authority).unwrap().lines().nth(2).unwrap().to_owned();
    let secret = site.json("node1", "secrets.json")["sent"].as_str().unwrap().to_owned();
    let unpacked = unpack(&fs::read(backup).unwrap());
    assert!(unpacked.contains(&site.machines("new").await.authority));
    assert!(!unpacked.contains(&key) && !unpacked.contains(&secret));
}

/// Some bytes, followed by the content of each zstd frame in them.
fn unpack(bytes: &[u8]) -> String {
    let mut all = bytes.to_vec();
    for rest in (0..bytes.len()).map(|at| &bytes[at..]) {
        if rest.starts_with(&zstd::zstd_safe::MAGICNUMBER.to_le_bytes()) {
            zstd::Decoder::new(rest).unwrap().single_frame().read_to_end(&mut all).unwrap();
        }
    }
    String::from_utf8_lossy(&all).into_owned()
}

#[tokio::test]
async fn bad_join_token_changes_nothing() {
    let ((site, _node), (foreign, _other)) = tokio::join!(Site::init(&[]), Site::init(&[]));
    let (expired, revoked) =
        (site.line("node1", &["--expires-in=1s"]).await, site.line("node1", &[]).await);
    let id = site.machines("node1").await.join_tokens.pop().unwrap().id;
    site.line("node1", &["--revoke", &id]).await;

    // A repeated join needs no second use, and can correct its flags.
    let used = site.line("node1", &[]).await;
    let join = [site.arguments("join", "node2", Some(&used)), words(&["--learner"])].concat();
    let interrupted =
        [site.arguments("join", "node2", Some(&used)), words(&["--no-start"])].concat();
    site.ok("node2", &interrupted.iter().map(String::as_str).collect::<Vec<_>>()).await;
    site.start("node2", &join, "node2 has joined as a learner").await.kill();
    let _learner = site.start("node2", &join, "node2 has joined as a learner").await;

    let before = until("a token has expired, and a join has ended", async || {
        let all = if_successful(site.run("node1", &["cluster", "machines", "--json"]).await)?;
        let all: Machines = serde_json::from_str(&all).unwrap();
        (all.join_tokens.len() == 2 && all.machines.iter().all(|m| m.joined)).then_some(all)
    })
    .await;
    let address = site.url("node1").replace("https://", "");
    let member = site.lines[0].as_str();
    for (line, flags, reason) in [
        (&*expired, &[][..], "expired"),
        (&revoked, &[], "was revoked"),
        (&used, &[], "is used up"),
        (&foreign.lines[0], &[&*address], "fingerprint, so nothing was sent"),
        (member, &["--name=node2"], "has a machine named node2"),
        (member, &[&format!("--set=api.listen={address}")], "cannot listen"),
    ] {
        refused(&[site.arguments("join", "new", Some(line)), words(flags)].concat(), reason).await;
        assert!(!site.credential("new", "").exists(), "{reason}");
    }
    refused(&site.arguments("join", "node2", Some(member)), "set up already").await;
    refused(&site.arguments("init", "node2", None), "set up already").await;
    assert_eq!(site.machines("node1").await, before);

    let secret = site.dir("secret");
    fs::write(&secret, member.split('/').nth(4).unwrap()).unwrap();
    let error =
        site.run("node1", &["items", "--token-file", secret.to_str().unwrap()]).await.stderr;
    assert!(String::from_utf8_lossy(&error).contains("The token is unknown"), "it can only join");
}

#[tokio::test]
async fn facade_renews_at_moved_member() {
    let (site, node) = Site::init(&[]).await;
    site.join("facade1", &site.lines[1]).await.kill();
    node.kill();
    let (api, config) =
        (format!("127.0.0.2:{}", free_port()), site.serve_arguments("node1").remove(2));
    let update = words(&["cluster", "update", "--config", &config, "--api", &api]);
    let _node = site.start("node1", &update, "reads are served").await;
    fs::remove_file(site.credential("facade1", "machine.pem")).unwrap();
    let serve =
        [site.serve_arguments("facade1"), vec![format!("--set=facade.seeds={api}")]].concat();
    let _facade = site.start("facade1", &serve, "starting").await;
    assert!(site.certificate_end("facade1") > Timestamp::now());
}

#[tokio::test]
async fn member_replaces_its_revoked_token() {
    let (site, _node) = Site::init(&[]).await;
    let (name, leaked) =
        (site.machines("node1").await.machines.remove(0).token, site.dir("leaked"));
    fs::copy(site.credential("node1", "token"), &leaked).unwrap();
    site.ok("node1", &["token", "revoke", &name]).await;
    let works = async |flags: &[&str]| {
        site.run("node1", &[&["items"], flags].concat()).await.status.success()
    };
    until("it has a new token", async || works(&[]).await.then_some(())).await;
    assert!(!works(&["--token-file", leaked.to_str().unwrap()]).await);
}

#[tokio::test]
async fn restored_cluster_has_only_its_own_machines() {
    let (site, node) = Site::init(&[]).await;
    let backup = site.dir("backup");
    let backup = backup.to_str().unwrap();
    site.ok("node1", &["load", CATALOG]).await;
    site.ok("node1", &["backup", backup]).await;
    let old = site.machines("node1").await;
    node.kill();

    let (drill, listen) = (site.dir("drill"), format!("127.0.0.1:{}", free_port()));
    let single = ["--single", "--data", drill.to_str().unwrap()];
    site.ok("drill", &[&["restore", backup], &single[..]].concat()).await;
    let serve = words(&[&["serve", "--listen", &listen], &single[..]].concat());
    let _drill = site.start("drill", &serve, "reads are served").await;
    site.ok("drill", &["items", "--url", &listen]).await;

    let init = [site.arguments("init", "new", None), words(&["--no-start"])].concat();
    site.ok("new", &init.iter().map(String::as_str).collect::<Vec<_>>()).await;
    site.ok("new", &["restore", "--config", &site.serve_arguments("new")[2], backup]).await;
    let _node = site.serve("new").await;
    until("the machine has its token", async || {
        site.run("new", &["buy", "1"]).await.status.success().then_some(())
    })
    .await;
    let new = site.machines("new").await;
    assert!(new.authority != old.authority && new.join_tokens.is_empty());
    assert!(!site.ok("new", &["token", "list"]).await.contains(&old.machines[0].token));
    let _second = site.join("node2", &site.line("new", &[]).await).await;
}
