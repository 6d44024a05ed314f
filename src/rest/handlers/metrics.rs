//! `GET /metrics` of a node.

use std::time::{SystemTime, UNIX_EPOCH};

use axum::{extract::State, response::Response};
use pygmy_http::{endpoints::paths, metrics::Scrape};

use crate::{Node, backup_record::BackupRecord, node_api::Api, token_expiry::is_long_lived};

/// `GET /metrics`
#[utoipa::path(
    get,
    path = paths::METRICS,
    tag = "health",
    summary = "Returns the metrics of this node or facade for Prometheus",
    responses((status = 200, description = "The metrics in the text format", body = String)),
)]
pub(super) async fn metrics(State(api): State<Api>) -> Response {
    let in_flight = api.settings.max_in_flight.saturating_sub(api.in_flight.available_permits());
    let (node, lacks_backup) = (api.node.clone(), api.lacks_backup());
    let collect = move |scrape: &Scrape| {
        scrape.gauge("pygmy_http_requests_in_flight", "Admitted requests.", in_flight as f64);
        let help = "1 if a store in production has no backup, and none was declined.";
        scrape.gauge("pygmy_backup_missing", help, lacks_backup.into());
        collect_replication(&node, scrape);
        collect_storage(&node, scrape);
        collect_operation(&node, scrape);
        super::channels::collect(&node.view(), scrape);
    };
    api.metrics.scrape(collect).await
}

fn collect_replication(node: &Node, scrape: &Scrape) {
    let (status, metrics) = (node.status(), node.metrics());
    for (name, help, value) in [
        ("pygmy_has_quorum", "1 if a leader with a quorum is known.", metrics.has_quorum.into()),
        ("pygmy_is_leader", "1 if this node leads.", u64::from(!metrics.members.is_empty())),
        ("pygmy_raft_term", "The term, which rises with each election.", status.term),
        ("pygmy_applied_index", "The newest applied entry.", status.applied_index.unwrap_or(0)),
        ("pygmy_apply_lag_entries", "Committed entries that are not applied.", metrics.apply_lag),
        (
            "pygmy_replica_diverged",
            "1 if the state differs from others.",
            node.has_diverged().into(),
        ),
        ("pygmy_warnings", "Conditions that need an operator.", metrics.warnings as u64),
    ] {
        scrape.gauge(name, help, value as f64);
    }
    let up = metrics.members.iter().map(|m| ([m.name.as_str()], m.up.into()));
    scrape.gauges("pygmy_member_up", "On the leader: 1 if a member is up.", ["member"], up);
    let lag = metrics.members.iter().filter_map(|m| Some(([m.name.as_str()], m.lag? as f64)));
    let help = "On the leader: entries that a member lacks.";
    scrape.gauges("pygmy_member_lag_entries", help, ["member"], lag);
    let queues = metrics.queues.map(|(name, length)| ([name], length as f64));
    scrape.gauges("pygmy_queue_length", "Requests in a queue.", ["queue"], queues);
    if let Some(ms) = metrics.clock_offset_ms {
        let help = "How far the clock is ahead of the members' median.";
        scrape.gauge("pygmy_clock_offset_seconds", help, ms as f64 / 1000.0);
    }
    collect_backups(node, metrics.last_backup, scrape);
}

/// `own` is the time of the newest backup of the schedule in the member's file.
fn collect_backups(node: &Node, own: Option<SystemTime>, scrape: &Scrape) {
    let settings =
        crate::cluster_settings::current(node).ok().filter(|all| all.backup_to.is_some());
    let of_cluster = settings.map(|settings| {
        let help = "The interval of the backup schedule of the cluster.";
        scrape.gauge("pygmy_backup_interval_seconds", help, settings.backup_interval_s as f64);
        BackupRecord::newest_of(node).map_or(UNIX_EPOCH, |newest| newest.written)
    });
    if let Some(time) = own.max(of_cluster) {
        let seconds = time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64();
        let help = "The time of the newest scheduled backup; 0 without one.";
        scrape.gauge("pygmy_last_backup_timestamp_seconds", help, seconds);
    }
    if let Some(progress) = node.archive() {
        let seconds = progress.restorable.map_or(0, |(_, time_ms)| time_ms) as f64 / 1000.0;
        let help = "The newest time that the archive can restore; 0 without a base.";
        scrape.gauge("pygmy_archive_restorable_timestamp_seconds", help, seconds);
        let help = "The time for which writes may be missing in the archive.";
        scrape.gauge("pygmy_archive_lag_seconds", help, progress.lag_ms as f64 / 1000.0);
    }
}

fn collect_storage(node: &Node, scrape: &Scrape) {
    let (log, view) = (node.log_stats(), node.view());
    scrape.counter("pygmy_log_entries_total", "Appended entries.", log.entries as f64);
    scrape.counter("pygmy_log_syncs_total", "Syncs of the log.", log.syncs as f64);
    let seconds = log.sync_time.as_secs_f64();
    scrape.counter("pygmy_log_sync_seconds_total", "Time of syncs with their writes.", seconds);
    scrape.gauge("pygmy_log_bytes", "The size of the log on disk.", log.disk_bytes as f64);
    scrape.gauge("pygmy_orders", "Orders in the store.", view.state.order_count() as f64);
    scrape.gauge("pygmy_items", "Items in the catalog.", view.state.item_count() as f64);
    if let Ok(Some(space)) = node.disk_space() {
        scrape.gauge("pygmy_disk_free_bytes", "Free space of the disk.", space.free_bytes as f64);
        scrape.gauge("pygmy_disk_size_bytes", "The size of the disk.", space.total_bytes as f64);
    }
}

/// The states that an operator begins, and can forget.
fn collect_operation(node: &Node, scrape: &Scrape) {
    let drained = [([node.name()], node.is_drained().into())];
    scrape.gauges("pygmy_drained", "1 if this member is drained.", ["member"], drained);
    let view = node.view();
    scrape.gauge("pygmy_maintenance", "1 during maintenance.", view.state.maintenance().into());
    let voters = node.members().iter().filter(|(.., is_voter)| *is_voter).count();
    scrape.gauge("pygmy_voters", "The voters of the cluster.", voters as f64);
    let configured = node.settings().bootstrap.len() as f64;
    scrape.gauge("pygmy_configured_members", "The members in this node's file.", configured);
    let tokens = view.state.tokens().list().into_iter().filter(|token| is_long_lived(token));
    let ends =
        tokens.filter_map(|token| Some(([token.name.as_str()], (token.expires_ms? / 1000) as f64)));
    let help = "The expiry of a token that lives for 14 days or longer.";
    scrape.gauges("pygmy_token_expiry_timestamp_seconds", help, ["token"], ends);
}
