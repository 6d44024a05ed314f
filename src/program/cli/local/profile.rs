//! The directory of a cluster on this machine.
//!
//! A profile is a directory below `config/`, with a file for each node and one for the facade. The
//! built-in profiles are written there when they are first used, and can then be edited.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use super::process::{FACADE, Process};
use crate::{
    cli::{CommandError, args::PROFILES, no},
    partial_file::cannot,
};

/// The sample items, below the directory.
pub(super) const SAMPLE_ITEMS: &str = "config/catalog.csv";
pub(super) const DEMO_ITEMS: &str = "config/demo.csv";
/// Exists in a directory whose data is that of the demo. It is empty until all of that is booked.
const DEMO: &str = "run/.demo";
const DEFAULT_DIRECTORY: &str = "pygmy-cluster";
/// Exists in the default directory of the demo while that is the last cluster that was started.
const CHOSEN: &str = "chosen";

macro_rules! built_in {
    ($($path:literal),+) => {
        [$((concat!("config/", $path), include_str!(concat!("../../../../config/", $path)))),+]
    };
}

const BUILT_IN: [(&str, &str); 12] = built_in!(
    "catalog.csv",
    "demo.csv",
    "cluster/facade.toml",
    "cluster/node1.toml",
    "cluster/node2.toml",
    "cluster/node3.toml",
    "seed/facade.toml",
    "seed/catalog1.toml",
    "seed/catalog2.toml",
    "seed/catalog3.toml",
    "seed/order1.toml",
    "seed/order2.toml"
);

/// The working directory of all processes.
pub(super) struct Directory(pub(super) PathBuf);

impl Directory {
    /// The directory of the cluster that `up` has started last.
    pub(super) fn last_started() -> Self {
        let demo = Self::by_default(true);
        if demo.0.join(CHOSEN).exists() { demo } else { Self::by_default(false) }
    }

    pub(super) fn by_default(is_demo: bool) -> Self {
        let is_here =
            PROFILES.iter().any(|p| Path::new(&format!("config/{p}/{FACADE}.toml")).exists());
        Self(PathBuf::from(match (is_demo, is_here) {
            (false, true) => ".",
            (false, false) => DEFAULT_DIRECTORY,
            (true, true) => "run/demo",
            (true, false) => "pygmy-demo",
        }))
    }

    /// Decides what [`last_started`](Self::last_started) returns.
    pub(super) fn choose(is_demo: bool) -> Result<(), CommandError> {
        let path = Self::by_default(true).0.join(CHOSEN);
        let changed = match (is_demo, path.exists()) {
            (true, false) => fs::write(&path, ""),
            (false, true) => fs::remove_file(&path),
            (true, true) | (false, false) => Ok(()),
        };
        Ok(changed.map_err(|error| cannot("change", &path, &error))?)
    }

    pub(super) fn is_demo(&self) -> bool {
        self.0.join(DEMO).exists()
    }

    pub(super) fn is_demo_booked(&self) -> bool {
        fs::metadata(self.0.join(DEMO)).is_ok_and(|marker| marker.len() > 0)
    }

    /// From now on, the data is the user's to change.
    pub(super) fn note_demo_booked(&self) -> Result<(), CommandError> {
        let path = self.0.join(DEMO);
        Ok(fs::write(&path, "booked\n").map_err(|error| cannot("write", &path, &error))?)
    }

    /// Notes whose the data is, while there is none. Refuses the demo if it is another store's.
    pub(super) fn dedicate(&self, is_demo: bool) -> Result<(), CommandError> {
        let (path, has_data) = (self.0.join(DEMO), self.all()?.iter().any(Process::has_data));
        let changed = match (is_demo, path.exists(), has_data) {
            (true, false, true) => {
                return Err(no(format!(
                    "{} has the data of another store, so the demo was not started; name an empty \
                     --dir",
                    self.shown()
                )));
            }
            (true, _, false) => fs::write(&path, ""),
            (false, true, false) => fs::remove_file(&path),
            _ => Ok(()),
        };
        Ok(changed.map_err(|error| cannot("change", &path, &error))?)
    }

    /// Its absolute path, for messages.
    pub(super) fn shown(&self) -> String {
        std::path::absolute(&self.0).as_ref().unwrap_or(&self.0).display().to_string()
    }

    /// Creates the directory, and keeps other commands out while the returned file is open.
    pub(super) fn lock(&self) -> Result<File, CommandError> {
        let path = self.0.join("run/.lock");
        let file = fs::create_dir_all(self.0.join("run")).and_then(|()| File::create(&path));
        let file = file.map_err(|error| cannot("create", &path, &error))?;
        file.try_lock().map_err(|_| {
            no(format!("another command uses {}; wait until it ends", self.0.display()))
        })?;
        Ok(file)
    }

    /// Writes a built-in file or directory, unless it exists.
    pub(super) fn provide(&self, part: &str) -> Result<PathBuf, CommandError> {
        let provided = self.0.join(part);
        if !provided.exists() {
            for (name, text) in BUILT_IN.iter().filter(|(name, _)| name.starts_with(part)) {
                let path = self.0.join(name);
                let parent = path.parent().map_or(Ok(()), fs::create_dir_all);
                let written = parent.and_then(|()| fs::write(&path, text));
                written.map_err(|error| cannot("write", &path, &error))?;
            }
        }
        Ok(provided)
    }

    /// The processes of a profile, the facade last.
    pub(super) fn processes(&self, profile: &'static str) -> Result<Vec<Process>, CommandError> {
        let path = self.0.join("config").join(profile);
        let files: Vec<_> = match fs::read_dir(&path).and_then(Iterator::collect) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            files => files.map_err(|error| cannot("list", &path, &error))?,
        };
        let name = |file: &fs::DirEntry| {
            Some(file.file_name().to_str()?.strip_suffix(".toml")?.to_owned())
        };
        let is_node = |name: &String| name != FACADE && !name.is_empty() && !name.starts_with('.');
        let mut names: Vec<_> = files.iter().filter_map(name).filter(is_node).collect();
        names.sort();
        names.push(FACADE.to_owned());
        Ok(names.into_iter().map(|name| Process { root: self.0.clone(), profile, name }).collect())
    }

    /// The processes of all profiles.
    pub(super) fn all(&self) -> Result<Vec<Process>, CommandError> {
        let all: Result<Vec<_>, _> = PROFILES.iter().map(|name| self.processes(name)).collect();
        Ok(all?.concat())
    }

    /// A running process: the facade, or else a node.
    pub(super) fn running(&self) -> Result<Option<Process>, CommandError> {
        Ok(self.all()?.into_iter().rfind(Process::is_running))
    }

    /// The process of a name, preferably in the running profile.
    pub(super) fn find(&self, name: &str) -> Result<Process, CommandError> {
        let (all, running) = (self.all()?, self.running()?.map(|process| process.profile));
        let named = all.iter().filter(|process| process.name == name);
        named.min_by_key(|process| Some(process.profile) != running).cloned().ok_or_else(|| {
            let names: Vec<_> = all.iter().map(|process| process.name.as_str()).collect();
            no(match names.is_empty() {
                true => format!("{} has no cluster; name another --dir", self.0.display()),
                false => format!("unknown process {name:?}; the names are: {}", names.join(" ")),
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_profiles_are_complete_and_keep_edits() {
        let temporary = tempfile::tempdir().unwrap();
        let directory = Directory(temporary.path().to_owned());
        let edited = directory.provide("config/cluster").unwrap().join("node1.toml");
        fs::write(&edited, "edited").unwrap();
        for profile in PROFILES {
            directory.provide(&format!("config/{profile}")).unwrap();
        }
        assert_eq!(fs::read_to_string(edited).unwrap(), "edited");
        let names =
            |of: Directory| of.all().unwrap().into_iter().map(|p| p.name).collect::<Vec<_>>();
        assert_eq!(names(directory), names(Directory(env!("CARGO_MANIFEST_DIR").into())));
    }
}
