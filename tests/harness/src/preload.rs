//! Replaces functions of the C library in started processes, by `LD_PRELOAD`.
//!
//! The sources are in `preload/`, one file for each mechanism. An environment variable enables
//! each. This works only with a dynamically linked program.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    fs::{self, File},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::OnceLock,
    time::Duration,
};

use anyhow::{Context, Result, ensure};

use crate::launch;

const SOURCES: [(&str, &str); 5] = [
    ("clock.c", include_str!("../preload/clock.c")),
    ("dns.c", include_str!("../preload/dns.c")),
    ("ports.c", include_str!("../preload/ports.c")),
    ("sector.c", include_str!("../preload/sector.c")),
    ("sync.c", include_str!("../preload/sync.c")),
];
/// The name of the compiled library.
pub const LIBRARY: &str = "pygmy-preload.so";

/// The replaced functions of one process. Empty by default.
#[derive(Debug, Clone, Default)]
pub struct Preload(BTreeMap<&'static str, OsString>);

impl Preload {
    /// Reads the wall clock with the offset in this file.
    pub fn set_clock(&mut self, offset: &Path) {
        self.0.insert("TEST_CLOCK", offset.into());
    }

    /// Redirects connections to 127.0.0.1. Each pair has the requested port and the port in use.
    pub fn set_ports(&mut self, pairs: &[(u16, u16)]) {
        let pairs: Vec<_> = pairs.iter().map(|(from, to)| format!("{from}={to}")).collect();
        self.0.insert("TEST_PORTS", pairs.join(",").into());
    }

    /// Resolves each name in the domain `test` to 127.0.0.1, after this time.
    pub fn set_lookup_time(&mut self, time: Duration) {
        self.0.insert("TEST_DNS_MS", time.as_millis().to_string().into());
    }

    /// Sets another variable of the environment.
    pub fn set_variable(&mut self, name: &'static str, value: &str) {
        self.0.insert(name, value.into());
    }

    /// The environment of the process.
    pub fn variables(&self) -> BTreeMap<&'static str, OsString> {
        let mut variables = self.0.clone();
        if !variables.is_empty() {
            variables.insert("LD_PRELOAD", library().into());
        }
        variables
    }
}

/// The library beside the program. The first call of each test program compiles it.
fn library() -> &'static Path {
    static COMPILED: OnceLock<PathBuf> = OnceLock::new();
    COMPILED.get_or_init(|| {
        let library = launch::program().with_file_name(LIBRARY);
        // The library is replaced, not overwritten, because another test program may be using it.
        let directory = tempfile::tempdir_in(library.parent().unwrap()).unwrap();
        fs::rename(compile(directory.path()).unwrap(), &library).unwrap();
        library
    })
}

/// Whether this machine has a C compiler for the library.
pub fn can_compile() -> bool {
    let mut compiler = Command::new("cc");
    let version = compiler.arg("--version").stdin(Stdio::null()).output();
    version.is_ok_and(|output| output.status.success())
}

/// Compiles the library in a directory and returns its path.
pub fn compile(directory: &Path) -> Result<PathBuf> {
    let library = directory.join(LIBRARY);
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O1", "-Wall", "-Wextra", "-o"]).arg(&library);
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

/// Integers in a file that a process maps, so that changes take effect while it runs.
#[derive(Debug)]
pub struct Values {
    pub path: PathBuf,
    file: File,
}

impl Values {
    /// Creates a file with this number of zeros.
    pub fn new(path: PathBuf, count: usize) -> Result<Self> {
        let created = File::options().write(true).create_new(true).open(&path);
        let file = created.with_context(|| format!("cannot create {}", path.display()))?;
        let values = Self { path, file };
        (0..count).try_for_each(|place| values.set(place, 0))?;
        Ok(values)
    }

    pub fn set(&self, place: usize, value: i64) -> Result<()> {
        let offset = (place * size_of::<i64>()) as u64;
        let written = self.file.write_all_at(&value.to_ne_bytes(), offset);
        written.with_context(|| format!("cannot write {}", self.path.display()))
    }
}
