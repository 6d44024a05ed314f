//! A process of the program `pygmy`. Dropping its value kills it.

use std::{
    ffi::OsStr,
    fs::{self, OpenOptions},
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Output, Stdio},
};

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, kill_process, prlimit};

use super::{DEADLINE, preload::Preload, until};

const PROGRAM: &str = env!("CARGO_BIN_EXE_pygmy");
/// A failed test prints this much of the end of each log.
const LOG_BYTES_PRINTED: usize = 4_000;

/// Enables an injected bug in a build with `--features sabotage`, to prove that a test detects it.
/// The program inherits no other `PYGMY_*` variable.
const SABOTAGE: &str = "PYGMY_SABOTAGE";

/// A command without the `PYGMY_*` variables of this process, which would change the test.
fn command<S: AsRef<OsStr>>(program: &str, args: impl IntoIterator<Item = S>) -> Command {
    let mut command = Command::new(program);
    command.args(args).stdin(Stdio::null());
    // No certificate authorities of the system, as in an empty container.
    command.env("SSL_CERT_FILE", "/dev/null").env_remove("SSL_CERT_DIR");
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("PYGMY_") && name != SABOTAGE {
            command.env_remove(name);
        }
    }
    command
}

/// Runs a subcommand and waits for its end.
pub(crate) async fn pygmy(args: &[&str]) -> Output {
    pygmy_with(args, &Preload::default()).await
}

/// Runs a subcommand with functions of the C library replaced.
pub(crate) async fn pygmy_with(args: &[&str], preload: &Preload) -> Output {
    let mut command = tokio::process::Command::from(command(PROGRAM, args));
    let running = command.envs(preload.variables()).kill_on_drop(true).output();
    let output = tokio::time::timeout(DEADLINE, running).await;
    output.unwrap_or_else(|_| panic!("timed out after {DEADLINE:?}: pygmy {args:?}")).unwrap()
}

/// Runs a subcommand that must succeed, and returns its standard output.
pub(crate) async fn pygmy_ok(args: &[&str]) -> String {
    successful(args, pygmy(args).await)
}

/// The standard output of a subcommand that must have succeeded.
pub(crate) fn successful(args: &[&str], output: Output) -> String {
    assert_eq!(output.status.code(), Some(0), "pygmy {args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// A running server. Dropping this value kills it and keeps its log.
#[derive(Debug)]
pub(crate) struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts the program and appends its output to a log.
    ///
    /// With `setpriv` installed, the kernel kills the process when the thread that started it ends.
    pub(crate) fn start<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>, log: &Path) -> Self {
        Self::start_with(args, log, &Preload::default())
    }

    /// Starts the program with functions of the C library replaced.
    pub(crate) fn start_with<S: AsRef<OsStr>>(
        args: impl IntoIterator<Item = S>,
        log: &Path,
        preload: &Preload,
    ) -> Self {
        Self::start_program(&[PROGRAM], args, log, preload)
    }

    /// Starts the program with limits for the shell's `ulimit`, such as `-n 128`.
    pub(crate) fn start_limited<S: AsRef<OsStr>>(
        limits: &str,
        args: impl IntoIterator<Item = S>,
        log: &Path,
    ) -> Self {
        let script = format!("ulimit {limits} && exec \"$0\" \"$@\"");
        Self::start_program(&["/bin/sh", "-c", &script, PROGRAM], args, log, &Preload::default())
    }

    fn start_program<S: AsRef<OsStr>>(
        program: &[&str],
        args: impl IntoIterator<Item = S>,
        log: &Path,
        preload: &Preload,
    ) -> Self {
        let output = OpenOptions::new().create(true).append(true).open(log).unwrap();
        let setpriv = "/usr/bin/setpriv";
        let mut command = if Path::new(setpriv).exists() {
            let mut command = command(setpriv, ["--pdeathsig", "KILL", "--"]);
            command.args(program);
            command
        } else {
            command(program[0], &program[1..])
        };
        command.args(args).envs(preload.variables());
        command.stdout(output.try_clone().unwrap()).stderr(output);
        Self { child: command.spawn().unwrap(), log: log.to_owned() }
    }

    fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.child.id().cast_signed()).expect("a process has an id");
        // The child is not reaped yet, so the id still belongs to it.
        kill_process(pid, signal).unwrap();
    }

    /// Sends SIGKILL and waits for the end.
    pub(crate) fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sets the soft limit on open files of the running process.
    pub(crate) fn limit_files(&self, count: u64) {
        let pid = Pid::from_raw(self.child.id().cast_signed());
        let limit = prlimit(pid, Resource::Nofile, getrlimit(Resource::Nofile)).unwrap();
        let limit = Rlimit { current: Some(count), maximum: limit.maximum };
        prlimit(pid, Resource::Nofile, limit).unwrap();
    }

    /// The file descriptors of the process that refer to this path.
    pub(crate) fn files_at(&self, path: &str) -> Vec<u64> {
        let entries = fs::read_dir(format!("/proc/{}/fd", self.child.id())).unwrap().flatten();
        let found =
            entries.filter(|file| fs::read_link(file.path()).is_ok_and(|to| to == Path::new(path)));
        found.map(|file| file.file_name().to_str().unwrap().parse().unwrap()).collect()
    }

    /// Sends SIGHUP.
    pub(crate) fn hang_up(&self) {
        self.signal(Signal::HUP);
    }

    /// Sends SIGTERM.
    pub(crate) fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    /// Sends SIGSTOP. The connections stay open.
    pub(crate) fn pause(&self) {
        self.signal(Signal::STOP);
    }

    /// Sends SIGCONT.
    pub(crate) fn resume(&self) {
        self.signal(Signal::CONT);
    }

    /// Sends SIGTERM and waits for the end.
    pub(crate) async fn stop(mut self) -> ExitStatus {
        self.terminate();
        self.wait().await
    }

    /// Waits until the process ends by itself.
    pub(crate) async fn wait(&mut self) -> ExitStatus {
        until("the process ends", async || self.child.try_wait().unwrap()).await
    }

    /// The exit status if the process has ended.
    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // A device may be endless.
        if std::thread::panicking() && self.log.is_file() {
            let log = fs::read(&self.log).unwrap_or_default();
            let end = String::from_utf8_lossy(&log[log.len().saturating_sub(LOG_BYTES_PRINTED)..]);
            eprintln!("--- {}\n{end}", self.log.display());
        }
        // Both fail if the process has ended, which is fine.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
