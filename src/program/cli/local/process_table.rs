//! Facts about another process, from `/proc`.

use std::{fs, path::PathBuf};

use rustix::process::Pid;

/// Whether the command line of the process ends with these arguments.
pub(super) fn has_arguments(pid: Pid, arguments: &[String]) -> bool {
    fs::read_to_string(format!("/proc/{pid}/cmdline"))
        .is_ok_and(|line| line.ends_with(&format!("\0{}\0", arguments.join("\0"))))
}

pub(super) fn working_directory(pid: Pid) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{pid}/cwd")).ok()
}

/// Whether a thread of the process is no zombie. The last thread closes the listeners and releases
/// the lock of the data directory, after the command line has disappeared.
pub(super) fn is_alive(pid: Pid) -> bool {
    // A listing of the threads can end early while they exit, but their number is exact.
    fs::read_to_string(format!("/proc/{pid}/status")).is_ok_and(|status| has_thread(&status))
}

fn has_thread(status: &str) -> bool {
    !(status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"))
}

#[cfg(test)]
mod tests {
    use std::{
        io::Read,
        process::{Command, Stdio},
    };

    use rustix::process::{WaitId, WaitIdOptions, waitid};

    use super::*;

    #[test]
    fn zombie_lives_while_it_has_further_threads() {
        let status = |state, threads| format!("Name:\tp\nState:\t{state}\nThreads:\t{threads}\n");
        let cases = [("S", 1), ("Z", 12), ("Z", 2), ("Z", 1)];
        assert_eq!(cases.map(|(a, b)| has_thread(&status(a, b))), [true, true, true, false]);
    }

    #[test]
    fn table_describes_running_and_ended_process() {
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

        assert!(has_arguments(pid, &arguments[2..]));
        assert!(!has_arguments(pid, &["node1.toml".to_owned()]));
        assert_eq!(working_directory(pid), dir.path().canonicalize().ok());
        assert!(is_alive(pid));

        // The end of its input ends it. It stays a zombie until `wait`.
        drop(child.stdin.take());
        waitid(WaitId::Pid(pid), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT).unwrap();
        assert!(!is_alive(pid));
        assert!(!has_arguments(pid, &arguments[2..]));
        child.wait().unwrap();
        assert!(!is_alive(pid));
        assert_eq!(working_directory(pid), None);
    }
}
