//! Facts about another process: from `/proc` on Linux, from `ps` and `lsof` on other systems.

#[cfg(target_os = "linux")]
pub(super) use procfs::{has_arguments, is_alive, working_directory};
#[cfg(not(target_os = "linux"))]
pub(super) use tools::{has_arguments, is_alive, working_directory};

#[cfg(target_os = "linux")]
mod procfs {
    use std::{fs, path::PathBuf};

    use rustix::process::Pid;

    /// Whether its command line ends with these arguments.
    pub(crate) fn has_arguments(pid: Pid, arguments: &[String]) -> bool {
        fs::read_to_string(format!("/proc/{pid}/cmdline"))
            .is_ok_and(|line| line.ends_with(&format!("\0{}\0", arguments.join("\0"))))
    }

    pub(crate) fn working_directory(pid: Pid) -> Option<PathBuf> {
        fs::read_link(format!("/proc/{pid}/cwd")).ok()
    }

    /// Whether one of its threads is no zombie. The last one closes the listeners and releases the
    /// lock of the data directory, after the command line has disappeared.
    pub(crate) fn is_alive(pid: Pid) -> bool {
        // A listing of the threads can end early while they exit, but their number is exact.
        fs::read_to_string(format!("/proc/{pid}/status")).is_ok_and(|status| has_thread(&status))
    }

    fn has_thread(status: &str) -> bool {
        !(status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"))
    }

    #[test]
    fn zombie_lives_while_it_has_further_threads() {
        let status = |state, threads| format!("Name:\tp\nState:\t{state}\nThreads:\t{threads}\n");
        let cases = [("S", 1), ("Z", 12), ("Z", 2), ("Z", 1)];
        assert_eq!(cases.map(|(a, b)| has_thread(&status(a, b))), [true, true, true, false]);
    }
}

#[cfg(any(test, not(target_os = "linux")))]
mod tools {
    use std::{path::PathBuf, process::Command};

    use rustix::process::Pid;

    /// Whether its command line ends with these arguments.
    pub(crate) fn has_arguments(pid: Pid, arguments: &[String]) -> bool {
        report("ps", &["-ww", "-o", "args="], pid)
            .is_some_and(|line| line.ends_with(&format!(" {}", arguments.join(" "))))
    }

    pub(crate) fn working_directory(pid: Pid) -> Option<PathBuf> {
        // Each line is a field. That of the path begins with `n`.
        let fields = report("lsof", &["-a", "-d", "cwd", "-Fn"], pid)?;
        fields.lines().find_map(|field| field.strip_prefix('n')).map(PathBuf::from)
    }

    /// Whether it exists and is no zombie.
    pub(crate) fn is_alive(pid: Pid) -> bool {
        report("ps", &["-o", "stat="], pid).is_some_and(|state| !state.starts_with('Z'))
    }

    /// The output of a program about a process. `None` if the process or the program is missing.
    fn report(program: &str, options: &[&str], pid: Pid) -> Option<String> {
        let output = Command::new(program).args(options).args(["-p", &pid.to_string()]).output();
        let text = String::from_utf8(output.ok()?.stdout).ok()?;
        Some(text.trim().to_owned()).filter(|text| !text.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io::Read,
        process::{Command, Stdio},
    };

    use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

    use super::*;

    /// On Linux it compares both sources.
    #[test]
    fn sources_describe_running_and_ended_process() {
        if let Some(tool) =
            ["ps", "lsof"].iter().find(|t| Command::new(t).arg("-h").output().is_err())
        {
            pygmy_harness::skipped::report(
                "the table of processes",
                format_args!("{tool} is missing"),
            );
            return;
        }
        let dir = tempfile::Builder::new().prefix("with space").tempdir().unwrap();
        let arguments = ["-c", "echo; read line", "name", "config/node1.toml"].map(String::from);
        let mut child = Command::new("sh")
            .args(&arguments)
            .current_dir(&dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let pid = Pid::from_child(&child);
        let matches = |end: &[String]| [has_arguments(pid, end), tools::has_arguments(pid, end)];
        let alive = || [is_alive(pid), tools::is_alive(pid)];

        assert_eq!(matches(&arguments[2..]), [true; 2]);
        assert_eq!(matches(&["node1.toml".to_owned()]), [false; 2]);
        let directory = dir.path().canonicalize().ok();
        assert_eq!(working_directory(pid), directory);
        assert_eq!(tools::working_directory(pid), directory);
        assert_eq!(alive(), [true; 2]);

        // The end of its input ends it. It stays a zombie until `wait`.
        drop(child.stdin.take());
        waitid(WaitId::Pid(pid), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT).unwrap();
        assert_eq!((alive(), matches(&arguments[2..])), ([false; 2], [false; 2]));
        child.wait().unwrap();
        assert_eq!((alive(), tools::working_directory(pid)), ([false; 2], None));
    }
}
