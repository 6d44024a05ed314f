//! Power cuts under load, on real file systems: no confirmed order is lost.
//!
//! Each node has its own ext4 file system in a file. The power cut is the shutdown that ext4 offers
//! for tests: nothing reaches the disk after it, and data that was not synced is missing after the
//! next mount. A kill never shows this, because the kernel keeps the data that a killed process
//! wrote.
//!
//! The test needs root, loop devices and a private mount namespace, with which the mounts end.
//! Where these are missing, it prints SKIPPED and the reason.

#![allow(clippy::unwrap_used)]

use std::{
    collections::BTreeMap,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use pygmy_harness::{
    cluster::{Cluster, SMALL_STORAGE, Spec},
    load::Buyers,
    skipped, sweep,
};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde_json::json;
use tempfile::TempDir;
use tokio::task::LocalSet;

/// Set in the process inside the private mount namespace.
const INSIDE: &str = "PYGMY_POWER_CUT_INSIDE";
/// The random seed, which repeats the times of the power cuts and the nodes that they affect.
const SEED: &str = "PYGMY_POWER_CUT_SEED";
/// The number of power cuts.
const CUTS: &str = "PYGMY_POWER_CUTS";
const CUTS_DEFAULT: u32 = 6;
const IMAGE_BYTES: u64 = 160 << 20;
/// `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`: does not even flush the journal.
const SHUTDOWN: &str = r#"
    foreach my $mount_point (@ARGV) {
        open(my $root, "<", $mount_point) or die "$mount_point: $!";
        my $flags = pack("L", 2);
        ioctl($root, 0x8004587D, $flags) or die "$mount_point: $!";
    }"#;

#[test]
fn confirmed_orders_survive_power_cuts() {
    if std::env::var_os(INSIDE).is_some() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(LocalSet::new().run_until(power_cuts()));
        return;
    }
    if let Err(reason) = check_requirements() {
        skipped::report("power cuts on real files", reason);
        return;
    }
    let test = std::env::current_exe().unwrap();
    let status = Command::new("unshare")
        .args(["--mount", "--propagation", "private", "--"])
        .arg(test)
        .args(["--exact", "confirmed_orders_survive_power_cuts", "--nocapture"])
        .env(INSIDE, "1")
        .status()
        .unwrap();
    assert!(status.success(), "{status}");
}

/// Cuts the power of a small file system to find out whether this machine supports it. Returns the
/// reason if it does not.
fn check_requirements() -> Result<(), String> {
    let scratch = tempfile::tempdir().map_err(|e| e.to_string())?;
    let (image, mount_point) = (scratch.path().join("image"), scratch.path().join("mounted"));
    File::create(&image).and_then(|f| f.set_len(16 << 20)).map_err(|e| e.to_string())?;
    fs::create_dir(&mount_point).map_err(|e| e.to_string())?;
    let script = format!(
        "mkfs.ext4 -q -F image && mount -o loop image mounted && perl -e '{SHUTDOWN}' \
         mounted && umount mounted"
    );
    let attempt = Command::new("unshare")
        .args(["--mount", "--propagation", "private", "--", "sh", "-c", &script])
        .env("PATH", path())
        .current_dir(scratch.path())
        .output()
        .map_err(|e| format!("unshare: {e}"))?;
    match attempt.status.success() {
        true => Ok(()),
        false => Err(String::from_utf8_lossy(&attempt.stderr).trim().replace('\n', "; ")),
    }
}

/// The `PATH` with the directories of `mkfs.ext4`, which the `PATH` of a user may lack.
fn path() -> String {
    std::env::var("PATH").unwrap_or_default() + ":/usr/sbin:/sbin"
}

fn run(program: &str, args: &[&str]) {
    let output = Command::new(program).args(args).env("PATH", path()).output().unwrap();
    assert!(output.status.success(), "{program} {args:?}: {output:?}");
}

/// A file system in a file.
struct Disk {
    image: PathBuf,
    mount_point: PathBuf,
}

impl Disk {
    fn new(directory: &Path, name: &str) -> Self {
        let (image, mount_point) = (directory.join(format!("{name}.ext4")), directory.join(name));
        File::create(&image).unwrap().set_len(IMAGE_BYTES).unwrap();
        fs::create_dir(&mount_point).unwrap();
        run("mkfs.ext4", &["-q", "-F", image.to_str().unwrap()]);
        let disk = Self { image, mount_point };
        disk.mount();
        disk
    }

    fn mount_point(&self) -> &str {
        self.mount_point.to_str().unwrap()
    }

    fn mount(&self) {
        run("mount", &["-o", "loop", self.image.to_str().unwrap(), self.mount_point()]);
    }

    fn unmount(&self) {
        run("umount", &[self.mount_point()]);
    }
}

/// The disks of all nodes. Dropping this value unmounts them, as the end of the namespace does.
struct Disks {
    all: BTreeMap<&'static str, Disk>,
    _directory: TempDir,
}

impl Drop for Disks {
    fn drop(&mut self) {
        for disk in self.all.values() {
            // This fails for a disk that a failed test has left unmounted.
            let _ = Command::new("umount").arg(disk.mount_point()).output();
        }
    }
}

async fn power_cuts() {
    let seed = std::env::var(SEED).ok().and_then(|text| text.parse().ok());
    let seed: u64 = seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    let cuts: u32 = std::env::var(CUTS)
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(sweep(2, CUTS_DEFAULT));
    println!("seed {seed}; set {SEED}={seed} to repeat the same power cuts");
    let mut random = StdRng::seed_from_u64(seed);

    let directory = tempfile::Builder::new().prefix("pygmy-disks-").tempdir().unwrap();
    let names = ["node1", "node2", "node3"];
    let all = names.map(|name| (name, Disk::new(directory.path(), name)));
    let disks = Disks { all: all.into(), _directory: directory };
    let mut spec = Spec::three().with_node_sections(SMALL_STORAGE);
    spec.data_dirs =
        disks.all.iter().map(|(name, disk)| (*name, disk.mount_point.join("data"))).collect();
    // Declared after the disks, so that the processes end before the disks are unmounted.
    let mut cluster = Cluster::start(spec).await;
    let change = json!({ "delta": 10_000_000, "reason": "received" });
    for item in [1, 2, 3] {
        let url = cluster.facade(&format!("/v1/items/{item}/stock"));
        assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);
    }

    let mut confirmed = 0;
    for cut in 1..=cuts {
        // A cut affects one node, a majority, or in half of the cases all nodes.
        let affected: Vec<&str> = match random.random_range(0..4) {
            0 => vec![names[random.random_range(0..3)]],
            1 => {
                let unaffected = random.random_range(0..3);
                names
                    .into_iter()
                    .enumerate()
                    .filter(|(n, _)| *n != unaffected)
                    .map(|(_, n)| n)
                    .collect()
            }
            _ => names.to_vec(),
        };
        let stores: Vec<_> = names.iter().map(|name| cluster.node(name, "")).collect();
        let buyers = Buyers::start(12, &stores, &[1, 2, 3]);
        buyers.await_confirmed(random.random_range(60..400)).await;

        // First all disks at once, then the processes, which may already have stopped.
        let mount_points: Vec<_> =
            affected.iter().map(|name| disks.all[name].mount_point()).collect();
        run("perl", &[&["-e", SHUTDOWN], &mount_points[..]].concat());
        for name in &affected {
            cluster.kill(name);
        }
        let outcomes = buyers.stop().await;
        for name in &affected {
            disks.all[name].unmount();
            disks.all[name].mount();
            cluster.start_node(name);
        }
        cluster.await_serving().await;
        outcomes.check(&cluster.http, &cluster.facade("")).await;
        cluster.verify().await;
        let count = outcomes.confirmed.borrow().len();
        confirmed += count;
        println!("cut {cut}: {affected:?} after {count} confirmed orders, none lost");
    }
    println!("{cuts} power cuts, {confirmed} confirmed orders, none lost");
    cluster.kill_all();
}
