//! `pygmy restore`: creates the data directory of a node from a backup or an archive.
//!
//! A replay, and every change that the restore makes itself, happens in a scratch folder and yields
//! a plain backup. Only a complete backup reaches the data directory, so bad input changes nothing.

mod amend;
mod archive;
mod destination;
mod fault;
mod numbers;
mod report;

use std::{
    fs::{self, File},
    io::BufWriter,
    path::{self, Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use pygmy_base::task::spawn_blocking;
use pygmy_raft::{
    archive::{Position, Replay, Until},
    environment::{Environment, Tokio},
    restore::RestoreError,
};
use pygmy_rest::time;
use pygmy_storage::{
    disk::DirVolume,
    model::LogTimeMs,
    persist::snapshot::{self, Contents},
};

use self::{
    archive::Sequel,
    destination::Destination,
    numbers::LastNumbers,
    report::{FromArchive, Outcome, Point},
};
use super::{
    backup_source::{BackupFile, Source, as_damage, bar, identities, spinner},
    source_reads::{ReadError, Retries},
};
use crate::{
    api::MachineRole,
    backup::encoding::Identities,
    cli::{
        CommandError, CommandOutput, Exit,
        args::Restore,
        cluster::serve::{self, with_causes as message},
        no,
    },
    config::NodeConfig,
    machine::places::{Place, Service},
};

/// The data directory of a replay, in the scratch folder.
const STATE_DIR: &str = "state";
/// The page cache of a replay.
const CACHE_BYTES: u64 = 64 << 20;

/// The date of this version, in milliseconds since the Unix epoch. A test compares it with the
/// changelog.
const RELEASED_MS: LogTimeMs = 1_799_539_200_000;
/// A clock is wrong if it is earlier than [`RELEASED_MS`] by more than this, because the date
/// begins earlier in some time zones than in UTC.
const TIME_ZONES_MS: LogTimeMs = 24 * 3_600_000;

/// The checked arguments.
struct Job {
    config: NodeConfig,
    keys: Arc<Identities>,
    is_key_lost: bool,
    retries: Retries,
    until: Option<Until>,
    skip_orders: Option<u64>,
    is_single: bool,
    dry_run: bool,
    correct_times: bool,
    json: bool,
    now_ms: LogTimeMs,
    /// The service that runs the node.
    service: Option<Service>,
    /// The command that starts the node, unless `pygmy up` does that.
    serve_with: Option<String>,
}

/// `is_local`: whether the node is one of `pygmy up`.
pub(in crate::cli) async fn restore(
    args: Restore,
    is_local: bool,
) -> Result<CommandOutput, CommandError> {
    let Restore { file, own, skip_orders, dry_run, correct_times, json, .. } = args;
    let is_default = |data: &PathBuf| {
        path::absolute(data).is_ok_and(|data| data == Place::of_service(MachineRole::Member).data)
    };
    let service = own.config.as_deref().and_then(Service::of_node);
    let is_moved = args.set.iter().any(|(key, _)| key == "node.data_dir");
    let service = service.filter(|_| !is_moved && own.data.as_ref().is_none_or(is_default));
    let data = own.data.as_ref().map(|data| format!(" --data {}", data.display()));
    let serve_with = match (service, &own.config, data.unwrap_or_default()) {
        (Some(service), ..) => service.start_command(),
        (None, Some(file), data) => format!("pygmy serve --config {}{data}", file.display()),
        (None, None, data) => format!("pygmy serve --single{data}"),
    };
    let time_ms = args.time.map(|time| time.as_millisecond().try_into().unwrap_or(0));
    let job = Job {
        is_single: own.single,
        config: serve::node_config(own, serve::sources(&args.set))?,
        keys: identities(&args.identity)?,
        is_key_lost: args.lost_key,
        retries: Retries { seconds: args.timeout },
        until: time_ms.map(Until::Time).or(args.index.map(Until::Index)),
        now_ms: Tokio::clock_ms(),
        skip_orders,
        dry_run,
        correct_times,
        json,
        service,
        serve_with: (!is_local).then_some(serve_with),
    };
    // First, so that a wrong name leads to this error only.
    let source = Source::find(&file, job.retries).await?;
    if job.until.is_some() && matches!(source, Source::Backup(_)) {
        return Err(CommandError::usage(format!(
            "--time and --index need an archive, and {} is one backup; name the value of \
             archive_to, or leave out the flag",
            file.display()
        )));
    }
    if correct_times {
        check_clock(job.now_ms)?;
    }
    let work = move || job.run(source, &file).map(|outcome| outcome.output(&job));
    spawn_blocking(work)
        .await
        .map_err(|error| no(format!("the restore was aborted: {error}; run it again")))?
        .map_err(|error| CommandError {
            message: message(&error),
            exit: ReadError::exit(&error, Exit::No),
        })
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

impl Job {
    /// Later times are corrected to this one.
    fn latest_ms(&self) -> LogTimeMs {
        if self.correct_times { self.now_ms } else { LogTimeMs::MAX }
    }

    fn run(&self, source: Source, name: &Path) -> anyhow::Result<Outcome> {
        let prepare = |scratch: &Path| {
            self.prepare(source, scratch).map_err(|error| match error.downcast().map(as_damage) {
                Ok(error) if error.is_damage() => RestoreError::Damaged(error).into(),
                Ok(error) => failure(name, error.into()),
                Err(error) => failure(name, error),
            })
        };
        if self.dry_run {
            // The data directory may be in use.
            let scratch = tempfile::tempdir().context("cannot create a folder in TMPDIR")?;
            fs::set_permissions(&scratch, std::os::unix::fs::PermissionsExt::from_mode(0o700))?;
            return Ok(prepare(scratch.path())?.1);
        }
        let destination = Destination::open(&self.config, self.service.and_then(Service::owner))?;
        let (backup, outcome) = prepare(&destination.scratch())?;
        let restored = destination.restore(&self.config, &backup, self.latest_ms())?;
        Ok(Outcome { restored: Some(restored), ..outcome })
    }

    /// The backup that the node is created from.
    fn prepare(&self, source: Source, scratch: &Path) -> anyhow::Result<(BackupFile, Outcome)> {
        let (mut replay, sequel) = match source {
            Source::Folder(repository) => {
                let reader = archive::Reader::open(repository, self, scratch)?;
                reader.recover(self.until).map(|(replay, sequel)| (replay, Some(sequel)))?
            }
            Source::Backup(backup) => {
                let backup = backup.fetch(scratch, &self.keys)?;
                let contents = contents(&backup)?;
                let is_attached =
                    self.is_single && !amend::detachment(&contents.registry)?.is_empty();
                let has_links = !amend::unused_links(&contents.tokens).is_empty();
                if !is_attached && !has_links && self.skip_orders == Some(0) && !self.dry_run {
                    let outcome = Outcome { contents, restored: None, point: None, archive: None };
                    return Ok((backup, outcome));
                }
                (load(&backup, &scratch.join(STATE_DIR))?, None)
            }
        };
        let point = Some(Point {
            index: Position::of(replay.state()).index,
            state_hash: format!("{:032x}", replay.state().state_hash()),
            verified_index: replay.verified().index,
        });
        let archive = self.amend(&mut replay, sequel)?;
        let backup = BackupFile::new(scratch.join("replayed"), &self.keys);
        let progress = spinner().with_message("exporting");
        let exported =
            replay.export(&mut BufWriter::new(progress.wrap_write(File::create(&backup.path)?)));
        progress.finish_and_clear();
        drop((exported?, replay));
        // The node needs the space. After an error it goes with the scratch folder.
        let _ = fs::remove_dir_all(scratch.join(STATE_DIR));
        let outcome = Outcome { contents: contents(&backup)?, restored: None, point, archive };
        Ok((backup, outcome))
    }

    fn amend(
        &self,
        replay: &mut Replay,
        sequel: Option<Sequel>,
    ) -> anyhow::Result<Option<FromArchive>> {
        let is_archive = sequel.is_some();
        let Sequel { carried, end, unread, skipped_base } = sequel.unwrap_or_default();
        let repeated = amend::repeat(replay, carried)?;
        amend::revoke_unused_links(replay)?;
        let given = LastNumbers::at(Position::of(replay.state())).max(LastNumbers::at(end));
        amend::skip_numbers(replay, given.skipped(self.skip_orders, self.now_ms)?)?;
        if self.is_single {
            amend::detach(replay)?;
        }
        Ok(is_archive.then_some(FromArchive { end, repeated, unread, skipped_base }))
    }
}

fn failure(source: &Path, error: anyhow::Error) -> anyhow::Error {
    let (source, mut why) = (source.display(), message(&error));
    if let Some(ReadError::Failed(_)) = error.downcast_ref() {
        why += ". Remove the cause, and repeat the command";
    }
    error.context(format!("cannot restore {source}: {why}\nNothing was changed."))
}

fn contents(backup: &BackupFile) -> anyhow::Result<Contents> {
    Ok(snapshot::read_contents(&mut backup.open(&indicatif::ProgressBar::hidden())?)?)
}

/// Checks a backup, and loads it into a new directory.
fn load(backup: &BackupFile, directory: &Path) -> anyhow::Result<Replay> {
    let (volume, bar) = (DirVolume::open(directory, CACHE_BYTES)?, bar("loading"));
    Ok(Replay::open(Arc::new(volume), &mut backup.open(&bar)?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_before_release_corrects_no_times() {
        let changelog = include_str!("../../../../../CHANGELOG.md");
        let released =
            changelog.lines().find_map(|line| line.strip_prefix("## [")?.split(" - ").nth(1));
        assert!(time(RELEASED_MS).starts_with(released.unwrap()), "RELEASED_MS: {released:?}");

        check_clock(Tokio::clock_ms()).unwrap();
        let refused = check_clock(0).unwrap_err();
        assert!(refused.message.contains("1970-01-01"), "{}", refused.message);
    }
}
