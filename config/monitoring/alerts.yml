# Alert rules for Prometheus, for a job named "pygmy".
# docs/operating/monitoring.md has the remedies.
groups:
  - name: pygmy
    rules:
      - alert: PygmyUnreachable
        # A member that was drained before it stopped has 30 minutes.
        expr: up{job="pygmy"} == 0 unless on (instance) last_over_time(pygmy_drained[30m]) == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A node, facade or relay does not answer"}
      - alert: PygmyNoQuorum
        expr: pygmy_has_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "A node knows no leader with a quorum"}
      - alert: PygmyClusterDown
        expr: absent(pygmy_has_quorum == 1)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No node reports a quorum"}
      - alert: PygmyReplicaDiverged
        expr: pygmy_replica_diverged == 1
        labels: {severity: critical}
        annotations: {summary: "The state of a replica differs from that of other members"}
      - alert: PygmyMemberDown
        expr: pygmy_member_up == 0 unless on (member) last_over_time(pygmy_drained[30m]) == 1
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The leader does not reach a member"}
      - alert: PygmyMemberLags
        expr: pygmy_member_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A member lacks over 10,000 entries"}
      - alert: PygmyFrequentElections
        expr: changes(pygmy_raft_term[15m]) > 5
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "More than 5 elections in 15 minutes"}
      - alert: PygmyDiskLow
        expr: pygmy_disk_free_bytes / pygmy_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Less than 10 % of a disk is free"}
      - alert: PygmySlowSyncs
        expr: rate(pygmy_log_sync_seconds_total[5m]) / rate(pygmy_log_syncs_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A sync takes over 50 ms on average"}
      - alert: PygmyClockOff
        expr: abs(pygmy_clock_offset_seconds) > 10
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "A clock is over 10 s off"}
      - alert: PygmyFilesLow
        expr: process_open_fds{job="pygmy"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 80 % of the file descriptors are in use"}
      - alert: PygmyRequestsFail
        # Without health checks and polls, which fail during a drain, and without maintenance.
        # The last minute must have failures, too, or the alert would follow an outage that is over.
        # `irate` serves scrapes that are too rare for that minute. It would repeat the last rate of
        # a dead process, so it counts only while the series exists.
        expr: >-
          sum by (instance) (rate(pygmy_http_requests_total{status=~"5..",
            route!~"/(livez|readyz|clusterz|metrics|v1/(cluster|changes|identity))"}[5m]))
          / sum by (instance) (rate(pygmy_http_requests_total{
            route!~"/(livez|readyz|clusterz|metrics|v1/(cluster|changes|identity))"}[5m])) > 0.01
          and sum by (instance) (rate(pygmy_http_requests_total{status=~"5..",
              route!~"/(livez|readyz|clusterz|metrics|v1/(cluster|changes|identity))"}[1m])
            or irate(pygmy_http_requests_total{status=~"5..",
              route!~"/(livez|readyz|clusterz|metrics|v1/(cluster|changes|identity))"}[5m])
              and pygmy_http_requests_total) > 0
          unless on () max_over_time(pygmy_maintenance[5m]) == 1
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Over 1 % of the requests fail"}
      - alert: PygmyCertificateExpires
        # Automatic renewals are due before the last quarter of a lifetime.
        expr: >-
          pygmy_certificate_expiry_timestamp_seconds - time() < clamp_max(
            (pygmy_certificate_expiry_timestamp_seconds - pygmy_certificate_start_timestamp_seconds)
            / 4, 30 * 86400)
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A certificate or an authority needs its renewal"}
      - alert: PygmyCertificateEnding
        expr: >-
          pygmy_certificate_expiry_timestamp_seconds - time() < clamp_max(
            (pygmy_certificate_expiry_timestamp_seconds - pygmy_certificate_start_timestamp_seconds)
            / 10, 7 * 86400)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A certificate or an authority is about to expire"}
      - alert: PygmyHandshakesFail
        expr: rate(pygmy_tls_handshake_failures_total[2m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "TLS handshakes keep failing"}
      - alert: PygmyTokenExpires
        expr: min by (token) (pygmy_token_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A long-lived token expires within 7 days"}
      - alert: PygmyFacadeRefused
        expr: pygmy_facade_token_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The members refuse the token of a facade"}
      - alert: PygmyDrainForgotten
        expr: pygmy_drained == 1
        for: 2h
        labels: {severity: warning}
        annotations: {summary: "A member is drained for over 2 hours"}
      - alert: PygmyMaintenanceForgotten
        expr: pygmy_maintenance == 1
        for: 1h
        labels: {severity: critical}
        annotations: {summary: "Maintenance refuses writes for over an hour"}
      - alert: PygmyFewVoters
        expr: pygmy_voters == 2 or (pygmy_voters == 1 and pygmy_configured_members > 1)
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The cluster tolerates no failure of a voter"}
      - alert: PygmyBackupOld
        expr: >
          time() - pygmy_last_backup_timestamp_seconds > 3 * 3600
          unless time() - pygmy_last_backup_timestamp_seconds < 2 * pygmy_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The newest scheduled backup is over 3 hours old"}
      - alert: PygmyArchiveBehind
        expr: pygmy_archive_lag_seconds > 30 and pygmy_archive_restorable_timestamp_seconds > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The archive may lack the writes of more than 30 seconds"}
      - alert: PygmyArchiveEmpty
        expr: pygmy_archive_restorable_timestamp_seconds == 0
        for: 20m
        labels: {severity: warning}
        annotations: {summary: "The archive has no base backup"}
      - alert: PygmyRelayBehind
        expr: pygmy_relay_lag_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A receiver of webhooks may lack the changes of over 5 minutes"}
      - alert: PygmyRelayPositionLost
        expr: pygmy_relay_position_lost == 1
        labels: {severity: critical}
        annotations: {summary: "A receiver gets no webhooks until an operator sets its position"}
      - alert: PygmyRelayItemsRefused
        expr: pygmy_relay_refused_items > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A receiver refuses the stock of some items"}
      - alert: PygmyChannelRefused
        # A single refusal leaves the first window before the alert fires. The second window is for
        # a till that sells rarely.
        expr: >-
          max by (channel, token) (increase(pygmy_channel_refusals_total[10m])) > 0
          or (max by (channel, token) (increase(pygmy_channel_refusals_total[2h])) > 2.5
            unless on (token) changes(pygmy_channel_last_report_timestamp_seconds[2h]) > 0)
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The store keeps refusing the requests of a shop or a till"}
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
        annotations: {summary: "A shop or a till has not reported for too long"}
      - alert: PygmyUnknownSkus
        expr: max by (channel, token) (pygmy_channel_unknown_orders) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Sales have moved no stock, because no item has their SKU"}
      - alert: PygmySalesLeftOut
        expr: >-
          time() - max by (channel, token) (pygmy_channel_last_left_out_timestamp_seconds) < 86400
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The store had no room to keep the sales of unknown SKUs"}
      - alert: PygmyShelvesBelowZero
        expr: max(pygmy_items_below_zero) > 0
        for: 6h
        labels: {severity: warning}
        annotations: {summary: "Some shelf has been below zero for 6 hours"}
      - alert: PygmyWarning
        expr: pygmy_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A node needs an operator"}
