//! The program as a service: what it tells systemd, and what root may do beside it. The units
//! themselves are tried by `make systemd-check`.

mod packaged;
mod start;
mod users;

use std::{
    fs,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use pygmy_harness::{DEADLINE, launch, ports::free_port, process::output, skipped, until};
use tempfile::TempDir;

/// The id of a service's user and group. It needs no account.
const SERVICE_USER: u32 = 64_999;

/// A directory that all users can enter, if this process can act as several users. Otherwise the
/// test is reported as skipped.
fn directory_of_root(test: &str) -> Option<TempDir> {
    let probe = Command::new("unshare").args(["--mount", "setpriv", "--reuid=1", "true"]).output();
    if !probe.is_ok_and(|output| output.status.success()) {
        skipped::report(test, "it needs root, mount namespaces and setpriv");
        return None;
    }
    let directory = tempfile::tempdir().unwrap();
    fs::set_permissions(&directory, fs::Permissions::from_mode(0o755)).unwrap();
    Some(directory)
}

fn create_private(directory: &Path, user: u32) {
    fs::create_dir_all(directory).unwrap();
    fs::set_permissions(directory, fs::Permissions::from_mode(0o700)).unwrap();
    chown(directory, Some(user), Some(user)).unwrap();
}

/// The files and directories that the service's user does not own.
fn foreign_files(path: &Path) -> Vec<PathBuf> {
    let below = fs::read_dir(path).into_iter().flatten();
    let below = below.flat_map(|entry| foreign_files(&entry.unwrap().path()));
    let is_foreign = path.metadata().unwrap().uid() != SERVICE_USER;
    below.chain(is_foreign.then(|| path.to_owned())).collect()
}

/// The program behind a wrapper such as `setpriv`. It is opened first, because the wrapper may
/// take away the access to its directory.
fn wrapped(wrapper: &[&str], args: &[&str]) -> Command {
    let mut command = launch::command(Path::new("sh"));
    command.args(["-c", "exec \"$@\" 3<\"$0\""]).arg(launch::program());
    command.args(wrapper).arg("/proc/self/fd/3").args(args);
    command
}

/// Runs a command, checks its exit code, and returns all its output.
async fn finish(command: Command, code: i32) -> String {
    let mut command = tokio::process::Command::from(command);
    let running = tokio::time::timeout(DEADLINE, command.kill_on_drop(true).output());
    let output = running.await.expect("the command ends").unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{command:?}: {text}");
    text
}

/// Starts a server with a new log. Dropping the result kills it.
fn spawn(mut command: Command, log: &Path) -> tokio::process::Child {
    command.stdout(Stdio::null()).stderr(fs::File::create(log).unwrap());
    tokio::process::Command::from(command).kill_on_drop(true).spawn().unwrap()
}

async fn await_log(log: &Path, text: &str) {
    until(&format!("the log has {text:?}"), async || output(log).contains(text).then_some(())).await
}

/// Writes the files of a relay with its data in `data`, and returns its configuration and address.
fn relay_config(directory: &Path, store: &str, data: &Path) -> (PathBuf, String) {
    let (file, secret) = (directory.join("relay.toml"), directory.join("shop.secret"));
    let (listen, closed) = (format!("127.0.0.1:{}", free_port()), free_port());
    fs::write(&secret, format!("whsec_{}", "A".repeat(32))).unwrap();
    let mut text = format!("[relay]\nstore = ['{store}']\ndata_dir = {data:?}\n");
    text += &format!("listen = '{listen}'\n");
    for mode in ["changes", "stock"] {
        text += &format!(
            "[[relay.receivers]]\nname = '{mode}'\nmode = '{mode}'\nsecret_file = {secret:?}\n\
             url = 'http://127.0.0.1:{closed}/'\n"
        );
    }
    fs::write(&file, text).unwrap();
    (file, listen)
}
