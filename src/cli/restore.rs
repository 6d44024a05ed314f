//! `pygmy restore`: creates the data directory of a node from a backup.

use std::{io::Read, sync::Arc};

use pygmy_raft::{
    environment::{Environment, Tokio},
    restore::{AHEAD_MS, Phase, RestoreError, Restored},
};
use pygmy_rest::time;
use pygmy_storage::{
    Error,
    ids::LogTimeMs,
    volume::{DirVolume, Volume},
};
use serde::Serialize;

use super::{CommandError, CommandOutput, Exit, args::Restore, backup, no, serve};
use crate::config::NodeConfig;

/// Approximate progress in bytes between two calls while the state is loaded.
const STEP_BYTES: u64 = 1 << 20;

/// The date of this version, in milliseconds since the Unix epoch. A test compares it with the
/// changelog.
const RELEASED_MS: LogTimeMs = 1_797_984_000_000;
/// A clock is wrong if it is earlier than [`RELEASED_MS`] by more than this, because the date
/// begins earlier in some time zones than in UTC.
const TIME_ZONES_MS: LogTimeMs = 24 * 3_600_000;

/// The result for `--json`.
#[derive(Debug, Serialize)]
struct Report {
    node: String,
    data_dir: String,
    cluster_id: String,
    index: u64,
    orders: u64,
    items: u64,
    /// The log time of the restored store.
    log_time: String,
    /// The log time of the backup, if it was corrected.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrected_from: Option<String>,
}

pub(super) async fn restore(args: Restore) -> Result<CommandOutput, CommandError> {
    let mut serve_with = match &args.own.config {
        Some(file) => format!("pygmy serve --config {}", file.display()),
        None => "pygmy serve --single".to_owned(),
    };
    if let Some(data) = &args.own.data {
        serve_with += &format!(" --data {}", data.display());
    }
    let is_single = args.own.single;
    let config = serve::node_config(args.own, serve::sources(&args.set))?;
    let (node, data_dir) = (config.node.name.clone(), config.node.data_dir.display().to_string());
    // First, so that a wrong file name leads to this error only.
    backup::open(&args.file).map_err(|error| {
        CommandError::usage(format!("cannot read {}: {error}", args.file.display()))
    })?;
    let now_ms = Tokio::clock_ms();
    if args.correct_times {
        check_clock(now_ms)?;
    }
    // Without a correction, every time is allowed.
    let latest_ms = if args.correct_times { now_ms } else { LogTimeMs::MAX };
    let (json, work) = (args.json, move || create(&config, &args.file, latest_ms));
    let restored = tokio::task::spawn_blocking(work).await;
    let Restored { cluster, index, orders, items, log_time_ms, corrected_all } = restored
        .map_err(|error| no(format!("the restore was aborted: {error}; run it again")))?
        .map_err(|error| no(error.to_string()))?;
    let cluster_id = cluster.to_string();
    let is_ahead = !args.correct_times && log_time_ms > now_ms.saturating_add(AHEAD_MS);
    let note = if is_ahead {
        Some(format!(
            "The log time is {}, but the clock of this machine shows {}. If the clock is correct, \
             empty the data directory and repeat the restore with --correct-times.",
            time(log_time_ms),
            time(now_ms)
        ))
    } else {
        corrected_all.then(|| {
            format!(
                "All times in the backup were later than the clock of this machine, {}, and were \
                 replaced by it. If the clock is wrong, set it, empty the data directory and \
                 repeat the restore.",
                time(now_ms)
            )
        })
    };
    if json {
        let log_time = time(log_time_ms.min(latest_ms));
        let corrected_from = (log_time_ms > latest_ms).then(|| time(log_time_ms));
        let report =
            Report { node, data_dir, cluster_id, index, orders, items, log_time, corrected_from };
        return Ok(CommandOutput { note, ..CommandOutput::json(&report, Exit::Ok) });
    }
    let corrected = match args.correct_times {
        true if log_time_ms > now_ms => format!(
            "\nThe log time was {}. It and all later times are now {}, the time of this machine.",
            time(log_time_ms),
            time(now_ms)
        ),
        true => format!("\nNo time is later than {}, the time of this machine.", time(now_ms)),
        false => String::new(),
    };
    let mut text = format!(
        "{data_dir} now belongs to {node}, the only member of the new cluster {cluster_id}: index \
         {index}, {orders} orders, {items} items{corrected}\nWrites after {} are \
         not in this backup.\nNext: {serve_with}",
        time(log_time_ms.min(latest_ms))
    );
    if !is_single {
        text += "\nThen start each other member with an empty directory: \
                 pygmy serve --config FILE --join";
    }
    Ok(CommandOutput { note, ..CommandOutput::ok(text) })
}

/// Refuses to correct times by a clock that is certainly wrong.
fn check_clock(now_ms: LogTimeMs) -> Result<(), CommandError> {
    match now_ms < RELEASED_MS - TIME_ZONES_MS {
        false => Ok(()),
        true => Err(no(format!(
            "cannot correct times: the clock of this machine shows {}, which is earlier than the \
             release of this program; set the clock and repeat the restore. Nothing was changed",
            time(now_ms)
        ))),
    }
}

/// Creates the data directory. Replaces times later than `latest_ms` by it.
fn create(
    config: &NodeConfig,
    file: &std::path::Path,
    latest_ms: LogTimeMs,
) -> Result<Restored, RestoreError> {
    let root = &config.node.data_dir;
    if let Some(found) = DirVolume::foreign_entry(root)? {
        return Err(RestoreError::NotEmpty { location: root.display().to_string(), found });
    }
    let reading = |error| Error::io(format!("reading {}", file.display()), error);
    let (_, bytes) = backup::open(file).map_err(reading)?;
    let directory = Arc::new(DirVolume::open(root, config.storage.cache_mb << 20)?);
    let volume: Arc<dyn Volume> = directory.clone();
    let bar = backup::bar(bytes);
    let mut open = || {
        bar.set_position(0);
        let (opened, _) = backup::open(file).map_err(reading)?;
        Ok(Box::new(backup::with_progress(opened, &bar)) as Box<dyn Read>)
    };
    let mut at = None;
    let mut progress = |phase| {
        if at.replace(phase) != Some(phase) {
            bar.set_message(match phase {
                Phase::Checking => "checking",
                Phase::Copying => "copying",
                Phase::Loading => "loading",
            });
            bar.set_position(0);
        } else if phase == Phase::Loading {
            // The written size differs from the size of the backup, so this is an estimate.
            bar.set_position((bar.position() + STEP_BYTES).min(bytes));
        }
    };
    let row = config.member();
    let restored = pygmy_raft::production::restore(
        &volume,
        (row.id, row.into()),
        latest_ms,
        &mut open,
        &mut progress,
    );
    bar.finish_and_clear();
    if restored.is_err() {
        directory.remove_if_unused();
    }
    restored
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_before_release_corrects_no_times() {
        let changelog = include_str!("../../CHANGELOG.md");
        let released =
            changelog.lines().find_map(|line| line.strip_prefix("## [")?.split(" - ").nth(1));
        assert!(time(RELEASED_MS).starts_with(released.unwrap()), "RELEASED_MS: {released:?}");

        check_clock(Tokio::clock_ms()).unwrap();
        let refused = check_clock(0).unwrap_err();
        assert!(refused.message.contains("1970-01-01"), "{}", refused.message);
    }
}
