//! A file system with the data of all members, which fills up and gets space again while they run.
//!
//! Members have equal disks, so all of them fill up at the same time. The file system is in memory,
//! in the mount namespace of this process. Setting its size fills it without writing.

use std::{
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

use crate::mount_namespace;

/// The size while there is space. Only stored data occupies memory.
const BYTES: u64 = 4 << 30;
/// The timeout for filling the file system, because nodes write to it at the same time.
const FILL_TIMEOUT: Duration = Duration::from_secs(5);
/// The source of the mount. With it, `mount` does not add the options of the first mount when it
/// changes the size, which a user namespace refuses.
const SOURCE: &str = "pygmy-chaos";

/// The file system. Dropping it unmounts it.
#[derive(Debug)]
pub struct Disk {
    path: PathBuf,
}

impl Disk {
    /// Mounts it at a new directory.
    pub(super) fn mount(path: PathBuf) -> Result<Self> {
        ensure!(mount_namespace::is_private(), "a full disk needs a private mount namespace");
        std::fs::create_dir(&path).with_context(|| format!("cannot create {}", path.display()))?;
        let disk = Self { path };
        disk.run_mount(&format!("size={BYTES}"))?;
        Ok(disk)
    }

    /// The directory at which it is mounted.
    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Reduces the size to the space in use.
    pub fn fill(&self) -> Result<()> {
        let deadline = Instant::now() + FILL_TIMEOUT;
        loop {
            let space = rustix::fs::statvfs(&self.path).context("cannot read the disk's size")?;
            let used = (space.f_blocks - space.f_bfree) * space.f_frsize;
            match self.resize(used) {
                // Nodes may have written in the meantime.
                Err(error) if Instant::now() >= deadline => return Err(error),
                Err(_) => {}
                Ok(()) => return Ok(()),
            }
        }
    }

    /// Restores the original size.
    pub fn free(&self) -> Result<()> {
        self.resize(BYTES)
    }

    fn resize(&self, bytes: u64) -> Result<()> {
        self.run_mount(&format!("remount,size={bytes}"))
    }

    fn run_mount(&self, options: &str) -> Result<()> {
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", options, SOURCE]).arg(&self.path);
        let output = mount.output().context("cannot run mount")?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "mount -o {options}: {}", errors.trim());
        Ok(())
    }

    /// Copies the data to a new directory outside the namespace.
    pub(super) fn save(&self, to: &Path) -> Result<()> {
        copy(&self.path, to)
    }

    /// Unmounts it, also while files are open. The data is lost.
    pub(super) fn unmount(&self) {
        // After a failure, the mount ends with this process.
        let _ = Command::new("umount").arg("--lazy").arg(&self.path).output();
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        self.unmount();
    }
}

/// Copies a directory to a path that does not exist.
pub(super) fn copy(from: &Path, to: &Path) -> Result<()> {
    let output = Command::new("cp").arg("-a").args([from, to]).output().context("cannot run cp")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "cannot copy {}: {}", from.display(), errors.trim());
    Ok(())
}
