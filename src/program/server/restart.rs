//! Restarts a node in place: after a graceful stop, the process executes its command line again.
//!
//! The pid stays, so a service manager sees no exit. The program is looked up again, so a newly
//! installed version starts.

use pygmy_storage::disk::Level;
use std::{
    ffi::OsString,
    os::unix::process::CommandExt,
    pin::pin,
    process::{Command, Stdio},
    sync::{
        LazyLock, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::Context;
use futures_util::future::BoxFuture;
use tokio::{
    signal::unix::{SignalKind, signal},
    sync::watch,
};

const CHECK_TIMEOUT: Duration = Duration::from_secs(7);
/// Precedes the program's highest feature level, at the end of the output of `serve --check`.
pub(crate) const HIGHEST_LEVEL: &str = "highest feature level: ";

/// The arguments that start the node again.
static ARGUMENTS: OnceLock<Vec<OsString>> = OnceLock::new();
static IS_STOPPING: AtomicBool = AtomicBool::new(false);
static IS_REQUESTED: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);

/// Runs the server of `pygmy serve`. Does not return if it has stopped for a restart.
pub(crate) async fn supervise(
    arguments: Vec<OsString>,
    server: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    ARGUMENTS.get_or_init(|| arguments);
    let mut server = pin!(server);
    tokio::select! {
        biased;
        // The server has installed its signal handlers before this, so it misses no signal.
        () = requested() => {}
        ended = &mut server => return ended,
    }
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        // A signal turns the restart into a stop.
        biased;
        _ = terminate.recv() => return server.await,
        _ = interrupt.recv() => return server.await,
        ended = &mut server => ended?,
    }
    Err(command().exec()).context("cannot start the program again")
}

/// Refuses later restarts, because the process is stopping.
pub(crate) fn forbid() {
    IS_STOPPING.store(true, Ordering::Relaxed);
}

/// Waits until a restart is requested.
pub(crate) async fn requested() {
    // The sender is never dropped.
    drop(IS_REQUESTED.subscribe().wait_for(|is_requested| *is_requested).await);
}

/// Lets the installed program check the configuration, while this one still serves. `level` is the
/// feature level of the data.
pub(super) fn prepare(level: Level) -> BoxFuture<'static, Result<fn(), String>> {
    Box::pin(async move {
        let mut check = tokio::process::Command::from(command());
        let program = check.as_std().get_program().display().to_string();
        let output = check.arg("--check").stdin(Stdio::null()).kill_on_drop(true).output();
        let output = tokio::time::timeout(CHECK_TIMEOUT, output).await;
        let output = output.unwrap_or_else(|elapsed| Err(elapsed.into()));
        let output = output.map_err(|error| format!("cannot run {program}: {error}"))?;
        let error = String::from_utf8_lossy(&output.stderr);
        if !output.status.success() {
            return Err(format!("{} ({})", error.trim(), output.status));
        }
        check_level(&String::from_utf8_lossy(&output.stdout), level)?;
        Ok(begin as fn())
    })
}

/// Refuses a program that cannot open data of this level, by the output of its `--check`.
fn check_level(output: &str, level: Level) -> Result<(), String> {
    let named = output.split_once(HIGHEST_LEVEL).and_then(|(_, rest)| rest.trim().parse().ok());
    // Version 0.7.0 names no level.
    let highest = named.map_or(Level::SERVED, Level::new);
    if highest < level {
        return Err(format!(
            "the cluster has feature level {level}, and the installed program knows at most level \
             {highest}; install the newer version again"
        ));
    }
    Ok(())
}

fn begin() {
    if !IS_STOPPING.load(Ordering::Relaxed) {
        IS_REQUESTED.send_replace(true);
    }
}

fn command() -> Command {
    let mut command = Command::new(std::env::args_os().next().unwrap_or_default());
    command.args(ARGUMENTS.get().into_iter().flatten());
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn program_below_level_of_data_is_refused() {
        let released = "the configuration of node node1 is valid\n";
        let present = format!("{released}{HIGHEST_LEVEL}{}\n", Level::LATEST);
        assert_eq!(check_level(released, Level::SERVED), Ok(()));
        assert_eq!(check_level(&present, Level::LATEST), Ok(()));
        let refusal = check_level(released, Level::LATEST).unwrap_err();
        assert!(refusal.contains("at most level 16"), "{refusal}");
    }
}
