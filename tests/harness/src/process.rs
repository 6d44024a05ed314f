//! A process of the program `pygmy`. Dropping its value kills it.

use std::{
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Output},
};

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, kill_process, prlimit};

use crate::{DEADLINE, launch, preload::Preload, until};

/// Enables an injected bug in a build with `--features sabotage`, to prove that a test detects it.
/// The program inherits no other `PYGMY_*` variable.
const SABOTAGE: &str = "PYGMY_SABOTAGE";

/// Completes a command of the program.
fn with<S: AsRef<OsStr>>(
    mut command: Command,
    args: impl IntoIterator<Item = S>,
    preload: &Preload,
) -> Command {
    // No certificate authorities of the system, as in an empty container.
    command.args(args).env("SSL_CERT_FILE", "/dev/null").env_remove("SSL_CERT_DIR");
    command.envs(std::env::var_os(SABOTAGE).map(|bug| (SABOTAGE, bug))).envs(preload.variables());
    command
}

/// Runs a subcommand and waits for its end.
pub async fn pygmy(args: &[&str]) -> Output {
    pygmy_with(args, &Preload::default()).await
}

/// Runs a subcommand with functions of the C library replaced.
pub async fn pygmy_with(args: &[&str], preload: &Preload) -> Output {
    let command = with(launch::command(&launch::program()), args, preload);
    let mut command = tokio::process::Command::from(command);
    let running = command.kill_on_drop(true).output();
    let output = tokio::time::timeout(DEADLINE, running).await;
    output.unwrap_or_else(|_| panic!("timed out after {DEADLINE:?}: pygmy {args:?}")).unwrap()
}

/// Runs a subcommand that must succeed, and returns its standard output.
pub async fn pygmy_ok(args: &[&str]) -> String {
    successful(args, pygmy(args).await)
}

/// The standard output of a subcommand, if it has succeeded. For a poll that may meet an election.
pub fn if_successful(output: Output) -> Option<String> {
    output.status.success().then(|| String::from_utf8(output.stdout).unwrap())
}

/// The standard output of a subcommand that must have succeeded.
pub fn successful(args: &[&str], output: Output) -> String {
    assert_eq!(output.status.code(), Some(0), "pygmy {args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// A running server. Dropping this value kills it and keeps its log.
#[derive(Debug)]
pub struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts the program and appends its output to a log.
    pub fn start<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>, log: &Path) -> Self {
        Self::start_with(args, log, &Preload::default())
    }

    /// Starts the program with functions of the C library replaced.
    pub fn start_with<S: AsRef<OsStr>>(
        args: impl IntoIterator<Item = S>,
        log: &Path,
        preload: &Preload,
    ) -> Self {
        Self::start_program(None, args, log, preload)
    }

    /// Starts the program with limits for the shell's `ulimit`, such as `-n 128`.
    pub fn start_limited<S: AsRef<OsStr>>(
        limits: &str,
        args: impl IntoIterator<Item = S>,
        log: &Path,
    ) -> Self {
        Self::start_program(Some(limits), args, log, &Preload::default())
    }

    fn start_program<S: AsRef<OsStr>>(
        limits: Option<&str>,
        args: impl IntoIterator<Item = S>,
        log: &Path,
        preload: &Preload,
    ) -> Self {
        let command = launch::server(&launch::program(), limits, log).unwrap();
        Self { child: with(command, args, preload).spawn().unwrap(), log: log.to_owned() }
    }

    fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.child.id().cast_signed()).expect("a process has an id");
        // The child is not reaped yet, so the id still belongs to it.
        kill_process(pid, signal).unwrap();
    }

    /// Sends SIGKILL and waits for the end.
    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sets the soft limit on open files of the running process.
    pub fn limit_files(&self, count: u64) {
        let pid = Pid::from_raw(self.child.id().cast_signed());
        let limit = prlimit(pid, Resource::Nofile, getrlimit(Resource::Nofile)).unwrap();
        let limit = Rlimit { current: Some(count), maximum: limit.maximum };
        prlimit(pid, Resource::Nofile, limit).unwrap();
    }

    /// The file descriptors of the process that refer to this path.
    pub fn files_at(&self, path: &str) -> Vec<u64> {
        let entries = fs::read_dir(format!("/proc/{}/fd", self.child.id())).unwrap().flatten();
        let found =
            entries.filter(|file| fs::read_link(file.path()).is_ok_and(|to| to == Path::new(path)));
        found.map(|file| file.file_name().to_str().unwrap().parse().unwrap()).collect()
    }

    /// Sends SIGHUP.
    pub fn hang_up(&self) {
        self.signal(Signal::HUP);
    }

    /// Sends SIGTERM.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    /// Sends SIGSTOP. The connections stay open.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
    }

    /// Sends SIGCONT.
    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    /// Sends SIGTERM and waits for the end.
    pub async fn stop(mut self) -> ExitStatus {
        self.terminate();
        self.wait().await
    }

    /// Waits until the process ends by itself.
    pub async fn wait(&mut self) -> ExitStatus {
        until("the process ends", async || self.child.try_wait().unwrap()).await
    }

    /// The exit status if the process has ended.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if std::thread::panicking() && self.log.is_file() {
            eprintln!("--- {}\n{}", self.log.display(), launch::log_tail(&self.log));
        }
        // Both fail if the process has ended, which is fine.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// What a process has written to a file so far, which may end within a character.
pub fn output(file: &Path) -> String {
    String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned()
}
