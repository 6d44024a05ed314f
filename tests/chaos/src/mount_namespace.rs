//! A private mount namespace for this process, in which it may mount file systems. They end with
//! it.

use std::{
    os::unix::process::CommandExt,
    process::{Command, Stdio},
};

/// Set in a process that has a private mount namespace.
const PRIVATE: &str = "PYGMY_CHAOS_MOUNTS";

/// Whether this process has a private mount namespace.
pub(crate) fn is_private() -> bool {
    std::env::var_os(PRIVATE).is_some()
}

/// Restarts this program with the same arguments in a private mount namespace. Returns `Ok` in the
/// restarted process. Users other than root also get a user namespace.
///
/// # Errors
///
/// The system does not allow it, for the returned reason.
pub fn enter() -> Result<(), String> {
    if is_private() {
        return Ok(());
    }
    let mut refusals = Vec::new();
    for user_namespace in [false, true] {
        // Some systems allow the namespace and then refuse the mount.
        let mut probe = unshare(user_namespace);
        probe.args(["mount", "-t", "tmpfs", "pygmy-chaos"]).arg(std::env::temp_dir());
        match probe.stdin(Stdio::null()).output() {
            Ok(output) if output.status.success() => {
                let program = std::env::current_exe().map_err(|error| error.to_string())?;
                let mut command = unshare(user_namespace);
                command.arg(program).args(std::env::args_os().skip(1)).env(PRIVATE, "1");
                // Returns only if it fails.
                return Err(format!("unshare: {}", command.exec()));
            }
            Ok(output) => refusals.push(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
            Err(error) => refusals.push(format!("unshare: {error}")),
        }
    }
    Err(refusals.join("; "))
}

/// The command that runs a program in a private mount namespace.
fn unshare(user_namespace: bool) -> Command {
    let mut command = Command::new("unshare");
    if user_namespace {
        command.args(["--user", "--map-root-user"]);
    }
    command.args(["--mount", "--propagation", "private", "--"]);
    command
}
