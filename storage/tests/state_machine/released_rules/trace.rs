//! Finds the first command at which two versions differ.
//!
//! If `PYGMY_RULES_TRACE` names a directory, each run writes a file there, with a hash for each of
//! its commands. If that file exists already, the run compares its hashes with the file instead.
//! So run the test first at the last commit at which it passes, and then at the one that fails.

use std::{env, fs, path::PathBuf};

use pygmy_storage::{
    disk::codec,
    model::{Applied, Proposal},
};

pub(super) struct Trace {
    path: PathBuf,
    /// The lines that the other version has written.
    expected: Option<Vec<String>>,
    lines: Vec<String>,
}

impl Trace {
    pub(super) fn of_run(name: &str) -> Option<Self> {
        let directory = PathBuf::from(env::var_os("PYGMY_RULES_TRACE")?);
        fs::create_dir_all(&directory).unwrap();
        let path = directory.join(name);
        let read = || fs::read_to_string(&path).unwrap().lines().map(str::to_owned).collect();
        let expected = path.exists().then(read);
        Some(Self { path, expected, lines: Vec::new() })
    }

    pub(super) fn add(&mut self, proposal: &Proposal, applied: &Applied, state_hash: u128) {
        let line = format!("{:032x}", codec::hash128(0, &codec::encode(&(applied, state_hash))));
        let position = self.lines.len();
        assert!(
            self.expected.as_ref().is_none_or(|expected| expected.get(position) == Some(&line)),
            "line {} of {} differs\n{proposal:#?}\n{applied:#?}",
            position + 1,
            self.path.display(),
        );
        self.lines.push(line);
    }

    pub(super) fn finish(self) {
        if self.expected.is_none() {
            fs::write(self.path, self.lines.join("\n")).unwrap();
        }
    }
}
