//! The library that the counted servers preload: `slow_clock.c` and `allocations.c`.

use std::{
    fs::{self, File},
    io::Write,
    path::Path,
};

use anyhow::{Context, Result};
use rustix::time::{ClockId, clock_gettime};
use tempfile::TempDir;

use crate::process;

pub(super) const LIBRARY: &str = "pygmy-cost.so";
const SOURCES: [(&str, &str); 2] = [
    ("allocations.c", include_str!("allocations.c")),
    ("slow_clock.c", include_str!("slow_clock.c")),
];
const SLOW_SINCE: &str = "slow-since";

/// A directory with the library, and with the files that it maps.
pub(super) struct Preload(TempDir);

impl Preload {
    pub(super) async fn compile() -> Result<Self> {
        let this = Self(tempfile::tempdir()?);
        fs::write(this.path(SLOW_SINCE), [0; 8])?;
        let args = ["-shared", "-fPIC", "-O1", "-o", &this.path(LIBRARY)];
        let mut args = args.map(str::to_owned).to_vec();
        for (name, source) in SOURCES {
            fs::write(this.path(name), source)?;
            args.push(this.path(name));
        }
        args.push("-ldl".to_owned());
        let compiled = process::run(Path::new("cc"), &args, None).await;
        compiled.context("the count needs a C compiler, and valgrind with its headers")?;
        Ok(this)
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// The environment of a server.
    pub(super) fn variables(&self) -> [String; 2] {
        [format!("COST_DIRECTORY={}", self.path("")), format!("LD_PRELOAD={}", self.path(LIBRARY))]
    }

    /// Slows down the clocks of all servers.
    pub(super) fn slow_down(&self) -> Result<()> {
        let now = clock_gettime(ClockId::Monotonic);
        // A little ahead, so that no clock goes back.
        let since = now.tv_sec * 1_000_000_000 + now.tv_nsec + 50_000_000;
        let mut file = File::options().write(true).open(self.path(SLOW_SINCE))?;
        Ok(file.write_all(&since.to_ne_bytes())?)
    }

    /// The allocations of a server under valgrind so far, and their bytes.
    pub(super) fn allocations(&self, id: u32) -> Result<[u64; 2]> {
        let counts = fs::read(self.path(&format!("{id}.allocations")))?;
        Ok([0, 1].map(|place| u64::from_ne_bytes(counts.as_chunks().0[place])))
    }
}
