//! Replaces functions of the C library in started processes, by `LD_PRELOAD`.
//!
//! The sources are in `preload/`, one file for each mechanism. An environment variable enables
//! each. This works only with a dynamically linked program.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
    time::Duration,
};

use super::clock::Clock;

const SOURCES: [&str; 3] = ["clock.c", "dns.c", "ports.c"];

/// The replaced functions of one process. Empty by default.
#[derive(Debug, Clone, Default)]
pub(crate) struct Preload(BTreeMap<&'static str, OsString>);

impl Preload {
    /// Reads the wall clock from `clock`.
    pub(crate) fn set_clock(&mut self, clock: &Clock) {
        self.0.insert("TEST_CLOCK", clock.path().into());
    }

    /// Redirects connections to 127.0.0.1. Each pair has the requested port and the port in use.
    pub(crate) fn set_ports(&mut self, pairs: &[(u16, u16)]) {
        let pairs: Vec<_> = pairs.iter().map(|(from, to)| format!("{from}={to}")).collect();
        self.0.insert("TEST_PORTS", pairs.join(",").into());
    }

    /// Resolves each name in the domain `test` to 127.0.0.1, after this time.
    pub(crate) fn set_lookup_time(&mut self, time: Duration) {
        self.0.insert("TEST_DNS_MS", time.as_millis().to_string().into());
    }

    /// Sets another variable of the environment.
    pub(crate) fn set_variable(&mut self, name: &'static str, value: &str) {
        self.0.insert(name, value.into());
    }

    /// The environment of the process.
    pub(crate) fn variables(&self) -> BTreeMap<&'static str, OsString> {
        let mut variables = self.0.clone();
        if !variables.is_empty() {
            variables.insert("LD_PRELOAD", library().into());
        }
        variables
    }
}

/// The compiled library. The first call of each test program compiles it.
fn library() -> &'static Path {
    static LIBRARY: OnceLock<PathBuf> = OnceLock::new();
    LIBRARY.get_or_init(|| {
        let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harness/preload");
        let library = Path::new(env!("CARGO_TARGET_TMPDIR")).join("preload.so");
        // The library is replaced, not overwritten, because another test program may be using it.
        let new = library.with_extension(std::process::id().to_string());
        let output = Command::new("cc")
            .args(["-shared", "-fPIC", "-O1", "-Wall", "-Wextra", "-o"])
            .arg(&new)
            .args(SOURCES.map(|source| sources.join(source)))
            .arg("-ldl")
            .output()
            .expect("a C compiler named cc is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        std::fs::rename(new, &library).unwrap();
        library
    })
}
