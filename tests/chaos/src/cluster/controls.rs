//! Replaces functions of the C library in the nodes with `LD_PRELOAD`. A run sets the nodes' wall
//! clocks, delays or fails their syncs, and redirects their connections to [`Proxies`].
//!
//! [`Proxies`]: super::Proxies

use std::{ffi::OsString, path::Path};

use anyhow::Result;
use pygmy_harness::preload::Values;

/// The error number of a failing disk.
const EIO: i64 = 5;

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
        let clock = Values::new(home.join("clock"), 2)?;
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
