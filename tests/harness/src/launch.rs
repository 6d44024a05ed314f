//! The commands that start the program, and the logs of its servers.

use std::{
    ffi::OsString,
    fs::{File, OpenOptions},
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context, Result};

/// A program that has the kernel kill a process when its parent ends.
const SETPRIV: &str = "/usr/bin/setpriv";
/// Bytes of a log that are shown after a failure.
const LOG_TAIL_BYTES: u64 = 4_000;

/// The program `pygmy` that cargo has built for the running integration test.
pub fn program() -> PathBuf {
    // The variable is missing if the test is not started by cargo.
    std::env::var_os("CARGO_BIN_EXE_pygmy").map_or_else(|| built("pygmy"), PathBuf::from)
}

/// A file that cargo has built with the running test, by its path within `target/PROFILE`.
pub fn built(path: &str) -> PathBuf {
    let test = std::env::current_exe().unwrap();
    let found = test.ancestors().map(|above| above.join(path)).find(|file| file.is_file());
    found.unwrap_or_else(|| panic!("{path} is not built; run `cargo test --workspace --no-run`"))
}

/// A command without input, and without the time zone and the `PYGMY_*` variables of this process,
/// which would change the test.
pub fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null()).env("TZ", "UTC");
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("PYGMY_") {
            command.env_remove(name);
        }
    }
    command
}

/// The [`command`] of a server, whose output is appended to a log. `limits` are options of the
/// shell's `ulimit`, such as `-n 128`.
///
/// With `setpriv` installed, the kernel kills the server when the thread that started it ends.
pub fn server(program: &Path, limits: Option<&str>, log: &Path) -> Result<Command> {
    let output = OpenOptions::new().create(true).append(true).open(log);
    let output = output.with_context(|| format!("cannot open {}", log.display()))?;
    let mut words: Vec<OsString> = Vec::new();
    if Path::new(SETPRIV).exists() {
        words.extend([SETPRIV, "--pdeathsig", "KILL", "--"].map(OsString::from));
    }
    if let Some(limits) = limits {
        let script = format!("ulimit {limits} && exec \"$0\" \"$@\"");
        words.extend(["/bin/sh", "-c", script.as_str()].map(OsString::from));
    }
    words.push(program.into());
    let mut command = command(Path::new(&words[0]));
    command.args(&words[1..]).stdout(output.try_clone()?).stderr(output);
    Ok(command)
}

/// The end of a log.
pub fn log_tail(log: &Path) -> String {
    let tail = || -> io::Result<String> {
        let mut log = File::open(log)?;
        let length = log.metadata()?.len();
        log.seek(SeekFrom::Start(length.saturating_sub(LOG_TAIL_BYTES)))?;
        let mut tail = Vec::new();
        // A device may be endless.
        log.take(LOG_TAIL_BYTES).read_to_end(&mut tail)?;
        Ok(String::from_utf8_lossy(&tail).into_owned())
    };
    tail().unwrap_or_else(|error| format!("(no log: {error})"))
}
