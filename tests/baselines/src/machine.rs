//! The machine on which the results were measured.

use std::{
    fs::{self, File},
    io::Write,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use rustix::fs::{fdatasync, statfs};
use serde::{Deserialize, Serialize};

/// The number of writes that measure the sync time of a disk.
const SYNCS: usize = 60;
const SYNCED_BYTES: usize = 4096;

/// A machine and the disk with the data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Machine {
    /// The model of the CPU.
    pub processor: String,
    /// The number of available CPUs.
    pub processors: usize,
    /// The size of the memory in bytes.
    pub memory_bytes: u64,
    /// The release of the kernel.
    pub kernel: String,
    /// The type of the file system.
    pub filesystem: String,
    /// The median time to write and sync 4 KiB, in microseconds.
    pub sync_us: u64,
}

impl Machine {
    /// Describes this machine and the disk of a directory.
    pub fn detect(directory: &Path) -> Result<Self> {
        let filesystem = filesystem(directory)?;
        if filesystem == "tmpfs" {
            bail!(
                "{} is in memory, where a sync costs no time; name a directory on a disk with \
                 --dir",
                directory.display()
            );
        }
        Ok(Self {
            processor: field("/proc/cpuinfo", "model name").unwrap_or_else(|| "unknown".into()),
            processors: std::thread::available_parallelism().map_or(1, Into::into),
            memory_bytes: field("/proc/meminfo", "MemTotal")
                .and_then(|text| text.trim_end_matches("kB").trim().parse::<u64>().ok())
                .map_or(0, |kilobytes| kilobytes * 1024),
            kernel: fs::read_to_string("/proc/sys/kernel/osrelease")
                .map_or_else(|_| "unknown".into(), |text| text.trim().to_owned()),
            filesystem,
            sync_us: u64::try_from(sync_time(directory)?.as_micros())?,
        })
    }
}

/// The time of all CPUs since the boot of the machine, in ticks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ticks {
    all: u64,
    /// The steal time: this virtual machine waited for CPUs that ran other ones.
    steal: u64,
}

impl Ticks {
    /// The ticks until now. `None` if the system does not report them.
    pub fn now() -> Option<Self> {
        Self::parse(&fs::read_to_string("/proc/stat").ok()?)
    }

    /// Parses the first line of proc_stat(5): user, nice, system, idle, iowait, irq, softirq,
    /// steal, and two fields that user and nice already include.
    fn parse(text: &str) -> Option<Self> {
        let line = text.lines().next()?.strip_prefix("cpu ")?;
        let ticks: Vec<u64> =
            line.split_whitespace().take(8).map(str::parse).collect::<Result<_, _>>().ok()?;
        Some(Self { all: ticks.iter().sum(), steal: *ticks.get(7)? })
    }

    /// The share of steal time since `earlier`.
    pub fn steal_share(self, earlier: Self) -> Option<f64> {
        let all = self.all.checked_sub(earlier.all).filter(|all| *all > 0)?;
        Some(self.steal.saturating_sub(earlier.steal) as f64 / all as f64)
    }
}

/// Reads a field from a file with lines of the form `name: value`.
fn field(file: &str, name: &str) -> Option<String> {
    let text = fs::read_to_string(file).ok()?;
    let (_, value) = text
        .lines()
        .filter_map(|line| line.split_once(':'))
        .find(|(found, _)| found.trim() == name)?;
    Some(value.trim().to_owned())
}

fn filesystem(directory: &Path) -> Result<String> {
    let kind = statfs(directory)
        .with_context(|| format!("cannot read the file system of {}", directory.display()))?
        .f_type;
    Ok(match kind as u64 & 0xffff_ffff {
        0xef53 => "ext4".into(),
        0x5846_5342 => "xfs".into(),
        0x9123_683e => "btrfs".into(),
        0x2fc1_2fc1 => "zfs".into(),
        0x794c_7630 => "overlayfs".into(),
        0x0102_1994 | 0x8584_58f6 => "tmpfs".into(),
        other => format!("{other:#x}"),
    })
}

fn sync_time(directory: &Path) -> Result<Duration> {
    let path = directory.join("sync");
    let mut file =
        File::create(&path).with_context(|| format!("cannot create {}", path.display()))?;
    let mut times = Vec::with_capacity(SYNCS);
    for _ in 0..SYNCS {
        let begun = Instant::now();
        file.write_all(&[7; SYNCED_BYTES])?;
        fdatasync(&file)?;
        times.push(begun.elapsed());
    }
    fs::remove_file(path)?;
    times.sort_unstable();
    Ok(times[SYNCS / 2])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steal_share_is_part_of_cpu_time() {
        let ticks = |text| Ticks::parse(text).unwrap();
        let before = ticks("cpu  100 0 50 800 10 0 5 35 7 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n");
        let after = ticks("cpu  140 0 80 810 10 0 5 55 9 0\n");
        assert_eq!(after.steal_share(before), Some(0.2));
        assert_eq!(after.steal_share(after), None);
        assert_eq!(Ticks::parse("cpu  100 0 50\n"), None, "old kernels report no steal time");
        assert!(Ticks::now().is_some());
    }
}
