//! Files with customers or secrets: private whatever the umask, and encrypted if there is a key.

use std::{
    fs::{self, File, Permissions},
    os::unix::fs::PermissionsExt,
    path::Path,
};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::binary,
};
use tokio::process::Command;

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

/// Runs a line of a shell with the usual umask, in the cluster's directory.
async fn shell(cluster: &Cluster, arguments: &str) {
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(format!("umask 022; \"$0\" {arguments}")).arg(binary());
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
