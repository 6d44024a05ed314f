//! Files with customers or secrets: private whatever the umask, and encrypted if there is a key.

use std::{
    fs::{self, File, Permissions},
    os::unix::fs::PermissionsExt,
    path::Path,
};

use age::secrecy::ExposeSecret;
use pygmy_harness::cluster::{Cluster, Spec};
use tokio::process::Command;

use super::scheduled_backups::{await_status, set};

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

/// Runs a line of a shell with the usual umask, in the cluster's directory.
async fn shell(cluster: &Cluster, arguments: &str) {
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(format!("umask 022; \"$0\" {arguments}")).arg(env!("CARGO_BIN_EXE_pygmy"));
    shell.current_dir(cluster.directory()).env("PYGMY_URL", cluster.facade(""));
    let output = shell.output().await.unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
}

#[tokio::test]
async fn exports_and_tokens_are_private() {
    let cluster = Cluster::start(Spec::one()).await;
    let file = cluster.directory().join("out");
    for arguments in [
        "export --what orders -o out",
        "export --what orders > out",
        "token create web --scope checkout > out",
        "token create other --scope checkout --json > out",
        "cluster join-token --config node1.toml > out",
        "backup - > out",
    ] {
        shell(&cluster, arguments).await;
        assert_eq!(mode(&file), 0o600, "{arguments}");
        fs::remove_file(&file).unwrap();
    }
    File::create(&file).unwrap().set_permissions(Permissions::from_mode(0o640)).unwrap();
    shell(&cluster, "export --what orders -o out").await;
    assert_eq!(mode(&file), 0o640, "another user's job may read an existing export");
}

#[tokio::test]
async fn start_closes_open_data_directory() {
    let mut cluster = Cluster::start(Spec::one()).await;
    cluster.kill("node1");
    let data = cluster.data("node1");
    let directories = [data.join("db"), data.join("files"), data];
    for directory in &directories {
        fs::set_permissions(directory, Permissions::from_mode(0o755)).unwrap();
    }
    cluster.start_node("node1");
    cluster.await_serving().await;
    assert_eq!(directories.map(|directory| mode(&directory)), [0o700; 3]);
}

#[tokio::test]
#[expect(deprecated, reason = "operators have keys of this kind")]
async fn each_backup_uses_key_of_store() {
    let mut cluster = Cluster::start(Spec::one()).await;
    let key = age::x25519::Identity::generate();
    fs::write(cluster.directory().join("key.txt"), key.to_string().expose_secret()).unwrap();
    set(&cluster, &[&format!("encrypt_to={}", key.to_public())]).await;
    for arguments in ["backup plain", "backup --stale stale", "backup - > piped"] {
        shell(&cluster, arguments).await;
    }
    cluster.kill("node1");
    shell(&cluster, &format!("backup --data {:?} offline", cluster.data("node1"))).await;
    for name in ["plain", "stale", "piped", "offline"] {
        let bytes = fs::read(cluster.directory().join(name)).unwrap();
        assert!(bytes.starts_with(b"age-encryption.org/"), "{name}");
        shell(&cluster, &format!("backup --check --identity key.txt {name}")).await;
    }
}

#[tokio::test]
async fn status_warns_of_schedule_without_key() {
    let target = tempfile::tempdir().unwrap();
    let schedule = format!("[storage]\nbackup_dir = {:?}", target.path());
    let cluster = Cluster::start(Spec::one().with_node_sections(&schedule)).await;
    await_status(&cluster, "are written without encryption").await;
}
