//! The CPU time of servers, from proc_pid_stat(5).

use std::{collections::BTreeMap, fs, time::Duration};

/// The unit of times in `/proc`, which is the same on all supported platforms.
const TICK: Duration = Duration::from_millis(10);

/// The ids of processes, by their names in the results.
pub(crate) type Servers = BTreeMap<String, u32>;

/// The CPU time of each server until now: user and system, with its child processes.
pub(crate) fn of(servers: &Servers) -> BTreeMap<String, Duration> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    // A process can end at any time. Its parent has its time then.
    let read = |id| Some((id, parse(&fs::read_to_string(format!("/proc/{id}/stat")).ok()?)?));
    let all: Vec<_> = ids.filter_map(read).collect();
    let time = |server: u32| {
        let family = all.iter().filter(|(id, (parent, _))| server == *id || server == *parent);
        family.map(|(_, (_, ticks))| TICK * *ticks).sum()
    };
    servers.iter().map(|(name, id)| (name.clone(), time(*id))).collect()
}

/// The parent of a process, and the ticks of the process and of its ended children.
fn parse(stat: &str) -> Option<(u32, u32)> {
    // The name before it can have any characters.
    let fields: Vec<_> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = fields.get(11..15)?.iter().map(|field| field.parse::<u32>().ok());
    Some((fields.get(1)?.parse().ok()?, ticks.sum::<Option<u32>>()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_includes_ended_children() {
        let stat = "7 (a) b) S 5 7 7 0 -1 4194304 100 0 0 0 20 3 400 1000 20 0 1 0";
        assert_eq!(parse(stat), Some((5, 1423)));
        assert_eq!(parse("7 (a) S 5"), None);
    }
}
