# Alert rules for Prometheus, for a job named "pygmy".
# Each runbook_url leads to the remedy in the manual that the Debian package installs.
# docs/operating/monitoring.md says how to point the links at another copy.
groups:
  - name: pygmy
    rules:
      - alert: PygmyUnreachable
        # A member that was drained before it stopped has 30 minutes.
        expr: up{job="pygmy"} == 0 unless on (instance) last_over_time(pygmy_drained[30m]) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node, facade or relay does not answer"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyunreachable
      - alert: PygmyNoQuorum
        expr: pygmy_has_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A node knows no leader with a quorum"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmynoquorum
      - alert: PygmyClusterDown
        expr: absent(pygmy_has_quorum == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node reports a quorum"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyclusterdown
      - alert: PygmyReplicaDiverged
        expr: pygmy_replica_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of a replica differs from that of other members"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyreplicadiverged
      - alert: PygmyMemberDown
        expr: pygmy_member_up == 0 unless on (member) last_over_time(pygmy_drained[30m]) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The leader does not reach a member"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmymemberdown
      - alert: PygmyMemberLags
        expr: pygmy_member_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A member lacks over 10,000 entries"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmymemberlags
      - alert: PygmyFrequentElections
        expr: changes(pygmy_raft_term[15m]) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 elections in 15 minutes"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyfrequentelections
      - alert: PygmyDiskLow
        expr: pygmy_disk_free_bytes / pygmy_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than 10 % of a disk is free"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmydisklow
      - alert: PygmySlowSyncs
        expr: rate(pygmy_log_sync_seconds_total[5m]) / rate(pygmy_log_syncs_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A sync takes over 50 ms on average"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyslowsyncs
      - alert: PygmyClockOff
        expr: abs(pygmy_clock_offset_seconds) > 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A clock is over 10 s off"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyclockoff
      - alert: PygmyFilesLow
        expr: process_open_fds{job="pygmy"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 80 % of the file descriptors are in use"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyfileslow
      - alert: PygmyRequestsFail
        # Without health checks and polls, which fail during a drain, and without maintenance.
        # The last minute must have failures, too, or the alert would follow an outage that is over.
        # `irate` serves scrapes that are too rare for that minute. It would repeat the last rate of
        # a dead process, so it counts only while the series exists.
        expr: >-
          sum by (instance) (rate(pygmy_http_requests_total{status=~"5..",
            route!~"/(livez|readyz|clusterz|alertz|metrics|v1/(cluster|changes|identity))"}[5m]))
          / sum by (instance) (rate(pygmy_http_requests_total{
            route!~"/(livez|readyz|clusterz|alertz|metrics|v1/(cluster|changes|identity))"}[5m])) > 0.01
          and sum by (instance) (rate(pygmy_http_requests_total{status=~"5..",
              route!~"/(livez|readyz|clusterz|alertz|metrics|v1/(cluster|changes|identity))"}[1m])
            or irate(pygmy_http_requests_total{status=~"5..",
              route!~"/(livez|readyz|clusterz|alertz|metrics|v1/(cluster|changes|identity))"}[5m])
              and pygmy_http_requests_total) > 0
          unless on () max_over_time(pygmy_maintenance[5m]) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 1 % of the requests fail"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyrequestsfail
      - alert: PygmyCertificateExpires
        # Automatic renewals are due before the last quarter of a lifetime.
        expr: >-
          pygmy_certificate_expiry_timestamp_seconds - time() < clamp_max(
            (pygmy_certificate_expiry_timestamp_seconds - pygmy_certificate_start_timestamp_seconds)
            / 4, 30 * 86400)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A certificate or an authority needs its renewal"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmycertificateexpires
      - alert: PygmyCertificateEnding
        expr: >-
          pygmy_certificate_expiry_timestamp_seconds - time() < clamp_max(
            (pygmy_certificate_expiry_timestamp_seconds - pygmy_certificate_start_timestamp_seconds)
            / 10, 7 * 86400)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A certificate or an authority is about to expire"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmycertificateending
      - alert: PygmyHandshakesFail
        expr: rate(pygmy_tls_handshake_failures_total[2m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "TLS handshakes keep failing"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyhandshakesfail
      - alert: PygmyTokenExpires
        expr: min by (token) (pygmy_token_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A long-lived token expires within 7 days"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmytokenexpires
      - alert: PygmyFacadeRefused
        expr: pygmy_facade_token_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The members refuse the token of a facade"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyfacaderefused
      - alert: PygmyDrainForgotten
        expr: pygmy_drained == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "A member is drained for over 2 hours"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmydrainforgotten
      - alert: PygmyMaintenanceForgotten
        expr: pygmy_maintenance == 1
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "Maintenance refuses writes for over an hour"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmymaintenanceforgotten
      - alert: PygmyFewVoters
        expr: pygmy_voters == 2 or (pygmy_voters == 1 and pygmy_configured_members > 1)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster tolerates no failure of a voter"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyfewvoters
      - alert: PygmyBackupMissing
        expr: max(pygmy_backup_missing) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The store has neither an archive nor scheduled backups"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmybackupmissing
      - alert: PygmyBackupOld
        expr: >
          time() - pygmy_last_backup_timestamp_seconds > 3 * 3600
          unless time() - pygmy_last_backup_timestamp_seconds < 2 * pygmy_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The newest scheduled backup is over 3 hours old"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmybackupold
      - alert: PygmyArchiveBehind
        expr: pygmy_archive_lag_seconds > 30 and pygmy_archive_restorable_timestamp_seconds > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The archive may lack the writes of more than 30 seconds"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyarchivebehind
      - alert: PygmyArchiveEmpty
        expr: pygmy_archive_restorable_timestamp_seconds == 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "The archive has no base backup"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyarchiveempty
      - alert: PygmyRelayBehind
        expr: pygmy_relay_lag_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A receiver of webhooks may lack the changes of over 5 minutes"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyrelaybehind
      - alert: PygmyRelayPositionLost
        expr: pygmy_relay_position_lost == 1
        labels: {severity: critical}
        annotations:
          summary: "A receiver gets no webhooks until an operator sets its position"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyrelaypositionlost
      - alert: PygmyRelayItemsRefused
        expr: pygmy_relay_refused_items > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A receiver refuses the stock of some items"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyrelayitemsrefused
      - alert: PygmyChannelRefused
        # A single refusal leaves the first window before the alert fires. The second window is for
        # a till that sells rarely.
        expr: >-
          max by (channel, token) (increase(pygmy_channel_refusals_total[10m])) > 0
          or (max by (channel, token) (increase(pygmy_channel_refusals_total[2h])) > 2.5
            unless on (token) changes(pygmy_channel_last_report_timestamp_seconds[2h]) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The store keeps refusing the requests of a shop or a till"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmychannelrefused
      - record: token:silence_seconds
        # The reports without a token have none that an operator could revoke.
        expr: >-
          time() - max by (channel, token) (pygmy_channel_last_report_timestamp_seconds{token!=""})
      - alert: PygmyChannelSilent
        # A rule of your own can give a channel its channel:silence_limit_seconds.
        expr: >-
          token:silence_seconds > on (channel) group_left channel:silence_limit_seconds
          or (token:silence_seconds > 3 * 86400 unless on (channel) channel:silence_limit_seconds)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A shop or a till has not reported for too long"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmychannelsilent
      - alert: PygmyUnknownSkus
        expr: max by (channel, token) (pygmy_channel_unknown_orders) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Sales have moved no stock, because no item has their SKU"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyunknownskus
      - alert: PygmySalesLeftOut
        expr: >-
          time() - max by (channel, token) (pygmy_channel_last_left_out_timestamp_seconds) < 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The store had no room to keep the sales of unknown SKUs"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmysalesleftout
      - alert: PygmyShelvesBelowZero
        expr: max(pygmy_items_below_zero) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "Some shelf has been below zero for 6 hours"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmyshelvesbelowzero
      - alert: PygmyWarning
        expr: pygmy_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node needs an operator"
          runbook_url:
            file:///usr/share/doc/pygmy/docs/operating/monitoring.md#pygmywarning
