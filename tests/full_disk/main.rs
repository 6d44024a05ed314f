//! Disks fill up under load and get free space again: no confirmed order is lost, reads succeed,
//! and the nodes accept writes again without a restart.
//!
//! The members have equal disks, so all of them fill up at once: their data is in one small tmpfs.
//! It is mounted in a private mount namespace, which ends with the test. Where that is not
//! permitted, the test prints SKIPPED and the reason.

#![allow(clippy::unwrap_used)]

use std::{
    cell::Cell,
    fs::{self, File},
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
    process::Command,
    rc::Rc,
};

use pygmy_harness::{
    cluster::{Cluster, SMALL_STORAGE, Spec},
    http::Http,
    load::Buyers,
    skipped, sweep, until,
};
use serde_json::json;
use tokio::task::LocalSet;

/// Set in the process inside the private mount namespace, to the mount point.
const INSIDE: &str = "PYGMY_FULL_DISK_INSIDE";
/// The number of times that the disk fills up.
const CYCLES: &str = "PYGMY_FULL_DISK_CYCLES";
const CYCLES_DEFAULT: usize = 6;
const MOUNT: &str = "mount -t tmpfs -o size=300m pygmy-full-disk \"$0\" && exec \"$@\"";
const NAMES: [&str; 3] = ["node1", "node2", "node3"];

/// A command that runs a program with a small file system at a mount point.
fn inside(user_namespace: bool, mount_point: &Path, program: &Path) -> Command {
    let mut command = Command::new("unshare");
    if user_namespace {
        command.args(["--user", "--map-root-user"]);
    }
    command.args(["--mount", "--propagation", "private", "--", "sh", "-c", MOUNT]);
    command.arg(mount_point).arg(program);
    command
}

#[test]
fn full_disk_loses_no_confirmed_order() {
    if let Some(mount_point) = std::env::var_os(INSIDE) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(LocalSet::new().run_until(fill_and_free(Path::new(&mount_point))));
        return;
    }
    let mount_point = tempfile::Builder::new().prefix("pygmy-full-disk-").tempdir().unwrap();
    let attempts = [false, true].map(|user_namespace| {
        let output = inside(user_namespace, mount_point.path(), Path::new("true")).output();
        match output {
            Ok(output) if output.status.success() => Ok(user_namespace),
            Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ")),
            Err(error) => Err(error.to_string()),
        }
    });
    let Some(user_namespace) = attempts.iter().find_map(|attempt| attempt.as_ref().ok()) else {
        skipped::report("full disks on real files", format_args!("{attempts:?}"));
        return;
    };
    let status = inside(*user_namespace, mount_point.path(), &std::env::current_exe().unwrap())
        .args(["--exact", "full_disk_loses_no_confirmed_order", "--nocapture"])
        .env(INSIDE, mount_point.path())
        .status()
        .unwrap();
    assert!(status.success(), "{status}");
}

/// A file that takes all free space. Dropping this value deletes it.
struct Filler(PathBuf);

impl Filler {
    fn new(path: PathBuf) -> Self {
        let mut file = File::create(&path).unwrap();
        let mut chunk = vec![1; 1 << 20];
        while !chunk.is_empty() {
            match file.write(&chunk) {
                Ok(_) => {}
                // Smaller chunks fill the disk to the last byte.
                Err(e) if e.kind() == ErrorKind::StorageFull => chunk.truncate(chunk.len() / 2),
                Err(e) => panic!("{e}"),
            }
        }
        Self(path)
    }
}

impl Drop for Filler {
    fn drop(&mut self) {
        fs::remove_file(&self.0).unwrap();
    }
}

/// Clients that read from each node continuously. Every read must succeed, except while the node
/// restarts.
struct Readers {
    stop: Rc<Cell<bool>>,
    restarted: Rc<Cell<Option<&'static str>>>,
    tasks: Vec<tokio::task::JoinHandle<usize>>,
}

impl Readers {
    fn start(cluster: &Cluster) -> Self {
        let (stop, restarted) = (Rc::new(Cell::new(false)), Rc::new(Cell::new(None)));
        let tasks = NAMES.map(|name| {
            let (stop, restarted) = (stop.clone(), restarted.clone());
            let urls = ["/v1/items/1", "/readyz"].map(|path| cluster.node(name, path));
            tokio::task::spawn_local(async move {
                let http = Http::new();
                let mut reads = 0;
                while !stop.get() {
                    for url in &urls {
                        let before = restarted.get();
                        let reply = http.try_get(url).await;
                        if [before, restarted.get()].contains(&Some(name)) {
                            tokio::task::yield_now().await;
                            continue;
                        }
                        let status = reply.as_ref().map(|reply| reply.status);
                        assert_eq!(status, Some(200), "{url}: {reply:?}");
                        reads += 1;
                    }
                }
                reads
            })
        });
        Self { stop, restarted, tasks: tasks.into() }
    }

    async fn stop(self) -> usize {
        self.stop.set(true);
        let mut reads = 0;
        for task in self.tasks {
            reads += task.await.expect("every read succeeds");
        }
        reads
    }
}

async fn fill_and_free(disk: &Path) {
    let cycles = std::env::var(CYCLES).ok().and_then(|text| text.parse().ok());
    let cycles: usize = cycles.unwrap_or(sweep(2, CYCLES_DEFAULT));
    let mut spec = Spec::three().with_node_sections(SMALL_STORAGE);
    spec.data_dirs = NAMES.map(|name| (name, disk.join(name))).into();
    let mut cluster = Cluster::start(spec).await;
    let change = json!({ "delta": 10_000_000, "reason": "received" });
    let url = cluster.facade("/v1/items/1/stock");
    assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);

    let stores = NAMES.map(|name| cluster.node(name, ""));
    let readers = Readers::start(&cluster);
    let mut confirmed = 0;
    for cycle in 0..cycles {
        let buyers = Buyers::start(4, &stores, &[1]);
        buyers.await_confirmed(50).await;
        let filler = Filler::new(disk.join("filler"));
        let url = cluster.facade("/v1/orders");
        until("writes are refused", async || {
            let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
            let reply = cluster.http.post(&url, &order, None).await;
            // The first leader that finds its disk full may transfer its leadership. If that
            // interrupts an attempt of the facade, a refused retry leaves the outcome unknown.
            if reply.status == 201 || reply.json()["outcome"] == "unknown" {
                return None;
            }
            assert_eq!(
                (reply.status, &reply.json()["code"], &reply.json()["outcome"]),
                (507, &json!("disk_full"), &json!("not_applied")),
                "{reply:?}"
            );
            Some(())
        })
        .await;

        // A node can start on a full disk, whether it was the leader or a follower.
        let name = NAMES[cycle % NAMES.len()];
        readers.restarted.set(Some(name));
        cluster.kill(name);
        let rest = Filler::new(disk.join("rest"));
        cluster.start_node(name);
        cluster.await_node(name).await;
        readers.restarted.set(None);
        // Some bytes may be free by now: a snapshot from the leader replaces larger files.
        let disk = cluster.readiness(name).await["disk"].clone();
        assert_eq!(disk["room"], "full", "{disk}");

        drop((filler, rest));
        buyers.await_confirmed(50).await;
        let outcomes = buyers.stop().await;
        outcomes.check(&cluster.http, &cluster.facade("")).await;
        let count = outcomes.confirmed.borrow().len();
        confirmed += count;
        println!("cycle {}: {count} confirmed orders, none lost", cycle + 1);
    }
    let reads = readers.stop().await;
    cluster.verify().await;
    cluster.stop_all().await;
    println!("{cycles} full disks, {confirmed} confirmed orders, none lost; {reads} reads");
}
