//! Replaces functions of the C library in the nodes with `LD_PRELOAD`. A run sets the nodes' wall
//! clocks, delays or fails their syncs, and redirects their connections to [`Proxies`].
//!
//! The sources are in `tests/harness/preload`, each with the description of its environment
//! variable. `cc` compiles them when a cluster is created. This works for dynamically linked
//! programs and without root.
//!
//! [`Proxies`]: super::Proxies

use std::{
    ffi::OsString,
    fs::{self, File},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context, Result, ensure};

const SOURCES: [(&str, &str); 3] = [
    ("clock.c", include_str!("../../preload/clock.c")),
    ("ports.c", include_str!("../../preload/ports.c")),
    ("sync.c", include_str!("../../preload/sync.c")),
];
/// The name of the compiled library.
pub(super) const LIBRARY: &str = "pygmy-preload.so";
/// The error number of a failing disk.
const EIO: i64 = 5;

/// Whether this machine has a C compiler for the library.
pub(crate) fn can_compile() -> bool {
    let mut compiler = Command::new("cc");
    let version = compiler.arg("--version").stdin(Stdio::null()).output();
    version.is_ok_and(|output| output.status.success())
}

/// Compiles the library in a directory and returns its path.
pub(super) fn compile(directory: &Path) -> Result<PathBuf> {
    let library = directory.join(LIBRARY);
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O1", "-o"]).arg(&library);
    for (name, source) in SOURCES {
        let path = directory.join(name);
        fs::write(&path, source).with_context(|| format!("cannot write {}", path.display()))?;
        compiler.arg(path);
    }
    let output = compiler.arg("-ldl").output().context("cannot run the C compiler cc")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "cc cannot compile {}: {errors}", library.display());
    Ok(library)
}

/// The wall clock and the syncs of one node. Changes take effect immediately, also while the node
/// runs.
#[derive(Debug)]
pub struct Controls {
    clock: Values,
    sync: Values,
    environment: Vec<(OsString, OsString)>,
}

impl Controls {
    /// Creates the files with the values in the node's directory. `redirects` is the value of
    /// `TEST_PORTS`.
    pub(super) fn new(library: &Path, home: &Path, redirects: Option<String>) -> Result<Self> {
        let clock = Values::new(home.join("clock"), 1)?;
        let sync = Values::new(home.join("sync"), 2)?;
        let mut environment: Vec<(OsString, OsString)> = vec![
            ("LD_PRELOAD".into(), library.into()),
            ("TEST_CLOCK".into(), clock.path.clone().into()),
            ("TEST_SYNC".into(), sync.path.clone().into()),
        ];
        if let Some(redirects) = redirects {
            environment.push(("TEST_PORTS".into(), redirects.into()));
        }
        Ok(Self { clock, sync, environment })
    }

    /// The environment variables of the node.
    pub(super) fn environment(&self) -> &[(OsString, OsString)] {
        &self.environment
    }

    /// Sets the offset of the node's wall clock from the system's, in milliseconds.
    pub fn set_clock_offset(&self, offset_ms: i64) -> Result<()> {
        self.clock.set(0, offset_ms)
    }

    /// Delays each sync by this number of milliseconds.
    pub fn delay_syncs(&self, delay_ms: i64) -> Result<()> {
        self.sync.set(0, delay_ms)
    }

    /// Sets whether each sync fails.
    pub fn fail_syncs(&self, fail: bool) -> Result<()> {
        self.sync.set(1, if fail { EIO } else { 0 })
    }

    /// Corrects the clock and ends all faults of syncs.
    pub(super) fn reset(&self) -> Result<()> {
        self.set_clock_offset(0)?;
        self.delay_syncs(0)?;
        self.fail_syncs(false)
    }
}

/// Integers in a file that the node maps.
#[derive(Debug)]
struct Values {
    path: PathBuf,
    file: File,
}

impl Values {
    /// Creates a file with this number of zeros.
    fn new(path: PathBuf, count: usize) -> Result<Self> {
        let created = File::options().write(true).create_new(true).open(&path);
        let file = created.with_context(|| format!("cannot create {}", path.display()))?;
        let values = Self { path, file };
        (0..count).try_for_each(|place| values.set(place, 0))?;
        Ok(values)
    }

    fn set(&self, place: usize, value: i64) -> Result<()> {
        let offset = (place * size_of::<i64>()) as u64;
        let written = self.file.write_all_at(&value.to_ne_bytes(), offset);
        written.with_context(|| format!("cannot write {}", self.path.display()))
    }
}
