//! Commands of root on a machine with the package. The machine is a mount namespace, in which
//! `systemctl` only records its arguments.

use std::{
    fs,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::PathBuf,
    process::Command,
};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    ports::free_port,
    process::{output, pygmy_ok},
    single::Single,
};
use tempfile::TempDir;

use super::{
    SERVICE_USER, await_log, create_private, directory_of_root, finish, foreign_files, spawn,
    wrapped,
};

const CONFIG: &str = "--config=/etc/pygmy/node.toml";
const START: &str = "systemctl enable --now pygmy-node";
const AS_SERVICE: [&str; 4] = ["setpriv", "--reuid=64999", "--regid=64999", "--clear-groups"];
const ENTER: &str = "for each in usr/share var/lib run etc; do mount --bind \"$0/$each\" /$each || \
                     exit; done; PATH=$0/bin:$PATH exec \"$@\"";
/// A verb fails if `/run` has a file of its name, and prints that file.
const SYSTEMCTL: &str = "#!/bin/sh\necho systemctl \"$@\" >>/run/calls\n! cat \"/run/$1\" >&2\n";

struct Machine(TempDir);

impl Machine {
    fn new(test: &str) -> Option<Self> {
        let machine = Self(directory_of_root(test)?);
        for directory in ["bin", "etc/pygmy", "run/systemd/system", "usr/share/pygmy"] {
            fs::create_dir_all(machine.path(directory)).unwrap();
        }
        create_private(&machine.path("var/lib/pygmy"), SERVICE_USER);
        fs::write(machine.path("usr/share/pygmy/node.toml"), "").unwrap();
        let systemctl = machine.path("bin/systemctl");
        fs::write(&systemctl, SYSTEMCTL).unwrap();
        fs::set_permissions(systemctl, fs::Permissions::from_mode(0o755)).unwrap();
        Some(machine)
    }

    /// A machine whose member is restored, with the output of the restore.
    async fn restored(test: &str) -> Option<(Self, String)> {
        let (machine, source) = (Self::new(test)?, Single::prepare());
        let backup = machine.path("store.backup").display().to_string();
        let _source = source.start().await;
        pygmy_ok(&["backup", &backup, "--url", &source.url]).await;
        let [api, peer] = addresses();
        machine.run(&["cluster", "init", "--no-start", &api, &peer], 0).await;
        let report = machine.run(&["restore", CONFIG, &backup], 0).await;
        Some((machine, report))
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    fn command(&self, wrapper: &[&str], args: &[&str]) -> Command {
        let enter = ["unshare", "--mount", "sh", "-c", ENTER, self.0.path().to_str().unwrap()];
        wrapped(&[&enter, wrapper].concat(), args)
    }

    async fn run(&self, args: &[&str], code: i32) -> String {
        finish(self.command(&[], args), code).await
    }

    /// Checks that root can start a node, and is warned.
    async fn serves(&self, args: &[&str]) {
        let log = self.path("log");
        let mut node = spawn(self.command(&[], args), &log);
        await_log(&log, "api_tls").await;
        assert!(output(&log).contains("serving as root"), "{}", output(&log));
        node.kill().await.unwrap();
    }
}

fn addresses() -> [String; 2] {
    ["api", "peer"].map(|flag| format!("--{flag}=127.0.0.1:{}", free_port()))
}

#[tokio::test]
async fn restore_advises_service_and_root_cannot_serve() {
    let Some((machine, report)) = Machine::restored("a restore with the package").await else {
        return;
    };
    assert!(report.contains(&format!("Next: {START}\n")), "{report}");
    assert!(report.contains("join = true") && !report.contains("--join"), "{report}");
    for serve in [&["serve", CONFIG][..], &["serve", "--single", "--data=/var/lib/pygmy/data"]] {
        let refusal = machine.run(serve, 2).await;
        assert!(refusal.contains(START), "{refusal}");
    }
    let foreign = foreign_files(&machine.path("var/lib/pygmy"));
    assert!(foreign.is_empty(), "{foreign:?}");
}

/// A drill, a container with the package, and a directory in which root has been serving.
#[tokio::test]
async fn root_serves_where_no_service_is_harmed() {
    let Some((machine, _)) = Machine::restored("servers of root").await else { return };
    let listen = format!("--listen=127.0.0.1:{}", free_port());
    machine.serves(&["serve", "--single", "--data=/var/lib/pygmy/drill", &listen]).await;
    let systemd = machine.path("run/systemd/system");
    fs::remove_dir(&systemd).unwrap();
    machine.serves(&["serve", CONFIG]).await;
    fs::create_dir(&systemd).unwrap();
    chown(machine.path("var/lib/pygmy/data/LOCK"), Some(0), Some(0)).unwrap();
    machine.serves(&["serve", CONFIG]).await;

    let error = finish(machine.command(&AS_SERVICE, &["serve", CONFIG]), 1).await;
    assert!(error.contains("chown -R pygmy: /var/lib/pygmy/data"), "{error}");
}

#[tokio::test]
async fn update_starts_service() {
    let Some((machine, _)) = Machine::restored("an update with the package").await else { return };
    let [api, peer] = addresses();
    let written = machine.run(&["cluster", "update", CONFIG, &api, "--no-start"], 0).await;
    assert!(written.contains(START) && !machine.path("run/calls").exists(), "{written}");
    machine.run(&["cluster", "update", CONFIG, &peer], 0).await;
    assert_eq!(output(&machine.path("run/calls")), format!("{START}\n"));
}

#[tokio::test]
async fn join_with_secret_starts_service() {
    let Some(machine) = Machine::new("a join with the package") else { return };
    let cluster = Cluster::start(Spec::one()).await;
    let config = format!("--config={}", cluster.config("node1").display());
    let token = machine.path("token");
    fs::write(&token, pygmy_ok(&["cluster", "join-token", &config]).await).unwrap();
    let (token, [api, peer]) = (format!("--token-file={}", token.display()), addresses());
    let (seed, data) = (&cluster.member("node1").peer, "--data=/var/lib/pygmy/data");
    let join = ["cluster", "join", seed, "--name=new", &token, &api, &peer, CONFIG, data];
    let written = machine.run(&[&join[..], &["--no-start"]].concat(), 0).await;
    assert!(written.contains(START), "{written}");
    assert_eq!(machine.path("etc/pygmy/node.toml").metadata().unwrap().uid(), SERVICE_USER);
    assert!(machine.run(&join, 1).await.contains(START));

    fs::remove_file(machine.path("etc/pygmy/node.toml")).unwrap();
    fs::write(machine.path("run/enable"), "Created symlink.\nJob failed.").unwrap();
    let error = machine.run(&join, 1).await;
    assert!(error.contains("Job failed.") && error.contains("run this command again"), "{error}");
    assert!(!error.contains("The files are written"), "{error}");
    assert!(output(&machine.path("run/calls")).contains("disable --now pygmy-node"));
    for file in ["run/enable", "run/calls"] {
        fs::remove_file(machine.path(file)).unwrap();
    }

    let service = async {
        await_log(&machine.path("run/calls"), START).await;
        spawn(machine.command(&AS_SERVICE, &["serve", CONFIG]), &machine.path("log"))
    };
    let (joined, _node) = tokio::join!(machine.run(&join, 0), service);
    assert!(joined.contains("new has joined"), "{joined}");
}

#[tokio::test]
async fn service_is_told_how_to_join_again() {
    let Some((machine, _)) = Machine::restored("a damaged service").await else { return };
    fs::remove_dir_all(machine.path("var/lib/pygmy/data/db/log")).unwrap();
    let error = finish(machine.command(&AS_SERVICE, &["serve", CONFIG]), 1).await;
    assert!(error.contains("`join = true` in [cluster] of /etc/pygmy/node.toml"), "{error}");
}
