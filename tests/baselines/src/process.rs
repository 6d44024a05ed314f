//! Starts and stops processes of other programs. They end with this program.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};

/// For the shutdown of a process. Afterwards it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// For each step of a start, such as copying a store of ten million orders.
pub(crate) const START_TIMEOUT: Duration = Duration::from_secs(900);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The error for an ended process contains this many lines from the end of its log.
const LOG_LINES: usize = 15;
const SETPRIV: &str = "/usr/bin/setpriv";

/// A running process. Dropping it kills it.
#[derive(Debug)]
pub(crate) struct Process {
    name: String,
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts a program and writes its output to a log. With `setpriv` installed, the kernel kills
    /// it when this process ends.
    pub(crate) fn start(
        name: &str,
        program: &Path,
        args: &[String],
        user: Option<&User>,
        log: &Path,
    ) -> Result<Self> {
        let output =
            File::create(log).with_context(|| format!("cannot create {}", log.display()))?;
        let mut command = command(program, args, user);
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        // Only this process gets the SIGINT of the terminal. It then stops the others.
        command.process_group(0).kill_on_drop(true);
        let child =
            command.spawn().with_context(|| format!("cannot start {}", program.display()))?;
        Ok(Self { name: name.to_owned(), child, log: log.to_owned() })
    }

    /// Fails if the process has ended.
    pub(crate) fn check(&mut self) -> Result<()> {
        match self.child.try_wait()? {
            None => Ok(()),
            Some(status) => {
                let log = fs::read_to_string(&self.log).unwrap_or_default();
                let lines: Vec<_> = log.lines().collect();
                let tail = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n    ");
                bail!("{} ended by itself ({status}). The end of its log:\n    {tail}", self.name)
            }
        }
    }

    /// The id, unless the process has ended.
    pub(crate) fn id(&self) -> Option<u32> {
        self.child.id()
    }

    /// Waits until `find` has a result. It gets the log. `what` completes "the process ...".
    pub(crate) async fn until<T>(
        &mut self,
        what: &str,
        find: impl AsyncFn(&str) -> Option<T>,
    ) -> Result<T> {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            self.check()?;
            if let Some(found) = find(&fs::read_to_string(&self.log).unwrap_or_default()).await {
                return Ok(found);
            }
            if Instant::now() > deadline {
                bail!("waited {START_TIMEOUT:?} in vain until {} {what}", self.name);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Sends a signal and waits for the end. Kills the process after `STOP_TIMEOUT`.
    pub(crate) async fn stop(mut self, signal: Signal) -> Result<()> {
        let id = self.child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        if let Some(id) = id {
            // The child is not reaped yet, so the id still belongs to it. An error means that it
            // has already ended.
            let _ = kill_process(id, signal);
        }
        if tokio::time::timeout(STOP_TIMEOUT, self.child.wait()).await.is_err() {
            self.child.kill().await.with_context(|| format!("cannot kill {}", self.name))?;
        }
        Ok(())
    }
}

/// Runs a program that must succeed, and returns its output.
pub(crate) async fn run(
    program: &Path,
    args: &[String],
    user: Option<&User>,
) -> Result<std::process::Output> {
    let mut command = command(program, args, user);
    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await;
    let output = output.with_context(|| format!("cannot start {}", program.display()))?;
    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr);
        bail!("{} failed ({}): {}", program.display(), output.status, error.trim());
    }
    Ok(output)
}

fn command(program: &Path, args: &[String], user: Option<&User>) -> Command {
    let mut command = if Path::new(SETPRIV).exists() {
        let mut command = Command::new(SETPRIV);
        if let Some(User { id, group, .. }) = user {
            command.arg(format!("--reuid={id}")).arg(format!("--regid={group}"));
            command.arg("--clear-groups");
        }
        command.args(["--pdeathsig", "KILL", "--"]).arg(program);
        command
    } else {
        let mut command = Command::new(program);
        if let Some(User { id, group, .. }) = user {
            command.uid(*id).gid(*group);
        }
        command
    };
    command.args(args).current_dir("/");
    if user.is_some() {
        // libpq looks for certificates there, and fails if it may not.
        command.env_remove("HOME");
    }
    // Settings in the environment of the caller must not change the results.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if ["PYGMY_", "ETCD_", "PG"].iter().any(|prefix| text.starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command
}

/// A user account of this machine.
#[derive(Debug, Clone)]
pub(crate) struct User {
    pub(crate) id: u32,
    pub(crate) group: u32,
}

impl User {
    /// Finds an account by its name.
    #[cfg(feature = "baselines")]
    pub(crate) fn named(name: &str) -> Option<Self> {
        let accounts = fs::read_to_string("/etc/passwd").ok()?;
        let fields: Vec<_> = accounts
            .lines()
            .map(|line| line.split(':').collect::<Vec<_>>())
            .find(|fields| fields.first() == Some(&name))?;
        Some(Self { id: fields.get(2)?.parse().ok()?, group: fields.get(3)?.parse().ok()? })
    }
}

/// Whether this process runs as root.
#[cfg(feature = "baselines")]
pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Finds a program in the `PATH`.
#[cfg(feature = "baselines")]
pub(crate) fn find(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|dir| dir.join(name)).find(|file| file.is_file())
}
