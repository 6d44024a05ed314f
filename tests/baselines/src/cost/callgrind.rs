//! Runs servers under callgrind, and reads their instructions and system calls.

use std::{fs, path::Path};

use anyhow::{Context, Result};

use super::preload::{LIBRARY, Preload};
use crate::process;

/// What a server did between [`begin`] and [`end`].
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Totals {
    pub(super) instructions: u64,
    pub(super) system_calls: u64,
}

/// The arguments of env(1) that precede the program.
pub(super) fn command(preload: &Preload) -> Vec<String> {
    // Valgrind counts the C library's `rep movsb` once for each byte.
    let copies = "GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX512F,-AVX512VL,-AVX2,-AVX,-ERMS,-FSRM";
    let valgrind = "valgrind --tool=callgrind --instr-atstart=no --collect-systime=yes \
                    --compress-strings=no";
    let file = format!("--callgrind-out-file={}", preload.path("%p.profile"));
    [copies].into_iter().chain(valgrind.split(' ')).map(str::to_owned).chain([file]).collect()
}

/// Starts to count the server with this process id.
pub(super) async fn begin(id: u32) -> Result<()> {
    control(id, "instrumentation on").await?;
    control(id, "zero").await
}

/// Reads the counts of a server, and copies its profile to `copy`.
pub(super) async fn end(preload: &Preload, id: u32, copy: &Path) -> Result<Totals> {
    control(id, "dump").await?;
    let profile = fs::read_to_string(preload.path(&format!("{id}.profile.1")))?;
    fs::write(copy, &profile).with_context(|| format!("cannot write {}", copy.display()))?;
    Ok(sum(&profile))
}

async fn control(id: u32, command: &str) -> Result<()> {
    let args = [format!("--pid={id}"), command.to_owned()];
    process::run(Path::new("vgdb"), &args, None).await.map(drop)
}

/// Sums a profile, without the preloaded library. A read of the clock is a system call
/// only under valgrind, and does not count as one.
fn sum(profile: &str) -> Totals {
    let mut totals = Totals::default();
    let (mut is_wrapper, mut is_clock) = (false, false);
    let mut lines = profile.lines();
    while let Some(line) = lines.next() {
        match line.split_once('=') {
            Some(("ob", object)) => is_wrapper = object.ends_with(LIBRARY),
            Some(("fn", function)) => is_clock = function.contains("clock_gettime"),
            // The next line repeats the cost of the called function.
            Some(("calls", _)) => drop(lines.next()),
            None if !is_wrapper && !line.starts_with(char::is_alphabetic) => {
                let mut costs = line.split(' ').skip(1).map_while(|cost| cost.parse::<u64>().ok());
                totals.instructions += costs.next().unwrap_or(0);
                totals.system_calls += costs.next().filter(|_| !is_clock).unwrap_or(0);
            }
            _ => {}
        }
    }
    totals
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sum_skips_callees_wrappers_and_clock_reads() {
        let profile = "# callgrind format\nevents: Ir sysCount sysTime\nsummary: 1127 12\n\n\
                       ob=/pygmy\nfn=main\n0 100\ncfn=write\ncalls=2 0\n0 20 2 9\n\
                       ob=/pygmy-cost.so\nfn=mi_malloc_aligned\n0 1000\n\
                       ob=/libc.so.6\nfn=write\n0 20 2 9\nfn=clock_gettime@@GLIBC\n0 7 10\n\
                       totals: 1127 12\n";
        assert_eq!(sum(profile), Totals { instructions: 127, system_calls: 2 });
    }
}
