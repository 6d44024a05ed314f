//! Files of other users: root leaves none of its own among them, and a denial names the owner.

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

use pygmy_harness::{
    process::{Process, pygmy_ok},
    single::Single,
    until,
};

use super::{
    SERVICE_USER, await_log, create_private, directory_of_root, finish, foreign_files,
    relay_config, spawn, wrapped,
};

const AS_OTHER_USER: [&str; 4] = ["setpriv", "--reuid=64997", "--regid=64997", "--clear-groups"];
/// Root without its right to read all files, as on a default export of NFS.
const AS_SQUASHED_ROOT: [&str; 2] = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"];

#[tokio::test]
async fn backup_by_root_leaves_directory_to_owner() {
    let Some(directory) = directory_of_root("a backup by root") else { return };
    let (node, file) = (Single::prepare(), directory.path().join("store.backup"));
    node.start().await.kill();
    // The backup must create this file again.
    let mut files = fs::read_dir(&node.data).unwrap().map(|entry| entry.unwrap().path());
    fs::remove_file(files.find(|path| path.ends_with("LOCK")).unwrap()).unwrap();
    let mut chown = Command::new("chown");
    chown.args(["-R", &SERVICE_USER.to_string()]).arg(&node.data);
    finish(chown, 0).await;
    pygmy_ok(&["backup", "--data", node.data.to_str().unwrap(), file.to_str().unwrap()]).await;
    assert!(foreign_files(&node.data).is_empty(), "{:?}", foreign_files(&node.data));

    // As after an interrupted backup.
    fs::write(node.data.join("files/left"), "").unwrap();
    fs::remove_file(&file).unwrap();
    pygmy_ok(&["backup", "--data", node.data.to_str().unwrap(), file.to_str().unwrap()]).await;
    assert!(foreign_files(&node.data).is_empty(), "{:?}", foreign_files(&node.data));
}

#[tokio::test]
async fn relay_of_root_leaves_directory_to_owner() {
    let Some(directory) = directory_of_root("a relay of root") else { return };
    let (node, home) = (Single::prepare(), directory.path().join("home"));
    let _node = node.start().await;
    create_private(&home, SERVICE_USER);
    let (file, _) = relay_config(directory.path(), &node.url, &home.join("data"));
    let relay = ["relay", "--config", file.to_str().unwrap()];
    pygmy_ok(&[&relay[..], &["--set-position", "changes=now"]].concat()).await;
    assert!(foreign_files(&home).is_empty(), "{:?}", foreign_files(&home));

    let running = Process::start(relay, &directory.path().join("log"));
    let stock = home.join("data/stock-stock.jsonl");
    until("the stock is stored", async || stock.exists().then_some(())).await;
    assert!(running.stop().await.success());
    assert!(foreign_files(&home).is_empty(), "{:?}", foreign_files(&home));
}

#[tokio::test]
async fn denied_archive_names_both_user_ids() {
    let Some(directory) = directory_of_root("an archive of another user") else { return };
    let (node, [archive, data]) =
        (Single::prepare(), ["archive", "data"].map(|name| directory.path().join(name)));
    create_private(&archive, SERVICE_USER);
    create_private(&data, 64_997);
    let serve = ["serve", "--single", "--listen", &node.listen, "--data", data.to_str().unwrap()];
    let _node = spawn(wrapped(&AS_OTHER_USER, &serve), &node.log);
    pygmy_ok(&["wait", "--url", &node.url, "--timeout", "60"]).await;
    let setting = format!("archive_to={}", archive.display());
    let plain = "--set=encrypt_to=none";
    pygmy_ok(&["cluster", "settings", "--set", &setting, plain, "--url", &node.url]).await;
    let warning = "archive belongs to user id 64999 and has the mode 0700, and this process has \
                   user id 64997. Members that share a directory need equal user ids";
    await_log(&node.log, warning).await;
}

#[tokio::test]
async fn denied_restore_by_root_explains_nfs() {
    let Some(directory) = directory_of_root("a restore from NFS") else { return };
    let archive = directory.path().join("archive");
    let folder = archive.join("0".repeat(32));
    create_private(&folder, SERVICE_USER);
    for source in [&archive, &folder, &folder.join("store.backup")] {
        let restore = ["restore", "--single", "--dry-run", source.to_str().unwrap()];
        let code = if *source == archive { 1 } else { 2 };
        let error = finish(wrapped(&AS_SQUASHED_ROOT, &restore), code).await;
        assert!(error.contains("user id 64999") && error.contains("no_root_squash"), "{error}");
    }
}

#[tokio::test]
async fn denied_configuration_names_owner_and_mode() {
    let Some(directory) = directory_of_root("a private configuration") else { return };
    let (file, _) = relay_config(directory.path(), "http://127.0.0.1:1", directory.path());
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).unwrap();
    for verb in ["serve", "facade", "relay"] {
        let check = [verb, "--check", "--config", file.to_str().unwrap()];
        let error = finish(wrapped(&AS_OTHER_USER, &check), 2).await;
        let reason = "relay.toml belongs to user id 0 and has the mode 0600";
        assert!(error.contains(reason) && error.contains("chown"), "{error}");
    }
}
