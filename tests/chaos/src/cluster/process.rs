//! The process of a node or a facade: started, signalled, and killed at the latest when dropped.

use std::{
    cell::{Cell, RefCell},
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    process::ExitStatus,
    time::Duration,
};

use anyhow::{Context, Result};
use pygmy_harness::launch::{log_tail, server};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};

/// The timeout for the exit of a process, after a signal or by itself.
const EXIT_TIMEOUT: Duration = Duration::from_secs(15);

/// The intended state of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// Running.
    Up,
    /// Stopped by SIGSTOP.
    Paused,
    /// Not started yet, killed, or told to exit.
    Down,
}

/// How to start a node or a facade.
#[derive(Debug, Clone)]
pub struct Launch {
    /// The program.
    pub program: PathBuf,
    /// The subcommand: `serve` or `facade`.
    pub command: &'static str,
    /// The configuration file.
    pub config: PathBuf,
    /// The file to which the output is appended.
    pub log: PathBuf,
    /// Added to the environment.
    pub environment: Vec<(OsString, OsString)>,
    /// The limit on open files, if it is lower than that of this process.
    pub open_files_max: Option<u32>,
}

/// The process of a node or a facade, across restarts.
#[derive(Debug)]
pub struct NodeProcess {
    launch: RefCell<Launch>,
    child: RefCell<Option<Child>>,
    condition: Cell<Condition>,
}

impl NodeProcess {
    /// A process that is not started yet.
    pub fn new(launch: Launch) -> Self {
        let launch = RefCell::new(launch);
        Self { launch, child: RefCell::new(None), condition: Cell::new(Condition::Down) }
    }

    /// Another process of the same program, not started yet.
    pub(super) fn copy(&self, config: PathBuf, log: PathBuf) -> Self {
        Self::new(Launch { config, log, ..self.launch.borrow().clone() })
    }

    /// Sets the program and its environment for later starts.
    pub fn set_program(&self, program: &Path, environment: &[(OsString, OsString)]) {
        let mut launch = self.launch.borrow_mut();
        launch.program = program.to_owned();
        launch.environment = environment.to_vec();
    }

    /// The intended state.
    pub fn condition(&self) -> Condition {
        self.condition.get()
    }

    /// The process id while there is a process.
    pub fn pid(&self) -> Option<u32> {
        self.child.borrow().as_ref().and_then(Child::id)
    }

    /// Starts the process unless it runs. Its process group is its own, so that Ctrl-C in the
    /// terminal does not reach it.
    ///
    /// Dropping the process kills it. If `setpriv` is installed, the kernel also kills it when this
    /// program is killed.
    pub fn start(&self) -> Result<()> {
        self.start_with(&[])
    }

    /// [`Self::start`] with more arguments.
    pub fn start_with(&self, more: &[&str]) -> Result<()> {
        if self.child.borrow().is_some() {
            return Ok(());
        }
        let launch = self.launch.borrow();
        let limits = launch.open_files_max.map(|count| format!("-n {count}"));
        let mut command = Command::from(server(&launch.program, limits.as_deref(), &launch.log)?);
        command.arg(launch.command).arg("--config").arg(&launch.config).args(more);
        command.envs(launch.environment.iter().map(|(name, value)| (name, value)));
        command.process_group(0).kill_on_drop(true);
        let child = command
            .spawn()
            .with_context(|| format!("cannot start {}", launch.program.display()))?;
        *self.child.borrow_mut() = Some(child);
        self.condition.set(Condition::Up);
        Ok(())
    }

    /// Sends SIGKILL. [`Self::exited`] waits for the exit.
    pub fn kill(&self) {
        self.signal(Signal::KILL);
        self.condition.set(Condition::Down);
    }

    /// Sends SIGTERM, for a graceful shutdown. [`Self::exited`] waits for the exit.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
        self.condition.set(Condition::Down);
    }

    /// Declares that the process must exit by itself. [`Self::exited`] waits for that.
    pub fn expect_exit(&self) {
        self.condition.set(Condition::Down);
    }

    /// Sends SIGSTOP. The connections of the process stay open.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
        self.condition.set(Condition::Paused);
    }

    /// Sends SIGCONT.
    pub fn resume(&self) {
        self.signal(Signal::CONT);
        self.condition.set(Condition::Up);
    }

    /// Waits for the exit of a process that was signalled or must exit by itself. Returns its exit
    /// status, or `None` if there was no process.
    ///
    /// # Errors
    ///
    /// The process did not exit in time. It was killed.
    pub async fn exited(&self) -> Result<Option<ExitStatus>> {
        let Some(mut child) = self.child.borrow_mut().take() else { return Ok(None) };
        if let Ok(status) = tokio::time::timeout(EXIT_TIMEOUT, child.wait()).await {
            return status.map(Some).context("cannot wait for the exit of a process");
        }
        child.kill().await.context("cannot kill a process")?;
        anyhow::bail!("did not exit within {} s", EXIT_TIMEOUT.as_secs())
    }

    /// The exit status of a process that exited although its intended state is to run. Returns it
    /// until [`Self::unexpected_exit`] has returned it.
    pub(super) fn exit_status(&self) -> Option<ExitStatus> {
        if self.condition.get() == Condition::Down {
            return None;
        }
        self.child.borrow_mut().as_mut()?.try_wait().ok().flatten()
    }

    /// The exit status of a process that exited although its intended state is to run. Returns it
    /// once, and the process counts as stopped from then on.
    pub fn unexpected_exit(&self) -> Option<ExitStatus> {
        let status = self.exit_status()?;
        self.child.borrow_mut().take();
        self.condition.set(Condition::Down);
        Some(status)
    }

    /// The end of the log.
    pub fn log_tail(&self) -> String {
        log_tail(&self.launch.borrow().log)
    }

    /// The resident memory of the process in bytes.
    pub fn memory_bytes(&self) -> Option<u64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.pid()?)).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
        Some(line.trim().trim_end_matches("kB").trim().parse::<u64>().ok()? * 1024)
    }

    /// Whether the process has loaded a library of this name. `None` if the system does not say.
    pub(super) fn has_loaded(&self, library: &str) -> Option<bool> {
        let maps = fs::read_to_string(format!("/proc/{}/maps", self.pid()?)).ok()?;
        Some(maps.contains(library))
    }

    fn signal(&self, signal: Signal) {
        let pid = self.pid().and_then(|pid| Pid::from_raw(pid.cast_signed()));
        if let Some(pid) = pid {
            // The id is still that of the child, which is not reaped yet. An error means that the
            // child has exited.
            let _ = kill_process(pid, signal);
        }
    }
}
