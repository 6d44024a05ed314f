//! The result of a restore, for people and for `--json`.

use pygmy_raft::{
    archive::Position,
    restore::{AHEAD_MS, Restored},
};
use pygmy_rest::{cluster_settings::ClusterSettings, registry, time};
use pygmy_storage::{model::LogTimeMs, persist::snapshot::Contents};
use serde::Serialize;

use super::{Job, amend::Repeated};
use crate::{
    cli::{CommandOutput, Exit, cluster::cluster_settings::shown_keys, text::printable::printable},
    ownership::Owner,
};

/// What a restore has done, or a dry run would do.
pub(super) struct Outcome {
    /// The new store.
    pub(super) contents: Contents,
    /// Missing in a dry run.
    pub(super) restored: Option<Restored>,
    /// The state before the restore's own changes, if it was loaded.
    pub(super) point: Option<Point>,
    pub(super) archive: Option<FromArchive>,
}

#[derive(Debug, Serialize)]
pub(super) struct Point {
    pub(super) index: u64,
    pub(super) state_hash: String,
    /// The hashes of the cluster were compared up to this index.
    pub(super) verified_index: u64,
}

pub(super) struct FromArchive {
    pub(super) end: Position,
    pub(super) repeated: Repeated,
    pub(super) unread: Vec<String>,
    pub(super) skipped_base: Option<String>,
}

/// The result for `--json`.
#[derive(Debug, Serialize)]
struct Report<'a> {
    node: &'a str,
    data_dir: String,
    /// Missing in a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster_id: Option<String>,
    index: u64,
    orders: u64,
    items: u64,
    /// The log time of the restored store.
    log_time: String,
    /// The log time of the backup, if it was corrected.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrected_from: Option<String>,
    next_order: u64,
    /// The names of the valid tokens.
    tokens: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    point: Option<&'a Point>,
    #[serde(skip_serializing_if = "Option::is_none")]
    repeated: Option<&'a Repeated>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    unread: &'a [String],
}

impl Outcome {
    pub(super) fn output(&self, job: &Job) -> CommandOutput {
        let (header, latest_ms) = (&self.contents.header, job.latest_ms());
        let mut tokens = self.contents.tokens.list();
        tokens.retain(|token| token.expires_ms.is_none_or(|end_ms| end_ms > job.now_ms));
        let report = Report {
            node: &job.config.node.name,
            data_dir: job.config.node.data_dir.display().to_string(),
            cluster_id: self.restored.as_ref().map(|restored| restored.cluster.to_string()),
            index: header.applied.unwrap_or(0),
            orders: header.orders,
            items: header.items,
            log_time: time(header.log_time_ms.min(latest_ms)),
            corrected_from: (header.log_time_ms > latest_ms).then(|| time(header.log_time_ms)),
            next_order: self.contents.next_order_number,
            tokens: tokens.iter().map(|token| token.name.as_str()).collect(),
            point: self.point.as_ref(),
            repeated: self.archive.as_ref().map(|archive| &archive.repeated),
            unread: self.archive.as_ref().map_or(&[], |archive| &archive.unread),
        };
        let mut notes = Vec::from_iter(self.clock_note(job, header.log_time_ms));
        let skipped = self.archive.as_ref().and_then(|archive| archive.skipped_base.as_ref());
        notes.extend(skipped.map(|why| format!("WARNING: {why}. An earlier base was used.")));
        if !report.unread.is_empty() {
            notes.push(format!(
                "WARNING: later parts of the archive are unreadable, so erased data and revoked \
                 tokens may be back. Repeat the erasures, revocations and changes of settings of \
                 these parts yourself.\n  {}",
                report.unread.join("\n  ")
            ));
        }
        let note = (!notes.is_empty()).then(|| notes.join("\n"));
        let exit = if report.unread.is_empty() { Exit::Ok } else { Exit::Unknown };
        if job.json {
            return CommandOutput { note, ..CommandOutput::json(&report, exit) };
        }
        let tokens = tokens.iter().map(|one| format!("{} ({})", one.name, one.scopes.join(", ")));
        let mut lines = self.summary(job, &report);
        lines.push(match printable(&tokens.collect::<Vec<_>>().join(", ")) {
            none if none.is_empty() => "Valid tokens: none.".to_owned(),
            all if self.archive.is_none() => format!(
                "Valid tokens: {all}. Tokens that were created later are missing. Revoke those \
                 again that you have revoked since the backup."
            ),
            all => format!("Valid tokens: {all}. Tokens that were created later are missing."),
        });
        lines.extend(self.settings(job));
        let next = job.serve_with.as_ref().filter(|_| self.restored.is_some());
        lines.extend(next.map(|command| format!("Next: {command}")));
        if next.is_some() && !job.is_single {
            let data = std::path::absolute(&job.config.node.data_dir).ok();
            let owner = data.filter(|_| job.service.is_none()).and_then(|d| Owner::foreign(&d));
            lines.extend(owner.map(|Owner { user, .. }| {
                format!(
                    "Run it as user id {user}, who owns the data, or start that user's service."
                )
            }));
            let join = match job.service {
                Some(_) => "First write `join = true` in [cluster] of its file,",
                None => "Add --join",
            };
            lines.push(format!(
                "On each other member, move only the data directory away, and start the member. \
                 {join} unless the cluster is from `pygmy cluster init`.\nWhen all are back, \
                 rotate the cluster secret to lock out lost machines, and start the facades."
            ));
        }
        CommandOutput { text: lines.join("\n"), note, exit }
    }

    fn summary(&self, job: &Job, report: &Report<'_>) -> Vec<String> {
        let Report { node, data_dir, index, orders, items, log_time, next_order, .. } = report;
        let content = format!("index {index}, {orders} orders, {items} items");
        let mut lines = vec![match &report.cluster_id {
            Some(id) => format!(
                "{data_dir} now belongs to {node}, the only member of the new cluster {id}: \
                 {content}"
            ),
            None => format!("Dry run: nothing was changed. A restore gives {content}"),
        }];
        let now = time(job.now_ms);
        lines.extend(job.correct_times.then(|| match &report.corrected_from {
            Some(was) => format!(
                "The log time was {was}. It and all later times are now {now}, the time of this \
                 machine."
            ),
            None => format!("No time is later than {now}, the time of this machine."),
        }));
        lines.push(match &self.archive {
            Some(FromArchive { end, .. }) => format!(
                "Writes after {log_time} are left out. The archive ends at {} (index {}).",
                time(end.log_time_ms),
                end.index
            ),
            None => format!("Writes after {log_time} are not in this backup."),
        });
        lines.extend(report.point.map(|Point { index, state_hash, verified_index }| {
            format!(
                "The last kept entry has the index {index}; later ones are the restore's own.\n\
                 State hash at index {index}: {state_hash}, checked up to {verified_index}."
            )
        }));
        if let Some(Repeated { erased_orders, erased_reservations, revoked_tokens }) =
            report.repeated
        {
            let revoked =
                if revoked_tokens.is_empty() { "none" } else { &revoked_tokens.join(", ") };
            lines.push(format!(
                "Erased again: {erased_orders} orders, {erased_reservations} reservations. Revoked \
                 again: {}.",
                printable(revoked)
            ));
        }
        lines.push(format!("The next order gets the number {next_order}."));
        lines
    }

    fn settings(&self, job: &Job) -> Option<String> {
        let (settings, _) = registry::get::<ClusterSettings>(&self.contents.registry).ok()?;
        let targets = [("backup_to", settings.backup_to), ("archive_to", settings.archive_to)];
        let kept =
            targets.iter().filter_map(|(key, value)| Some(format!("{key}={}", value.as_ref()?)));
        let kept = kept.collect::<Vec<_>>().join(", ");
        let encryption = match shown_keys(&settings.encrypt_to) {
            none if none.is_empty() => "not encrypted".to_owned(),
            keys => format!("encrypted to {keys}"),
        };
        match job.is_single {
            true => Some(
                "A single node starts without backup_to, archive_to and require_token.".to_owned(),
            ),
            false if kept.is_empty() => None,
            false => Some(format!(
                "Under its new id, the cluster continues with {}.",
                printable(&format!("{kept}, {encryption}"))
            )),
        }
    }

    fn clock_note(&self, job: &Job, log_time_ms: LogTimeMs) -> Option<String> {
        let now = time(job.now_ms);
        if !job.correct_times && log_time_ms > job.now_ms.saturating_add(AHEAD_MS) {
            return Some(format!(
                "The log time is {}, but the clock of this machine shows {now}. If the clock is \
                 correct, empty the data directory and repeat the restore with --correct-times.",
                time(log_time_ms)
            ));
        }
        self.restored.as_ref().is_some_and(|restored| restored.corrected_all).then(|| {
            format!(
                "All times in the backup were later than the clock of this machine, {now}, and \
                 were replaced by it. If the clock is wrong, set it, empty the data directory and \
                 repeat the restore."
            )
        })
    }
}
